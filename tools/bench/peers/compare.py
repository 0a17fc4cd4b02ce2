#!/usr/bin/python3
"""Measures Meridian in turns with PostgreSQL, ZooKeeper, etcd and the floor, and prints the tables
under "Compared with other systems" in docs/benchmarks.md. Each run goes to standard error."""
import argparse
import asyncio
import collections
import concurrent.futures
import contextlib
import dataclasses
import functools
import os
import random
import re
import shutil
import statistics
import subprocess
import sys
import time
from collections.abc import AsyncIterator, Callable, Sequence
from pathlib import Path

sys.dont_write_bytecode = True
import etcd_client
import workloads
import zookeeper_client
from servers import (POSTGRES_BIN, ZOOKEEPER_JAR, Etcd, Floor, Meridian, Postgres, SqlSystem,
                     System, ZooKeeper)

ROOT = Path(__file__).resolve().parents[3]
PACKAGES = {"postgresql-15": POSTGRES_BIN / "pgbench", "sysbench": shutil.which("sysbench"),
            "etcd-server": shutil.which("etcd"), "libzookeeper-java": ZOOKEEPER_JAR,
            "default-jre-headless": shutil.which("java")}
ROWS_PER_COPY, KEYS_PER_LOAD = 250_000, 100
VALUE = b"x" * workloads.VALUE_BYTES
SERIALIZABLE = "The same under SERIALIZABLE"
POOL = {"Upserts": "Upserts on 16 tablets, batched by the pool",
        "Reads by key": "Reads on 16 tablets, batched by the pool"}
SYSBENCH = "sysbench `oltp_read_write`, READ COMMITTED"


@dataclasses.dataclass
class Sizes:
    rounds: int = 9
    seconds: int = 2
    clients: int = 32
    keys: int = 100_000
    namespaces: int = 1000
    tpcb_scale: int = 10
    sysbench_rows: int = 50_000
    large_rows: tuple[int, int] = (500_000, 2_500_000)
    large_seconds: int = 4
    tpcc_shrink: int = 1
    tpcc_seconds: int = 4


QUICK = Sizes(rounds=1, seconds=1, clients=4, keys=500, namespaces=10, tpcb_scale=1,
              sysbench_rows=500, large_rows=(2000, 4000), large_seconds=1, tpcc_shrink=100,
              tpcc_seconds=1)

# A run returns how many operations succeeded, and how many that was per second.
Run = Callable[[], tuple[int, float]]


def output_of(*command: str | Path, options: str = "") -> str:
    return subprocess.run(command, env={**os.environ, "PGOPTIONS": options}, text=True,
                          capture_output=True, check=True).stdout


def number_after(label: str, text: str) -> float:
    return float(re.findall(label + r"\s*([\d.]+)", text)[0])


def pgbench(system: SqlSystem, scripts: workloads.Scripts, clients: int, seconds: int,
            ports: Sequence[int] = (0,), /, **variables: int) -> tuple[int, float]:
    """Without scripts, it runs TPC-B. The ports share the clients; 0 stands for the leader's."""
    arguments = [f"--define={name}={value}" for name, value in variables.items()]
    for i, (weight, script) in enumerate(scripts):
        (system.dir / f"{i}.sql").write_text(script + "\n")
        arguments.append(f"--file={system.dir}/{i}.sql@{weight}")

    def run(port: int) -> str:
        return output_of(POSTGRES_BIN / "pgbench", "-n", "-Mprepared",
                         f"-c{-(-clients // len(ports))}", f"-j{2 if len(ports) == 1 else 1}",
                         f"-T{seconds}", "--max-tries=10", *arguments, system.url(port))

    with concurrent.futures.ThreadPoolExecutor() as threads:
        texts = list(threads.map(run, ports))
    return (sum(int(number_after("actually processed:", text)) for text in texts),
            sum(number_after("tps =", text) for text in texts))


def bench(system: System, meridiand: Path, name: str, *flags: str) -> str:
    return output_of(meridiand.parents[1] / "meridian/meridian", "bench", name, *flags,
                     "--pids=" + ",".join(str(process.pid) for process in system.processes))


