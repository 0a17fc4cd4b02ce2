"""delegation_failover.py PORT: delegates transactions until standard input ends, and checks them.

Each appends its number to a table without a key, so one that ran twice has two rows.
"""
import os
import sys
import threading
from collections import Counter

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "..", "harness"))
from pg_client import Connection

PORT, N_CLIENTS = int(sys.argv[1]), 6
APPEND = ("WITH c AS (UPDATE counters SET n = n + 1 WHERE id = $1 RETURNING id) "
          "INSERT INTO log SELECT id, $2 FROM c RETURNING op")
stop, states = threading.Event(), {}


def work(client):
    """Odd clients send pipelines."""
    c, op = Connection(PORT, "meridian"), 0
    c.run("SET delegation = forced")
    c.run(APPEND, ["-1", "0"])
    while not stop.is_set():
        ops = range(op, op + (3 if client % 2 else 1))
        for op in ops:
            c.queue(APPEND, [str(client), str(op)])
        c.flush()
        for op in ops:
            answer = c.receive()
            is_own = answer.state or answer.rows[0][6:] == b"%d" % op
            states[client, op] = answer.state if is_own else "wrong reply"
        op += 1
    states[client, -1] = "ended"


threads = [threading.Thread(target=work, args=(i,)) for i in range(N_CLIENTS)]
for thread in threads:
    thread.start()
sys.stdin.read()
stop.set()
for thread in threads:
    thread.join()
c = Connection(PORT, "meridian")
rows = Counter(tuple(map(int, row.split("|"))) for row in c.run("SELECT client, op FROM log"))
allowed = {"": [1], "40003": [0, 1], "wrong reply": []}
wrong = [(key, state, rows[key]) for key, state in states.items()
         if rows[key] not in allowed.get(state, [0])]
print(dict(Counter(state or "committed" for state in states.values())))
assert not wrong, wrong
assert all((client, -1) in states for client in range(N_CLIENTS))
assert c.run("SELECT sum(n) FROM counters") == [str(sum(rows.values()))]
