#!/usr/bin/python3
"""Measures the storage layer on clusters of three nodes that it starts on loopback: sustained
upserts, the memory of a restore, the cost of encryption, and some work against PostgreSQL or an
earlier build. Ratios are of the servers' CPU unless they say otherwise. Each run is reported on
standard error."""
import argparse
import contextlib
import functools
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2] / "tools/bench/peers"))
import workloads
from compare import Run, large_table_runs, load_large_table, measure, pgbench
from servers import Meridian, Postgres, SqlSystem, wait_for

KEYS, CLIENTS = 100_000, 32
TURN_SECONDS = 10
HISTORY_KEYS, HISTORY_BATCH, HISTORY_RATE = 20_000, 200, 10  # a tenth of the keys each second
LISTING = "SELECT k, v FROM kv {} WHERE k >= :k ORDER BY k LIMIT 50;"
READ = "SELECT v FROM kv {} WHERE k = :k;"


def cluster(build: Path, *flags: str) -> Meridian:
    return Meridian(build / "tools/meridiand/meridiand", flags)


def script(statement: str) -> workloads.Scripts:
    return [(1, "\\set k random(1, :keys)\n" + statement)]


def on_keys(system: Meridian, scripts: workloads.Scripts, seconds: int, keys: int = KEYS) -> Run:
    return functools.partial(pgbench, system, scripts, CLIENTS, seconds, keys=keys)


def peak_mib(system: Meridian) -> int:
    texts = (Path(f"/proc/{process.pid}/status").read_text() for process in system.processes)
    return max(int(re.findall(r"VmHWM:\s+(\d+)", text)[0]) for text in texts) // 1024


def compare_in_turns(name: str, runs: dict[SqlSystem, Run], rounds: int) -> None:
    """Prints the median ratio of the first cluster's CPU to the second's."""
    ratios = []
    for turn in range(rounds):
        order = list(runs) if turn % 2 == 0 else list(runs)[::-1]
        cpu = {system: measure(system, name, runs[system])[1] for system in order}
        first, second = (cpu[system] for system in runs)
        ratios.append(first / second)
    print(f"{name}: {statistics.median(ratios):.2f}, from {min(ratios):.2f} to {max(ratios):.2f}")


def compare_large_table(name: str, pair: tuple[SqlSystem, SqlSystem], rows: int, seconds: int,
                        rounds: int) -> None:
    for system in pair:
        system.sql(*workloads.LARGE_TABLE)
    compare_in_turns(f"{name}, Load",
                     {system: functools.partial(load_large_table, system, rows) for system in pair},
                     1)
    for system in pair:
        system.sql("ANALYZE large")
    runs = {system: large_table_runs(system, rows, seconds) for system in pair}
    for work in runs[pair[0]]:
        compare_in_turns(f"{name}, {work}", {system: runs[system][work] for system in pair}, rounds)


