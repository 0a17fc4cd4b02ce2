#!/usr/bin/env python3
"""Writes to the tables of replication_consumers.test on any node that answers, until stdin ends.

usage: load.py PORT...
"""
import random
import select
import sys

from client import Connection, Refused

PORTS = [int(port) for port in sys.argv[1:]]
PAUSE_S = 0.02
N_ACCOUNTS = 20


def transaction(n):
    a, b = random.sample(range(N_ACCOUNTS), 2)
    change = random.choice([
        f"UPDATE accounts SET balance = balance + CASE id WHEN {a} THEN {n} ELSE -{n} END "
        f"WHERE id IN ({a}, {b})",
        # Two rows trade a unique name.
        f"UPDATE accounts SET name = '-' || name WHERE id IN ({a}, {b});"
        f"UPDATE accounts x SET name = (SELECT substr(name, 2) FROM accounts "
        f"WHERE id = {a + b} - x.id) WHERE id IN ({a}, {b})",
        # A row with a lower key takes the unique name of a deleted one.
        f"DELETE FROM files WHERE name = 'f{a}'; INSERT INTO files VALUES (-{n}, 'f{a}', "
        f"'{{\"n\": {n}}}', now(), {n} / 7.0, ARRAY['high']::mood[], '\\x00ff')",
        f"INSERT INTO heap VALUES ({a}); UPDATE heap SET v = v + 1 WHERE v = {b};"
        f"DELETE FROM heap WHERE v = {n % N_ACCOUNTS}"])
    return f"{change}; INSERT INTO journal VALUES ({n})"


def main():
    connection, n = None, 0
    while not select.select([sys.stdin], [], [], PAUSE_S)[0]:
        n += 1
        try:
            connection = connection or Connection(random.choice(PORTS))
            connection.run(transaction(n))
        except (OSError, Refused) as error:
            if isinstance(error, Refused) and error.sqlstate[:2] not in ("08", "40", "57"):
                raise
            if connection:
                connection.close()
            connection = None


main()
