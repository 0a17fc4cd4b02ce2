#!/usr/bin/python3
"""Measures how fast one large transaction loads through a node that does not lead, with a delay
between all nodes. It starts its own cluster on loopback for every figure."""
import argparse
import contextlib
import io
import os
import socket
import subprocess
import tempfile
import time
from pathlib import Path

import psycopg2

NODES = 3
LEADER, GATEWAY = 1, 3
MB = 1_000_000


def free_ports(n):
    with contextlib.ExitStack() as stack:
        return [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
                for _ in range(n)]


def wait_for(what, condition):
    deadline = time.monotonic() + 60
    while not condition():
        if time.monotonic() > deadline:
            raise SystemExit(f"waited in vain for {what}")
        time.sleep(0.2)


@contextlib.contextmanager
def cluster(args, directory):
    """Yields a cursor at the gateway, and the nodes' processes."""
    ports = free_ports(2 * NODES)
    peers = [f"--peer={k + 1}=127.0.0.1:{ports[NODES + k]}" for k in range(NODES)]
    processes = []
    try:
        for i in range(NODES):
            with open(directory / f"n{i + 1}.log", "w") as log:
                processes.append(subprocess.Popen(
                    ["setpriv", "--pdeathsig", "KILL", args.build / "tools/meridiand/meridiand",
                     f"--node={i + 1}", "--cluster=load", f"--data={directory}/n{i + 1}",
                     f"--listen-pg=127.0.0.1:{ports[i]}",
                     f"--listen-rpc=127.0.0.1:{ports[NODES + i]}", "--time=fixed:200us",
                     f"--net-fault={directory}/net", *peers], stdout=subprocess.PIPE, stderr=log))
        if not all(process.stdout.readline() for process in processes):
            raise SystemExit("a node did not start")
        connection = psycopg2.connect(host="127.0.0.1", port=ports[GATEWAY - 1], user="postgres",
                                      dbname="meridian")
        connection.autocommit = True
        yield connection.cursor(), processes
    finally:
        for process in processes:
            process.kill()
            process.wait()


def value_of(cursor, query):
    cursor.execute(query)
    return cursor.fetchone()[0]


def cpu_seconds(processes):
    fields = [Path(f"/proc/{p.pid}/stat").read_text().rsplit(")", 1)[1].split() for p in processes]
    return sum(int(f[11]) + int(f[12]) for f in fields) / os.sysconf("SC_CLK_TCK")


def prepare(args, cursor, directory, rows, tablets):
    wait_for("the cluster version", lambda: value_of(
        cursor, "SELECT min(cluster_version) >= 2 FROM meridian.cluster_version"))
    cursor.execute("CREATE TABLE t (id bigint PRIMARY KEY, pad text)")
    cuts = ", ".join(f"({i * rows // tablets})" for i in range(tablets))
    cursor.execute(f"ALTER TABLE t SPLIT AT VALUES {cuts}")
    cursor.execute(f"ALTER CLUSTER PREFER NODE {LEADER}")
    wait_for("the leaders", lambda: value_of(
        cursor, f"SELECT bool_and(leader = {LEADER}) FROM meridian.tablets"))
    (directory / "net.new").write_text(f"0 delay={args.round_trip_ms * 500}us\n")
    (directory / "net.new").rename(directory / "net")
    wait_for("the delay to be measured", lambda: value_of(
        cursor, f"SELECT round_trip_us FROM meridian.nodes WHERE node = {LEADER}")
        >= args.round_trip_ms * 900)


def loader(args, way, rows):
    """Returns a function that loads the rows. Its input is made beforehand."""
    pad = "x" * (args.row_bytes - 8)
    ids = [i * 1_000_003 % rows for i in range(rows)] if args.scattered else range(rows)
    if way == "copy":
        data = io.StringIO("".join(f"{i}\t{pad}\n" for i in ids))
        return lambda cursor: cursor.copy_expert("COPY t FROM STDIN", data, 1 << 16)
    if way == "select":
        key = f"i::bigint * 1000003 % {rows}" if args.scattered else "i"
        statements = [f"INSERT INTO t SELECT {key}, '{pad}' FROM generate_series(0, {rows - 1}) i"]
    else:
        step = max(1, int(args.statement_mb * MB) // args.row_bytes)
        statements = [
            "INSERT INTO t VALUES " + ",".join(f"({i},'{pad}')" for i in ids[at:at + step])
            for at in range(0, rows, step)]
    return lambda cursor: [cursor.execute(statement) for statement in statements]


def measure(args, way, tablets):
    rows = args.mb * MB // args.row_bytes
    load = loader(args, way, rows)
    with tempfile.TemporaryDirectory(dir=args.dir) as name, \
            cluster(args, Path(name)) as (cursor, processes):
        prepare(args, cursor, Path(name), rows, tablets)
        began, cpu = time.monotonic(), cpu_seconds(processes)
        cursor.execute("BEGIN")
        load(cursor)
        loaded = time.monotonic()
        cursor.execute("COMMIT")
        ended, cpu = time.monotonic(), cpu_seconds(processes) - cpu
        if value_of(cursor, "SELECT count(*) FROM t") != rows:
            raise SystemExit("rows are missing")
    print(f"{way:<11}{tablets:>7}{args.mb / (ended - began):>7.1f}{loaded - began:>14.1f}"
          f"{ended - loaded:>10.1f}{cpu:>7.1f}", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="a build directory, such as build/release")
    parser.add_argument("--dir", help="where the stores are made")
    parser.add_argument("--mb", type=int, default=100, help="size of the transaction")
    parser.add_argument("--row-bytes", type=int, default=1000)
    parser.add_argument("--statement-mb", type=float, default=4, help="size of each INSERT")
    parser.add_argument("--round-trip-ms", type=int, default=100)
    parser.add_argument("--tablets", default="1,8")
    parser.add_argument("--ways", default="copy,select,statements")
    parser.add_argument("--scattered", action="store_true", help="keys do not ascend")
    args = parser.parse_args()
    print("way        tablets   MB/s  statements_s  commit_s  cpu_s")
    for way in args.ways.split(","):
        for tablets in args.tablets.split(","):
            measure(args, way, int(tablets))


if __name__ == "__main__":
    main()
