#!/usr/bin/env python3
"""rows_read.py FIRST_SEED QUERIES POSTGRES_PORT MERIDIAN_PORT

Sends the random queries of rows_read_shapes.py, one for each seed, to a PostgreSQL 15 and to a
Meridian node that leads all tablets. Each runs with literals and with parameters. Prints those
whose answers differ, or for which EXPLAIN ANALYZE shows that Meridian reads more than 10 times
PostgreSQL's rows plus 100, and exits with 1 if there are any. The tables are created if missing.
"""
import random
import re
import sys

from psycopg import pq

import rows_read_shapes as shapes

FACTOR, ALLOWANCE = 10, 100
VALUE = re.compile(r"<<(.*?)>>")
TABLE_SCAN = re.compile(r"(?:Scan|Get)\b.* on (?:f|old|sh|rev)\b.*actual rows=(\d+) loops=(\d+)")
REMOVED = re.compile(r"Rows Removed by (?:Filter|Index Recheck): (\d+)")


class Server:
    def __init__(self, port, counts_per_loop):
        self.counts_per_loop = counts_per_loop
        self.conn = pq.PGconn.connect(f"host=127.0.0.1 port={port} user=postgres".encode())
        if not self.run("SELECT FROM pg_class WHERE relname = 'rev'"):
            for statement in shapes.SCHEMA.split(";"):
                self.run(statement)
            self.run("ANALYZE f, old, sh, rev")

    def run(self, text, values=()):
        result = self.conn.exec_params(text.encode(), [v.encode() for v in values])
        if result.status not in (pq.ExecStatus.COMMAND_OK, pq.ExecStatus.TUPLES_OK):
            raise RuntimeError(result.error_message.decode())
        return [tuple(result.get_value(row, column) for column in range(result.nfields))
                for row in range(result.ntuples)]

    def run_and_undo(self, text, values=()):
        if not re.search("UPDATE|DELETE", text):
            return self.run(text, values)
        self.run("BEGIN")
        try:
            return self.run(text, values)
        finally:
            self.run("ROLLBACK")

    def answer(self, text, values=()):
        rows = self.run_and_undo(text, values)
        return rows if re.search(r"ORDER BY [^()]*$", text) else sorted(rows, key=repr)

    def rows_read(self, text, values=()):
        total = loops = 0
        for (line,) in self.run_and_undo("EXPLAIN (ANALYZE, TIMING OFF) " + text, values):
            scan, removed = TABLE_SCAN.search(line.decode()), REMOVED.search(line.decode())
            if scan:
                loops = int(scan[2]) if self.counts_per_loop else 1
                total += int(scan[1]) * loops
            elif b"->" in line:
                loops = 0
            elif removed:
                total += int(removed[1]) * loops
        return total


def with_parameters(query):
    numbers = iter(range(1, 100))
    values = [value.strip("'") for value in VALUE.findall(query)]
    return VALUE.sub(lambda _: f"${next(numbers)}", query), values


def complaints(postgres, meridian, query):
    literal, bound = (VALUE.sub(r"\1", query), ()), with_parameters(query)
    wanted, needed = postgres.answer(*literal), postgres.rows_read(*literal)
    forms = [("literals", "auto", literal)]
    if bound[1]:
        forms += [("a generic plan", "force_generic_plan", bound), ("parameters", "auto", bound)]
    for name, mode, form in forms:
        meridian.run(f"SET plan_cache_mode = {mode}")
        got = meridian.answer(*form)
        if got != wanted:
            yield f"WRONG ANSWER with {name}: {got[:5]} ({len(got)} rows), " \
                  f"PostgreSQL has {wanted[:5]} ({len(wanted)} rows)"
        if mode == "auto" and (read := meridian.rows_read(*form)) > FACTOR * needed + ALLOWANCE:
            yield f"{read} rows read with {name}, PostgreSQL reads {needed}"


def main():
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    first, count, postgres_port, meridian_port = map(int, sys.argv[1:])
    postgres, meridian = Server(postgres_port, True), Server(meridian_port, False)
    failed = 0
    for seed in range(first, first + count):
        query = shapes.query(random.Random(seed))
        try:
            found = list(complaints(postgres, meridian, query))
        except RuntimeError as error:
            found = [str(error).strip()]
        if found:
            failed += 1
            print(f"seed {seed}: {'; '.join(found)}\n  " + VALUE.sub(r"\1", query), flush=True)
    print(f"{count} queries, {failed} failed")
    sys.exit(failed > 0 or count < 1)


if __name__ == "__main__":
    main()
