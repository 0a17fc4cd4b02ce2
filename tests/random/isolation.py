#!/usr/bin/python3
"""Blocks of two or three sessions, step by step, under READ COMMITTED and REPEATABLE READ, with PostgreSQL's answers.

  isolation.py PORT                 plays isolation.txt on a server, and shows the schedules whose answers differ
  isolation.py PORT --record N      writes isolation.txt anew, from N random schedules on a PostgreSQL 15
  isolation.py PORT PORT SEED ...   the schedules of these seeds on both servers: what differs

A step that has to wait for another session is left waiting, and the next one begins. Schedules that end in a deadlock, or do not end alike twice, are not kept: whom that hits, or who goes on first, is nobody's promise.
The tables iso0, iso1, ... and iso0c, ..., which refer to them, are the program's own.
"""
import os
import queue
import random
import sys
import threading
import time

import psycopg2

FILE = os.path.join(os.path.dirname(os.path.abspath(__file__)), 'isolation.txt')
AT_ONCE = 6
LONGEST_S = 60


class Session:
    """A connection with a thread of its own, which does one statement after the other."""

    def __init__(self, port):
        self.connection = psycopg2.connect(host='127.0.0.1', port=port, user='postgres', dbname='postgres')
        self.connection.autocommit = True
        self.pid = self.connection.get_backend_pid()
        self.todo = queue.Queue()
        self.answers = {}
        self.n_open = 0
        threading.Thread(target=self.work, daemon=True).start()

    def work(self):
        cursor = self.connection.cursor()
        while True:
            step, sql = self.todo.get()
            try:
                cursor.execute(sql)
                self.answers[step] = repr(sorted(cursor.fetchall())) if cursor.description else cursor.statusmessage
            except psycopg2.Error as error:
                self.answers[step] = 'ERROR %s' % error.pgcode
            self.n_open -= 1

    def do(self, step, sql):
        self.n_open += 1
        self.todo.put((step, sql))


def any_statement(r):
    key, group, low = r.randint(1, 6), r.randint(1, 3), r.randint(5, 40)
    return r.choice([
        'SELECT id, v, k FROM iso ORDER BY id',
        'SELECT id, v FROM iso WHERE id = %d' % key,
        'SELECT id, v FROM iso WHERE k = %d' % group,
        'SELECT sum(v), count(*) FROM iso',
        'UPDATE iso SET v = v + 3 WHERE id = %d' % key,
        'UPDATE iso SET v = v + 5 WHERE id = %d AND v < %d RETURNING id, v' % (key, low),
        'UPDATE iso SET k = %d WHERE k = %d RETURNING id, v, k' % (r.randint(1, 3), group),
        'UPDATE iso SET v = v * 2 WHERE v > %d RETURNING id, v, k' % low,
        'UPDATE iso SET id = id + 10 WHERE id = %d' % key,
        'UPDATE iso SET id = %d WHERE id = %d' % (r.randint(1, 8), key),
        'UPDATE iso SET id = id + 10 WHERE k = %d RETURNING id, v' % group,
        'UPDATE iso a SET v = a.v + b.v FROM iso b WHERE a.id = %d AND b.id = a.k' % key,
        'UPDATE iso a SET v = a.v + b.v FROM iso b WHERE b.id = a.k AND b.v > %d RETURNING a.id, a.v' % low,
        'DELETE FROM iso a USING iso b WHERE a.id = b.k AND b.id = %d RETURNING a.id' % key,
        'DELETE FROM iso WHERE k = %d AND v > %d RETURNING id' % (group, low),
        'INSERT INTO iso VALUES (%d, %d, %d)' % (key, low, group),
        'INSERT INTO iso VALUES (%d, %d, %d) ON CONFLICT (id) DO UPDATE SET v = iso.v + 100' % (key, low, group),
        'SELECT id, v FROM iso WHERE id = %d FOR UPDATE' % key,
        'SELECT id, v FROM iso WHERE k = %d FOR UPDATE' % group,
        'SELECT a.id, a.v, b.v FROM iso a LEFT JOIN iso b ON b.id = a.k WHERE a.v > %d ORDER BY a.v, a.id FOR UPDATE OF a' % low,
        'SELECT id, v FROM iso ORDER BY v DESC, id LIMIT 2 FOR UPDATE SKIP LOCKED'])


def family_statement(r):
    """Rows that refer to others, whose keys stay."""
    key, group, child = r.randint(3, 6), r.randint(1, 3), r.randint(1, 4)
    return r.choice([
        'INSERT INTO isoc VALUES (%d, %d)' % (child, key),
        'INSERT INTO isoc VALUES (%d, %d)' % (child, key),
        'INSERT INTO isoc VALUES (%d, %d) ON CONFLICT (id) DO UPDATE SET p = excluded.p' % (child, key),
        'UPDATE isoc SET p = %d WHERE id = %d' % (key, child),
        'DELETE FROM isoc WHERE id = %d' % child,
        'SELECT id, p FROM isoc',
        'UPDATE iso SET k = k + 1 WHERE id = %d' % key,
        'UPDATE iso SET k = %d WHERE k = %d RETURNING id, k' % (r.randint(1, 3), group),
        'INSERT INTO iso VALUES (%d, 1, %d)' % (key, group),
        'DELETE FROM iso WHERE id = %d' % key,
        'DELETE FROM iso WHERE k = %d RETURNING id' % group,
        'SELECT id, k FROM iso WHERE id = %d FOR UPDATE' % key,
        'SELECT id, k FROM iso WHERE id = %d FOR UPDATE NOWAIT' % key,
        'SELECT id, k FROM iso WHERE id >= %d ORDER BY id FOR UPDATE SKIP LOCKED' % key,
        'SELECT id, k FROM iso WHERE k = %d FOR NO KEY UPDATE' % group,
        'SELECT id, k FROM iso WHERE k = %d FOR KEY SHARE' % group,
        'SELECT id, k FROM iso WHERE id = %d FOR KEY SHARE' % key])


