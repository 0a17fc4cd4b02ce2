#!/usr/bin/python3
"""Measures what the place of rows and leaders costs, on three nodes that it starts on loopback:
round trips between regions, the CPU of a file with and without interleaving, and how soon a leader
follows its clients. It prints the tables under "Regions and tablets" in docs/benchmarks.md."""
import argparse
import functools
import itertools
import statistics
import sys
import time
from collections.abc import Callable
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path += [str(ROOT / "tools/bench/peers"), str(ROOT / "tests/harness")]
from compare import measure, pgbench, print_table
from pg_client import Connection, message
from servers import Meridian, wait_for

NAMESPACES, SYNC = 1600, message(b"S")
LOCK = "SELECT seq + 1 FROM namespaces WHERE ns = $1 FOR UPDATE"
ADVANCE = "UPDATE namespaces SET seq = $2 WHERE ns = $1"
PUT_FILE = ("INSERT INTO files VALUES ($1, $2, 9, 'new') "
            "ON CONFLICT (ns, file) DO UPDATE SET name = EXCLUDED.name")
APPEND = "INSERT INTO journal VALUES ($1, $2)"
GET, PUT = ("SELECT v FROM kv WHERE k = $1",
            "INSERT INTO kv VALUES ($1, 'y') ON CONFLICT (k) DO UPDATE SET v = EXCLUDED.v")
OTHER_TABLES = [
    "CREATE TABLE kv AS SELECT k, 'x' AS v FROM generate_series(1, 1000) k",
    "ALTER TABLE kv ADD PRIMARY KEY (k)",
    "CREATE TABLE events (id bigserial PRIMARY KEY, v text)",
    "CREATE TABLE users (id int PRIMARY KEY, mail text UNIQUE, login text UNIQUE, "
    "k int REFERENCES kv)",
    "CREATE TABLE shares (ns int, id int, PRIMARY KEY (ns, id)) INTERLEAVE IN PARENT namespaces",
    """CREATE FUNCTION commit_file(n int, f int) RETURNS void LANGUAGE plpgsql AS $$
       DECLARE s int; BEGIN UPDATE namespaces SET seq = seq + 1 WHERE ns = n RETURNING seq INTO s;
       INSERT INTO files VALUES (n, f, 9, 'new'); INSERT INTO journal VALUES (n, s); END $$""",
    """CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$
       BEGIN PERFORM commit_file(NEW.ns, NEW.id); RETURN NULL; END $$""",
    "CREATE TRIGGER note AFTER INSERT ON shares FOR EACH ROW EXECUTE FUNCTION note()"]
fresh = map(str, itertools.count(10_000, 100)).__next__


def family(*, is_index_inside: bool = True) -> list[str]:
    inside = "INTERLEAVE IN PARENT namespaces"
    return ["CREATE TABLE namespaces (ns int PRIMARY KEY, seq int)",
            f"CREATE TABLE files (ns int, file int, dir int, name text, PRIMARY KEY (ns, file)) "
            f"{inside}",
            "CREATE INDEX by_dir ON files (ns, dir, name)" +
            ("" if is_index_inside else " WITH (interleave = off)"),
            f"CREATE TABLE journal (ns int, seq int, PRIMARY KEY (ns, seq)) {inside}",
            f"INSERT INTO namespaces SELECT n, 0 FROM generate_series(1, {NAMESPACES}) n"]


class Regions(Meridian):
    """Each node is a region of its own."""

    def start_replica(self, i: int) -> None:
        self.flags = ["--cache=64MB", f"--net-fault={self.dir}/net",
                      f"--locality=region=r{i + 1},zone=z"]
        super().start_replica(i)

    def delay(self, round_trip_ms: int) -> None:
        (self.dir / "net.new").write_text(f"0 delay={round_trip_ms * 500}us\n")
        (self.dir / "net.new").rename(self.dir / "net")
        wait_for("the nodes to measure their distance", lambda: "t" == self.sql(
            f"SELECT max(round_trip_us) > {round_trip_ms * 900} FROM meridian.nodes"))

    def connect(self, node: int) -> Connection:
        return Connection(self.ports[node - 1], self.database)


def block(c: Connection, level: str = "SERIALIZABLE") -> None:
    c.run(f"BEGIN ISOLATION LEVEL {level}")
    values = ["1", c.run(LOCK, ["1"])[0]]
    for text in ADVANCE, PUT_FILE, APPEND:
        c.run(text, values)
    c.run("COMMIT")


def read_and_update(c: Connection) -> None:
    for text in "BEGIN", GET, "UPDATE kv SET v = 'z' WHERE k = $1", "COMMIT":
        c.run(text, ["7"] if "$1" in text else None)


def pipeline(c: Connection, statements: list[tuple[str, list[str]]], *, is_one: bool) -> None:
    """The statements have been prepared. They are one transaction, or one each."""
    for i, statement in enumerate(statements):
        if is_one and i > 0:
            c.unsent = c.unsent.removesuffix(SYNC)
        c.queue(*statement)
    c.flush()
    for _ in range(1 if is_one else len(statements)):
        if error := c.receive().error:
            raise SystemExit(error)


def file_as_pipeline(c: Connection) -> None:
    values = ["2", fresh()]
    pipeline(c, [(text, values) for text in (ADVANCE, PUT_FILE, APPEND)], is_one=True)


