#!/usr/bin/env python3
"""Checks that consumers which stop reading cost bounded memory, block no writer and lose nothing.

usage: stopped.py CHECK PORT:PID...

It prints nothing if it passes. With STOPPED_SECONDS set, the consumers stay stopped for so much
longer, and the nodes' memory is printed.
"""
import contextlib
import json
import os
import re
import sys
import time
from pathlib import Path

from client import Connection, Data

NAME = sys.argv[1]
PORTS, PIDS = zip(*(map(int, node.split(":")) for node in sys.argv[2:]))
STOPPED_S = float(os.environ.get("STOPPED_SECONDS", 0))
SANITIZED = "MRD_SANITIZED" in os.environ  # then freed memory is kept, and everything is slow
LARGE_ROWS = 50_000 if SANITIZED else 1_000_000
WIDE_ROWS, WIDE_BYTES, WIDE_BATCH = 1000 if SANITIZED else 20_000, 4000, 50
GROWTH_MAX_MIB = 64
PATIENCE_S = 600
RESET_PEAK = "5"  # see proc(5)


def connect(node, **options):
    connection = Connection(PORTS[node], database=NAME, **options)
    connection.socket.settimeout(PATIENCE_S)
    return connection


class Poll:
    def __init__(self, token):
        self.connection, self.token = connect(1), token
        self.call()

    def call(self):
        self.connection.send(b"Q", "SELECT op, token, key, old, new FROM meridian.changes("
                             f"'{{t}}', '{self.token}', wait => '1h')\0".encode())

    def next_count(self):
        """Reads one message, and returns the number of its changes."""
        kind, body = self.connection.receive()
        assert kind != b"E", body
        if kind == b"Z":
            self.call()
        elif kind == b"D" and body[6:14] == b"resolved":
            self.token = body[18:18 + int.from_bytes(body[14:18], "big")].decode()
        else:
            return kind == b"D"
        return 0


class Watch:
    def __init__(self, token):
        self.connection = connect(1)
        self.connection.send(b"Q", f"WATCH w ON t AFTER '{token}'\0".encode())

    def next_count(self):
        kind, body = self.connection.receive()
        assert kind != b"E", body
        return len(json.loads(body[6:-1])["changes"]) if kind == b"A" and body[4:6] == b"w\0" else 0


class Slot:
    def __init__(self, _token):
        self.connection = connect(1, replication="database")
        self.connection.run("SET wal_sender_timeout = 0")
        self.connection.start(NAME, "p")

    def next_count(self):
        message = self.connection.next()
        return isinstance(message, Data) and message.body[:1] in b"IUD"


def read_and_close(consumer, n_changes):
    deadline = time.monotonic() + PATIENCE_S
    while n_changes > 0 and time.monotonic() < deadline:
        n_changes -= consumer.next_count()
    assert n_changes == 0, f"{type(consumer).__name__} lacks {n_changes} changes"
    consumer.connection.close()


def memory_mib(field):
    return [int(re.search(field + r":\s+(\d+)", Path(f"/proc/{pid}/status").read_text())[1]) // 1024
            for pid in PIDS]


@contextlib.contextmanager
def bounded_memory(what):
    """Compares each node's peak during the block with its size before."""
    for pid in PIDS:
        Path(f"/proc/{pid}/clear_refs").write_text(RESET_PEAK)
    before = memory_mib("VmRSS")
    yield
    after = memory_mib("VmHWM")
    report = f"{what}: the nodes grew from {before} to at most {after} MiB"
    if STOPPED_S:
        print(report, flush=True)
    assert SANITIZED or all(a - b <= GROWTH_MAX_MIB for a, b in zip(after, before)), report


def create_table(n_rows):
    sql.run("CREATE TABLE t (k int PRIMARY KEY, v text); CREATE PUBLICATION p FOR TABLE t")
    sql.run(f"ALTER TABLE t SPLIT AT VALUES ({n_rows // 3}), ({2 * n_rows // 3})")


def take_position():
    sql.run(f"SELECT pg_create_logical_replication_slot('{NAME}', 'pgoutput')")
    return sql.value("SELECT token FROM meridian.changes('{t}')")


def write_wide_rows(letter):
    for first in range(1, WIDE_ROWS, WIDE_BATCH):
        sql.run(f"INSERT INTO t SELECT k, repeat('{letter}', {WIDE_BYTES}) "
                f"FROM generate_series({first}, {first + WIDE_BATCH - 1}) k "
                "ON CONFLICT (k) DO UPDATE SET v = excluded.v")


def many():
    """The consumers follow the present, and stop while small transactions change every row."""
    create_table(WIDE_ROWS)
    write_wide_rows("a")
    write_wide_rows("b")
    sql.run("ALTER TABLE t REPLICA IDENTITY FULL")
    token = take_position()
    with bounded_memory("all consumers"):
        consumers = [Poll(token), Watch(token), Slot(token)]
        write_wide_rows("c")
        time.sleep(STOPPED_S)
        for consumer in consumers:
            read_and_close(consumer, WIDE_ROWS)


def large():
    """Each consumer stops inside one large transaction, and a row of that is then updated."""
    create_table(LARGE_ROWS)
    token = take_position()
    sql.run(f"INSERT INTO t SELECT k, repeat('i', 150) FROM generate_series(1, {LARGE_ROWS}) k")
    sql.run("SELECT count(*) FROM t")  # resolves the intents, which happens without consumers too
    for n_updates, kind in enumerate([Poll, Watch, Slot], 1):
        with bounded_memory(kind.__name__):
            consumer = kind(token)
            while (n_read := consumer.next_count()) == 0:
                pass
            sql.run("UPDATE t SET v = 'u' WHERE k = 1")
            time.sleep(STOPPED_S)
            read_and_close(consumer, LARGE_ROWS + n_updates - n_read)


Connection(PORTS[0]).run(f"CREATE DATABASE {NAME}")
sql = connect(0)
{"many": many, "large": large}[NAME]()
