#!/usr/bin/python3
"""Measures three nodes with many tablets: idle cost, reads and upserts on random tablets, the loss
of a node, and a restart of all. It starts its own cluster on loopback, and needs psql and pgbench.
Exits with 1 if a step fails or does not finish."""
import argparse
import contextlib
import os
import re
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

NODES = (1, 2, 3)
KEYS_PER_TABLET = 5
SPLITS_PER_STATEMENT = 1000
SCRIPTS = {
    "upserts": "INSERT INTO kv VALUES (:k, 'v') ON CONFLICT (k) DO UPDATE SET v = excluded.v;",
    "reads": "SELECT v FROM kv WHERE k = :k;",
}


def wait_for(what: str, is_done: Callable[[], bool], seconds: int = 300) -> None:
    deadline = time.monotonic() + seconds
    while not is_done():
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(0.2)


class Cluster:
    def __init__(self, build: Path, directory: Path) -> None:
        self.server, self.dir = build / "tools/meridiand/meridiand", directory
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        with contextlib.ExitStack() as stack:
            ports = [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
                     for _ in 2 * NODES]
        self.pg, self.rpc = dict(zip(NODES, ports)), dict(zip(NODES, ports[len(NODES):]))

    def start(self, node: int) -> None:
        with open(self.dir / f"n{node}.log", "w") as log:
            self.processes[node] = subprocess.Popen(
                [self.server, f"--node={node}", f"--data={self.dir}/n{node}", "--time=fixed:200us",
                 f"--listen-pg=127.0.0.1:{self.pg[node]}",
                 f"--listen-rpc=127.0.0.1:{self.rpc[node]}",
                 *(f"--peer={n}=127.0.0.1:{self.rpc[n]}" for n in NODES)], stdout=log, stderr=log)

    def kill(self, node: int) -> None:
        process = self.processes.pop(node)
        process.kill()
        process.wait()

    def connect(self, node: int) -> list[str]:
        return ["-h", "127.0.0.1", "-p", str(self.pg[node]), "-U", "postgres", "meridian"]

    def sql(self, statement: str, check: bool = True) -> str:
        return subprocess.run(["psql", "-XAtq", "-c", statement, *self.connect(1)], check=check,
                              text=True, capture_output=True).stdout

    def leaders(self) -> dict[int, set[str]]:
        """Returns the tablets that each running node leads, according to its log."""
        led: dict[int, set[str]] = {node: set() for node in self.processes}
        for node, groups in led.items():
            log = (self.dir / f"n{node}.log").read_text()
            for event, group in re.findall(r" group\.(leading|lost) group=(\d+)", log):
                (groups.add if event == "leading" else groups.discard)(group)
        return led

    def count_led(self) -> int:
        return len(set().union(*self.leaders().values()))

    def cpu_seconds(self) -> float:
        stats = [Path(f"/proc/{p.pid}/stat").read_text().split() for p in self.processes.values()]
        return sum(int(s[13]) + int(s[14]) for s in stats) / os.sysconf("SC_CLK_TCK")

    def resident_mib(self) -> int:
        pages = max(int(Path(f"/proc/{p.pid}/statm").read_text().split()[1])
                    for p in self.processes.values())
        return pages * os.sysconf("SC_PAGE_SIZE") >> 20


def timed(what: str, step: Callable[[], None]) -> None:
    start = time.monotonic()
    step()
    print(f"{what}: {time.monotonic() - start:.1f} s", flush=True)


def split(cluster: Cluster, tablets: int) -> None:
    cluster.sql("CREATE TABLE kv (k bigint PRIMARY KEY, v text)")
    keys = [f"({i * KEYS_PER_TABLET})" for i in range(1, tablets)]
    for at in range(0, len(keys), SPLITS_PER_STATEMENT):
        cluster.sql("ALTER TABLE kv SPLIT AT VALUES " +
                    ",".join(keys[at:at + SPLITS_PER_STATEMENT]))


def run_clients(cluster: Cluster, name: str, tablets: int, seconds: int) -> None:
    script = cluster.dir / name
    script.write_text(f"\\set k random(0, {tablets * KEYS_PER_TABLET - 1})\n{SCRIPTS[name]}\n")
    before, done = cluster.cpu_seconds(), 0
    clients = [subprocess.Popen(["pgbench", "-n", "-M", "prepared", "-c", "11", "-T", str(seconds),
                                 "-f", script, *cluster.connect(node)],
                                text=True, stdout=subprocess.PIPE) for node in NODES]
    for client in clients:
        report = client.communicate()[0]
        assert client.returncode == 0 and "failed transactions: 0 " in report, report
        done += int(re.findall(r"actually processed: (\d+)", report)[0])
    cost = (cluster.cpu_seconds() - before) / done * 1e6
    print(f"{name}: {done / seconds:.0f} per second, {cost:.0f} us of CPU", flush=True)


def measure(cluster: Cluster, tablets: int, seconds: int) -> None:
    def await_leaders() -> None:
        wait_for("all tablets to have leaders", lambda: cluster.count_led() >= tablets)

    for node in NODES:
        cluster.start(node)
    wait_for("the cluster", lambda: bool(cluster.sql("SHOW TABLETS", check=False)))
    timed(f"splitting into {tablets} tablets", lambda: split(cluster, tablets))
    rows = cluster.sql("SELECT count(*) FROM kv")
    for node in NODES:
        cluster.kill(node)
    for node in NODES:
        cluster.start(node)
    timed("restart of all nodes, until all tablets have leaders", await_leaders)
    assert cluster.sql("SELECT count(*) FROM kv") == rows
    time.sleep(seconds)
    before = cluster.cpu_seconds()
    time.sleep(seconds)
    print(f"idle: {(cluster.cpu_seconds() - before) / seconds:.0%} of a core in all, "
          f"{cluster.resident_mib()} MiB per node", flush=True)
    for name in SCRIPTS:
        run_clients(cluster, name, tablets, seconds)
    rows, lost = cluster.sql("SELECT count(*) FROM kv"), len(cluster.leaders()[3])
    cluster.kill(3)
    timed(f"loss of the leader of {lost} tablets, until all have leaders", await_leaders)
    assert cluster.sql("SELECT count(*) FROM kv") == rows


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("--tablets", type=int, default=20000)
    parser.add_argument("--seconds", type=int, default=15, help="of each measurement")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as directory:
        cluster = Cluster(args.build, Path(directory))
        try:
            measure(cluster, args.tablets, args.seconds)
        finally:
            for node in list(cluster.processes):
                cluster.kill(node)


if __name__ == "__main__":
    main()