def schedule(seed):
    r = random.Random(seed)
    statement = family_statement if seed % 3 == 2 else any_statement
    level = r.choice(['READ COMMITTED', 'REPEATABLE READ'])
    blocks = [['BEGIN ISOLATION LEVEL ' + level] + [statement(r) for _ in range(r.randint(1, 4))] +
              [r.choice(['COMMIT', 'COMMIT', 'COMMIT', 'ROLLBACK'])] for _ in range(r.choice([2, 2, 3]))]
    steps = []
    while any(blocks):
        who = r.choice([i for i, block in enumerate(blocks) if block])
        steps.append((who, blocks[who].pop(0)))
    return steps


class World:
    """Sessions on one server, and a table of theirs."""

    def __init__(self, port, number):
        self.table = 'iso%d' % number
        self.sessions = [Session(port) for _ in range(3)]
        self.watcher = Session(port).connection.cursor()
        self.watcher.execute('DROP TABLE IF EXISTS {0}, {0}c; CREATE TABLE {0} (id int PRIMARY KEY, v int, k int); CREATE INDEX ON {0} (k);'
                             'CREATE TABLE {0}c (id int PRIMARY KEY, p int REFERENCES {0} ON DELETE CASCADE); CREATE INDEX ON {0}c (p)'.format(self.table))

    def waits(self, session):
        self.watcher.execute('SELECT cardinality(pg_blocking_pids(%d))' % session.pid)
        return self.watcher.fetchone()[0] > 0

    def play(self, steps):
        """The answer to each step, and the table as it is in the end."""
        self.watcher.execute('DELETE FROM %s; INSERT INTO %s SELECT i, i * 7, i %% 3 + 1 FROM generate_series(1, 5) i' % ((self.table,) * 2))
        for session in self.sessions:
            session.answers = {}
        for step, (who, sql) in enumerate(steps):
            session = self.sessions[who]
            session.do(step, sql.replace('iso', self.table))
            self.settle([session])
        self.settle(self.sessions, True)
        answers = {step: answer for session in self.sessions for step, answer in session.answers.items()}
        self.watcher.execute('SELECT * FROM %s ORDER BY id' % self.table)
        return [answers.get(step, 'NONE') for step in range(len(steps))] + [repr(self.watcher.fetchall())]

    def settle(self, sessions, all_end=False):
        """Until they have answered, or wait for others."""
        until = time.monotonic() + LONGEST_S
        while any(session.n_open and (all_end or not self.waits(session)) for session in sessions):
            if time.monotonic() > until:
                return
            time.sleep(0.001)


def each(items, port, do):
    """do(world, item) for all, several at once; the results in order."""
    left, out = queue.Queue(), {}
    for item in enumerate(items):
        left.put(item)

    def work(number):
        world = World(port, number)
        while True:
            try:
                i, item = left.get_nowait()
            except queue.Empty:
                return
            out[i] = do(world, item)

    threads = [threading.Thread(target=work, args=(number,)) for number in range(AT_ONCE)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    return [out[i] for i in range(len(items))]


def show(steps, wanted, got):
    for (who, sql), want, answer in zip(steps + [(' ', 'the table')], wanted, got):
        print('%s %s  -> %s%s' % (who, sql, want, '' if want == answer else '   GOT ' + answer))
    print()


def record(port, n):
    steps = [schedule(seed) for seed in range(4 * n)]
    answers = each(steps, port, World.play)
    again = each(steps, port, World.play)  # two who wait for the same COMMIT may go on in either order
    kept = [(one, got) for one, got, other in zip(steps, answers, again) if 'ERROR 40P01' not in got and got == other][:n]
    with open(FILE, 'w') as out:
        for steps, answers in kept:
            for (who, sql), answer in zip(steps + [('-', 'the table')], answers):
                out.write('%s\t%s\t%s\n' % (who, sql, answer))


def recorded():
    steps, answers = [], []
    with open(FILE) as lines:
        for line in lines:
            who, sql, answer = line.rstrip('\n').split('\t')
            answers.append(answer)
            if who != '-':
                steps.append((int(who), sql))
                continue
            yield steps, answers
            steps, answers = [], []


def main():
    port = int(sys.argv[1])
    if sys.argv[2:3] == ['--record']:
        record(port, int(sys.argv[3]))
        return
    if len(sys.argv) > 2:
        steps = [schedule(int(seed)) for seed in sys.argv[3:]]
        wanted = each(steps, port, World.play)
        port = int(sys.argv[2])
    else:
        steps, wanted = map(list, zip(*recorded()))
    got = each(steps, port, World.play)
    for one, want, answer in zip(steps, wanted, got):
        if 'ERROR 40P01' not in want and want != answer:
            show(one, want, answer)
    differs = [w != a for w, a in zip(wanted, got) if 'ERROR 40P01' not in w]
    print('%d schedules, %d differ' % (len(steps), sum(differs)))
    sys.exit(any(differs) or 2 * len(differs) <= len(steps))


main()
