#!/usr/bin/python3
"""Measures the latency of point reads beside scans and beside a tenant above its quota, and what
statistics, quotas and scrapes cost them. It starts its own cluster on loopback, and needs pgbench.
Exits with 1 if a figure misses its bar."""
import argparse
import contextlib
import os
import re
import shutil
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request
from pathlib import Path

SCRIPTS = {
    "point": "\\set k random(1, :rows)\nSELECT v FROM kv WHERE k = :k;\n",
    "scan": "SELECT count(*) FROM kv WHERE v LIKE '%ab%cd%';\n",
}
TENANT_QUOTA = 500  # statements per second
PACED = ("-R", "1000")  # point reads per second
ACCOUNTING = ("session_stats_|statement_(?:recorder|counts|stats)_|time_account_|hist_add|"
              "admission_|tenancy_|session_check_quotas|count_statement|thread_cpu_ns")


def free_ports(n):
    with contextlib.ExitStack() as stack:
        return [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
                for _ in range(n)]


class Cluster:
    """All clients use the first node."""

    def __init__(self, args, directory, stack):
        self.args, self.dir, self.pids = args, directory, []
        ports = free_ports(2 * args.nodes + 1)
        self.port, self.http, rpc = ports[0], ports[-1], ports[args.nodes:-1]
        server = args.build / "tools/meridiand/meridiand"
        self.has_http = "--listen-http" in subprocess.check_output([server, "--help"], text=True)
        for i in range(args.nodes):
            flags = [f"--peer={k + 1}=127.0.0.1:{rpc[k]}" for k in range(args.nodes) if k != i]
            if i == 0 and self.has_http:
                flags.append(f"--listen-http=127.0.0.1:{self.http}")
            node = stack.enter_context(subprocess.Popen(
                [server, f"--node={i + 1}", f"--data={directory}/n{i + 1}", "--time=fixed:200us",
                 f"--listen-pg=127.0.0.1:{ports[i]}", f"--listen-rpc=127.0.0.1:{rpc[i]}",
                 f"--max-connections={args.scanners + 100}", *flags, *args.flag],
                stderr=stack.enter_context(open(directory / f"n{i + 1}.log", "w"))))
            stack.callback(node.kill)
            self.pids.append(node.pid)
        for name, script in SCRIPTS.items():
            (directory / name).write_text(script)

    def sql(self, statement, check=True):
        return subprocess.run(
            ["psql", "-XAtq", "-h", "127.0.0.1", "-p", str(self.port), "-U", "postgres", "-d",
             "meridian", "-c", statement], check=check, text=True, capture_output=True).stdout

    def load(self):
        deadline = time.monotonic() + 60
        while not self.sql("SELECT count(*) FROM meridian.tables", check=False):
            assert time.monotonic() < deadline, "the cluster did not start"
            time.sleep(0.2)
        self.sql("CREATE TABLE kv (k int PRIMARY KEY, v text); CREATE ROLE reader LOGIN; "
                 "CREATE ROLE tenant LOGIN; GRANT SELECT ON kv TO reader, tenant")
        self.sql("INSERT INTO kv SELECT i, md5(i::text) "
                 f"FROM generate_series(1, {self.args.rows}) i")
        self.sql("ANALYZE kv")
        self.sql("ALTER CLUSTER PREFER NODE 1")
        deadline = time.monotonic() + 60
        while self.sql("SELECT 1 FROM meridian.tablets WHERE leader IS DISTINCT FROM 1"):
            assert time.monotonic() < deadline, "node 1 did not become the leader"
            time.sleep(0.2)

    def pgbench(self, script, user, clients, *options):
        return ["pgbench", "-n", "-M", "prepared", "-h", "127.0.0.1", "-p", str(self.port), "-U",
                user, "-f", self.dir / script, "-D", f"rows={self.args.rows}", "-c", str(clients),
                *options, "meridian"]

    def point_reads(self, *options):
        """Returns the p99 in milliseconds, and the reads per second."""
        seconds = self.args.seconds
        subprocess.run(self.pgbench("point", "reader", 8, "-j", "2", "-T", str(seconds), "-l",
                                    f"--log-prefix={self.dir}/latency", *options),
                       check=True, stdout=subprocess.DEVNULL)
        times = []
        for log in self.dir.glob("latency.*"):
            times += [int(line.split()[2]) for line in log.read_text().splitlines()]
            log.unlink()
        return statistics.quantiles(times, n=100)[98] / 1000, len(times) / seconds

    def count_elections(self):
        return sum(len(re.findall(r" group\.leading ", log.read_text()))
                   for log in self.dir.glob("n*.log"))

    @contextlib.contextmanager
    def beside(self, command):
        with subprocess.Popen(command, stdout=subprocess.DEVNULL) as load:
            try:
                time.sleep(self.args.warm_up)
                yield
                assert load.poll() is None, "the background load has ended"
            finally:
                load.kill()
        while self.sql("SELECT pid FROM pg_stat_activity WHERE usename <> 'postgres'"):
            time.sleep(0.2)

    @contextlib.contextmanager
    def observed(self):
        """Sets all four quotas far above the use, and reads metrics and statistics each second."""
        def observe():
            while not stop.wait(1):
                if self.has_http:
                    for path in ("metrics", "api/v1/statements"):
                        opener.open(f"http://127.0.0.1:{self.http}/{path}").read()
                else:
                    self.sql("SHOW CLUSTER metrics; SHOW STATEMENTS")

        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        stop, observer = threading.Event(), threading.Thread(target=observe)
        for quota in ("statements_per_second = 100000000", "cpu_percent = 100", "connections = 100",
                      "storage = '1TB'"):
            self.sql(f"ALTER ROLE reader SET quota.{quota}")
        observer.start()
        try:
            yield
        finally:
            stop.set()
            observer.join()
        self.sql("ALTER ROLE reader RESET ALL")