def floor_program(meridiand: Path) -> Path:
    output_of("cmake", "--build", meridiand.parents[2], "--target", "meridian-floor")
    return meridiand.parents[1] / "bench/meridian-floor"


def sysbench(system: SqlSystem, sizes: Sizes, *arguments: str, options: str = "") -> str:
    return output_of("sysbench", "oltp_read_write", "--db-driver=pgsql", "--pgsql-host=127.0.0.1",
                     f"--pgsql-port={system.leader_port()}", "--pgsql-user=postgres", "--tables=4",
                     f"--pgsql-db={system.database}", f"--table-size={sizes.sysbench_rows}",
                     *arguments, options=options)


def run_sysbench(system: SqlSystem, sizes: Sizes, isolation: str) -> tuple[int, float]:
    text = sysbench(system, sizes, f"--threads={sizes.clients}", f"--time={sizes.seconds}", "run",
                    options=f"-c default_transaction_isolation={isolation}")
    done = number_after("transactions:", text)
    return int(done), done / number_after("total time:", text)


def prepare_sql(system: SqlSystem, sizes: Sizes) -> dict[str, Run]:
    system.sql(*workloads.keys_table(sizes.keys), *workloads.metadata_tables(sizes.namespaces))
    output_of(POSTGRES_BIN / "pgbench", "-iq", f"-s{sizes.tpcb_scale}", system.url())
    sysbench(system, sizes, "prepare")
    system.sql("VACUUM ANALYZE")
    runs: dict[str, Run] = {
        name: functools.partial(pgbench, system, scripts, sizes.clients, sizes.seconds,
                                keys=sizes.keys, namespaces=sizes.namespaces)
        for name, scripts in [("Upserts", workloads.UPSERT), ("Reads by key", workloads.READ),
                              ("File-metadata mix", workloads.METADATA), ("TPC-B (`pgbench`)", [])]}
    runs[SYSBENCH] = lambda: run_sysbench(system, sizes, r"read\ committed")
    if isinstance(system, Meridian):
        runs[SERIALIZABLE] = lambda: run_sysbench(system, sizes, "serializable")
    return runs


def prepare_floor(system: Floor, sizes: Sizes) -> dict[str, Run]:
    return {name: functools.partial(pgbench, system, scripts, sizes.clients, sizes.seconds,
                                    keys=sizes.keys)
            for name, scripts in [("Upserts", workloads.UPSERT), ("Reads by key", workloads.READ)]}


def prepare_pool(system: Meridian, sizes: Sizes) -> dict[str, Run]:
    hosts = ",".join(f"127.0.0.1:{port}" for port in system.ports[:3])
    url = f"meridian://postgres@{hosts}/meridian"

    def run(operation: str, *flags: str) -> tuple[int, float]:
        text = bench(system, system.meridiand, "kv", f"--where={url}",
                     "--pool", "--tablets=16", "--read-batch=16", "--write-batch=16",
                     "--keys=uniform", f"--rows={sizes.keys}", f"--clients={sizes.clients}",
                     "--warmup=0.2", f"--seconds={sizes.seconds}", f"--op={operation}", *flags)
        rate = number_after(rf"\n{operation} +uniform +\d+", text)
        return int(rate * (sizes.seconds + 0.2)), rate

    run("get")
    return {POOL["Upserts"]: functools.partial(run, "upsert", "--no-load"),
            POOL["Reads by key"]: functools.partial(run, "get", "--no-load")}


KeyValueClient = etcd_client.Connection | zookeeper_client.Connection


@contextlib.asynccontextmanager
async def clients_of(system: System, n: int) -> AsyncIterator[list[KeyValueClient]]:
    port = system.leader_port()
    clients: list[KeyValueClient] = [
        await etcd_client.Connection.open(port) if isinstance(system, Etcd)
        else await zookeeper_client.Connection.open(port) for _ in range(n)]
    yield clients
    for client in clients:
        client.close()


