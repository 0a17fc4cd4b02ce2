#!/usr/bin/env python3
"""scan_speed.py POSTGRES_PORT MERIDIAN_PORT MERIDIAN_PID

A scan with filter and aggregate over 10,000,000 rows, and a hash join of 1,000,000 x 1,000,000, on a
PostgreSQL 15 with one worker and on one node, in turns. Compares CPU time, the least of five runs:
that of PostgreSQL's backend, and that of the whole node. Tables that are there already are kept.
"""
import os
import sys

import psycopg2

ROWS, JOINED, BATCH, RUNS = 10_000_000, 1_000_000, 250_000, 5
TABLES = {
    "speed_facts": (ROWS, "id bigint PRIMARY KEY, k int, v int, f float8, s text",
                    "g, g % 100, g::bigint * 7919 % 100000, g / 8.0, 'row ' || g"),
    "speed_left": (JOINED, "id bigint PRIMARY KEY, k bigint, v int", f"g, g::bigint * 7919 % {JOINED}, g % 1000"),
    "speed_right": (JOINED, "id bigint PRIMARY KEY, k bigint, v int", f"g, g::bigint * 104729 % {JOINED}, g % 10"),
}
QUERIES = [
    "SELECT count(*), sum(v) FROM speed_facts WHERE k < 50",
    "SELECT k, count(*), avg(v), max(s) FROM speed_facts WHERE v > 1000 GROUP BY k ORDER BY k",
    "SELECT sum(f) FROM speed_facts WHERE s LIKE '%7'",
    "SELECT count(*), sum(l.v + r.v) FROM speed_left l JOIN speed_right r ON l.k = r.k",
]


def connect(port):
    connection = psycopg2.connect(host="127.0.0.1", port=port, user="postgres", dbname="postgres")
    connection.autocommit = True
    return connection.cursor()


def load(cursor):
    for name, (n, columns, values) in TABLES.items():
        cursor.execute(f"CREATE TABLE IF NOT EXISTS {name} ({columns})")
        cursor.execute(f"SELECT coalesce(max(id), 0) FROM {name}")
        there = cursor.fetchone()[0]
        for first in range(there, n, BATCH):
            cursor.execute(f"INSERT INTO {name} SELECT {values} FROM generate_series({first + 1}, {first + BATCH}) g")
        if there < n:
            cursor.execute(f"VACUUM ANALYZE {name}")


def cpu_seconds(pid):
    with open(f"/proc/{pid}/stat") as f:
        fields = f.read().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def measure(cursor, pid, query):
    before = cpu_seconds(pid)
    cursor.execute(query)
    return cpu_seconds(pid) - before, cursor.fetchall()


def main():
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    postgres, meridian = connect(sys.argv[1]), connect(sys.argv[2])
    postgres.execute("SET max_parallel_workers_per_gather = 0; SET work_mem = '256MB'; SELECT pg_backend_pid()")
    servers = [(postgres, postgres.fetchone()[0]), (meridian, sys.argv[3])]
    for cursor, _ in servers:
        load(cursor)
    for query in QUERIES:
        theirs, ours = zip(*([measure(*server, query) for server in servers] for _ in range(RUNS)))
        if theirs[0][1] != ours[0][1]:
            sys.exit(f"the answers differ: {query}")
        a, b = min(t for t, _ in theirs), min(t for t, _ in ours)
        print(f"PostgreSQL {a:.2f} s, Meridian {b:.2f} s, {b / a:.2f} times: {query}", flush=True)


main()
