#!/usr/bin/python3
"""Measures PL/pgSQL loops, row triggers, searches in an inverted index and `meridian import`. It
starts one Meridian node and one PostgreSQL 15 on loopback, and gives them the same work in turns.
With --baseline it also compares statements on a table without triggers with an older Meridian."""
import argparse
import random
import re
import statistics
import subprocess
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1] / "harness"))
sys.path.append(str(Path(__file__).resolve().parents[2] / "tools/bench/peers"))
from changes_speed import heading
from pg_client import Connection
from servers import POSTGRES_BIN, POSTGRES_USER, Servers, free_ports, wait_for

ROUTINES = """
CREATE FUNCTION arithmetic(n int) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE total bigint := 0;
BEGIN
    FOR i IN 1..n LOOP
        IF i % 3 = 0 THEN total := total + i; ELSE total := total - 1; END IF;
    END LOOP;
    RETURN total;
END $$;
CREATE FUNCTION label(i int) RETURNS text LANGUAGE plpgsql AS $$ BEGIN RETURN 'file-' || i; END $$;
CREATE FUNCTION calls(n int) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE total bigint := 0;
BEGIN
    FOR i IN 1..n LOOP total := total + length(label(i)); END LOOP;
    RETURN total;
END $$;
CREATE FUNCTION records(n int) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE total bigint := 0; r record;
BEGIN
    FOR r IN SELECT i, i % 7 AS k FROM generate_series(1, n) i LOOP
        total := total + r.i * r.k;
    END LOOP;
    RETURN total;
END $$;
CREATE TABLE audit (id int PRIMARY KEY, size bigint);
CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN NEW.changed := now(); NEW.size := NEW.size + 1; RETURN NEW; END $$;
CREATE FUNCTION log() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN INSERT INTO audit VALUES (NEW.id, NEW.size); RETURN NULL; END $$;
CREATE TABLE plain (id int PRIMARY KEY, size bigint, name text, changed timestamptz);
CREATE TABLE stamped (LIKE plain INCLUDING ALL);
CREATE TABLE logged (LIKE plain INCLUDING ALL);
CREATE TRIGGER stamp BEFORE INSERT ON stamped FOR EACH ROW EXECUTE FUNCTION stamp();
CREATE TRIGGER log AFTER INSERT ON logged FOR EACH ROW EXECUTE FUNCTION log()"""
LOOPS = {"arithmetic": 1_000_000, "calls": 200_000, "records": 300_000}
TRIGGER_ROWS = 20_000
PLAIN_STATEMENTS = {"INSERT": "INSERT INTO bare VALUES ($1, 0, 'file')",
                    "UPDATE": "UPDATE bare SET size = size + 1 WHERE id = $1",
                    "SELECT": "SELECT size, name FROM bare WHERE id = $1",
                    "DELETE": "DELETE FROM bare WHERE id = $1"}
PLAIN_ROWS = 5000
SEARCHES = {"a rare item": "ARRAY[$1::int]",
            "a rare item and one that all rows have": "ARRAY[-1, $1::int]"}
N_SEARCHES, MATCHES = 1000, 10
SEARCH_LOAD_ROWS = 10_000  # for each statement
FILES = ("CREATE TABLE files (id bigint PRIMARY KEY, owner int NOT NULL, size bigint,"
         " name varchar(80), changed timestamp(0), price numeric(8, 2));"
         "CREATE INDEX ON files (owner);")
DUMP_HEAD = ("CREATE TABLE `files` (`id` bigint NOT NULL, `owner` int NOT NULL, `size` bigint,"
             " `name` varchar(80), `changed` datetime, `price` decimal(8,2), PRIMARY KEY (`id`),"
             " KEY `by_owner` (`owner`)) DEFAULT CHARSET=utf8mb4;\n")
DUMP_STATEMENT_ROWS = 10_000


