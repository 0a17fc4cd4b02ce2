#!/usr/bin/python3
"""Two schema changes beside each other: one in a block that stays open, the other through another node meanwhile.

Errors and the schema afterwards must be those of one after the other, in either order; and changes that are about different things must not wait for each
other. Prints what is not so; exit code 1 then. It drops the schemas pair, pair2, pair3 and the roles pair_*.
"""
import argparse
import itertools
import random
import re
import sys
import threading

import psycopg2

SETUP = '''DROP SCHEMA IF EXISTS pair, pair2, pair3 CASCADE; DROP ROLE IF EXISTS pair_r, pair_q, pair_n; CREATE SCHEMA pair; CREATE SCHEMA pair2;
CREATE ROLE pair_r; CREATE ROLE pair_q; CREATE TYPE e AS ENUM ('x'); CREATE DOMAIN d AS int; CREATE SEQUENCE s;
CREATE FUNCTION f(int) RETURNS int LANGUAGE sql IMMUTABLE RETURN $1 + 1;
CREATE TABLE a (k int PRIMARY KEY, v int); INSERT INTO a VALUES (1, 1), (2, 2); CREATE TABLE b (k int PRIMARY KEY, v int); CREATE VIEW vb AS SELECT k FROM b;
CREATE DOMAIN cd AS int; CREATE TABLE c (k serial PRIMARY KEY, v cd, w int GENERATED ALWAYS AS (k + 1) STORED)'''

# What each is about: tables a, b and c, the new relation n, other objects by their names.
CHANGES = [
    ('a', 'ALTER TABLE a ADD c int'), ('a', 'ALTER TABLE a DROP v'), ('a', 'ALTER TABLE a ALTER v TYPE text'), ('a', 'DROP TABLE a'), ('a', 'TRUNCATE a'),
    ('a', 'ALTER TABLE a ADD CHECK (v > 0)'), ('a', "COMMENT ON TABLE a IS 'one'"), ('a', "COMMENT ON COLUMN a.v IS 'two'"),
    ('a n', 'ALTER TABLE a RENAME TO n'), ('a n', 'CREATE UNIQUE INDEX n ON a (v)'), ('a n', 'CREATE VIEW n AS SELECT v FROM a'),
    ('a n', 'CREATE TABLE n (k int REFERENCES a)'), ('a pair2', 'ALTER TABLE a SET SCHEMA pair2'),
    ('a e', 'ALTER TABLE a ADD c e'), ('a f', 'ALTER TABLE a ADD CHECK (f(v) > 0)'), ('a r', 'GRANT SELECT ON a TO pair_r'),
    ('a b', 'ALTER TABLE b ADD FOREIGN KEY (v) REFERENCES a'), ('a b', 'CREATE OR REPLACE VIEW vb AS SELECT k FROM a'),
    ('b', 'ALTER TABLE b ADD c serial'), ('b', 'DROP TABLE b CASCADE'), ('b', 'DROP VIEW vb'), ('b', 'ALTER TABLE b RENAME k TO j'), ('b', 'CREATE INDEX ON b (v)'),
    ('b d', 'ALTER TABLE b ADD c d'), ('b s', "ALTER TABLE b ALTER v SET DEFAULT nextval('s')"), ('b r', 'ALTER TABLE b OWNER TO pair_r'),
    ('b n', 'CREATE VIEW n AS SELECT k FROM vb'),
    ('c', 'DROP TABLE c'), ('c', 'TRUNCATE c RESTART IDENTITY'), ('c', 'DROP DOMAIN cd CASCADE'),
    ('n', 'CREATE TABLE n (k int PRIMARY KEY)'), ('n', 'CREATE TABLE IF NOT EXISTS n (j serial)'), ('n', 'CREATE SEQUENCE n'), ('n', 'CREATE SEQUENCE n_pkey'),
    ('n', "CREATE TYPE n AS ENUM ('y')"), ('n d', 'CREATE DOMAIN n AS d'), ('n f', 'CREATE VIEW n AS SELECT f(1)'), ('pair2', 'CREATE TABLE pair2.m (k int)'),
    ('e', 'DROP TYPE e'), ('e', "ALTER TYPE e ADD VALUE 'y'"), ('d', 'DROP DOMAIN d'), ('d', 'ALTER DOMAIN d SET NOT NULL'),
    ('s', 'DROP SEQUENCE s'), ('s', 'ALTER SEQUENCE s RENAME TO s2'), ('f', 'DROP FUNCTION f(int)'),
    ('f', 'CREATE FUNCTION f(text) RETURNS int LANGUAGE sql RETURN 1'),
    ('pair2', 'DROP SCHEMA pair2'), ('pair2 pair3', 'ALTER SCHEMA pair2 RENAME TO pair3'), ('pair3', 'CREATE SCHEMA pair3'),
    ('r', 'DROP ROLE pair_r'), ('r', 'GRANT pair_r TO pair_q'), ('r', 'GRANT pair_q TO pair_r'), ('rn', 'CREATE ROLE pair_n')]

