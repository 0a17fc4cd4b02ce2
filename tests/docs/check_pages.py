#!/usr/bin/env python3
"""Checks the links and line length of all Markdown files, and the index of the manual."""
import re
import sys

import pages

WIDTH = 100
NOT_SOURCE = {"build", ".git"}


def broken_links(path):
    for number, target in pages.links(path.read_text()):
        if re.match(r"[a-z]+:", target):
            continue
        name, _, anchor = target.partition("#")
        file = path.parent / name if name else path
        if not file.exists():
            yield number, f"link to {target}: no such file"
        elif anchor and not (file.is_file() and anchor in pages.anchors(file.read_text())):
            yield number, f"link to {target}: no such heading"


def long_lines(path):
    """Table rows may be longer, and the target of a link does not count."""
    for number, line in enumerate(path.read_text().splitlines(), 1):
        width = len(re.sub(r"\]\([^)\s]+\)", "]", line))
        if width > WIDTH and not line.startswith("|"):
            yield number, f"{width} columns, the limit is {WIDTH}"


def problems(root):
    index = root / "docs/README.md"
    indexed = {index, *(index.parent / target for _, target in pages.links(index.read_text()))}
    files = sorted(root.glob("*.md"))
    for directory in sorted(root.iterdir()):
        if directory.is_dir() and directory.name not in NOT_SOURCE:
            files += sorted(directory.rglob("*.md"))
    for path in files:
        found = [*broken_links(path), *long_lines(path)]
        if root / "docs" in path.parents and path not in indexed:
            found.append((1, "docs/README.md does not list this page"))
        for number, message in found:
            yield f"{path.relative_to(root)}:{number}: {message}"


if __name__ == "__main__":
    report = list(problems(pages.ROOT))
    print("\n".join(report) or "all pages are in order")
    sys.exit(1 if report else 0)
