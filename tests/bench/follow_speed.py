#!/usr/bin/python3
"""Measures `meridian import --follow` from one MariaDB server under sysbench oltp_write_only into
three nodes: the rate at which it applies a backlog, its lag, its memory, and a cutover's pause.
It starts all servers on loopback, and each syncs its commits."""
import argparse
import contextlib
import getpass
import re
import signal
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import psycopg2

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2] / "tools/bench/peers"))
from servers import Meridian, Servers, free_ports, stat_of, wait_for

TABLES, CLIENTS = 4, 16
PROBE_S = 0.1
PATIENCE_S = 900


class MariaDB(Servers):
    stop_signal = signal.SIGKILL

    def launch(self) -> None:
        self.port = free_ports(1)[0]
        options = ["--no-defaults", f"--datadir={self.dir}/data", f"--tmpdir={self.dir}",
                   f"--user={getpass.getuser()}"]
        self.run("mariadb-install-db", *options, "--auth-root-authentication-method=normal")
        self.start("/usr/sbin/mariadbd", *options, f"--socket={self.dir}/socket",
                   "--bind-address=127.0.0.1", f"--port={self.port}", "--skip-name-resolve",
                   "--server-id=1", "--log-bin=log", "--binlog-format=ROW", "--log-slave-updates",
                   "--sync-binlog=1", "--innodb-buffer-pool-size=1G", "--innodb-log-file-size=512M")
        wait_for("MariaDB", lambda: self.sql("SELECT 1"))
        self.sql("CREATE DATABASE sbtest; CREATE USER sbtest@'127.0.0.1';"
                 "GRANT SELECT, INSERT, UPDATE, DELETE, CREATE, INDEX ON sbtest.*"
                 " TO sbtest@'127.0.0.1';"
                 "CREATE TABLE sbtest.probe (id int PRIMARY KEY, sent double);"
                 "INSERT INTO sbtest.probe VALUES (1, 0);"
                 "CREATE TABLE sbtest.large (id int PRIMARY KEY, name varchar(80))")

    def client(self) -> list[str]:
        return ["mariadb", "--no-defaults", "-uroot", "-h127.0.0.1", f"-P{self.port}", "-BNn"]

    def sql(self, statements: str) -> str:
        return subprocess.run([*self.client(), "-e", statements], text=True, check=True,
                              capture_output=True).stdout.strip()


class Move:
    def __init__(self, args: argparse.Namespace, source: MariaDB, cluster: Meridian) -> None:
        self.args, self.source, self.cluster = args, source, cluster
        port = cluster.leader_port()
        self.command = [*cluster.prefix, args.build / "tools/meridian/meridian", "import",
                        "--to", f"meridian://postgres@127.0.0.1:{port}/meridian",
                        f"mysql://root@127.0.0.1:{source.port}/sbtest"]
        connection = psycopg2.connect(cluster.url(port))
        connection.autocommit = True
        self.cursor = connection.cursor()

    def value(self, query: str) -> object:
        self.cursor.execute(query)
        return self.cursor.fetchone()[0]

    def sysbench(self, *words: str) -> subprocess.Popen[str]:
        return subprocess.Popen(
            [*self.cluster.prefix, "sysbench", "oltp_write_only", "--mysql-host=127.0.0.1",
             f"--mysql-port={self.source.port}", f"--tables={TABLES}",
             f"--table-size={self.args.rows}", *words], stdout=subprocess.PIPE, text=True)

    def load(self, rate: int = 0, seconds: int = 0) -> subprocess.Popen[str]:
        return self.sysbench(f"--threads={CLIENTS}", f"--time={seconds or self.args.seconds}",
                             f"--rate={rate}", "run")

    @contextlib.contextmanager
    def follower(self, *flags: str) -> Iterator[subprocess.Popen[bytes]]:
        with subprocess.Popen([*self.command, "--follow", *flags], stdout=sys.stderr) as process:
            try:
                yield process
            finally:
                process.kill()

    def catch_up(self) -> float:
        """Returns the seconds until all that the source has committed so far is applied."""
        start, position = time.monotonic(), self.source.sql("SELECT @@gtid_binlog_pos")
        while time.monotonic() < start + PATIENCE_S:
            with contextlib.suppress(psycopg2.errors.UndefinedTable):
                if self.value("SELECT count(*) FROM meridian_import_status"
                              f" WHERE state = 'following' AND position = '{position}'"):
                    return time.monotonic() - start
            time.sleep(PROBE_S)
        raise SystemExit("the follower did not catch up")

    def lags(self, load: subprocess.Popen[str]) -> list[float]:
        """Samples the age of a row that the source rewrites every PROBE_S while the load runs."""
        start, samples = time.time(), []
        with subprocess.Popen(self.source.client(), stdin=subprocess.PIPE, text=True) as client:
            while load.poll() is None:
                print(f"UPDATE sbtest.probe SET sent = {time.time()};", file=client.stdin,
                      flush=True)
                time.sleep(PROBE_S)
                sent = self.value("SELECT sent FROM probe")
                samples.append(time.time() - max(sent, start))
        return samples