OURS = "(SELECT oid FROM pg_namespace WHERE nspname LIKE 'pair%')"
SCHEMA = [
    f'''SELECT c.oid::regclass::text, relkind, relowner::regrole::text, relacl::text, obj_description(c.oid, 'pg_class'),
        CASE relkind WHEN 'v' THEN pg_get_viewdef(c.oid) WHEN 'i' THEN pg_get_indexdef(c.oid) END FROM pg_class c WHERE relnamespace IN {OURS}''',
    f'''SELECT attrelid::regclass::text, attname, format_type(atttypid, atttypmod), col_description(attrelid, attnum), pg_get_expr(adbin, adrelid)
        FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
        WHERE attnum > 0 AND NOT attisdropped AND attrelid IN (SELECT oid FROM pg_class WHERE relnamespace IN {OURS})''',
    f'SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE connamespace IN {OURS}',
    f'SELECT typname, typnotnull, typbasetype::regtype::text, enumlabel FROM pg_type t LEFT JOIN pg_enum ON enumtypid = t.oid WHERE typnamespace IN {OURS}',
    f'SELECT proname, pg_get_function_arguments(oid) FROM pg_proc WHERE pronamespace IN {OURS}',
    "SELECT nspname FROM pg_namespace WHERE nspname LIKE 'pair%' UNION ALL SELECT rolname FROM pg_roles WHERE rolname LIKE 'pair%'",
    'SELECT roleid::regrole::text, member::regrole::text FROM pg_auth_members']
OPEN_S = 0.05  # so long the block stays open for a change that may wait for it
PATIENCE_S = 20  # ... and for one that must not


def connect(port):
    connection = psycopg2.connect(host='127.0.0.1', port=port, user='postgres', dbname='meridian', options='-c search_path=pair')
    connection.autocommit = True
    return connection.cursor()


def run(cursor, sql):
    """None, or the SQLSTATE."""
    try:
        cursor.execute(sql)
    except psycopg2.DatabaseError as e:
        if e.pgcode is None:
            raise
        return e.pgcode
    return None


def schema(cursor):
    rows = []
    for query in SCHEMA:
        cursor.execute(query)
        rows += sorted(map(str, cursor.fetchall()))
    return rows


def in_turn(cursor, x, y, y_first):
    cursor.execute(SETUP)
    ends = [run(cursor, sql) for sql in ([y, x] if y_first else [x, y])]
    return ends[::-1] if y_first else ends, schema(cursor)


def beside(one, other, x, y, related, block):
    """As in_turn, and whether y has waited."""
    one.execute(SETUP)
    one.execute('BEGIN')
    ends = [run(one, x), None]

    def second():
        ends[1] = run(other, f'BEGIN; {y}; COMMIT' if block else y)
        if block and ends[1]:
            other.execute('ROLLBACK')
    thread = threading.Thread(target=second)
    thread.start()
    thread.join(OPEN_S if related else PATIENCE_S)
    waited = thread.is_alive()
    ends[0] = run(one, 'COMMIT') or ends[0]
    thread.join()
    return (ends, schema(other)), waited


def check(one, other, x, y, block):
    related = bool(set(x[0].split()) & set(y[0].split()))
    got, waited = beside(one, other, x[1], y[1], related, block)
    if '40001' in got[0]:  # a split or a new leader may cost them their locks, but not twice
        got, waited = beside(one, other, x[1], y[1], related, block)
    if waited and not related:
        return 'waits'
    want = in_turn(one, x[1], y[1], False)
    if got == want or got == in_turn(one, x[1], y[1], True):
        return None
    return f'errors {got[0]}, in turn {want[0]}; differs in {set(got[1]) ^ set(want[1])}'


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('ports', type=int, nargs=2)
    parser.add_argument('--sample', type=int, help='only so many pairs, most of them about the same thing')
    parser.add_argument('--only', default='', help='only pairs that match this regular expression')
    args = parser.parse_args()
    one, other = map(connect, args.ports)
    pairs = [(x, y) for x, y in itertools.product(CHANGES, repeat=2) if re.search(args.only, f'{x[1]} | {y[1]}')]
    if args.sample:
        weights = [10 if set(x[0].split()) & set(y[0].split()) else 1 for x, y in pairs]
        pairs = random.Random(1).choices(pairs, weights, k=args.sample)
    wrong = 0
    for i, (x, y) in enumerate(pairs):
        problem = check(one, other, x, y, block=i % 2 == 0)
        if problem:
            wrong += 1
            print(f'{x[1]} | {y[1]}: {problem}', flush=True)
    print(f'{len(pairs)} pairs, {wrong} wrong')
    return int(wrong > 0 or not pairs)


if __name__ == '__main__':
    sys.exit(main())
