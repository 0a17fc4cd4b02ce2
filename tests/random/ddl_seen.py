#!/usr/bin/python3
"""Schema changes without a pause through several nodes, beside clients of tables that never change.

Whoever changes something asks another node at once, which must know of it, however the question gets at the catalog. The other clients keep blocks open
all the while, and must see no error, though foreign keys lead from their tables to those that change. Exit code 1 if anything is otherwise. It drops the
schema seen.
"""
import argparse
import random
import sys
import threading
import time

import psycopg2

SETUP = '''DROP SCHEMA IF EXISTS seen CASCADE; CREATE SCHEMA seen; CREATE TABLE root (k int PRIMARY KEY); INSERT INTO root VALUES (1);
CREATE TABLE calm (k serial PRIMARY KEY, root int REFERENCES root, v int)'''

# A change, a question, and its answer or SQLSTATE. {t} is a table of the client's own, {n} the round.
STEPS = [
    ('CREATE TABLE {t}_new (k serial PRIMARY KEY)', 'INSERT INTO {t}_new DEFAULT VALUES RETURNING k > 0', 'True'),
    ('ALTER TABLE {t} ADD c int DEFAULT {n}', 'SELECT min(c) FROM {t}', '{n}'),
    ('CREATE UNIQUE INDEX {t}_c ON {t} (c)', "INSERT INTO {t} VALUES (2, NULL, {n})", '23505'),
    ('CREATE SEQUENCE {t}_s START {n}', "SELECT nextval((SELECT '{t}' || '_s')::regclass) >= {n}", 'True'),
    ('CREATE VIEW {t}_v AS SELECT {n} AS x', "SELECT count(*) FROM pg_class WHERE relname = '{t}_v'", '1'),
    ("COMMENT ON TABLE {t} IS '{n}'", "SELECT obj_description('{t}'::regclass, 'pg_class')", '{n}'),
    ('CREATE FUNCTION {t}_f() RETURNS int LANGUAGE sql RETURN {n}', 'SELECT {t}_f()', '{n}'),
    ('ALTER TABLE {t} DROP c', 'SELECT c FROM {t}', '42703'),
    ('DROP VIEW {t}_v', 'SELECT x FROM {t}_v', '42P01'),
    ('DROP FUNCTION {t}_f', 'SELECT {t}_f()', '42883'),
    ('DROP SEQUENCE {t}_s', "SELECT to_regclass((SELECT '{t}' || '_s'))", 'None'),
    ('CREATE ROLE {t}_seen', "SELECT count(*) FROM pg_roles WHERE rolname = '{t}_seen'", '1'),
    ('DROP ROLE {t}_seen', 'SET ROLE {t}_seen', '22023'),
    ('DROP TABLE {t}_new', 'SELECT k FROM {t}_new', '42P01')]


def connect(port):
    connection = psycopg2.connect(host='127.0.0.1', port=port, user='postgres', dbname='meridian', options='-c search_path=seen')
    connection.autocommit = True
    return connection.cursor()


def ask(cursor, sql):
    try:
        cursor.execute(sql)
    except psycopg2.DatabaseError as e:
        return e.pgcode
    return str(cursor.fetchone()[0]) if cursor.description else 'done'


def change(ports, table, rounds, problems):
    cursors = [connect(port) for port in ports]
    for n in range(1, rounds + 1):
        for step in STEPS:
            sql, question, want = (part.format(t=table, n=n) for part in step)
            one, other = random.sample(cursors, 2)
            done = ask(one, sql)
            got = ask(other, question)
            if (done, got) != ('done', want):
                problems.append(f'{sql}: {done}; {question}: {got}')


def stand_by(port, over, waits, problems):
    cursor = connect(port)
    while not over.is_set():
        key = None
        for sql in ('BEGIN ISOLATION LEVEL READ COMMITTED', 'INSERT INTO calm (root, v) VALUES (1, 0) RETURNING k', 'UPDATE calm SET v = 1 WHERE k = %s',
                    'COMMIT', 'SELECT v FROM calm WHERE k = %s'):
            began = time.monotonic()
            try:
                cursor.execute(sql, [key] if '%' in sql else None)
            except psycopg2.DatabaseError as e:
                if not e.pgcode.startswith('40') or 'schema has changed' in str(e) or 'schema change' in str(e):  # not: a leader was lost
                    problems.append(f'{sql}: {e.pgcode} {e.diag.message_primary}')
                cursor.execute('ROLLBACK')
                break
            waits.append(time.monotonic() - began)
            key = cursor.fetchone()[0] if cursor.description else key


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('ports', type=int, nargs='+')
    parser.add_argument('--rounds', type=int, default=20)
    args = parser.parse_args()
    cursor = connect(args.ports[0])
    cursor.execute(SETUP)
    cursor.execute('CREATE TABLE hub (k int PRIMARY KEY REFERENCES root)')
    tables = ['one', 'two']
    for table in tables:
        cursor.execute(f'CREATE TABLE {table} (k int PRIMARY KEY, hub int REFERENCES hub); INSERT INTO {table} VALUES (1)')
    over, waits, problems = threading.Event(), [], []
    changers = [threading.Thread(target=change, args=(args.ports, table, args.rounds, problems)) for table in tables]
    others = [threading.Thread(target=stand_by, args=(port, over, waits, problems)) for port in args.ports]
    for thread in others + changers:
        thread.start()
    for thread in changers:
        thread.join()
    over.set()
    for thread in others:
        thread.join()
    waits.sort()
    for problem in problems[:20]:
        print(problem)
    print(f'{len(tables) * args.rounds * len(STEPS)} changes, {len(problems)} problems; {len(waits)} statements beside them: '
          f'p50 {waits[len(waits) // 2] * 1000:.1f} ms, p99 {waits[len(waits) * 99 // 100] * 1000:.1f} ms, longest {waits[-1] * 1000:.0f} ms')
    return int(bool(problems))


if __name__ == '__main__':
    sys.exit(main())