class System:
    """A connection, and the process that does its work."""

    def __init__(self, port, pid=None):
        self.url = f"postgresql://postgres@127.0.0.1:{port}/postgres"
        self.run = Connection(port, "postgres").run
        self.pid = pid or int(self.run("SELECT pg_backend_pid()")[0])

    def cpu_seconds(self):
        return time.clock_gettime(~self.pid << 3 | 2)  # what clock_getcpuclockid() returns

    def cost_us(self, work, n):
        before = self.cpu_seconds()
        work(self.run)
        return 1e6 * (self.cpu_seconds() - before) / n


def answers(port, query):
    command = ["psql", "-XAt", "-h", "127.0.0.1", "-p", str(port), "-U", "postgres", "-c", query]
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout == "t\n"


def start_meridian(servers, build, ready_query):
    port, rpc = free_ports(2)
    servers.start(build / "tools/meridiand/meridiand", "--node=1", "--cluster=speed", "--data=n1",
                  f"--listen-pg=127.0.0.1:{port}", f"--listen-rpc=127.0.0.1:{rpc}",
                  "--time=fixed:200us", "--cache=512MB")
    wait_for("Meridian", lambda: answers(port, ready_query))
    return System(port, servers.processes[0].pid)


def start_postgres(servers, bin_dir):
    (port,) = free_ports(1)
    servers.run(bin_dir / "initdb", "-D", "p", "-U", "postgres", "--auth=trust", "--no-locale",
                "--no-sync", "-E", "UTF8")
    servers.start(bin_dir / "postgres", "-D", "p", "-p", str(port), "--listen_addresses=127.0.0.1",
                  "--unix_socket_directories=", "--shared_buffers=512MB", "--jit=off",
                  "--max_parallel_workers_per_gather=0")
    wait_for("PostgreSQL", lambda: answers(port, "SELECT true"))
    return System(port)


def medians(args, measurements):
    """Takes all measurements in turns, after one turn to warm up."""
    turns = [[measure() for measure in measurements] for _ in range(args.turns + 1)]
    return [statistics.median(column) for column in zip(*turns[1:])]


def report(what, meridian_us, postgres_us):
    print(f"{what:44} Meridian {meridian_us:7.3f} us, PostgreSQL {postgres_us:7.3f} us, "
          f"ratio {meridian_us / postgres_us:.2f}", flush=True)


def measure_loops(args, systems):
    heading("PL/pgSQL: CPU for each iteration (target: a ratio of at most 2)")
    for name, n in LOOPS.items():
        query = f"SELECT {name}({n})"
        if len({system.run(query)[0] for system in systems}) != 1:
            raise SystemExit(f"the results of {query} differ")
        report(name, *medians(args, [
            lambda s=s: s.cost_us(lambda run: run(query), n) for s in systems]))


def insert_cost_us(system, table):
    system.run("BEGIN")
    cost = system.cost_us(lambda run: run(
        f"INSERT INTO {table} SELECT i, i, 'file-' || i FROM generate_series(1, {TRIGGER_ROWS}) i"),
        TRIGGER_ROWS)
    system.run("ROLLBACK")
    system.run("TRUNCATE plain, stamped, logged, audit")  # PostgreSQL would keep the dead rows
    return cost


def measure_triggers(args, systems):
    heading("Row triggers: CPU for each inserted row (target: a ratio of at most 2)")
    costs = medians(args, [lambda s=s, table=table: insert_cost_us(s, table)
                           for table in ("plain", "stamped", "logged") for s in systems])
    report("without a trigger", *costs[:2])
    for what, at in ("BEFORE, sets two columns", 2), ("AFTER, inserts a row", 4):
        report(what, *costs[at:at + 2])
        report("  the trigger alone", costs[at] - costs[0], costs[at + 1] - costs[1])


def plain_costs_us(system):
    """The statements share a transaction, so that commits do not hide their own cost."""
    system.run("BEGIN")
    costs = [system.cost_us(lambda run, text=text: [run(text, [str(i)]) for i in range(PLAIN_ROWS)],
                            PLAIN_ROWS) for text in PLAIN_STATEMENTS.values()]
    costs.append(system.cost_us(lambda run: run(
        f"INSERT INTO bare SELECT i, i, 'file' FROM generate_series(1, {TRIGGER_ROWS}) i"),
        TRIGGER_ROWS))
    system.run("ROLLBACK")
    return costs


