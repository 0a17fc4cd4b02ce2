#!/usr/bin/python3
"""Runs `meridian bench changes`, `catchup` and `watches`, and then the same workloads on
PostgreSQL's logical replication and on etcd's watches. Each system has three replicas on loopback,
which this script starts and stops, and syncs a write on two of them."""
import argparse
import asyncio
import contextlib
import os
import random
import re
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.dont_write_bytecode = True
from etcd_client import Connection

PARTS = ["changes", "catchup", "watches"]
SYSTEMS = ["meridian", "postgres", "etcd"]
PATIENCE_S = 60
# The defaults of `meridian bench`.
WRITERS, VALUE_BYTES, RATE, CHANGES = 32, 100, 2000, 10_000
WATCHES, WATCH_CONNECTIONS, WATCH_RATE = 10_000, 10, 1000
CATCH_UP_TURNS = 3
LOAD_BATCH = 100


def free_ports(n):
    with contextlib.ExitStack() as stack:
        return [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
                for _ in range(n)]


def heading(text):
    print(f"\n== {text}\n", flush=True)


def wait_for(what, is_done):
    until = time.monotonic() + PATIENCE_S
    while not is_done():
        if time.monotonic() > until:
            raise SystemExit(f"timed out waiting for {what}")
        time.sleep(0.1)


class Servers:
    """Processes and their directory. They end with the `with` block, or with this script."""

    def __init__(self, user=None):
        self.dir = Path(tempfile.mkdtemp(dir=os.environ.get("TMPDIR", "/var/tmp")))
        self.prefix = ["setpriv", "--pdeathsig", "QUIT"]
        if user:
            shutil.chown(self.dir, user)
            self.prefix += ["--reuid", user, "--regid", user, "--clear-groups"]
        self.processes = []

    def __enter__(self):
        return self

    def __exit__(self, failure, *details):
        for process in self.processes:
            process.send_signal(signal.SIGQUIT)
        for process in self.processes:
            process.wait()
        if failure:
            print(f"data and logs are kept in {self.dir}")
        else:
            shutil.rmtree(self.dir)

    def run(self, *command):
        subprocess.run([*self.prefix, *command], cwd=self.dir, check=True,
                       stdout=subprocess.DEVNULL)

    def start(self, *command):
        with open(self.dir / f"{len(self.processes)}.log", "w") as log:
            self.processes.append(subprocess.Popen([*self.prefix, *command], cwd=self.dir,
                                                   stdout=log, stderr=log))

    def cpu_seconds(self):
        stats = (Path(f"/proc/{p.pid}/stat").read_text().rsplit(")", 1)[1].split()
                 for p in self.processes)
        return sum(int(s[11]) + int(s[12]) for s in stats) / os.sysconf("SC_CLK_TCK")

    def pss_bytes(self):
        texts = (Path(f"/proc/{p.pid}/smaps_rollup").read_text() for p in self.processes)
        return 1024 * sum(int(re.search(r"Pss:\s+(\d+)", text)[1]) for text in texts)


# Meridian and PostgreSQL.

def bench(args, part, *more):
    flags = {"changes": ["--rows", args.rows, "--turns", args.turns, "--seconds", args.seconds],
             "catchup": ["--rows", args.rows],
             "watches": ["--seconds", args.idle_seconds]}[part]
    subprocess.run([args.meridian, "bench", part, *map(str, flags), *more], check=True)


def measure_meridian(args):
    for part in args.only:
        heading(f"Meridian: {part}")
        bench(args, part)


def start_postgres(servers, bin_dir):
    """Returns the primary's URL."""
    ports = free_ports(3)
    url = f"postgresql://postgres@127.0.0.1:{ports[0]}/postgres"

    def start(i):
        servers.start(bin_dir / "postgres", "-D", f"p{i}", "-p", str(ports[i]),
                      "--listen_addresses=127.0.0.1", "--unix_socket_directories=",
                      "--wal_level=logical", "--shared_buffers=512MB", "--max_wal_size=4GB",
                      "--synchronous_standby_names=ANY 1 (s1, s2)", f"--cluster_name=s{i}")

    def answer(sql):
        return subprocess.run([bin_dir / "psql", url, "-XAtc", sql], capture_output=True,
                              text=True, check=False).stdout.strip()

    servers.run(bin_dir / "initdb", "-D", "p0", "-U", "postgres", "--auth=trust", "--no-locale",
                "-E", "UTF8")
    start(0)
    wait_for("PostgreSQL", lambda: answer("SELECT 1") == "1")
    for i in 1, 2:
        servers.run(bin_dir / "pg_basebackup", "-D", f"p{i}", "-R", "-c", "fast", "-d", url)
        start(i)
    wait_for("the standbys", lambda: answer(
        "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'") == "2")
    return url


