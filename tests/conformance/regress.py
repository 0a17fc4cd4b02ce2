#!/usr/bin/env python3
"""regress.py RUNNER FOLDER POSTGRES_PORT MERIDIAN_PORT [--failures] [--at-least=N]

Scores Meridian on PostgreSQL's regression records: all of them, and those that need nothing from
the list for later (docs/sql/compatibility.md).

Meridian has no say in which records those are. Statements that name a feature of the list are
replaced by one that fails, and PostgreSQL 15 runs what is left: a record that it still passes needs
none of them, not even through a table or a transaction. Meridian runs the files as they are.
Both servers should be new: some files leave objects behind. With --at-least, exits with 1 unless
Meridian passes so many records.
"""
import collections
import os
import re
import subprocess
import sys
import tempfile

LATER = {
    "triggers": r"\b(create|alter)\s+(or\s+replace\s+)?(constraint\s+|event\s+)?trigger\b|\b(en|dis)able\s+(\w+\s+)?trigger\b",
    "rules": r"\b(create|alter)\s+(or\s+replace\s+)?rule\b",
    "inheritance": r"\binherits\s*\(|\balter\s+table\b[^(]*\binherit\s+\w",
    "partitions": r"\bpartition\s+by\s+(range|list|hash)\b|\bpartition\s+of\b|\b(at|de)tach\s+partition\b",
    "ranges": r"\b(int4|int8|num|ts|tstz|date|any|anycompatible)(multi)?range\b|\bas\s+range\b",
    "composite types": r"\bcreate\s+type\s+\S+\s+as\s*\(",
    "LISTEN": r"^\s*(listen|unlisten|notify)\b",
    "geometric types": r"\b(point|lseg|box|polygon|circle)\b",
    "network types": r"\b(inet|cidr|macaddr8?)\b",
    "text search": r"\b(\w*to_)?ts(vector|query)\b|\bts_\w+\s*\(|\b(create|alter)\s+text\s+search\b",
    "XML": r"\bxml\w*\b",
}
LATER = {name: re.compile(pattern, re.I) for name, pattern in LATER.items()}
FAILS = "SELECT left_for_later()"


def records(lines):
    """(index of the header, index behind the SQL) of each record."""
    at = 0
    while at < len(lines):
        if not re.match(r"(statement|query|copyin) ", lines[at]):
            at += 1
            continue
        end = at + 1
        while end < len(lines) and lines[end] not in ("", "----"):
            end += 1
        yield at, end
        while end < len(lines) and lines[end] != "":
            end += 1
        at = end


def strip_file(source, target):
    """Copies a file without the features; lines keep their numbers. Returns {line: feature}."""
    with open(source, encoding="latin-1", newline="\n") as f:
        lines = f.read().split("\n")
    named = {}
    for head, end in list(records(lines)):
        sql = "\n".join(lines[head + 1 : end])
        feature = next((name for name, pattern in LATER.items() if pattern.search(sql)), None)
        if feature is not None and not lines[head].startswith("copyin"):
            named[head + 1] = feature
            lines[head + 1 : end] = [FAILS] + ["--"] * (end - head - 2)
    with open(target, "w", encoding="latin-1", newline="\n") as f:
        f.write("\n".join(lines))
    return named


def run(runner, root, exclude, conninfo, out):
    """The records that pass, those that fail, and what the runner says of each of those."""
    said = subprocess.run(
        [runner, "-c", conninfo, "-f", "100000", f"--root={root}", f"--exclude={exclude}",
         f"--passlist={out}.pass", f"--faillist={out}.fail", root],
        stdout=subprocess.PIPE, encoding="latin-1", check=False).stdout

    def read(suffix):
        with open(out + suffix, encoding="latin-1") as f:
            return {(line.split(":")[0], int(line.split(":")[1])) for line in f}

    why = {(os.path.basename(m[1]), int(m[2])): m[0]
           for m in re.finditer(r"^FAIL (\S+):(\d+):.*?(?=^FAIL |^\S+\.slt |^failures by|\Z)", said, re.M | re.S)}
    return read(".pass"), read(".fail"), why


def share(what, n, of):
    print(f"{what}: {n} of {of}, {100 * n / of:.2f}%")


def main():
    if len(sys.argv) < 5:
        sys.exit(__doc__)
    runner, folder, postgres, meridian = sys.argv[1:5]
    folder = folder.rstrip("/")
    conninfo = "host=127.0.0.1 user=postgres dbname=postgres port="
    with tempfile.TemporaryDirectory() as tmp:
        stripped, named = os.path.join(tmp, "stripped"), {}
        os.mkdir(stripped)
        for name in os.listdir(folder):
            found = strip_file(os.path.join(folder, name), os.path.join(stripped, name))
            named.update({(name, line): feature for line, feature in found.items()})
        still, _, _ = run(runner, stripped, folder + ".exclude", conninfo + postgres, tmp + "/postgres")
        passed, failed, why = run(runner, folder, folder + ".exclude", conninfo + meridian, tmp + "/meridian")
    free = still - named.keys()
    if not free or not passed:
        sys.exit("a server has passed nothing: is it there?")
    if "--failures" in sys.argv:
        print("".join(why.get(record, f"FAIL {record[0]}:{record[1]}: not run\n") for record in sorted(free - passed)))
    for name, n in collections.Counter(name for name, _ in free - passed).most_common():
        print(f"{n:5} fail in {name}")
    print("statements that name a feature for later:",
          ", ".join(f"{name} {n}" for name, n in collections.Counter(named.values()).most_common()))
    share("all records", len(passed), len(passed | failed))
    share("those that need nothing for later", len(free & passed), len(free))
    floors = [int(word.split("=")[1]) for word in sys.argv[5:] if word.startswith("--at-least=")]
    sys.exit(any(len(passed) < floor for floor in floors))


main()
