#!/usr/bin/python3
"""Joins of 5, 10 and 20 tables as a chain, a star and a clique: the planner's order against orders made by hand.

    join_orders.py PORT PID

PID is that of the one meridiand: times are its CPU time, the least of some runs, so other load on the machine matters little.
An order is forced by joining one table at a time in subqueries with OFFSET 0. Exit code 1: a bar is missed, or answers differ.
"""
import glob
import random
import sys

import psycopg2

PLAN_MS_MAX = 50
RATIO_MAX = 2
RUNS = 3
SIZES = [20000, 300, 5000, 50, 10000, 1000, 20000, 100, 3000, 8000] * 2

port, pid = sys.argv[1:3]
conn = psycopg2.connect(host="127.0.0.1", port=port, user="postgres", dbname="meridian")
conn.autocommit = True
cur = conn.cursor()


def cpu_ms():
    total = 0
    for path in glob.glob(f"/proc/{pid}/task/*/schedstat"):
        with open(path) as f:
            total += int(f.read().split()[0])
    return total / 1e6


def timed(sql, runs=RUNS):
    """The least time, and the answer."""
    times = []
    for _ in range(runs):
        start = cpu_ms()
        cur.execute(sql)
        times.append(cpu_ms() - start)
    return min(times), cur.fetchall()


def timed_run(sql, runs=RUNS):
    """Without planning, which has a bar of its own."""
    cur.execute(f"deallocate all; prepare q as {sql}")
    return timed("execute q", runs)


def load():
    """Table i has a key, a value to filter by, an indexed reference to the next table, and (the first) one to each other."""
    cur.execute("drop schema if exists join_orders cascade; create schema join_orders; set search_path = join_orders")
    for i, size in enumerate(SIZES):
        def to(k):
            return f"(g::bigint * {7919 + 30 * k} % 100003 % {SIZES[k]})::int"
        spokes = "".join(f", {to(k)} d{k}" for k in range(1, len(SIZES))) if i == 0 else ""
        rows = f"select g id, g * 37 % 101 v, {to((i + 1) % len(SIZES))} nxt{spokes} from generate_series(0, {size - 1}) g"
        columns = "".join(f", d{k} int" for k in range(1, len(SIZES))) if i == 0 else ""
        cur.execute(f"create table t{i} (id int primary key, v int, nxt int{columns})")
        cur.execute(f"create index on t{i} (nxt)")
        cur.execute(f"insert into t{i} {rows}")
        cur.execute(f"analyze t{i}")


def links_of(shape, n):
    if shape == "chain":
        return [((i, "nxt"), (i + 1, "id")) for i in range(n - 1)]
    if shape == "star":
        return [((0, f"d{i}"), (i, "id")) for i in range(1, n)]
    return [((i, "id"), (k, "id")) for i in range(n) for k in range(i + 1, n)]


def free_query(n, links, filters):
    tables = [f"t{i}" for i in random.sample(range(n), n)]
    conds = [f"t{a}.{x} = t{b}.{y}" for (a, x), (b, y) in links] + [f"t{i}.v < {v}" for i, v in filters.items()]
    return f"select count(*) from {', '.join(tables)} where {' and '.join(conds)}"


def forced_query(order, links, filters):
    sql = None
    for step, table in enumerate(order):
        done = order[:step + 1]

        def name(side):
            return f"t{table}.{side[1]}" if side[0] == table else f"s.{side[1]}_{side[0]}"
        inside = [l for l in links if l[0][0] in done and l[1][0] in done]
        conds = [f"{name(a)} = {name(b)}" for a, b in inside if table in (a[0], b[0])]
        conds += [f"t{table}.v < {filters[table]}"] if table in filters else []
        needed = sorted({side for l in links if l not in inside for side in l if side[0] in done})
        targets = ", ".join(f"{name(side)} {side[1]}_{side[0]}" for side in needed)
        sql = f"select {targets} from {f'({sql}) s, ' if sql else ''}t{table} where {' and '.join(conds) or 'true'} offset 0"
    return f"select count(*) from ({sql}) s"


def hand_orders(n, links, filters):
    """From each promising table on, always to the neighbour with the sharpest filter, or to the smallest one."""
    def share(i):
        return filters.get(i, 101) / 101

    def rows(i):
        return SIZES[i] * share(i)
    orders = set()
    for first in {0, n - 1, *filters, min(range(n), key=rows)}:
        for rank in (share, rows):
            order = [first]
            while len(order) < n:
                near = {b[0] for l in links for a, b in (l, l[::-1]) if a[0] in order and b[0] not in order}
                order.append(min(sorted(near), key=rank))
            orders.add(tuple(order))
    return orders


def judge(shape, n, filters):
    links = links_of(shape, n)
    sql = free_query(n, links, filters)
    plan_ms, _ = timed("explain " + sql)
    tried = sorted((timed_run(forced_query(o, links, filters), 1)[0], o) for o in hand_orders(n, links, filters))
    hand_ms, expected = min(timed_run(forced_query(o, links, filters)) for _, o in tried[:2])
    run_ms, answer = timed_run(sql)
    good = plan_ms < PLAN_MS_MAX and run_ms <= RATIO_MAX * hand_ms and answer == expected
    print(f"{shape:6} {n:2} filters {filters}: {answer[0][0]} rows, plan {plan_ms:.1f} ms, run {run_ms:.1f} ms, "
          f"by hand {hand_ms:.1f} ms, ratio {run_ms / hand_ms:.2f}{'' if good else ' MISSED'}", flush=True)
    return good


random.seed(1)
load()
results = [judge(shape, n, filters) for shape in ("chain", "star", "clique") for n in (5, 10, 20)
           for filters in ({n - 1: 2, 1: 50}, {n // 2: 10, 0: 30})]
cur.execute("drop schema join_orders cascade")
sys.exit(0 if all(results) else 1)
