#!/usr/bin/env python3
"""Sends random statements over tables with triggers, policies, partitions, inverted indexes and
foreign keys to a PostgreSQL 15 and to Meridian nodes, and compares rows, command tags, SQLSTATEs,
the messages of triggers and the tables' contents. Each seed has its own schema, and ends at its
first difference. Exits with 1 if there is any."""
import argparse
import collections
import random
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1] / "harness"))
from lockstep_schema import OWNER, USERS, Schema
from lockstep_statements import Statements
from pg_client import Connection, row_text

DATABASE = "lockstep_features"
ORACLE_VERSION_MIN = 150020
# What one row can fail with. Of several bad rows, each system may report another.
ROW_ERRORS = {"21000", "23502", "23503", "23505", "23514", "42501", "44000", "0A000", "U0001"}


class Difference(Exception):
    pass


def essence(answer, is_ordered):
    """What must be equal. The detail of a trigger's message depends on the order of rows."""
    if answer.state:
        return [f"ERROR {answer.state}"]
    if is_ordered:
        return [answer.tag, *answer.rows, *answer.infos]
    return [answer.tag, *sorted(answer.rows), *sorted(text for text, _ in answer.infos)]


def describe(wanted, found, is_ordered):
    sides = [[row_text(item) if isinstance(item, bytes) else str(item)
              for item in essence(answer, is_ordered)] for answer in (wanted, found)]
    own = [list((collections.Counter(a) - collections.Counter(b)).elements())
           for a, b in (sides, sides[::-1])]
    shown = zip(["PostgreSQL", "Meridian"], (wanted, found), own if any(own) else sides)
    return "\n".join(f"--- {name}: {answer.error}\n" + "\n".join(lines[:12])
                     for name, answer, lines in shown)


class Run:
    """One seed."""

    def __init__(self, args, seed, counts):
        self.args, self.counts, self.rng = args, counts, random.Random(seed)
        self.servers = [Connection(port, DATABASE) for port in args.ports]
        self.schema = Schema(self.rng)
        self.statements = Statements(self.rng, self.schema)
        self.chance, self.n_statements, self.required = self.schema.chance, 0, []

    def queue(self, text, values=None, data=""):
        if self.args.verbose:
            print(f"{text};" + f" -- {values}" * bool(values) + f"\n{data}\\." * bool(data))
        for server in self.servers:
            server.queue(text, values)

    def require(self, text):
        """For a statement that must succeed. It is sent with the next one."""
        self.queue(text)
        self.required.append(text)

    def ask(self, text, values=None, data="", is_ordered=False, has_many_rows=False):
        """Returns the SQLSTATE, which is empty after a success."""
        self.queue(text, values, data)
        for server in self.servers:
            server.flush()
        for earlier in self.required:
            for server in self.servers:
                if error := server.receive().error:
                    raise Difference(f"port {server.port}: {earlier}\n{error}")
        self.required = []
        wanted, *others = [server.receive(data) for server in self.servers]
        for server, found in zip(self.servers[1:], others):
            if essence(wanted, is_ordered) == essence(found, is_ordered):
                continue
            if not (has_many_rows and {wanted.state, found.state} <= ROW_ERRORS):
                raise Difference(f"port {server.port}: {text}\n{values or data}\n"
                                 + describe(wanted, found, is_ordered))
            self.counts["other error"] += 1
        return wanted.state

    def create(self):
        for server in self.servers:
            server.run("DROP SCHEMA IF EXISTS s CASCADE")
        self.require("CREATE SCHEMA s; GRANT ALL ON SCHEMA s TO PUBLIC;"
                     "SET search_path = s, public")
        self.require(f"SET app.tenant = 'a'; SET ROLE {OWNER}")
        for text in self.schema.statements():
            self.require(text)
        self.require(f"RESET ROLE; CREATE VIEW contents AS {self.schema.contents()};"
                     "GRANT SELECT ON contents TO PUBLIC")

    def compare_contents(self):
        self.ask("TABLE contents", [])

    def statement(self):
        template = self.statements.next()
        text, values, data = template.fill(self.rng, self.chance(0.5))
        self.n_statements += 1
        self.counts["statements"] += 1
        spreads = template.most_written > 0 and self.schema.has_unordered_writes
        state = self.ask(text, values, data, template.is_ordered and not spreads,
                         template.most_written > 1 or spreads)
        self.counts["failed"] += bool(state)
        is_due = self.args.verbose or self.n_statements % 8 == 0
        if not state and template.most_written and is_due:
            self.compare_contents()
        return not state

    def change_session(self):
        self.require(self.rng.choice([
            f"SET ROLE {self.rng.choice([OWNER, *USERS, *USERS])}", "RESET ROLE",
            f"SET ROLE {self.rng.choice(USERS)}", f"SET app.tenant = '{self.rng.choice('aabc')}'",
            f"SET plan_cache_mode = {self.rng.choice(['auto', 'force_generic_plan'])}"]))

    def change_schema(self, is_in_transaction):
        self.require(f"SET ROLE {OWNER}")
        for text in self.schema.change():
            if is_in_transaction:
                self.require("SAVEPOINT change")
            if self.ask(text) and is_in_transaction:
                self.require("ROLLBACK TO change")
        self.change_session()

    def transaction(self):
        level = self.rng.choice(["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"])
        self.require(f"BEGIN ISOLATION LEVEL {level}")
        if self.chance(0.15):  # later, PostgreSQL may refuse it because of deferred events
            self.change_schema(True)
        self.require("SAVEPOINT s0")
        depth = 0
        for _ in range(self.rng.randint(1, 40)):
            if self.chance(0.1):
                self.change_session()
            if self.chance(0.7):
                depth += 1
                self.require(f"SAVEPOINT s{depth}")
            if not self.statement():
                self.require(f"ROLLBACK TO s{depth}")
            elif depth > 0 and self.chance(0.1):
                depth = self.rng.randint(max(depth - 3, 0), depth - 1)
                verb = self.rng.choice(["RELEASE", "RELEASE", "ROLLBACK TO"])
                self.require(f"{verb} s{depth + 1}")
        if self.chance(0.1):
            self.compare_contents()
            self.require("ROLLBACK")
        else:
            self.ask("COMMIT")
        self.compare_contents()
        self.require("DELETE FROM audit")

    def run(self, n_statements):
        self.create()
        while self.n_statements < n_statements:
            self.transaction()
            if self.chance(0.15):
                self.change_schema(False)
            for _ in range(self.rng.randrange(4)):
                self.statement()
        self.compare_contents()
        self.check_indexes()

    def check_indexes(self):
        for server in self.servers[1:]:
            server.run("RESET ROLE")
            for name in server.run("SELECT relname FROM pg_class "
                                   "WHERE relnamespace = 's'::regnamespace AND relkind = 'r'"):
                if problems := server.run(f"CHECK TABLE {name}"):
                    raise Difference(f"port {server.port}: CHECK TABLE {name}: {problems}")

    def close(self):
        for server in self.servers:
            server.close()


