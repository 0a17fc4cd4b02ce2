#!/usr/bin/python3
"""Runs `meridian bench changes`, `catchup` and `watches`, and then the same workloads on
PostgreSQL's logical replication and on etcd's watches. Each system has three replicas on loopback,
which this script starts and stops, and syncs a write on two of them."""
import argparse
import asyncio
import contextlib
import random
import statistics
import subprocess
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2] / "tools/bench/peers"))
from etcd_client import Connection
from servers import PATIENCE_S, POSTGRES_BIN, Etcd, Postgres

PARTS = ["changes", "catchup", "watches"]
SYSTEMS = ["meridian", "postgres", "etcd"]
# The defaults of `meridian bench`.
WRITERS, VALUE_BYTES, RATE, CHANGES = 32, 100, 2000, 10_000
WATCHES, WATCH_CONNECTIONS, WATCH_RATE = 10_000, 10, 1000
CATCH_UP_TURNS = 3
LOAD_BATCH = 100


def heading(text):
    print(f"\n== {text}\n", flush=True)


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


def measure_postgres(args):
    parts = [part for part in args.only if part != "watches"]
    if not parts:
        return
    with Postgres("logical", args.postgres_bin) as servers:
        url = servers.url()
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


class EtcdClients:
    """Writers on all members."""

    def __init__(self, servers):
        self.servers, self.writers, self.rows = servers, [], 0
        self.ports = servers.ports[:3]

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
    with Etcd() as servers:
        etcd = EtcdClients(servers)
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
    parser.add_argument("--postgres-bin", type=Path, default=POSTGRES_BIN)
    args = parser.parse_args()
    measure = {"meridian": measure_meridian, "postgres": measure_postgres, "etcd": measure_etcd}
    for system in args.systems:
        measure[system](args)


if __name__ == "__main__":
    main()