def transactions(load: subprocess.Popen[str]) -> int:
    return int(re.findall(r"transactions:\s+(\d+)", load.communicate()[0])[0])


def backlog(move: Move, jobs: int) -> float:
    """Returns the rate of the source when it has the machine to itself."""
    n = transactions(move.load())
    cpu_s = move.cluster.cpu_seconds()
    with move.follower(f"--jobs={jobs}") as follower:
        seconds = move.catch_up()
        own_s = sum(map(int, stat_of(follower.pid)[11:13])) / 100
    cpu_s = move.cluster.cpu_seconds() - cpu_s
    print(f"--jobs {jobs}: the source alone commits {n / move.args.seconds:.0f}/s, and that backlog"
          f" is applied at {n / seconds:.0f}/s, with {cpu_s / n * 1e6:.0f} us of the nodes' CPU and"
          f" {own_s / n * 1e6:.0f} us of the command's for each")
    return n / move.args.seconds


def lag(move: Move, rate: int) -> None:
    load = move.load(rate)
    samples = move.lags(load)
    print(f"following {transactions(load) / move.args.seconds:.0f}/s"
          f" ({'limited' if rate else 'unlimited'}): median lag {statistics.median(samples):.2f} s,"
          f" longest {max(samples):.2f} s; caught up {move.catch_up():.2f} s after the end")


def memory(move: Move, first: int, last: int) -> None:
    with move.follower() as follower:
        move.source.sql(f"INSERT INTO sbtest.large SELECT seq, repeat(md5(seq), 2)"
                        f" FROM sbtest.seq_{first}_to_{last}")
        seconds = move.catch_up()
        status = Path(f"/proc/{follower.pid}/status").read_text()
    peak_mib = int(re.findall(r"VmHWM:\s+(\d+)", status)[0]) / 1024
    print(f"a transaction of {last - first + 1} rows: {seconds:.1f} s, at most {peak_mib:.0f} MiB")


def cutover(move: Move, rate: int) -> None:
    """The pause begins when the source is told to become read-only, which also ends the load."""
    move.source.sql("FLUSH BINARY LOGS")
    with (move.load(rate, PATIENCE_S) as load,
          subprocess.Popen([*move.command, "--cutover=1"], stdout=subprocess.PIPE,
                           text=True) as step):
        for line in step.stdout:
            if "ready" in line:
                time.sleep(move.args.cutover_after)
                start = time.monotonic()
                move.source.sql("SET GLOBAL read_only = ON")
            elif "cut over after" in line:
                print(f"cutover at {rate}/s: writers paused for {time.monotonic() - start:.2f} s")
        load.kill()
    if step.returncode != 0:
        raise SystemExit("the cutover failed")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=lambda path: Path(path).resolve(), default="build/release")
    parser.add_argument("--rows", type=int, default=50_000, help="of each of the four tables")
    parser.add_argument("--seconds", type=int, default=20, help="of each load")
    parser.add_argument("--large", type=int, default=1_000_000, help="rows of one transaction")
    parser.add_argument("--round-trip-ms", type=int, default=0, help="between the nodes")
    parser.add_argument("--cutover-after", type=float, default=4,
                        help="seconds from `ready` to making the source read-only")
    parser.add_argument("sections", nargs="*", default=["lag", "cutover"],
                        help="serial, lag, memory or cutover")
    args = parser.parse_args()
    sys.stdout.reconfigure(line_buffering=True)
    with MariaDB() as source:
        source.launch()
        delays = source.dir / "delays"
        delays.write_text(f"0 delay={args.round_trip_ms * 500}us\n")
        flags = [f"--net-fault={delays}"] if args.round_trip_ms else []
        with Meridian(args.build / "tools/meridiand/meridiand",
                      ["--cache=256MB", *flags]) as cluster:
            move = Move(args, source, cluster)
            move.sysbench("prepare").communicate()
            with move.follower():
                move.catch_up()
            half_rate = int(backlog(move, 4) / 2)
            if "serial" in args.sections:
                backlog(move, 1)
            if "lag" in args.sections:
                with move.follower():
                    lag(move, 0)
                    lag(move, half_rate)
            if "memory" in args.sections:
                memory(move, 1, args.large // 10)
                memory(move, args.large + 1, 2 * args.large)
            if "cutover" in args.sections:
                with move.follower():
                    cutover(move, half_rate)


if __name__ == "__main__":
    main()