def create_database(port, options):
    server = Connection(port, "postgres")
    server.run(f"DROP DATABASE IF EXISTS {DATABASE}")
    server.run(f"CREATE DATABASE {DATABASE} {options}")
    for role in OWNER, *USERS:
        if not server.run(f"SELECT FROM pg_roles WHERE rolname = '{role}'"):
            server.run(f"CREATE ROLE {role}")
    server.close()
    server = Connection(port, DATABASE)
    server.run("CREATE EXTENSION pg_trgm; CREATE EXTENSION btree_gin")
    if options:
        for setting in "jit", "synchronous_commit":
            server.run(f"ALTER DATABASE {DATABASE} SET {setting} = off")
    server.close()


def refuse_old_oracle(port):
    server = Connection(port, "postgres")
    (version,) = server.run("SHOW server_version_num")
    server.close()
    if int(version) < ORACLE_VERSION_MIN:
        sys.exit("This PostgreSQL is older than 15.20, which has fixes for upserts and MERGE that "
                 "these statements need. See docs/internals/testing.md.")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("first_seed", type=int)
    parser.add_argument("seeds", type=int)
    parser.add_argument("ports", type=int, nargs="+", help="PostgreSQL's, then Meridian's")
    parser.add_argument("--statements", type=int, default=1000, help="at least, for each seed")
    parser.add_argument("--verbose", action="store_true",
                        help="print the statements, and compare the tables after every write")
    args = parser.parse_args()
    if len(args.ports) < 2:
        parser.error("a comparison needs two ports")
    refuse_old_oracle(args.ports[0])
    create_database(args.ports[0], "TEMPLATE template0 ENCODING 'UTF8' LOCALE 'C'")
    for port in args.ports[1:]:
        create_database(port, "")
    counts = collections.Counter()
    for seed in range(args.first_seed, args.first_seed + args.seeds):
        run = Run(args, seed, counts)
        try:
            run.run(args.statements)
        except Difference as difference:
            counts["differ"] += 1
            print(f"seed {seed}, {difference}\n", flush=True)
        run.close()
    print(f"{counts['statements']} statements; {counts['failed']} failed on all servers, "
          f"{counts['other error']} of them for different rows; {counts['differ']} seeds differ")
    return int(counts["differ"] > 0 or 2 * counts["failed"] >= counts["statements"])


if __name__ == "__main__":
    sys.exit(main())