def measure_postgres(args):
    parts = [part for part in args.only if part != "watches"]
    if not parts:
        return
    with Servers("postgres" if os.getuid() == 0 else None) as servers:
        url = start_postgres(servers, args.postgres_bin)
        pids = ",".join(str(p.pid) for p in servers.processes)
        for part in parts:
            heading(f"PostgreSQL: {part}")
            bench(args, part, "--postgres", url, *(["--pids", pids] if part == "changes" else []))


# etcd.

def key_of(i):
    return b"k%010d" % i


def value_of(stamp_ns):
    return (b"%019d" % stamp_ns).ljust(VALUE_BYTES, b"v")


def quantiles_ms(samples_ns):
    ordered = sorted(samples_ns)
    return " and ".join(f"{ordered[int(q * len(ordered))] / 1e6:.2f}" for q in (0.5, 0.99))


class Reader:
    """Keeps the time from the start of each put to its arrival."""

    def __init__(self):
        self.latencies, self.last_ns = [], 0

    def take(self, value):
        self.last_ns = time.monotonic_ns()
        self.latencies.append(self.last_ns - int(value[:19]))

    async def await_all(self, puts):
        until = time.monotonic() + PATIENCE_S
        while len(self.latencies) < len(puts) and time.monotonic() < until:
            await asyncio.sleep(0.01)
        if len(self.latencies) != len(puts):
            raise SystemExit(f"etcd returned {len(self.latencies)} changes for {len(puts)} puts")

    def report(self, puts, seconds):
        print(f"{len(puts) / seconds:.0f} puts/s; median and p99 from a put's start: "
              f"{quantiles_ms(puts)} ms to its response, "
              f"{quantiles_ms(self.latencies)} ms to the watch")


class Etcd:
    """Three members, and writers on all of them."""

    def __init__(self, servers):
        self.servers, self.writers, self.rows = servers, [], 0
        ports = free_ports(6)
        self.ports = ports[:3]
        peers = [f"http://127.0.0.1:{port}" for port in ports[3:]]
        members = ",".join(f"e{i}={peer}" for i, peer in enumerate(peers))
        for i, peer in enumerate(peers):
            client = f"http://127.0.0.1:{self.ports[i]}"
            servers.start("etcd", f"--name=e{i}", f"--data-dir=e{i}",
                          f"--listen-client-urls={client}", f"--advertise-client-urls={client}",
                          f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}",
                          f"--initial-cluster={members}", f"--quota-backend-bytes={8 << 30}",
                          "--logger=zap")
        wait_for("etcd", lambda: all("serving client traffic" in log.read_text()
                                     for log in servers.dir.glob("*.log")))

    async def connect(self, n):
        return [await Connection.open(self.ports[i % 3]) for i in range(n)]

    async def load(self, rows):
        self.rows, self.writers = rows, await self.connect(WRITERS)
        firsts = iter(range(0, rows, LOAD_BATCH))

        async def fill(writer):
            for first in firsts:
                keys = map(key_of, range(first, min(first + LOAD_BATCH, rows)))
                await writer.put_all(keys, value_of(0))

        await asyncio.gather(*map(fill, self.writers[:3]))

    async def write(self, seconds, rate=0):
        """Returns the latency of each put. Without a rate the loop is closed."""
        due = time.monotonic()
        until, puts = due + seconds, []

        async def run(writer):
            nonlocal due
            while time.monotonic() < until:
                if rate:
                    due += 1 / rate
                    await asyncio.sleep(due - time.monotonic())
                began = time.monotonic_ns()
                await writer.put(key_of(random.randrange(self.rows)), value_of(began))
                puts.append(time.monotonic_ns() - began)

        await asyncio.gather(*map(run, self.writers))
        return puts

    @contextlib.asynccontextmanager
    async def watch_all(self, revision=0):
        reader = Reader()
        with contextlib.closing(await Connection.open(self.ports[0])) as connection:
            await connection.watch(reader.take, b"k", b"l", revision)
            yield reader

    async def cpu_per_put_us(self, seconds):
        before = self.servers.cpu_seconds()
        puts = await self.write(seconds)
        return puts, (self.servers.cpu_seconds() - before) * 1e6 / len(puts)

    async def idle(self, seconds):
        """Returns the percentage of a core, and the memory."""
        await asyncio.sleep(seconds)
        before = self.servers.cpu_seconds()
        await asyncio.sleep(seconds)
        return 100 * (self.servers.cpu_seconds() - before) / seconds, self.servers.pss_bytes()