async def load_keys(system: System, sizes: Sizes) -> None:
    async with clients_of(system, 1) as clients:
        for first in range(0, sizes.keys, KEYS_PER_LOAD):
            await clients[0].put_all((b"k%08d" % (first + i) for i in range(KEYS_PER_LOAD)), VALUE)


async def use_keys(system: System, sizes: Sizes, *, write: bool) -> tuple[int, float]:
    async def repeat(client: KeyValueClient, until: float) -> int:
        done = 0
        while time.monotonic() < until:
            key = b"k%08d" % random.randrange(sizes.keys)
            await (client.put(key, VALUE) if write else client.get(key))
            done += 1
        return done

    async with clients_of(system, sizes.clients) as clients:
        began = time.monotonic()
        done = sum(await asyncio.gather(*(repeat(c, began + sizes.seconds) for c in clients)))
        return done, done / (time.monotonic() - began)


def prepare_keys(system: System, sizes: Sizes) -> dict[str, Run]:
    asyncio.run(load_keys(system, sizes))
    return {"Upserts": lambda: asyncio.run(use_keys(system, sizes, write=True)),
            "Reads by key": lambda: asyncio.run(use_keys(system, sizes, write=False))}


def measure(system: System, name: str, run: Run) -> tuple[float, float]:
    """Returns the operations per second, and the servers' CPU for each in microseconds."""
    before = system.cpu_seconds()
    done, rate = run()
    if done == 0:
        raise SystemExit(f"{system.name} completed no operation of: {name}")
    cpu_us = (system.cpu_seconds() - before) * 1e6 / done
    print(f"{name}: {system.name} {rate:,.0f}/s, {cpu_us:.1f} µs of CPU each", file=sys.stderr)
    return rate, cpu_us


def print_table(title: str, rows: list[list[str]]) -> None:
    head, *body = (f"| {' | '.join(row)} |" for row in rows)
    print(f"### {title}\n", head, "|---" * len(rows[0]) + "|", *body, "", sep="\n", flush=True)


def marked(text: str, *, is_loss: bool) -> str:
    return f"**{text}**" if is_loss else text


def compare_one_tablet(meridiand: Path, sizes: Sizes) -> None:
    names = ["Upserts", "Reads by key", "File-metadata mix", "TPC-B (`pgbench`)", SYSBENCH,
             SERIALIZABLE, *POOL.values()]
    rates: dict[str, dict[str, list[float]]] = {n: collections.defaultdict(list) for n in names}
    with contextlib.ExitStack() as stack:
        runs: dict[System, dict[str, Run]] = {}
        for system in Meridian(meridiand), Postgres(), ZooKeeper(), Etcd():
            stack.enter_context(system)
            runs[system] = (prepare_sql(system, sizes) if isinstance(system, SqlSystem)
                            else prepare_keys(system, sizes))
        floor = stack.enter_context(Floor(floor_program(meridiand)))
        spread = stack.enter_context(Meridian(meridiand))
        runs |= {floor: prepare_floor(floor, sizes), spread: prepare_pool(spread, sizes)}
        for name in names * sizes.rounds:
            for each in (each for each in runs if name in runs[each]):
                rates[name][each.name].append(measure(each, name, runs[each][name])[0])
    medians = {name: {system: statistics.median(each) for system, each in rates[name].items()}
               for name in names}
    medians[SERIALIZABLE][Postgres.name] = medians[SYSBENCH][Postgres.name]
    for single, batched in POOL.items():
        medians[batched] = medians[single] | medians[batched]
        del medians[batched][Floor.name]
    rows = [["Workload", "Per second", "Best peer", "Ratio", "Floor"]]
    for name, figures in medians.items():
        own, least = figures.pop(Meridian.name), figures.pop(Floor.name, None)
        best, peer = max((rate, system) for system, rate in figures.items())
        rows.append([name, f"{own:,.0f}", "The same, under READ COMMITTED" if name == SERIALIZABLE
                     else f"{peer}, {best:,.0f}", marked(f"{own / best:.2f}", is_loss=own < best),
                     "-" if least is None else f"{least:,.0f}"])
    print_table("One tablet", rows)


