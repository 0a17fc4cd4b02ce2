#!/usr/bin/env python3
"""Fails if the source has a format constant or an encoded kind that constants.txt does not explain.

usage: gates.py [--list SOURCE_DIRECTORY]

--list prints the constants of a source tree, in the form that a release has in constants.txt.
"""
import re
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
LAYERS = ["base", "timesvc", "storage", "txn", "placement", "recovery", "sql", "tools/meridiand"]
FORMAT_NAME = re.compile(r"(^|_)FORMAT(_|$)|(^|_)VERSION(_|$)|^RPC_WIRE_|^RECORD_COMPRESSED_")
# Enums whose values are stored or sent, by the file that defines them.
ENCODED_ENUMS = {
    "catalog.h": "object_kind constraint_kind index_state column_identity term_class",
    "terms.c": "term_kind", "trigger.h": "trigger_builtin", "tsquery.h": "tsquery_kind",
    "catalog_desc.c": "section", "row.c": "field_kind", "datum.h": "sql_type",
    "expr_wire.c": "code", "jobs.h": "job_state job_wish", "request_kinds.h": "request_kind",
    "record.h": "record_kind record_flags", "tablet_int.h": "state_kind", "xacts.h": "xact_state",
    "intents.h": "intents_state", "mvcc_int.h": "mvcc_kind mvcc_region",
    "log_rows.h": "row_kind", "exclusion.h": "exclusion_method", "large_format.h": "large_kind",
    "worker_int.h": "item", "group.h": "group_wish", "config.h": "paxos_part",
    "paxos.h": "paxos_entry_kind paxos_msg_kind", "support.h": "support_kind",
    "snapshot_msg.h": "snapshot_msg_kind", "rpc_int.h": "frame_kind msg_kind",
    "delegations_int.h": "delegation_message delegation_wish delegation_verdict",
}


def sources(root):
    """Yields the name and the text of each file, without comments."""
    for path in sorted(path for layer in LAYERS for path in (root / layer).rglob("*.[ch]")):
        yield path.name, re.sub(r"/\*.*?\*/", " ", path.read_text(), flags=re.S)


def enumerators(body):
    """Yields names and values. A value that is not a number is kept as its expression."""
    base, offset = "0", 0
    for item in filter(None, map(str.strip, body.split(","))):
        name, _, value = map(str.strip, item.partition("="))
        if value:
            base, offset = "".join(value.split()), 0
        if base.isdigit():
            yield name, str(int(base) + offset)
        else:
            yield name, base + (f"+{offset}" if offset else "")
        offset += 1


def constants_of(files):
    """Returns each constant as "FILE NAME VALUE", and whether it is an encoded kind."""
    found = {}
    for file, text in files:
        for tag, body in re.findall(r"\benum\s+(\w*)\s*\{([^{}]*)\}", text):
            encoded = tag in ENCODED_ENUMS.get(file, "").split()
            for name, value in enumerators(body):
                if encoded or (not tag and FORMAT_NAME.search(name)):
                    found[f"{file} {name} {value}"] = encoded
        for name, value in re.findall(r"^#define (\w+) +(\d\w*)\s*$", text, re.M):
            if FORMAT_NAME.search(name):
                found[f"{file} {name} {value}"] = False
        for name, value in re.findall(r'^#define (\w+_OBJECT) +"(\S+)"', text, re.M):
            found[f"{file} {name} {value}"] = False  # the name of a hidden catalog object
    return found


def read_entries(text):
    """Returns the verdict of each constant: a list of words."""
    lines = (line.split() for line in text.splitlines() if line and line[0] != "#")
    return {" ".join(words[:3]): words[3:] for words in lines}


def problems(files, entries, features):
    found = constants_of(files)
    checked = {name for _, text in files for name in re.findall(r"\bFEATURE_\w+", text)}
    for constant, encoded in found.items():
        verdict, *rest = entries.get(constant) or ["missing"]
        if verdict == "released" and rest[1:2] == ["gate"]:
            verdict, *rest = rest[1:]
        if verdict == "gate":
            if not rest or rest[0].removeprefix("FEATURE_") not in features:
                yield f"{constant}: its gate is not in base/version.def"
            elif rest[0] not in checked:
                yield f"{constant}: no code checks {rest[0]}"
        elif verdict == "missing" or (encoded and verdict == "safe"):
            yield f"{constant}: new, and without a gate"
        elif verdict not in ("released", "safe", "local") or not rest:
            yield f"{constant}: unknown verdict, or no reason for it"
    for constant in sorted(entries.keys() - found.keys()):
        yield f"{constant}: listed, but changed or gone"


def check_the_check(files, entries, features):
    """Makes sure that typical changes of the real source are noticed."""
    for file, old, new in [
            ("record.h", "RECORD_LOCKS", "RECORD_LOCKS, RECORD_NEW"),
            ("record.h", "RECORD_FORMAT = 1", "RECORD_FORMAT = 2"),
            ("worker_int.h", "enum item {", "enum item { ITEM_NEW = 99,"),
            ("catalog.h", "OBJECT_VIEW = 3", "OBJECT_VIEW = 30"),
            ("row.c", "#include", "#define PACKED_FORMAT 2\n#include")]:
        changed = [(name, text.replace(old, new, 1)) for name, text in files if name == file]
        if not any("without a gate" in line for line in problems(changed, entries, features)):
            yield f"this check does not notice \"{new}\" in {file}"


def main():
    if sys.argv[1:2] == ["--list"]:
        print("\n".join(constants_of(sources(Path(sys.argv[2])))))
        return 0
    root = HERE.parents[1]
    files = list(sources(root))
    entries = read_entries((HERE / "constants.txt").read_text())
    features = re.findall(r"^FEATURE\((\w+),", (root / "base/version.def").read_text(), re.M)
    found = [*problems(files, entries, features), *check_the_check(files, entries, features)]
    print("\n".join([*found, "See the head of tests/formats/constants.txt."]) if found
          else f"{len(entries)} constants are accounted for")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
