#!/usr/bin/env python3
"""Checks that whatever can be created can be dumped and restored.

Each schema is built in a new database. Its pg_dump must load without errors and give the same
dump again. RESTORE DATABASE must then bring it back without finding a difference. The schemas are
those of the given files, without their DROP statements, and two random ones for each seed.
"""
import argparse
import difflib
import os
import random
import re
import subprocess
import sys
from pathlib import Path

from lockstep_schema import OWNER, USERS, Schema

SOURCE, COPY = "dumped", "dumped_copy"
PATIENCE_S = 600
TYPES = ["int", "bigint", "numeric", "numeric(6,1)", "float8", "text", "varchar", "varchar(9)",
         "char(9)"]
# A restore says what it cannot translate or validate. Any other warning is a problem.
EXPECTED_WARNINGS = re.compile("keeps its old OIDs|NOT VALID")

# Cases that cannot be restored whole, by their own doing. Their definitions must still not differ.
UNRESTORABLE = {
    "check_large_session.sql": "its check depends on the session",
    "domain_of_expression.sql": "an outer join stores NULL in a NOT NULL domain",
    "foreign_keys_disabled.sql": "it stores rows while foreign keys are off",
    "function_writes.sql": "its check is loaded as NOT VALID",
    "migration_statements.sql": "it stores rows while foreign keys are off",
    "new_field_captures.sql": "its materialized view calls a function that needs the search path",
    "partitions_owners.sql": "it leaves an index invalid",
    "partitions_referenced.sql": "it leaves an index invalid",
    "plpgsql_basics.sql": "its check calls a function that needs the search path",
    "regclass_own_table.sql": "a generated column holds its table's OID as a plain number",
    "row_security.sql": "its materialized view needs row security, which a dump turns off",
    "text_round_trip.sql": "its check calls currval()",
    "volatile_sees_writes.sql": "its check is loaded as NOT VALID",
}


def run(*command, script=""):
    return subprocess.run(command, input=script, capture_output=True, text=True, errors="replace",
                          timeout=PATIENCE_S, check=False)


def psql(database, script):
    """Returns the lines of errors and warnings."""
    said = run("psql", "-Xq", "-d", database, script=script).stderr
    return re.findall(r"(?:ERROR|FATAL|WARNING|error):.*", said)


def definitions(dump):
    """As in PostgreSQL, a cast of an array is read back as casts of its items, so they are left
    out. Objects that depend on each other can be dumped in several orders."""
    dump = re.sub(r"^COPY .*?^\\\.$", "", dump, flags=re.M | re.S)
    return sorted(line for line in dump.splitlines()
                  if line and not re.match(r"\\(un)?restrict|--|REFRESH|SELECT .*setval", line)
                  and not re.search(r"\(ARRAY\[", line))


def problems_of(script):
    psql("postgres", "".join(f"DROP DATABASE IF EXISTS {name}; CREATE DATABASE {name};"
                             for name in (SOURCE, COPY)))
    psql(SOURCE, script)
    first = run("pg_dump", SOURCE)
    yield from first.stderr.splitlines()
    yield from (f"load: {line}" for line in psql(COPY, first.stdout)
                if not EXPECTED_WARNINGS.search(line))
    second = run("pg_dump", "--schema-only", COPY).stdout
    yield from (f"second dump: {line}" for line in
                difflib.unified_diff(definitions(first.stdout), definitions(second), n=0)
                if not re.match(r"---|\+\+\+|@@", line))
    said = psql("postgres", f"DROP DATABASE {SOURCE}; RESTORE DATABASE {SOURCE} FROM HISTORY;")
    yield from (f"restore: {line}" for line in said if not EXPECTED_WARNINGS.search(line))


