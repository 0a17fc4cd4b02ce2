#!/usr/bin/python3
"""policies.py MERIDIAN PORT SEED COUNT - policies made by chance, many of them garbled, for a cluster at rest whose nodes have localities.

Each goes to `meridian placement check` as a file, and to ALTER TABLE ... SET PLACEMENT. Both must agree. One that is refused must come with a reason and a place
in its text, and change nothing. One that is taken is rolled back, so no replica moves.
"""
import collections
import random
import re
import subprocess
import sys

import psycopg2

PREFIX = "ALTER TABLE fuzz_policies SET PLACEMENT ("
NOISE = ["(", ")", ",", "0", "-1", "99999999999999999999", "1.5", "voters", "survive", "read", "replicas", "nodes", "eu", "mars", "\u00e9", "x" * 200, "*", "\n", "-- c\n"]


def make(rng, regions):
    def names():
        return rng.sample(regions + (["mars"] if rng.random() < 0.1 else []), rng.randint(1, len(regions)))

    def counts():
        return "( " + " , ".join(f"{r} {rng.choice([1] * 12 + [2, 2, 0, 3, 10])}" for r in names()) + " )"

    survive = rng.choice(["node", "zone", "region", "2 nodes", "2 zones", "2 regions", "0 nodes", "9 nodes"])
    clauses = [("voters " + counts(), 0.95), ("witnesses " + counts(), 0.15), ("read replicas " + counts(), 0.15), ("survive " + survive, 0.5),
               ("leaders ( " + " , ".join(names()) + " )", 0.3), ("residency ( " + " , ".join(names()) + " )", 0.3), ("voters " + counts(), 0.03)]
    chosen = [text for text, chance in clauses if rng.random() < chance]
    rng.shuffle(chosen)
    words = " , ".join(chosen).split()
    while rng.random() < 0.3:
        at = rng.randint(0, len(words))
        words[at:at + rng.randint(0, 1)] = rng.choice([[], [rng.choice(NOISE)]])
    return " ".join(words)


def rows(cur, query):
    cur.execute(query)
    return cur.fetchall()


def by_sql(conn, text):
    """None, or the error."""
    try:
        conn.cursor().execute(PREFIX + text + "\n)")
        return None
    except psycopg2.Error as e:
        return e
    finally:
        conn.rollback()


def judge(text, error, tool):
    """What is wrong, or None."""
    if error is None:
        return None if tool.returncode == 0 else "SQL takes it, and the tool does not"
    if tool.returncode not in (1, 65):
        return f"SQL refuses it, and the tool ends with {tool.returncode}"
    closed_early = error.pgcode == "0A000" and any(text[:i + 1].count(")") > text[:i + 1].count("(") for i in range(len(text)))  # what follows is read as another action of ALTER TABLE
    if error.pgcode not in ("42601", "22023", "42704", "53000") and not closed_early:
        return f"SQLSTATE {error.pgcode}"
    if not len(PREFIX) <= int(error.diag.statement_position or 0) <= len(PREFIX) + len(text) + 3:
        return "SQL gives no position in the policy"
    if not re.search(r"^-:\d+:\d+: \S", tool.stderr, re.M):
        return "the tool gives no position"
    return None


def main(meridian, port, seed, count):
    rng = random.Random(int(seed))
    conn = psycopg2.connect(host="127.0.0.1", port=port, user="test", dbname="meridian")
    cur = conn.cursor()
    cur.execute("CREATE TABLE IF NOT EXISTS fuzz_policies (id INT PRIMARY KEY)")
    conn.commit()
    regions = [r for r, in rows(cur, "SELECT region FROM meridian.regions")]
    state = ["SHOW PLACEMENT", "SELECT tablet_id, node, kind FROM meridian.replicas ORDER BY 1, 2", "SELECT count(*) FROM meridian.jobs"]
    before = [rows(cur, q) for q in state]
    conn.rollback()
    seen, n_wrong = collections.Counter(), 0
    for _ in range(int(count)):
        text = make(rng, regions)
        error = by_sql(conn, text)
        tool = subprocess.run([meridian, "placement", "check", "-", "-h", "127.0.0.1", "-p", port, "-U", "test"], input=text, capture_output=True, text=True, errors="replace")
        seen[error.pgcode if error else "taken"] += 1
        wrong = judge(text, error, tool)
        if wrong:
            n_wrong += 1
            print(f"{wrong}: {text!r}\n{error}\n{tool.stderr}")
    changed = before != [rows(cur, q) for q in state]
    print(dict(seen), f"{n_wrong} wrong;", "SOMETHING HAS CHANGED" if changed else "nothing has changed")
    return 1 if n_wrong or changed or not 0 < seen["taken"] < int(count) else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) == 5 else __doc__)
