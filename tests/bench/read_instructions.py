#!/usr/bin/python3
"""Counts the instructions of a prepared read by key, on one node under callgrind: with the default
settings, without tracing, and with one statement in a hundred traced and exported. With --baseline
it compares them with an older meridiand."""
import argparse
import re
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True
HARNESS = Path(__file__).resolve().parents[1] / "harness"
sys.path.append(str(HARNESS))
sys.path.append(str(Path(__file__).resolve().parents[2] / "tools/bench/peers"))
import servers as peer_servers
from pg_client import Connection
from servers import Servers, free_ports, wait_for

peer_servers.PATIENCE_S = 600  # WiredTiger calibrates its clock in a loop, which callgrind slows
ROWS = 1000
CASES = {"default settings": "RESET ALL",
         "tracing off": "SET trace_min_duration = -1",
         "1 in 100 traced": "RESET ALL; SET trace_sample_rate = 0.01"}


class Node:
    def __init__(self, servers, meridiand, flags):
        self.dir = servers.dir
        pg, rpc = free_ports(2)
        servers.start("valgrind", "--tool=callgrind", "--separate-threads=yes", "--fair-sched=yes",
                      "--callgrind-out-file=counts", meridiand.resolve(), "--node", "1", "--data",
                      self.dir / "data", "--listen-pg", f"127.0.0.1:{pg}", "--listen-rpc",
                      f"127.0.0.1:{rpc}", "--time", "fixed:200us", "--lease", "10s", "--cache",
                      "64MB", *flags)
        self.pid = str(servers.processes[-1].pid)
        wait_for("the node", lambda: self.connect(pg))
        self.run("CREATE TABLE t (k int PRIMARY KEY, v text)")
        self.run(f"INSERT INTO t SELECT i, 'value' FROM generate_series(1, {ROWS}) i; ANALYZE t")

    def connect(self, port):
        self.run = Connection(port, "meridian").run
        return True

    def read(self, n):
        for i in range(n):
            self.run("SELECT v FROM t WHERE k = $1", [str(1 + i % ROWS)])

    def count(self, n):
        """Returns the instructions for one read: of the session's thread, which is the busiest,
        of that and the export thread, and of all threads."""
        self.read(ROWS)
        subprocess.run(["callgrind_control", "--zero", self.pid], check=True, capture_output=True)
        self.read(n)
        subprocess.run(["callgrind_control", "--dump", self.pid], check=True, capture_output=True)
        threads, export = [], 0
        for path in self.dir.glob("counts.*"):
            text = path.read_text()
            threads += map(int, re.findall(r"^totals: (\d+)", text, re.M))
            export += threads[-1] if "otlp_encode" in text else 0
            path.unlink()
        return max(threads) / n, (max(threads) + export) / n, sum(threads) / n


def report(name, counts, baseline):
    columns = (f"{count:9.0f} ({count / base - 1:+6.2%})" for count, base in zip(counts, baseline))
    print(f"{name:18}", *columns, flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("meridiand", type=Path)
    parser.add_argument("--baseline", type=Path, help="a meridiand without tracing")
    parser.add_argument("--reads", type=int, default=20_000)
    args = parser.parse_args()
    baseline = None
    print(f"{'':18} {'session thread':>19} {'with the export':>19} {'all threads':>19}")
    if args.baseline:
        with Servers() as servers:
            baseline = Node(servers, args.baseline, []).count(args.reads)
        report("baseline", baseline, baseline)
    with Servers() as servers:
        (port,) = free_ports(1)
        with subprocess.Popen([HARNESS / "otlp_receiver.py", servers.dir, str(port)],
                              stdin=subprocess.PIPE, stdout=subprocess.DEVNULL):
            node = Node(servers, args.meridiand, ["--otlp-endpoint", f"http://127.0.0.1:{port}"])
            for name, settings in CASES.items():
                node.run(settings)
                counts = node.count(args.reads)
                baseline = baseline or counts
                report(name, counts, baseline)


if __name__ == "__main__":
    main()