def value(rng, depth=3):
    if depth == 0:
        return rng.choice(["a", "b", "c", "1", "'2'", "3.5", "NULL"])
    one, other, cast = value(rng, depth - 1), value(rng, depth - 1), rng.choice(TYPES)
    return rng.choice([
        f"({one})::{cast}", f"({one})::{cast}::{cast}", f"({one})::{cast}::{rng.choice(TYPES)}",
        f"coalesce(({one})::{cast}, ({other})::{cast})", f"(({one})::numeric + ({other})::int)",
        f"nullif(({one})::{cast}, ({other})::{cast})", f"(({one})::varchar || ({other})::text)",
        f"CASE WHEN ({one})::{cast} > '0' THEN ({other})::{cast} END", value(rng, 0)])


def expression_schema(rng):
    """Casts in every kind of stored expression, and views whose columns have other names."""
    yield "CREATE TABLE t (a int PRIMARY KEY, b varchar(9), c numeric(6,1))"
    yield "CREATE TABLE u (a int, n int, PRIMARY KEY (a, n)) INTERLEAVE IN PARENT t"
    for i in range(8):
        source = rng.choice(["t", "t x", "t x(a)", "t x(a, b, c)", "t JOIN u USING (a)",
                             "(t NATURAL JOIN u) j(a)", "(TABLE t) s(a, b)"])
        query = rng.choice([
            "SELECT {0} AS p, {1} AS q FROM {2}", "SELECT DISTINCT ON (a) {0} AS p, b FROM {2}",
            "SELECT {0} AS p, rank() OVER (ORDER BY a) FROM {2}",
            "SELECT ({0})::text AS p, a FROM {2} UNION SELECT ({1})::text, 1 FROM t",
            "SELECT {0} AS p, count(*) FROM {2} GROUP BY a, b, c"])
        names = rng.choice(["", "(x)", "(x, y)"])
        yield f"CREATE VIEW v{i} {names} AS {query.format(value(rng), value(rng), source)}"
        yield f"ALTER TABLE t ADD CHECK ({value(rng)} IS NOT NULL)"
        yield f"CREATE INDEX ON t (({value(rng, 2)})) WHERE {value(rng, 2)} IS NOT NULL"
        constant = re.sub(r"\b[abc]\b", "4", value(rng, 2))
        yield f"ALTER TABLE u ADD d{i} {rng.choice(TYPES)} DEFAULT {constant}"
    yield f"ALTER TABLE t RENAME {rng.choice('abc')} TO renamed"


def schemas(args):
    for path in args.files:
        text = re.sub(r"^DROP [^;]*;$", "", path.read_text(errors="replace"), flags=re.M | re.I)
        if re.search(r"^CREATE (?!TEMP)", text, re.M | re.I):
            yield path.name, text
    for seed in range(1, args.seeds + 1):
        start = [*(f"CREATE ROLE {role}" for role in (OWNER, *USERS)), "CREATE EXTENSION pg_trgm",
                 "CREATE EXTENSION btree_gin", "CREATE SCHEMA s", "SET search_path = s, public"]
        yield f"tables {seed}", ";\n".join([*start, *Schema(random.Random(seed)).statements(), ""])
        yield f"expressions {seed}", ";\n".join([*expression_schema(random.Random(seed)), ""])


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("port")
    parser.add_argument("seeds", type=int)
    parser.add_argument("files", type=Path, nargs="*")
    args = parser.parse_args()
    os.environ.update(PGHOST="127.0.0.1", PGPORT=args.port, PGUSER="postgres")
    n_schemas = n_failed = 0
    for name, script in schemas(args):
        problems = list(problems_of(script))
        if name in UNRESTORABLE:
            problems = [problem for problem in problems if "differs" in problem]
        n_schemas += 1
        n_failed += bool(problems)
        for problem in problems:
            print(f"{name}: {problem}", flush=True)
    print(f"{n_failed} of {n_schemas} schemas have problems")
    return 1 if n_failed or not n_schemas else 0


if __name__ == "__main__":
    sys.exit(main())