def upsert_in_turns(aged: Meridian, new: Meridian) -> None:
    """Each cluster writes for five minutes. Its CPU includes what it does between its turns."""
    before = {system: system.cpu_seconds() for system in (aged, new)}
    done = dict.fromkeys(before, 0)
    for turn in range(300 // TURN_SECONDS):
        for system in (aged, new) if turn % 2 == 0 else (new, aged):
            done[system] += on_keys(system, workloads.UPSERT, TURN_SECONDS)()[0]
        print(f"Turn {turn + 1}: {done[aged]:,} and {done[new]:,} upserts", file=sys.stderr)
    cpu = {system: (system.cpu_seconds() - before[system]) / done[system] for system in done}
    print(f"Upserts, last five minutes against a new cluster's first: {done[aged]:,} / "
          f"{done[new]:,} = {done[aged] / done[new]:.2f}; their CPU: {cpu[aged] / cpu[new]:.2f}")


def sustained(args: argparse.Namespace) -> None:
    """The machine's speed drifts, so the end of the run takes turns with a new cluster."""
    flags = [f"--cache={args.cache}"] if args.cache else []
    with cluster(args.build, *flags) as system:
        system.sql(*workloads.keys_table(KEYS))
        measure(system, "A listing before them", on_keys(system, script(LISTING.format("")), 5))
        for minute in range(args.minutes - 5):
            measure(system, f"Minute {minute + 1}", on_keys(system, workloads.UPSERT, 60))
        with cluster(args.build, *flags) as new:
            new.sql(*workloads.keys_table(KEYS))
            upsert_in_turns(system, new)
        with cluster(args.build, *flags) as fresh:
            fresh.sql(*workloads.keys_table(KEYS))
            compare_in_turns("A listing after them against one before",
                             {each: on_keys(each, script(LISTING.format("")), 2)
                              for each in (system, fresh)}, args.rounds)
        print(f"Peak memory of a node: {peak_mib(system)} MiB")


def restore(args: argparse.Namespace) -> None:
    """A restore does not keep the source's split points, so its tablets are made small."""
    rows = 2 * args.rows
    with tempfile.TemporaryDirectory(dir="/var/tmp") as destination:
        flags = "--cache=256MB", f"--destination=main {destination}"
        with cluster(args.build, "--cluster=source", *flags) as source:
            source.sql(*workloads.LARGE_TABLE)
            load_large_table(source, rows)
            source.sql("BACKUP TO main")
        with cluster(args.build, "--cluster=target", "--split-bytes=5MB", *flags) as target:
            target.sql("RESTORE CLUSTER FROM main")
            large_table_runs(target, rows, 1)["Scan, per row"]()  # counts the rows
            print(f"Peak memory of a node in a restore of {rows:,} rows into "
                  f"{target.sql('SELECT count(*) FROM meridian.tablets')} tablets: "
                  f"{peak_mib(target)} MiB")


@contextlib.contextmanager
def encrypted_and_plain(build: Path, cache: str) -> Iterator[tuple[Meridian, Meridian]]:
    with tempfile.TemporaryDirectory() as directory:
        key = Path(directory) / "key"
        subprocess.run([build / "tools/meridian/meridian", "store", "keygen", key], check=True,
                       stdout=subprocess.DEVNULL)
        with (cluster(build, f"--cache={cache}", f"--store-key={key}") as encrypted,
              cluster(build, f"--cache={cache}") as plain):
            yield encrypted, plain


def encryption(args: argparse.Namespace) -> None:
    with encrypted_and_plain(args.build, "256MB") as pair:
        for system in pair:
            system.sql(*workloads.keys_table(KEYS))
        for name, scripts in ("upsert", workloads.UPSERT), ("read", workloads.READ):
            compare_in_turns(f"Encrypted against plain in the cache, {name}",
                             {system: on_keys(system, scripts, 2) for system in pair}, args.rounds)
    with encrypted_and_plain(args.build, "48MB") as pair:
        compare_large_table("Encrypted against plain beyond the cache", pair, args.rows, 2,
                            args.rounds)


@contextlib.contextmanager
def new_and_old(args: argparse.Namespace, *flags: str) -> Iterator[tuple[Meridian, Meridian]]:
    with cluster(args.build, *flags) as new, cluster(args.earlier, *flags) as old:
        yield new, old


def young(args: argparse.Namespace) -> None:
    with new_and_old(args, "--cache=256MB") as pair:
        for system in pair:
            system.sql(*workloads.keys_table(KEYS))
        compare_in_turns("Upserts on a young table against the earlier build",
                         {system: on_keys(system, workloads.UPSERT, 2) for system in pair},
                         args.rounds)


def index(args: argparse.Namespace) -> None:
    def create(system: Meridian) -> tuple[int, float]:
        began = time.monotonic()
        system.sql("CREATE INDEX ON large (hash)")
        return args.rows, args.rows / (time.monotonic() - began)

    with new_and_old(args, "--cache=256MB") as pair:
        for system in pair:
            system.sql(workloads.LARGE_TABLE[0])
            load_large_table(system, args.rows)
            system.sql("ANALYZE large")
        compare_in_turns("CREATE INDEX on random keys against the earlier build",
                         {system: functools.partial(create, system) for system in pair}, 1)


def large(args: argparse.Namespace) -> None:
    rows = 5 * args.rows
    with cluster(args.build, "--cache=256MB") as own, Postgres() as peer:
        compare_large_table("A large table against PostgreSQL", (own, peer), rows, 4, args.rounds)


def write_history(pair: tuple[Meridian, Meridian], seconds: int) -> None:
    """Batches make the history of many single upserts at a fraction of their cost."""
    writers = []
    for system in pair:
        batch = system.dir / "batch.sql"
        batch.write_text(f"""INSERT INTO kv SELECT k, repeat('v', 68) || md5(random()::text) FROM (
            SELECT DISTINCT 1 + floor(random() * {HISTORY_KEYS})::bigint AS k
            FROM generate_series(1, {HISTORY_BATCH})) keys
            ON CONFLICT (k) DO UPDATE SET v = EXCLUDED.v;""")
        writers.append(subprocess.Popen(
            [system.bin_dir / "pgbench", "-n", f"-T{seconds}", f"-R{HISTORY_RATE}",
             "--max-tries=10", f"-f{batch}", system.url()], stdout=subprocess.DEVNULL))
    if any([writer.wait() for writer in writers]):
        raise SystemExit("the history could not be written")


def send_snapshot(system: Meridian, absent: int) -> float:
    """Starts the absent replica, and returns the CPU seconds of the others until it has a copy."""
    sent = "SELECT sum(value) FROM meridian.cluster_metrics " \
           "WHERE name = 'meridian_snapshots_sent_total'"
    ports = [system.ports[i] for i in range(3) if i != absent]
    before = system.cpu_seconds()
    system.start_replica(absent)
    receiver = system.processes.pop()
    try:
        wait_for("a snapshot", lambda: any(float(system.sql(sent, port=p)) > 0 for p in ports))
        return system.cpu_seconds() - before
    finally:
        system.processes.append(receiver)


def history(args: argparse.Namespace) -> None:
    """One replica is absent while the history is written, and then gets a snapshot."""
    with new_and_old(args, "--cache=64MB", "--log-keep=16", "--log-lag=100") as pair:
        absent = {}
        for system in pair:
            system.sql(*workloads.keys_table(HISTORY_KEYS))
            absent[system] = 2 if system.leader_port() != system.ports[2] else 1
            system.processes[absent[system]].kill()  # not reaped, so its CPU time stays readable
        write_history(pair, 60 * args.back + 60)
        then = f"AS OF SYSTEM TIME {time.time_ns() - args.back * 60 * 10**9}"
        for name, statement in ("A read", READ), ("A listing", LISTING):
            compare_in_turns(f"{name} {args.back} minutes back against the earlier build",
                             {system: on_keys(system, script(statement.format(then)), 2,
                                              HISTORY_KEYS) for system in pair}, args.rounds)
        new, old = (send_snapshot(system, absent[system]) for system in pair)
        print(f"Sending a snapshot against the earlier build: {new:.2f} s / {old:.2f} s = "
              f"{new / old:.2f}")


def main() -> None:
    parts = {part.__name__: part
             for part in (sustained, restore, encryption, large, young, index, history)}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="build directory")
    parser.add_argument("parts", nargs="+", choices=list(parts))
    parser.add_argument("--earlier", type=Path, help="build directory for young, index and history")
    parser.add_argument("--cache", help="of sustained upserts (default: the server's)")
    parser.add_argument("--minutes", type=int, default=30, help="of sustained upserts")
    parser.add_argument("--back", type=int, default=15, help="minutes of history")
    parser.add_argument("--rows", type=int, default=1_000_000,
                        help="of large tables; restore has twice as many, and large five times")
    parser.add_argument("--rounds", type=int, default=5, help="of each comparison")
    args = parser.parse_args()
    if args.earlier is None and {"young", "index", "history"} & set(args.parts):
        parser.error("young, index and history need --earlier")
    sys.stdout.reconfigure(line_buffering=True)
    for name in args.parts:
        parts[name](args)


if __name__ == "__main__":
    main()