def compare_floor(meridiand: Path, sizes: Sizes) -> None:
    on_16 = [(weight, script.replace(" kv ", " spread ")) for weight, script in workloads.UPSERT]
    cases = {"Read at the leader": (workloads.READ, [0]),
             "Read through another node": (workloads.READ, [1]),
             "Upsert at the leader": (workloads.UPSERT, [0]),
             "Upsert on 16 tablets, through all nodes": (on_16, [0, 1, 2]),
             "File commit of five statements through another node": (workloads.METADATA[:1], [1])}
    rows = [["Operation", "CPU", "Floor", "Ratio"]]
    program = floor_program(meridiand)
    with (Meridian(meridiand, ["--cache=256MB", "--split-load=0"]) as own, Floor(program) as one,
          Floor(program, is_spread=True) as spread):
        splits = ", ".join(f"({1 + i * sizes.keys // 16})" for i in range(16))
        own.sql(*workloads.metadata_tables(sizes.namespaces), *workloads.keys_table(sizes.keys),
                *workloads.keys_table(sizes.keys, "spread"),
                f"ALTER TABLE spread SPLIT AT VALUES {splits}", "ANALYZE")
        own.lead_in_turns("spread")
        for name, (scripts, nodes) in cases.items():
            cpu: dict[SqlSystem, list[float]] = {own: [], spread if len(nodes) > 1 else one: []}
            for system in list(cpu) * sizes.rounds:
                run = functools.partial(pgbench, system, scripts, sizes.clients, sizes.seconds,
                                        [system.ports[node] for node in nodes], keys=sizes.keys,
                                        namespaces=sizes.namespaces)
                cpu[system].append(measure(system, name, run)[1])
            full, least = (statistics.median(each) for each in cpu.values())
            rows.append([name, f"{full:,.0f} µs", f"{least:,.0f} µs", f"{full / least:.1f}"])
    print_table("Against the floor", rows)


def load_large_table(system: SqlSystem, rows: int) -> tuple[int, float]:
    system.pin_leaders()
    began, port = time.monotonic(), system.leader_port()
    for first in range(0, rows, ROWS_PER_COPY):
        text = workloads.large_rows(range(first, min(rows, first + ROWS_PER_COPY)))
        system.sql("COPY large FROM STDIN", port=port, stdin=text)
    return rows, rows / (time.monotonic() - began)


