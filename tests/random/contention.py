#!/usr/bin/python3
"""Clients move files between the same two directories, take their locks in any order, and try again after 40001 or 40P01.

Prints moves a second and tries a move for each isolation level and each way to look at the directories first. Exit code 1: a count was
wrong; or, with --judge, a move needed more than 3 tries on average or 20 at worst. The tables dirs and files are the program's own.
"""
import argparse
import multiprocessing
import random
import sys
import time

import psycopg2

FILES = 200
MEAN_TRIES, WORST_TRIES = 3, 20
LEVELS = ['SERIALIZABLE', 'REPEATABLE READ', 'READ COMMITTED']
LOOKS = {
    'none': [],
    'each': ['SELECT n FROM dirs WHERE id = %(one)s', 'SELECT n FROM dirs WHERE id = %(other)s'],
    'both': ['SELECT n FROM dirs WHERE id IN (1, 2)'],
    'sum': ['SELECT sum(n) FROM dirs'],
    'lock': ['SELECT n FROM dirs WHERE id = %(one)s FOR UPDATE', 'SELECT n FROM dirs WHERE id = %(other)s FOR UPDATE'],
    'share': ['SELECT n FROM dirs WHERE id = %(one)s FOR SHARE', 'SELECT n FROM dirs WHERE id = %(other)s FOR SHARE'],
    'list': ['SELECT id FROM files WHERE dir = %(one)s LIMIT 20']}


def connect(port):
    connection = psycopg2.connect(host='127.0.0.1', port=port, user='postgres', dbname='postgres')
    connection.autocommit = True
    return connection.cursor()


def make_tables(cursor, split):
    cursor.execute('DROP TABLE IF EXISTS files, dirs')
    cursor.execute('CREATE TABLE dirs (id int PRIMARY KEY, n int)')
    cursor.execute('CREATE TABLE files (id int PRIMARY KEY, dir int)')
    cursor.execute('CREATE INDEX ON files (dir)')
    cursor.execute('INSERT INTO dirs VALUES (1, %(half)s), (2, %(half)s)', {'half': FILES // 2})
    cursor.execute('INSERT INTO files SELECT g, 1 + g %% 2 FROM generate_series(1, %s) g', (FILES,))
    if split:
        cursor.execute('ALTER TABLE dirs SPLIT AT VALUES (2)')
        cursor.execute('ALTER TABLE files SPLIT AT VALUES (1), (%s)', (FILES // 2,))


def try_move(cursor, level, look, file):
    one, other = random.sample([1, 2], 2)
    cursor.execute('BEGIN ISOLATION LEVEL ' + level)
    for sql in LOOKS[look]:
        cursor.execute(sql, {'one': one, 'other': other})
        if look == 'sum' and cursor.fetchone()[0] != FILES:
            raise AssertionError('a transaction saw a sum that never was')
    cursor.execute('SELECT dir FROM files WHERE id = %s', (file,))
    source = cursor.fetchone()[0]
    for sql in random.sample(['UPDATE dirs SET n = n - 1 WHERE id = %(source)s',
                              'UPDATE dirs SET n = n + 1 WHERE id = 3 - %(source)s',
                              'UPDATE files SET dir = 3 - dir WHERE id = %(file)s AND dir = %(source)s'], 3):
        cursor.execute(sql, {'source': source, 'file': file})
        if cursor.rowcount == 0:  # READ COMMITTED: another client has moved it
            cursor.execute('ROLLBACK')
            return
    cursor.execute('COMMIT')


def move(cursor, level, look):
    """Returns how many tries it took."""
    file, tries = random.randint(1, FILES), 1
    while True:
        try:
            try_move(cursor, level, look, file)
            return tries
        except psycopg2.extensions.TransactionRollbackError:
            cursor.execute('ROLLBACK')
            tries += 1


def client(port, level, look, moves):
    cursor = connect(port)
    return [move(cursor, level, look) for _ in range(moves)]


def run(args, pool, level, look):
    """Prints a line; returns whether all is well."""
    cursor = connect(args.ports[0])
    make_tables(cursor, args.split)
    jobs = [(args.ports[i % len(args.ports)], level, look, args.moves) for i in range(args.clients)]
    began = time.monotonic()
    tries = sum(pool.starmap(client, jobs, chunksize=1), [])
    rate, mean = len(tries) / (time.monotonic() - began), sum(tries) / len(tries)
    cursor.execute('SELECT bool_and(n = (SELECT count(*) FROM files WHERE dir = dirs.id)) FROM dirs')
    right = cursor.fetchone()[0]
    print('%-15s  %-5s  %5.0f/s  tries %.2f, at worst %2d  counts %s' % (level, look, rate, mean, max(tries), 'right' if right else 'WRONG'), flush=True)
    return right and not (args.judge and (mean > MEAN_TRIES or max(tries) > WORST_TRIES))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('ports', metavar='PORT', type=int, nargs='+', help='clients are spread over these')
    parser.add_argument('--clients', type=int, default=32)
    parser.add_argument('--moves', type=int, default=25, help='of each client in each run')
    parser.add_argument('--levels', nargs='+', choices=LEVELS, default=LEVELS)
    parser.add_argument('--looks', nargs='+', choices=LOOKS, default=LOOKS)
    parser.add_argument('--split', action='store_true', help='directories and files lie in four tablets')
    parser.add_argument('--judge', action='store_true', help='too many tries are a failure')
    args = parser.parse_args()
    with multiprocessing.Pool(args.clients) as pool:
        return 0 if all([run(args, pool, level, look) for level in args.levels for look in args.looks]) else 1


if __name__ == '__main__':
    sys.exit(main())
