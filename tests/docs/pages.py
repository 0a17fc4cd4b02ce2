"""Reads the manual's Markdown: links, anchors, examples and their shown output."""
import re
from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
RUNNABLE = ("sh", "sql")


@dataclass
class Example:
    line: int
    language: str
    code: str
    shown: str = None  # the expected output; None if the page shows none
    hosts: list = field(default_factory=lambda: [1])
    poll: bool = False


def split_fences(text):
    """Yields (line number, language, text) for each fenced block and, with the language None,
    for each line outside of one."""
    lines = enumerate(text.splitlines(), 1)
    for number, line in lines:
        if not line.startswith("```"):
            yield number, None, line
            continue
        body = []
        for _, inner in lines:
            if inner == "```":
                break
            body.append(inner + "\n")
        else:
            raise ValueError(f"line {number}: the code block is not closed")
        yield number, line[3:], "".join(body)


def anchors(text):
    """Returns the anchors that GitHub derives from the headings."""
    found = set()
    for _, language, line in split_fences(text):
        if language is None and re.match(r"#+ ", line):
            slug = re.sub(r"[^\w\- ]", "", line.lstrip("#").strip().lower()).replace(" ", "-")
            anchor, repeats = slug, 0
            while anchor in found:
                repeats += 1
                anchor = f"{slug}-{repeats}"
            found.add(anchor)
    return found


def links(text):
    """Yields (line number, target) for each inline link."""
    for number, language, line in split_fences(text):
        if language is None:
            for target in re.findall(r"\]\(([^)\s]+)\)", re.sub(r"`[^`]*`", "", line)):
                yield number, target


def examples(text):
    """Returns the examples of a page in order. README.md describes the directives."""
    found, options, skip, last = [], {}, False, None
    for number, language, body in split_fences(text):
        directive = language is None and re.fullmatch(r"<!-- test: (\w+) ?(.*?) -->", body)
        if directive:
            verb, argument = directive.groups()
            if verb == "run":
                found.append(Example(number, "sh", argument + "\n"))
            elif verb == "on":
                options["hosts"] = [int(host) for host in argument.split()]
            elif verb == "poll":
                options["poll"] = True
            elif verb == "skip" and argument:
                skip = True
            else:
                raise ValueError(f"line {number}: bad directive {body}")
        elif language is None and body.startswith("<!-- test:"):
            raise ValueError(f"line {number}: the directive does not end on its line")
        elif language in RUNNABLE:
            last = Example(number, language, body, **options)
            if not skip:
                found.append(last)
            options, skip = {}, False
        elif language == "output":
            if last is None or last.shown is not None:
                raise ValueError(f"line {number}: output without an example")
            last.shown = body
        elif language == "":
            raise ValueError(f"line {number}: the code block names no language")
    return found


def output_matches(shown, actual):
    """Compares output, ignoring column widths. In the shown text "..." stands for any text
    within a line or, on a line of its own, for any number of lines."""
    def normalize(text):
        lines = (re.sub(r"-{2,}", "-", " ".join(line.split())) for line in text.splitlines())
        return [line for line in lines if line]

    pattern = "".join(
        r"(?:.*\n)*" if line == "..." else ".*".join(map(re.escape, line.split("..."))) + r"\n"
        for line in normalize(shown))
    return re.fullmatch(pattern, "".join(line + "\n" for line in normalize(actual))) is not None
