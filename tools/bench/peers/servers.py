"""Starts three replicas of each system on loopback. All sync a write on two of them."""
import abc
import collections
import contextlib
import functools
import os
import re
import shutil
import signal
import socket
import subprocess
import tempfile
import time
import urllib.request
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Self

PATIENCE_S = 60
POSTGRES_USER = "postgres" if os.getuid() == 0 else None  # it refuses to run as root
POSTGRES_BIN = Path("/usr/lib/postgresql/15/bin")
ZOOKEEPER_JAR = Path("/usr/share/java/zookeeper.jar")


def free_ports(n: int) -> list[int]:
    with contextlib.ExitStack() as stack:
        ports = [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
                 for _ in range(n)]
    return ports


def wait_for(what: str, is_done: Callable[[], object]) -> None:
    """Until a server is ready, asking it may fail in any of the ways that are ignored here."""
    until = time.monotonic() + PATIENCE_S
    while True:
        with contextlib.suppress(OSError, LookupError, subprocess.CalledProcessError):
            if is_done():
                return
        if time.monotonic() > until:
            raise SystemExit(f"timed out waiting for {what}")
        time.sleep(0.2)


def is_listening(port: int) -> bool:
    with socket.create_connection(("127.0.0.1", port)):
        return True


def stat_of(pid: int) -> list[str]:
    """Returns the fields that follow the name in /proc/PID/stat."""
    return Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()


class Servers:
    """Processes and their directory. They end with the `with` block, or with this program."""
    stop_signal = signal.SIGQUIT  # with which PostgreSQL also ends its children

    def __init__(self, user: str | None = None) -> None:
        self.dir = Path(tempfile.mkdtemp(dir=os.environ.get("TMPDIR", "/var/tmp")))
        self.prefix = ["setpriv", "--pdeathsig", self.stop_signal.name]
        if user:
            shutil.chown(self.dir, user)
            self.prefix += ["--reuid", user, "--regid", user, "--clear-groups"]
        self.processes: list[subprocess.Popen[bytes]] = []

    def __enter__(self) -> Self:
        return self

    def __exit__(self, failure: object, *details: object) -> None:
        for process in self.processes:
            process.send_signal(self.stop_signal)
        for process in self.processes:
            process.wait()
        if failure:
            print(f"data and logs are kept in {self.dir}")
        else:
            shutil.rmtree(self.dir)

    def run(self, *command: str | Path) -> None:
        subprocess.run([*self.prefix, *command], cwd=self.dir, check=True,
                       stdout=subprocess.DEVNULL)

    def start(self, *command: str | Path) -> None:
        with open(self.dir / f"{len(self.processes)}.log", "w") as log:
            self.processes.append(subprocess.Popen([*self.prefix, *command], cwd=self.dir,
                                                   stdout=log, stderr=log))

    def pids(self) -> set[int]:
        """Returns the servers and their children."""
        servers = {process.pid for process in self.processes}
        children = set()
        for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
            with contextlib.suppress(OSError):
                if int(stat_of(pid)[1]) in servers:
                    children.add(pid)
        return servers | children

    def cpu_seconds(self) -> float:
        # The time of a child that ends moves to its parent, so the count starts again.
        while True:
            pids = self.pids()
            with contextlib.suppress(OSError):
                ticks = sum(int(field) for pid in pids for field in stat_of(pid)[11:15])
                if pids == self.pids():
                    return ticks / os.sysconf("SC_CLK_TCK")

    def pss_bytes(self) -> int:
        total = 0
        for pid in self.pids():
            with contextlib.suppress(OSError):
                text = Path(f"/proc/{pid}/smaps_rollup").read_text()
                total += 1024 * sum(map(int, re.findall(r"^Pss:\s+(\d+)", text, re.M)))
        return total


class System(Servers, abc.ABC):
    """Three replicas, which the `with` block starts. Replica i has the directory ri."""
    name: str
    stop_signal = signal.SIGKILL

    def __enter__(self) -> Self:
        self.ports = free_ports(9)  # the first three are for clients
        with contextlib.ExitStack() as unless_started:
            unless_started.push(self.__exit__)
            self.start_replicas()
            wait_for(self.name, self.leader_port)
            unless_started.pop_all()
        return self

    @abc.abstractmethod
    def start_replicas(self) -> None: ...

    @abc.abstractmethod
    def leader_port(self) -> int: ...