async def etcd_changes(etcd, args):
    alone, watched = [], []
    for _ in range(args.turns):
        alone.append((await etcd.cpu_per_put_us(args.seconds))[1])
        async with etcd.watch_all() as reader:
            puts, cpu_us = await etcd.cpu_per_put_us(args.seconds)
            await reader.await_all(puts)
        watched.append(cpu_us)
    if alone:
        added = statistics.median(100 * (w / a - 1) for a, w in zip(alone, watched))
        print(f"server CPU per put: {statistics.median(alone):.1f} us; with a watch "
              f"{statistics.median(watched):.1f} us, {added:+.1f}%")
    async with etcd.watch_all() as reader:
        puts = await etcd.write(args.seconds, RATE)
        await reader.await_all(puts)
    reader.report(puts, args.seconds)


async def etcd_catch_up(etcd, _args):
    turns = []
    for _ in range(CATCH_UP_TURNS):
        revision = await etcd.writers[0].put(key_of(0), value_of(0))
        puts = await etcd.write(CHANGES / RATE, RATE)
        began = time.monotonic_ns()
        async with etcd.watch_all(revision + 1) as reader:
            await reader.await_all(puts)
        ms = (reader.last_ns - began) / 1e6
        turns.append((len(puts), ms, 1000 * len(puts) / ms))
    changes, ms, rate = map(statistics.median, zip(*turns))
    print(f"{etcd.rows} keys, {changes} changes: {ms:.1f} ms, {rate:.0f} changes/s")


async def etcd_watches(etcd, args):
    reader, connections = Reader(), await etcd.connect(WATCH_CONNECTIONS)
    cpu_before, bytes_before = await etcd.idle(args.idle_seconds)
    for i in range(WATCHES):
        await connections[i % WATCH_CONNECTIONS].watch(reader.take, key_of(i))
    cpu, memory = await etcd.idle(args.idle_seconds)
    print(f"idle: {cpu_before:.2f}% of a core; with {WATCHES} watches {cpu:.2f}%, and "
          f"{(memory - bytes_before) / WATCHES:.0f} bytes for each")
    puts = await etcd.write(args.idle_seconds, WATCH_RATE)
    await reader.await_all(puts)
    reader.report(puts, args.idle_seconds)


async def run_on_etcd(args, parts, rows):
    measure = {"changes": etcd_changes, "catchup": etcd_catch_up, "watches": etcd_watches}
    with Servers() as servers:
        etcd = Etcd(servers)
        await etcd.load(rows)
        for part in parts:
            heading(f"etcd: {part}")
            await measure[part](etcd, args)


def measure_etcd(args):
    if parts := [part for part in args.only if part != "watches"]:
        asyncio.run(run_on_etcd(args, parts, args.rows))
    if "watches" in args.only:  # on new members, whose heaps have no room left from other work
        asyncio.run(run_on_etcd(args, ["watches"], WATCHES))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("meridian", help="the path of the meridian command")
    parser.add_argument("--only", nargs="+", choices=PARTS, default=PARTS)
    parser.add_argument("--systems", nargs="+", choices=SYSTEMS, default=SYSTEMS)
    parser.add_argument("--rows", type=int, default=100_000)
    parser.add_argument("--turns", type=int, default=5, help="of the part `changes`")
    parser.add_argument("--seconds", type=float, default=3, help="of a run of `changes`")
    parser.add_argument("--idle-seconds", type=float, default=10, help="of a step of `watches`")
    parser.add_argument("--postgres-bin", type=Path, default=Path("/usr/lib/postgresql/15/bin"))
    args = parser.parse_args()
    measure = {"meridian": measure_meridian, "postgres": measure_postgres, "etcd": measure_etcd}
    for system in args.systems:
        measure[system](args)


if __name__ == "__main__":
    main()