def measure_plain(args, meridian):
    heading("A table without triggers or policies: CPU for each row (target: a ratio of at most 1)")
    with Servers() as servers:
        systems = [meridian, start_meridian(servers, args.baseline,
                                            "SELECT count(*) = 0 FROM meridian.tables")]
        for system in systems:
            system.run("CREATE TABLE bare (id int PRIMARY KEY, size bigint, name text)")
        turns = [[plain_costs_us(system) for system in systems] for _ in range(args.turns + 1)]
    new, old = ([statistics.median(costs) for costs in zip(*runs)] for runs in zip(*turns[1:]))
    for what, ours, theirs in zip([*PLAIN_STATEMENTS, "INSERT ... SELECT"], new, old):
        print(f"{what:44} Meridian {ours:7.3f} us, baseline {theirs:7.3f} us, "
              f"ratio {ours / theirs:.2f}", flush=True)


def search_cost_us(system, rows, items):
    def search(run):
        for _ in range(N_SEARCHES):
            found = run(f"SELECT id, name FROM tagged_{rows} WHERE tags @> {items}",
                        [str(random.randrange(rows // MATCHES))])
            if len(found) != MATCHES:
                raise SystemExit(f"a search found {len(found)} rows")

    return system.cost_us(search, N_SEARCHES)


def await_rest(system):
    """Splits and checkpoints follow a load, and would count as the cost of what comes next."""
    wait_for("a server to come to rest",
             lambda: system.cost_us(lambda _: time.sleep(1), 1) < 30_000)


def measure_searches(args, systems):
    heading(f"Inverted index: CPU for a search that finds {MATCHES} rows "
            "(target: equal at both sizes)")
    sizes = [args.search_rows // 10, args.search_rows]
    for system in systems:
        for rows in sizes:
            system.run(f"""CREATE TABLE tagged_{rows} (id int PRIMARY KEY, name text, tags int[]);
                CREATE INDEX ON tagged_{rows} USING gin (tags)""")
            for first in range(1, rows + 1, SEARCH_LOAD_ROWS):
                system.run(f"""INSERT INTO tagged_{rows}
                    SELECT i, 'file-' || i, ARRAY[-1, i % {rows // MATCHES}]
                    FROM generate_series({first}, {min(first + SEARCH_LOAD_ROWS - 1, rows)}) i""")
            system.run(f"VACUUM ANALYZE tagged_{rows}")
        await_rest(system)
    for what, items in SEARCHES.items():
        costs = medians(args, [lambda s=s, rows=rows: search_cost_us(s, rows, items)
                               for rows in sizes for s in systems])
        print(what)
        for rows, at in zip(sizes, (0, 2)):
            report(f"  {rows:,} rows", *costs[at:at + 2])
        print(f"  large to small: Meridian {costs[2] / costs[0]:.2f}, "
              f"PostgreSQL {costs[3] / costs[1]:.2f}")


def write_files(directory, rows):
    """The same rows as a dump and as CSV."""
    directory.mkdir()
    with open(directory / "files.sql", "w") as dump, open(directory / "files.csv", "w") as csv:
        dump.write(DUMP_HEAD)
        csv.write("id,owner,size,name,changed,price\n")
        for first in range(0, rows, DUMP_STATEMENT_ROWS):
            lines = [f"{i},{i * 7919 % 100_000},{i * 104_729 % 10**9},"
                     f"'/home/{i * 2654435761 % 2**32:x}/file-{i}.dat',"
                     f"'2024-05-{1 + i % 28:02} 12:{i % 60:02}:00',{i % 9999}.50"
                     for i in range(first, min(first + DUMP_STATEMENT_ROWS, rows))]
            dump.write(f"INSERT INTO `files` VALUES ({'),('.join(lines)});\n")
            csv.write("\n".join(lines).replace("'", "") + "\n")


def load(system, rows, command):
    """Returns rows a second, the server's CPU for each row, and the client's peak memory in MiB."""
    system.run("DROP SCHEMA public CASCADE; CREATE SCHEMA public;" + FILES)
    await_rest(system)
    began, cpu, peak_kib = time.monotonic(), system.cpu_seconds(), 0
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as client:
        while client.poll() is None:
            if peak := re.search(r"VmHWM:\s+(\d+)", Path(f"/proc/{client.pid}/status").read_text()):
                peak_kib = int(peak[1])
            time.sleep(0.02)
        seconds, cpu = time.monotonic() - began, system.cpu_seconds() - cpu
        if client.returncode != 0 or system.run("SELECT count(*) FROM files") != [str(rows)]:
            raise SystemExit(f"{command} failed: {client.stderr.read().decode()}")
    return rows / seconds, 1e6 * cpu / rows, peak_kib / 1024


def measure_import(args, meridian, directory):
    heading("Import (target: 0.8 of the rate of COPY, in constant memory)")
    program, url = args.build / "tools/meridian/meridian", meridian.url
    rows, small = args.import_rows, args.import_rows // 4

    def copy(options):
        return [program, "sql", "-X", url, "-c",
                f"\\copy files FROM '{directory}/{rows}/files.csv' "
                f"WITH (FORMAT csv, HEADER{options})"]

    def import_(n, extension):
        return [program, "import", "--to", url, f"{directory}/{n}/files.{extension}"]

    for n in rows, small:
        write_files(directory / str(n), n)
    loads = [("COPY", rows, copy("")), ("COPY with BATCH 10000", rows, copy(", BATCH 10000")),
             ("import of a dump", rows, import_(rows, "sql")),
             ("import of CSV", rows, import_(rows, "csv")),
             ("import of a dump", small, import_(small, "sql"))]
    turns = [[load(meridian, n, command) for _, n, command in loads]
             for _ in range(args.import_turns)]
    results = [[statistics.median(figures) for figures in zip(*runs)] for runs in zip(*turns)]
    best = max(results[0][0], results[1][0])
    for (what, n, _), (rate, cpu_us, peak_mib) in zip(loads, results):
        print(f"{what:22} {n:9,} rows: {rate:7,.0f} rows/s, {rate / best:.2f} of the faster COPY; "
              f"server CPU {cpu_us:.1f} us a row; client memory {peak_mib:.0f} MiB")


def main():
    parts = ["loops", "triggers", "plain", "import", "searches"]
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=lambda path: Path(path).resolve(),
                        help="such as build/release")
    parser.add_argument("--only", nargs="+", choices=parts, default=parts)
    parser.add_argument("--baseline", type=lambda path: Path(path).resolve(),
                        help="a build of release 0.1.0, for the part `plain`")
    parser.add_argument("--turns", type=int, default=5)
    parser.add_argument("--search-rows", type=int, default=1_000_000, help="of the larger table")
    parser.add_argument("--import-rows", type=int, default=200_000)
    parser.add_argument("--import-turns", type=int, default=3)
    parser.add_argument("--postgres-bin", type=Path, default=POSTGRES_BIN)
    args = parser.parse_args()
    with Servers() as ours, Servers(POSTGRES_USER) as theirs:
        finalized = "SELECT min(cluster_version) >= 2 FROM meridian.cluster_version"
        systems = [start_meridian(ours, args.build, finalized),
                   start_postgres(theirs, args.postgres_bin)]
        for system in systems:
            system.run(ROUTINES)
        if "loops" in args.only:
            measure_loops(args, systems)
        if "triggers" in args.only:
            measure_triggers(args, systems)
        if "plain" in args.only and args.baseline:
            measure_plain(args, systems[0])
        if "import" in args.only:
            measure_import(args, systems[0], ours.dir)
        if "searches" in args.only:
            measure_searches(args, systems)


if __name__ == "__main__":
    main()