class SqlSystem(System):
    database = "postgres"
    bin_dir = POSTGRES_BIN

    def url(self, port: int = 0) -> str:
        return f"postgresql://postgres@127.0.0.1:{port or self.leader_port()}/{self.database}"

    def sql(self, *statements: str, port: int = 0, stdin: str = "") -> str:
        command = [f"{self.bin_dir}/psql", "-XAtq", "-v", "ON_ERROR_STOP=1", self.url(port)]
        return subprocess.run([*command, *(f"--command={text}" for text in statements)], text=True,
                              input=stdin, capture_output=True, check=True).stdout.strip()

    def pin_leaders(self) -> None:
        """Keeps all leaders on one replica, as a primary is, because pgbench does not route."""

    def stop_and_count_bytes(self) -> int:
        """Stops a replica, so that it writes all its data. Logs and reserve do not count."""
        self.processes[0].terminate()
        self.processes[0].wait()
        return int(subprocess.check_output(["du", "-sb", "--exclude=reserve", "--exclude=pg_wal",
                                            "--exclude=*[lL]og*", "r0"], cwd=self.dir).split()[0])


class Meridian(SqlSystem):
    name = "Meridian"
    database = "meridian"

    def __init__(self, meridiand: Path, flags: Sequence[str] = ("--cache=256MB",)) -> None:
        super().__init__()
        self.meridiand, self.flags = meridiand.resolve(), flags

    def start_replica(self, i: int) -> None:
        rpc = [f"127.0.0.1:{port}" for port in self.ports[3:6]]
        peers = [word for k in range(3) for word in ("--peer", f"{k + 1}={rpc[k]}")]
        self.start(self.meridiand, "--node", str(i + 1), "--data", self.dir / f"r{i}", *peers,
                   "--listen-pg", f"127.0.0.1:{self.ports[i]}", "--listen-rpc", rpc[i],
                   "--time", "fixed:200us", "--lease", "2s", *self.flags)

    def start_replicas(self) -> None:
        for i in range(3):
            self.start_replica(i)
        wait_for("the cluster version", lambda: "3" == self.sql(
            "SELECT count(*) FROM meridian.cluster_version "
            "WHERE cluster_version = latest_supported", port=self.ports[0]))

    def leader_port(self) -> int:
        """Returns the port of the node that leads the most tablets."""
        leaders = self.sql("SELECT leader FROM meridian.tablets WHERE leader > 0",
                           port=self.ports[0]).split()
        return self.ports[int(collections.Counter(leaders).most_common(1)[0][0]) - 1]

    def pin_leaders(self) -> None:
        self.sql(f"ALTER CLUSTER PREFER NODE {self.ports.index(self.leader_port()) + 1}")

    def lead_in_turns(self, table: str) -> None:
        """Gives the table's tablets to the nodes in turn, and all others to node 1."""
        rows = self.sql("SELECT tablet_id, start_key FROM meridian.tablets").splitlines()
        wanted = []
        for i, (tablet, start) in enumerate(row.split("|") for row in rows):
            wanted.append(str(1 + i % 3 if start.startswith(f"{table}(") else 1))
            self.sql(f"ALTER CLUSTER GROUP {tablet} PREFER NODE {wanted[-1]}")
        wait_for("the leaders",
                 lambda: self.sql("SELECT leader FROM meridian.tablets").split() == wanted)


class Floor(SqlSystem):
    """It answers pgbench, but stores nothing. Spread, each node leads a third of the keys."""
    name = "Floor"

    def __init__(self, program: Path, *, is_spread: bool = False) -> None:
        super().__init__()
        self.program, self.layout = program.resolve(), "spread" if is_spread else "one"

    def start_replicas(self) -> None:
        for i in range(3):
            self.start(self.program, str(i + 1), f"r{i}", self.layout, str(self.ports[i]),
                       *map(str, self.ports[3:6]))
        for port in self.ports[:3]:
            wait_for("the floor", functools.partial(is_listening, port))

    def leader_port(self) -> int:
        return self.ports[0]


