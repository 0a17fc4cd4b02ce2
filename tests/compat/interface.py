#!/usr/bin/env python3
"""Checks that a build still has every name that interface.txt records.

usage: interface.py TOOLS [--record RELEASE]

TOOLS is the tools/ directory of a build. --record appends the names that are new in it.
"""
import argparse
import re
import socket
import sys
import urllib.error
import urllib.request
from pathlib import Path

from node import Node, run

HERE = Path(__file__).resolve().parent
RECORD = HERE / "interface.txt"
REFERENCE = HERE.parents[1] / "docs/reference"
TOPICS_WITH_NAMED_ROWS = {"group": "row", "time": "row", "metrics": "metric"}


def flags_in(text):
    """Returns the flags that a help text defines, but not those that it only mentions."""
    lines = re.findall(r"^ +(?:(-\w)(?:, | ))?(--[\w-]+)?", text, re.M)
    return [flag for pair in lines for flag in pair if flag]


def documented_exit_codes(text):
    paragraph = re.search(r"^Exit codes:(.*)", text, re.M | re.S)
    return re.findall(r"(?:^|[;,])\s+(\d+)\b", paragraph[1]) if paragraph else []


def help_names(program, text):
    yield from (f"flag | {program} | {flag}" for flag in flags_in(text))
    yield from (f"exit | {program} | {code}" for code in documented_exit_codes(text))


def server_names(node):
    text = run(node.server, "--help").stdout + "\n"
    testing = run(node.server, "--help-testing")
    yield from help_names("meridiand", text)
    if testing.returncode == 0:
        yield from help_names("meridiand", testing.stdout)
        text += testing.stdout
    config = node.root / "probe.conf"

    def answer_to(key):
        config.write_text(f"{key} = ?\n")
        return run(node.server, "--config", config, "--version").stdout.replace(f'"{key}"', "")

    # A key exists unless the server rejects it in the same words as a key that cannot exist.
    unknown = answer_to("no-such-key")
    for flag in flags_in(text):
        if answer_to(flag[2:]) != unknown:
            yield f"config | {flag[2:]}"


def client_names(node, *words):
    program = " ".join(["meridian", *words])
    text = run(node.client, *words, "--help").stdout
    yield from help_names(program, text)
    commands = re.findall(r"^  ([a-z][a-z-]*)(?: \S+)*?  ", text, re.M)
    if len(words) == 1:  # 0.1.0 listed them as lines of the usage
        commands += re.findall(rf"^(?:usage:| +) {program} ([a-z][a-z-]*)", text, re.M)
    for command in commands:
        yield f"command | {program} {command}"
        if words in [(), ("bench",)] and command not in ("help", "version"):
            yield from client_names(node, *words, command)


def observed_exit_codes(node):
    """Stops the node."""
    script = node.root / "failing.sql"
    script.write_text("SELECT 1 / 0;\n")
    shell = [node.client, "sql"]
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        nowhere = f"meridian://127.0.0.1:{closed.getsockname()[1]}/meridian"
        situations = {
            "meridiand | unknown flag": [node.server, "--no-such-flag"],
            "meridiand | store in use": node.command,
            "meridian | unknown command": [node.client, "no-such-command"],
            "meridian node | unknown command": [node.client, "node", "no-such-command"],
            "meridian sql | unknown flag": [*shell, "--no-such-flag"],
            "meridian sql | success": [*shell, "-c", "SELECT 1", node.url],
            "meridian sql | -c fails": [*shell, "-c", "SELECT 1 / 0", node.url],
            "meridian sql | no such file": [*shell, "-f", node.root / "missing", node.url],
            "meridian sql | no server": [*shell, "-c", "SELECT 1", nowhere],
            "meridian sql | script continues": [*shell, "-f", script, node.url],
            "meridian sql | script stops": [*shell, "-v", "ON_ERROR_STOP=1", "-f", script,
                                            node.url],
            "meridian time | no server": [node.client, "time", nowhere],
        }
        for situation, command in situations.items():
            yield f"exit | {situation} | {run(*command, env={'HOME': str(node.root)}).returncode}"
    node.process.terminate()
    yield f"exit | meridiand | SIGTERM | {node.process.wait(60)}"