def median_p99(c):
    return statistics.median(c.point_reads()[0] for _ in range(c.args.repeats))


def report(what, value, bar):
    print(f"{what}: {value:.3g} (at most {bar}) {'ok' if value <= bar else 'MISSED'}", flush=True)
    return value <= bar


def p99_of_both(c):
    """Returns the p99 of readers without think time, and of paced ones."""
    runs = [(c.point_reads(), c.point_reads(*PACED)) for _ in range(c.args.repeats)]
    print(f"  p99 in ms and reads/s: {[f'{p:.2f} at {n:.0f}' for run in runs for p, n in run]}")
    return [statistics.median(p99 for p99, _ in kind) for kind in zip(*runs)]


def beside_scans(c):
    quiet = p99_of_both(c)
    elections = c.count_elections()
    with c.beside(c.pgbench("scan", "reader", c.args.scanners, "-T", "3600")):
        loaded = p99_of_both(c)
    return (report("p99 beside scans / quiet", loaded[0] / quiet[0], 3) &
            report("the same for paced readers", loaded[1] / quiet[1], 3) &
            report("elections", c.count_elections() - elections, 0))


def scan_throughput(c):
    """Readers without think time would take all of the CPUs, so these are paced."""
    def scans_per_second(clients, each):
        out = subprocess.check_output(c.pgbench("scan", "reader", clients, "-t", str(each)))
        return float(re.search(rb"tps = ([\d.]+)", out)[1])

    cpus = len(os.sched_getaffinity(0))
    alone = scans_per_second(cpus, max(1, c.args.scanners // cpus // 4))
    with c.beside(c.pgbench("point", "reader", 8, "-T", "3600", *PACED)):
        crowded = scans_per_second(c.args.scanners, 1)
    print(f"  scans/s: {alone:.1f} by {cpus} clients, {crowded:.1f} by {c.args.scanners}")
    return report("time per scan in the crowd / alone", alone / crowded, 1.25)


def beside_tenant(c):
    quiet = median_p99(c)
    c.sql(f"ALTER ROLE tenant SET quota.statements_per_second = {TENANT_QUOTA}")
    # pgbench stops at an error, so the tenant's clients are psql processes that repeat a query.
    # Unless it is refused, each of them sends far more than 250 statements per second.
    clients = 10 * TENANT_QUOTA // 250
    loop = (f"for i in $(seq {clients}); do yes 'SELECT v FROM kv WHERE k = 1;' | psql -Xq -h "
            f"127.0.0.1 -p {c.port} -U tenant -d meridian >/dev/null 2>&1 & done; wait")
    with subprocess.Popen(["sh", "-c", loop], process_group=0) as load:
        try:
            deadline = time.monotonic() + 60
            connected = "SELECT count(*) FROM pg_stat_activity WHERE usename = 'tenant'"
            while int(c.sql(connected)) < clients:
                assert time.monotonic() < deadline, "the tenant's clients did not connect"
                time.sleep(0.5)
            time.sleep(c.args.warm_up)
            loaded = median_p99(c)
            row = c.sql("SELECT used, refusals FROM meridian.quotas")
            used, refusals = map(int, row.split("|"))
        finally:
            os.killpg(load.pid, 9)
    c.sql("ALTER ROLE tenant RESET ALL")
    print(f"  p99 {quiet:.3f} ms alone, {loaded:.3f} ms beside a tenant with {used} statements/s "
          f"admitted and {refusals} refused in all")
    return report("p99 beside the tenant / quiet", loaded / quiet, 1.5)


def overhead(c):
    """Statistics cannot be turned off, so they are part of both sides."""
    def observed():
        with c.observed():
            return c.point_reads()[1]

    ratios = []
    for _ in range(c.args.repeats + 2):  # this order cancels a drift of the machine's speed
        before, first, second, after = (c.point_reads()[1], observed(), observed(),
                                        c.point_reads()[1])
        ratios.append((before + after) / (first + second))
    print(f"  plain / observed reads: {[round(r, 3) for r in sorted(ratios)]}")
    return report("time per read with quotas and scrapes / without", statistics.median(ratios),
                  1.02)


def cost_of_statistics(c):
    """Samples the first node, and adds up the functions that only statistics and quotas call."""
    if not shutil.which("perf"):
        print("perf is not installed: the cost of statistics is not measured")
        return True
    data = c.dir / "perf.data"
    with c.observed(), c.beside(c.pgbench("point", "reader", 8, "-j", "2", "-T", "3600")):
        subprocess.run(["perf", "record", "-q", "-o", data, "-p", str(c.pids[0]), "sleep",
                        str(c.args.seconds)], check=True)
    profile = subprocess.check_output(["perf", "report", "-q", "-i", data, "--sort", "symbol"],
                                      text=True, stderr=subprocess.DEVNULL)
    percent = sum(map(float, re.findall(rf"([\d.]+)% +\[\.\] (?:{ACCOUNTING})", profile)))
    return report("percent of the node's CPU in statistics and quotas", percent, 2)


def main():
    parts = {"scans": beside_scans, "throughput": scan_throughput, "tenant": beside_tenant,
             "overhead": overhead, "statistics": cost_of_statistics}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="a build directory, such as build/release")
    parser.add_argument("--only", choices=parts, action="append")
    parser.add_argument("--flag", action="append", default=[], help="a flag for the servers")
    for name, default in (("nodes", 3), ("rows", 200_000), ("scanners", 500), ("seconds", 3),
                          ("warm-up", 4), ("repeats", 3)):
        parser.add_argument(f"--{name}", type=int, default=default)
    args = parser.parse_args()
    with contextlib.ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(dir="/var/tmp")))
        cluster = Cluster(args, directory, stack)
        cluster.load()
        results = [run(cluster) for name, run in parts.items() if name in (args.only or parts)]
    sys.exit(0 if all(results) else 1)


main()