class Postgres(SqlSystem):
    name = "PostgreSQL"
    stop_signal = signal.SIGQUIT

    def __init__(self, wal_level: str = "replica", bin_dir: Path = POSTGRES_BIN) -> None:
        super().__init__(POSTGRES_USER)
        self.wal_level, self.bin_dir = wal_level, bin_dir

    def start_replica(self, i: int, program: str, *arguments: str) -> None:
        """The program makes the replica's directory."""
        self.run(self.bin_dir / program, "-D", f"r{i}", *arguments)
        self.start(self.bin_dir / "postgres", "-D", f"r{i}", "-p", str(self.ports[i]),
                   "--listen_addresses=127.0.0.1", "--unix_socket_directories=",
                   f"--wal_level={self.wal_level}", "--shared_buffers=512MB", "--max_wal_size=4GB",
                   "--wal_keep_size=1GB", "--checkpoint_timeout=15min",
                   "--synchronous_standby_names=ANY 1 (s1, s2)", f"--cluster_name=s{i}")

    def start_replicas(self) -> None:
        self.start_replica(0, "initdb", "-U", "postgres", "--auth=trust", "--no-locale", "-EUTF8")
        wait_for("the primary", lambda: self.sql("SELECT 1"))
        for i in 1, 2:
            self.start_replica(i, "pg_basebackup", "-R", "-c", "fast", "-d", self.url())
        wait_for("the standbys", lambda: "2" == self.sql(
            "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'"))

    def leader_port(self) -> int:
        return self.ports[0]


class Etcd(System):
    name = "etcd"

    def start_replicas(self) -> None:
        urls = [f"http://127.0.0.1:{port}" for port in self.ports]
        members = ",".join(f"e{i}={urls[3 + i]}" for i in range(3))
        for i, (client, peer) in enumerate(zip(urls[:3], urls[3:])):
            self.start("etcd", f"--name=e{i}", f"--data-dir=r{i}", f"--initial-cluster={members}",
                       f"--listen-client-urls={client}", f"--advertise-client-urls={client}",
                       f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}",
                       f"--quota-backend-bytes={8 << 30}", "--logger=zap")
        wait_for("the members", lambda: all("serving client traffic" in log.read_text()
                                            for log in self.dir.glob("*.log")))

    def leader_port(self) -> int:
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))

        def leads(port: int) -> bool:
            with direct.open(f"http://127.0.0.1:{port}/metrics", timeout=PATIENCE_S) as metrics:
                return b"\netcd_server_is_leader 1" in metrics.read()

        return list(filter(leads, self.ports[:3]))[0]


class ZooKeeper(System):
    name = "ZooKeeper"

    def start_replicas(self) -> None:
        members = [f"server.{i + 1}=127.0.0.1:{self.ports[3 + i]}:{self.ports[6 + i]}"
                   for i in range(3)]
        for i in range(3):
            data = self.dir / f"r{i}"
            data.mkdir()
            (data / "myid").write_text(f"{i + 1}\n")
            (data / "zoo.cfg").write_text("\n".join([
                "tickTime=2000", "initLimit=10", "syncLimit=5", f"dataDir={data}", "forceSync=yes",
                f"clientPort={self.ports[i]}", "clientPortAddress=127.0.0.1", "maxClientCnxns=0",
                "4lw.commands.whitelist=srvr", "admin.enableServer=false", *members, ""]))
            self.start("java", "-Xmx512m", "-cp", ZOOKEEPER_JAR,
                       "org.apache.zookeeper.server.quorum.QuorumPeerMain", data / "zoo.cfg")

    def leader_port(self) -> int:
        modes = {}
        for port in self.ports[:3]:
            with socket.create_connection(("127.0.0.1", port), PATIENCE_S) as server:
                server.sendall(b"srvr")
                modes[re.findall(r"Mode: (\w+)", server.makefile().read())[0]] = port
        return modes["leader"]