def status_queries(node, recorded):
    """Returns what to try. The manual and the node name the new ones."""
    manual = (REFERENCE / "system-tables.md").read_text()
    syntax = " ".join(re.findall(r"^SHOW (.*)", (REFERENCE / "statements.md").read_text(), re.M))
    topics = [row[0] for row in (node.query("SHOW CLUSTER") or [])[1:]]
    topics += ["nodes", "members", "digest", "groups", "group_1", "log_1", *TOPICS_WITH_NAMED_ROWS]
    return sorted({
        *(f"SELECT * FROM {table}" for table in re.findall(r"`(meridian\.\w+)`", manual)),
        *(f"SHOW {word}" for word in re.findall(r"\b[A-Z_]{4,}\b", syntax)),
        *(f"SHOW CLUSTER {topic}" for topic in topics),
        *(name.split(" | ")[1] for name in recorded if name.startswith("column | "))})


def sql_names(node, recorded):
    for query in status_queries(node, recorded):
        header, *rows = node.query(query) or [[]]
        for position, column in enumerate(header, 1):
            yield f"column | {query} | {position} | {column}"
        kind = TOPICS_WITH_NAMED_ROWS.get(query.removeprefix("SHOW CLUSTER "))
        for row in rows if kind else []:
            yield f"metric | {row[0]}" if kind == "metric" else f"row | {query} | {row[0]}"
    for row in (node.query("SELECT name FROM pg_settings ORDER BY name") or [])[1:]:
        yield f"setting | {row[0]}"
    for catalog, reg in [("pg_proc", "regprocedure"), ("pg_operator", "regoperator")]:
        query = f"SELECT oid, oid::{reg} FROM {catalog} WHERE oid BETWEEN 8000 AND 16383 ORDER BY 1"
        yield from (f"oid | {row[0]} | {row[1]}" for row in (node.query(query) or [])[1:])
    shell_help = run(node.client, "sql", "-c", "\\?", node.url, env={"HOME": str(node.root)}).stdout
    yield from (f"shell | {name}" for name in re.findall(r"^ +(\\\S+)", shell_help, re.M))


def http_names(node, recorded):
    """The status tables of the JSON API are those of SHOW, so one of them stands for all."""
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    manual = (REFERENCE.parent / "operations/monitoring.md").read_text()
    more = re.search(r"^## JSON API\n(.*?)^```", manual, re.M | re.S)[1]
    paths = {*re.findall(r"^\| `(/\w*)` ", manual, re.M),
             *(f"/api/v1/{name}" for name in ["nodes", *re.findall(r"^\| `(\w+)` ", more, re.M)]),
             *(name.split(" | ")[1] for name in recorded if name.startswith("route | "))}
    for path in sorted(paths):
        try:
            text = direct.open(f"http://{node.http}{path}", timeout=60).read().decode()
        except urllib.error.HTTPError as error:
            if error.code == 404:
                continue
            text = ""  # such as a probe that fails for now
        yield f"route | {path}"
        for name, kind in re.findall(r"^# TYPE (\S+) (\S+)$", text, re.M):
            yield f"prometheus | {name} | {kind}"


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("tools", type=Path)
    parser.add_argument("--record", metavar="RELEASE")
    args = parser.parse_args()
    recorded = [line for line in RECORD.read_text().splitlines() if line and line[0] != "#"]
    with Node(args.tools, "--listen-http", "127.0.0.1:0") as node:
        present = dict.fromkeys([*server_names(node), *client_names(node),
                                 *sql_names(node, recorded), *http_names(node, recorded),
                                 *observed_exit_codes(node)])
    gone = [name for name in recorded if name not in present]
    for name in gone:
        print(f"released, but now missing or changed: {name}")
    new = [name for name in present if name not in set(recorded)]
    if args.record and new:
        with RECORD.open("a") as file:
            file.write(f"\n# Added by {args.record}\n" + "".join(f"{name}\n" for name in new))
    print(f"{len(recorded)} names were recorded; {len(gone)} are gone and {len(new)} are new")
    return 1 if gone or not (recorded or args.record) else 0


if __name__ == "__main__":
    sys.exit(main())