def large_table_runs(system: SqlSystem, rows: int, seconds: int) -> dict[str, Run]:
    def scan() -> tuple[int, float]:
        began = time.monotonic()
        found = system.sql("SELECT count(*), sum(size) FROM large WHERE rev > 0").split("|")[0]
        if int(found) != rows:
            raise SystemExit(f"{system.name} has {found} of {rows} rows")
        return rows, rows / (time.monotonic() - began)

    runs: dict[str, Run] = {
        name: functools.partial(pgbench, system, scripts, 16, seconds,
                                namespaces=rows // workloads.FILES_PER_NAMESPACE)
        for name, scripts in workloads.LARGE_QUERIES.items()}
    return {**runs, "Scan, per row": scan}


def measure_large_table(system: SqlSystem, rows: int, seconds: int) -> dict[str, float]:
    with system:
        system.sql(*workloads.LARGE_TABLE)
        load = functools.partial(load_large_table, system, rows)
        figures = {"Load, per row": measure(system, "Load", load)[1]}
        system.sql("ANALYZE large")
        for name, run in large_table_runs(system, rows, seconds).items():
            figures[name] = measure(system, name, run)[1]
        figures["Memory of all servers"] = system.pss_bytes() / 2**20
        figures["Disk per row and replica"] = system.stop_and_count_bytes() / rows
    return figures


def compare_large_tables(meridiand: Path, sizes: Sizes) -> None:
    forms = {"Load, per row": "{:.1f} µs", **dict.fromkeys(workloads.LARGE_QUERIES, "{:,.0f} µs"),
             "Scan, per row": "{:.2f} µs", "Disk per row and replica": "{:,.0f} bytes",
             "Memory of all servers": "{:,.0f} MiB"}
    head, body = ["Operation"], {name: [name] for name in forms}
    for rows in sizes.large_rows:
        own = measure_large_table(Meridian(meridiand), rows, sizes.large_seconds)
        peer = measure_large_table(Postgres(), rows, sizes.large_seconds)
        head += [f"Meridian, {rows:,} rows", "PostgreSQL"]
        for name, form in forms.items():
            body[name] += [marked(form.format(own[name]), is_loss=own[name] > peer[name]),
                           form.format(peer[name])]
    print_table("Large tables", [head, *body.values()])


def run_tpcc(meridiand: Path, system: SqlSystem, sizes: Sizes, level: str,
             *flags: str) -> tuple[float, float]:
    """Returns the new orders a minute, and the CPU for each transaction in microseconds."""
    text = bench(system, meridiand, "tpcc", "--warmup=1", f"--where={system.url()}",
                 f"--shrink={sizes.tpcc_shrink}", *flags, f"--isolation={level}",
                 f"--seconds={sizes.tpcc_seconds}")
    orders = float(re.findall(r"(\d+) new orders a minute", text)[0])
    cpu_us = number_after("per operation:", text)
    print(f"TPC-C, {level}: {system.name} {orders:,.0f} orders a minute, {cpu_us:.0f} µs of CPU "
          "for a transaction", file=sys.stderr)
    return orders, cpu_us


def compare_tpcc(meridiand: Path, sizes: Sizes) -> None:
    levels = {"READ COMMITTED": "read-committed", "SERIALIZABLE": "serializable"}
    runs: dict[tuple[str, SqlSystem], list[tuple[float, float]]] = collections.defaultdict(list)
    with Meridian(meridiand) as own, Postgres() as peer:
        for turn, name in enumerate(list(levels) * sizes.rounds):
            for system in own, peer:
                flags = ["--no-load"] if turn > 0 else []
                runs[name, system].append(run_tpcc(meridiand, system, sizes, levels[name], *flags))
    rows = [["Level", "Orders a minute", "PostgreSQL", "CPU per transaction", "PostgreSQL"]]
    for name in levels:
        orders, cpu, peer_orders, peer_cpu = (
            statistics.median(run[figure] for run in runs[name, system])
            for system in (own, peer) for figure in (0, 1))
        rows.append([name, marked(f"{orders:,.0f}", is_loss=orders < peer_orders),
                     f"{peer_orders:,.0f}", marked(f"{cpu:,.0f} µs", is_loss=cpu > peer_cpu),
                     f"{peer_cpu:,.0f} µs"])
    print_table("Order entry", rows)


def main() -> None:
    tables = {"one-tablet": compare_one_tablet, "floor": compare_floor,
              "large-tables": compare_large_tables, "order-entry": compare_tpcc}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", nargs="?", type=Path, default=ROOT / "build/release",
                        help="a build directory (default: build/release)")
    parser.add_argument("--only", choices=tables, help="print one of the tables")
    parser.add_argument("--quick", action="store_true",
                        help="try everything once, on too little data for meaningful figures")
    args = parser.parse_args()
    meridiand = args.build / "tools/meridiand/meridiand"
    if not meridiand.exists():
        raise SystemExit(f"{meridiand} does not exist. Build it with tools/dev/build.")
    if missing := [name for name, file in PACKAGES.items() if not file or not Path(file).exists()]:
        raise SystemExit(f"These Debian packages are missing: {' '.join(missing)}. "
                         "Install them with: tools/dev/deps peers")
    try:
        for name in [args.only] if args.only else tables:
            tables[name](meridiand, QUICK if args.quick else Sizes())
    except subprocess.CalledProcessError as failure:
        raise SystemExit(f"{failure}\n{failure.stdout or ''}{failure.stderr or ''}") from None


if __name__ == "__main__":
    main()