def ten(text: str, c: Connection) -> None:
    pipeline(c, [(text, [str(k)]) for k in range(100, 110)], is_one=False)


TRANSACTIONS: dict[str, Callable[[Connection], object]] = {
    "Read by key": lambda c: c.run(GET, ["1"]),
    "Upsert": lambda c: c.run(PUT, ["2"]),
    "`UPDATE` by key": lambda c: c.run("UPDATE kv SET v = v || 'a' WHERE k = $1", ["3"]),
    "`INSERT` with a serial key": lambda c: c.run("INSERT INTO events (v) VALUES ($1)", ["a"]),
    "`INSERT` with three unique keys and a foreign key":
        lambda c: c.run("INSERT INTO users VALUES ($1::int, $1, $1, 9)", [fresh()]),
    "`INSERT` of ten rows with a trigger":
        lambda c: c.run("INSERT INTO shares SELECT 4, $1 + i FROM generate_series(1, 10) i",
                        [fresh()]),
    "Block with a `SELECT` and an `UPDATE`": read_and_update,
    "File commit as a block of five statements": block,
    "The same under READ COMMITTED": lambda c: block(c, "READ COMMITTED"),
    "File commit as a pipeline": file_as_pipeline,
    "File commit as a function": lambda c: c.run("SELECT commit_file(3, $1)", [fresh()]),
    "Ten pipelined reads": functools.partial(ten, GET),
    "Ten pipelined upserts": functools.partial(ten, PUT)}


def seconds_of(work: Callable[[], object]) -> float:
    began = time.monotonic()
    work()
    return time.monotonic() - began


def count_trips(meridiand: Path) -> None:
    round_trip_ms = 60
    with Regions(meridiand) as system:
        system.sql(*family(), *OTHER_TABLES, "ALTER TABLE namespaces SPLIT AT VALUES (0)")
        system.lead_in_turns("")
        system.delay(round_trip_ms)
        near, far, undelegated = system.connect(1), system.connect(2), system.connect(3)
        undelegated.run("SET delegation = off")
        rows = [["Transaction", "At the leader", "Elsewhere", "Without delegation"]]
        for name, run in TRANSACTIONS.items():
            least = [min(seconds_of(functools.partial(run, c)) for _ in range(4))
                     for c in (near, far, undelegated)]
            rows.append([name, *(f"{each * 1000 / round_trip_ms:.1f}" for each in least)])
    print_table("Round trips", rows)


def compare_interleaving(meridiand: Path) -> None:
    create = [(1, "\\set ns random(1, :namespaces)\n\\set file random(1, 2000000000)\n"
                  "INSERT INTO files VALUES (:ns, :file, :file % 4, 'document-' || :file::text) "
                  "ON CONFLICT DO NOTHING;")]
    split = f"ALTER TABLE namespaces SPLIT AT VALUES (0), ({NAMESPACES // 2})"
    layouts = {"One tablet for everything": family(),
               "A split table with an interleaved index": [*family(), split],
               "The index in a tablet of its own": [*family(is_index_inside=False), split,
                                                    "ALTER INDEX by_dir SPLIT AT VALUES (0)"]}
    with Meridian(meridiand) as one, Meridian(meridiand) as inside, Meridian(meridiand) as apart:
        cpu: dict[Meridian, list[float]] = {one: [], inside: [], apart: []}
        for system, statements in zip(cpu, layouts.values()):
            system.sql(*statements)
            system.lead_in_turns("")
        for system in list(cpu) * 9:
            run = functools.partial(pgbench, system, create, 32, 1, namespaces=NAMESPACES)
            cpu[system].append(measure(system, "Creating a file", run)[1])
    medians = [statistics.median(each) for each in cpu.values()]
    print_table("Creating a file", [["Layout", "CPU", "Ratio"], *(
        [name, f"{us:.0f} µs", f"{us / medians[0]:.2f}"] for name, us in zip(layouts, medians))])


def follow_clients(meridiand: Path) -> None:
    with Regions(meridiand) as system:
        system.sql(*family(), "ALTER TABLE namespaces SPLIT AT VALUES (0)")
        tablet = "FROM meridian.tablets WHERE start_key = 'namespaces(0)'"
        leader = int(system.sql(f"SELECT leader {tablet}"))
        system.delay(30)
        c, began = system.connect(leader % 3 + 1), time.monotonic()
        commit = functools.partial(block, c)
        before = statistics.median(seconds_of(commit) for _ in range(9))
        while (after := statistics.median(seconds_of(commit) for _ in range(9))) > before / 2:
            if time.monotonic() > began + 180:
                raise SystemExit("the leader has not followed its client")
        print(f"A file commit took {before * 1000:.0f} ms, and {after * 1000:.0f} ms after "
              f"{time.monotonic() - began:.0f} s.")


def main() -> None:
    parts = {"trips": count_trips, "interleaving": compare_interleaving, "follow": follow_clients}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=Path, default=ROOT / "build/release")
    parser.add_argument("--only", choices=parts, help="run one of the parts")
    args = parser.parse_args()
    for name in [args.only] if args.only else parts:
        parts[name](args.build / "tools/meridiand/meridiand")


if __name__ == "__main__":
    main()
