#!/usr/bin/python3
"""Measures what backups cost running upserts, how far a continuous backup and a standby lag, and
the time of RESTORE CLUSTER against COPY, and its memory at two sizes. It starts its own
clusters on loopback."""
import argparse
import contextlib
import io
import os
import re
import shutil
import socket
import statistics
import subprocess
import tempfile
import threading
import time
from pathlib import Path

import psycopg2

TABLE = ("CREATE TABLE files (id bigint PRIMARY KEY, owner int, size bigint, name text); "
         "CREATE INDEX ON files (owner)")
GENERATE = ("INSERT INTO files SELECT i, i / 100, i * 104729 % 1000000000, '/home/file-' || i "
            "FROM generate_series({}::bigint, {}) i")
COPY_BATCH = 250_000
CACHE = "64MB"  # small, so that the engine's cache is full at both sizes


def free_ports(n):
    with contextlib.ExitStack() as stack:
        return [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
                for _ in range(n)]


class Cluster:
    """Nodes that share the destination "main". They end with the `with` block."""

    def __init__(self, args, name, destination, nodes=3):
        self.dir = args.dir / name
        self.dir.mkdir()
        destination.mkdir(exist_ok=True)
        ports = free_ports(2 * nodes)
        self.ports, rpc = ports[:nodes], ports[nodes:]
        self.processes = []
        for i in range(nodes):
            peers = [f"--peer={k + 1}=127.0.0.1:{rpc[k]}" for k in range(nodes) if k != i]
            with open(self.dir / f"n{i + 1}.log", "w") as log:
                self.processes.append(subprocess.Popen(
                    ["setpriv", "--pdeathsig", "KILL", args.build / "tools/meridiand/meridiand",
                     f"--node={i + 1}", f"--cluster={name}", f"--data={self.dir}/n{i + 1}",
                     f"--listen-pg=127.0.0.1:{self.ports[i]}", f"--listen-rpc=127.0.0.1:{rpc[i]}",
                     "--time=fixed:200us", f"--cache={CACHE}", f"--destination=main {destination}",
                     *peers], stdout=subprocess.PIPE, stderr=log))
        for process in self.processes:
            if not process.stdout.readline():
                raise SystemExit(f"a node did not start; see {self.dir}")
        self.sql("SHOW cluster_id")

    def __enter__(self):
        return self

    def __exit__(self, *exception):
        for process in self.processes:
            process.kill()
            process.wait()
        shutil.rmtree(self.dir)

    def cursor(self):
        connection = psycopg2.connect(host="127.0.0.1", port=self.ports[0], user="postgres",
                                      dbname="meridian")
        connection.autocommit = True
        return connection.cursor()

    def sql(self, statement):
        cursor = self.cursor()
        with contextlib.closing(cursor.connection):
            cursor.execute(statement)
            return cursor.fetchall() if cursor.description else None

    def cpu_seconds(self):
        ticks = 0
        for process in self.processes:
            fields = Path(f"/proc/{process.pid}/stat").read_text().rsplit(")", 1)[1].split()
            ticks += int(fields[11]) + int(fields[12])
        return ticks / os.sysconf("SC_CLK_TCK")

    def peak_mib(self):
        return max(int(re.search(r"VmHWM:\s+(\d+)", Path(f"/proc/{p.pid}/status").read_text())[1])
                   for p in self.processes) // 1024

    def measure(self, work):
        """Returns the seconds and the nodes' CPU seconds that the work takes."""
        began, cpu = time.monotonic(), self.cpu_seconds()
        work()
        return time.monotonic() - began, self.cpu_seconds() - cpu


def load(cluster, rows):
    """Returns the seconds and CPU seconds of COPY alone, without making its input."""
    cursor, seconds, cpu = cluster.cursor(), 0.0, 0.0
    cursor.execute(TABLE)
    for first in range(0, rows, COPY_BATCH):
        data = io.StringIO("".join(
            f"{i}\t{i * 7919 % 100_000}\t{i * 104_729 % 10**9}\t/home/{i * 2654435761 % 2**32:x}/"
            f"file-{i}.dat\n" for i in range(first, min(first + COPY_BATCH, rows))))
        took = cluster.measure(lambda: cursor.copy_expert("COPY files FROM STDIN", data, 1 << 16))
        seconds, cpu = seconds + took[0], cpu + took[1]
    cursor.connection.close()
    return seconds, cpu


def restore(args, destination, rows, nodes):
    """Returns the seconds, the CPU seconds and the peak memory of a node."""
    with Cluster(args, "target", destination, nodes) as target:
        took = target.measure(lambda: target.sql("RESTORE CLUSTER FROM main"))
        peak = target.peak_mib()
        if target.sql("SELECT count(*) FROM files") != [(rows,)]:
            raise SystemExit("the restore has lost rows")
    return *took, peak


def restore_against_copy(args):
    destination = args.dir / "backups-copy"
    with Cluster(args, "source", destination) as source:
        copy = load(source, args.rows)
        source.sql("BACKUP TO main")
    took = restore(args, destination, args.rows, nodes=3)
    print(f"{args.rows} rows on three nodes: COPY {copy[0]:.1f} s, {copy[1]:.1f} s CPU; "
          f"RESTORE {took[0]:.1f} s, {took[1]:.1f} s CPU; "
          f"{took[0] / copy[0]:.2f} of COPY's time (bar: 1.00)", flush=True)


def restore_memory(args):
    """One node, which holds every part of a restore. The table grows from one size to the next."""
    destination, loaded, peaks = args.dir / "backups-memory", 0, []
    with Cluster(args, "source", destination, nodes=1) as source:
        source.sql(TABLE)
        for rows in (args.rows, 10 * args.rows):
            for first in range(loaded, rows, COPY_BATCH):
                source.sql(GENERATE.format(first, min(first + COPY_BATCH, rows) - 1))
            loaded = rows
            source.sql("BACKUP TO main FULL WITH (digests = false)")
            seconds, _, peak = restore(args, destination, rows, nodes=1)
            peaks.append(peak)
            print(f"{rows} rows on one node: RESTORE {seconds:.1f} s, peak {peak} MiB with a cache "
                  f"of {CACHE}", flush=True)
    print(f"ten times the rows take {peaks[1] / peaks[0]:.2f} times the memory (bar: no growth)")


def upserts_per_second(args, cluster, seconds, first=False):
    results = args.dir / "upserts.tsv"
    results.unlink(missing_ok=True)
    hosts = ",".join(f"127.0.0.1:{port}" for port in cluster.ports)
    subprocess.run([args.build / "tools/meridian/meridian", "bench", "kv", "--op=upsert",
                    f"--where=meridian://postgres@{hosts}/meridian", "--keys=uniform",
                    "--clients=32", f"--seconds={seconds}", "--warmup=0", f"--tsv={results}",
                    *([] if first else ["--no-load"])], check=True, stdout=subprocess.DEVNULL)
    names, values = (line.split("\t") for line in results.read_text().splitlines())
    return float(values[names.index("ops_per_s")])


@contextlib.contextmanager
def repeating(work, pause=0.0):
    """Calls work() again and again on another thread, and collects its results."""
    results, stop = [], threading.Event()

    def run():
        while not stop.is_set():
            results.append(work())
            stop.wait(pause)

    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield results
    finally:
        stop.set()
        thread.join()


def backup_lag(cluster):
    return cluster.sql("SHOW BACKUP SCHEDULES")[0][7].total_seconds()


def cost(with_backup, without):
    return f"{100 * (1 - statistics.mean(with_backup) / statistics.mean(without)):.1f}%"


def cost_to_upserts(args):
    destination = args.dir / "backups-kv"
    with Cluster(args, "primary", destination) as primary:
        upserts_per_second(args, primary, 1, first=True)
        alone, full, continuous, lags = [], [], [], []
        for _ in range(args.turns):
            alone.append(upserts_per_second(args, primary, args.seconds))
            with repeating(lambda: primary.sql("BACKUP TO main FULL")):
                full.append(upserts_per_second(args, primary, args.seconds))
            alone.append(upserts_per_second(args, primary, args.seconds))
            primary.sql("CREATE BACKUP SCHEDULE TO main WITH (every = '10s')")
            with repeating(lambda: backup_lag(primary), 0.25) as seen:
                continuous.append(upserts_per_second(args, primary, 20))
            lags += seen
            primary.sql("DROP BACKUP SCHEDULE TO main")
        print(f"upserts alone: {statistics.mean(alone):.0f} a second, from {min(alone):.0f} to "
              f"{max(alone):.0f} in {len(alone)} runs")
        print(f"while full backups run back to back: {cost(full, alone)} fewer (bar: 10%)")
        print(f"with a continuous backup: {cost(continuous, alone)} fewer (bar: 3%); it is at most "
              f"{max(lags):.1f} s behind (bar: 15 s)", flush=True)
        standby_lag(args, primary, destination)


def standby_lag(args, primary, destination):
    with Cluster(args, "standby", destination, nodes=1) as standby:
        primary.sql("CREATE BACKUP SCHEDULE TO main WITH (every = '10s')")
        standby.sql("RESTORE CLUSTER FROM main WITH (standby)")
        lag = "SELECT lag_ms FROM meridian.cluster_mode"
        with repeating(lambda: standby.sql(lag)[0][0], 0.25) as seen:
            upserts_per_second(args, primary, 20)
        promotion, _ = standby.measure(lambda: standby.sql("ALTER CLUSTER PROMOTE"))
        print(f"a standby on the same machine is at most {max(seen) / 1000:.1f} s behind; "
              f"PROMOTE takes {promotion:.1f} s (bar: 30 s)", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=lambda name: Path(name).resolve(), help="build directory")
    parts = {"upserts": cost_to_upserts, "restore": restore_against_copy, "memory": restore_memory}
    parser.add_argument("--only", choices=list(parts), help="measure only this")
    parser.add_argument("--rows", type=int, default=1_000_000,
                        help="of the restores; memory is also measured at ten times as many")
    parser.add_argument("--seconds", type=int, default=5, help="of a run of upserts")
    parser.add_argument("--turns", type=int, default=2, help="with and without each backup")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="mrd-backup-speed-", dir="/var/tmp") as directory:
        args.dir = Path(directory)
        for name, part in parts.items():
            if args.only in (None, name):
                part(args)


if __name__ == "__main__":
    main()
