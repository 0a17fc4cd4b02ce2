"""Plays schedules on one server, a step at a time, and records what happens.

After each step it waits until every session has answered or waits for a lock, which it learns from
pg_blocking_pids(). The later steps of a waiting session are put off until it has answered. A
session that gets 40001 or 40P01 rolls back and skips the rest of its transaction.
"""
import os
import re
import select
import socket
import time
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field

from pg_client import Answer, Connection, message, row_text
from schedule_kinds import ALL, TOPICS, Role
from schedule_steps import N_SESSIONS, Schedule, Step

DATABASE = os.environ.get("SCHEDULES_DATABASE", "schedules")
READY = b"Z\0\0\0\5"
SERIALIZATION_FAILURE, DEADLOCK, SKIPPED = "ERROR 40001", "ERROR 40P01", "skipped"
ABORTS = (SERIALIZATION_FAILURE, DEADLOCK)
FIRST_POLL_S, LAST_POLL_S = 0.002, 0.05
PATIENCE_S = 30
# Dropped columns and dead rows pile up in tables that are used again.
PLAYS_PER_SCHEMA = 500
# A schema change's job, and these kinds, may wait in a transaction that belongs to no session.
HAVE_HELPERS = ("nextval", "advisory_lock")
OTHER_WAITS = "SELECT waits_for FROM meridian.locks WHERE state = 'waits' AND session_id IS NULL"

Waits = dict[int, set[int]]  # for each session that is busy, the sessions that block it


class Stuck(Exception):
    """A statement neither ends nor waits for another session, or a deadlock stays."""


@dataclass
class Outcome:
    """Times are counted in steps sent."""
    sent: int
    ended: int = -1
    result: str = ""
    error: str = ""
    has_waited: bool = False


@dataclass
class History:
    outcomes: dict[Step, Outcome] = field(default_factory=dict)  # in the order of sending
    contents: list[str] = field(default_factory=list)

    def text(self) -> str:
        steps = list(self.outcomes)
        lines = []
        for step, outcome in self.outcomes.items():
            wait = f" [waited until line {outcome.ended + 1}]" * outcome.has_waited
            lines.append(f"{steps.index(step) + 1:2}. {step.session}: {step.sql}{wait}"
                         f" -> {outcome.result} {outcome.error}".rstrip())
        return "\n".join(lines + self.contents)


def result_of(answer: Answer) -> str:
    if answer.state:
        return f"ERROR {answer.state}"
    return " ".join([answer.tag, *sorted(f"({row_text(row)})" for row in answer.rows)])


def in_cycle(waits: Waits, session: int) -> bool:
    reached = set(waits[session])
    for _ in range(N_SESSIONS):
        reached = reached.union(*(waits.get(other, ()) for other in reached))
    return session in reached


class Session:
    def __init__(self, port: int) -> None:
        self.connection = Connection(port, DATABASE)
        self.pid = int(self.connection.run("SELECT pg_backend_pid()")[0])
        self.step: Step | None = None  # sent and not yet answered
        self.is_in_block = False
        self.settings = ""

    def configure(self, settings: str) -> None:
        if settings != self.settings:
            self.connection.run("DISCARD ALL")
            self.connection.run(settings)
            self.settings = settings

    def send(self, step: Step) -> None:
        self.step = step
        self.connection.queue(step.sql)
        if step.sql.startswith("COPY"):  # Its data is in the comment.
            data = step.sql.split("-- ")[1].encode() + b"\n"
            self.connection.unsent += message(b"d", data) + message(b"c")
        self.connection.flush()

    def answer(self) -> Answer | None:
        """Takes the answer if all of it has arrived. The socket must be readable."""
        arrived = self.connection.socket.recv(1 << 16, socket.MSG_PEEK)
        if arrived and arrived[-6:-1] != READY:
            return None
        self.is_in_block, self.step = arrived[-1:] != b"I", None
        answer: Answer = self.connection.receive()
        return answer

    def end_block(self, sql: str) -> None:
        if self.is_in_block:
            self.connection.run(sql)
            self.is_in_block = False


class Server:
    def __init__(self, port: int, is_postgres: bool) -> None:
        self.port, self.is_postgres = port, is_postgres
        self.admin = Connection(port, DATABASE)
        self.sessions = [Session(port) for _ in range(N_SESSIONS)]
        self.undos: dict[str, set[str | None]] = {topic: {None} for topic in TOPICS}
        self.pause_s = 0.0  # of pl_upsert() and transfer(), between their statements
        self.n_plays = dict.fromkeys(TOPICS, 0)

    def prepare(self, schedule: Schedule, has_victims: bool) -> None:
        """Restores the tables. Each topic has a schema of its own."""
        name, topic, undos = schedule.topic, TOPICS[schedule.topic], self.undos[schedule.topic]
        settings = f"SET search_path = {name}; "
        self.admin.run(settings)
        self.n_plays[name] += 1
        if None in undos or self.n_plays[name] % PLAYS_PER_SCHEMA == 0 \
                or any(self.ask(undo).state for undo in filter(None, undos)):
            self.admin.run(f"DROP SCHEMA IF EXISTS {name} CASCADE; CREATE SCHEMA {name}; "
                           + topic.create)
        undos.clear()
        self.admin.run(topic.fill)
        settings += f"SET default_transaction_isolation = '{schedule.level}'; "
        if self.pause_s:
            settings += f"SET schedules.pause = {self.pause_s}; "
        if self.is_postgres:  # It must not pick its own victim before the chosen one is cancelled.
            settings += f"SET deadlock_timeout = {1000 if has_victims else 10}"
        for session in self.sessions:
            session.configure(settings)

    def waits(self) -> Waits:
        busy = {i: session.step for i, session in enumerate(self.sessions) if session.step}
        calls = ", ".join(f"pg_blocking_pids({self.sessions[i].pid})" for i in busy)
        lists = self.admin.run(f"SELECT {calls}")[0].split("|")
        waits = {}
        for (i, step), pids in zip(busy.items(), lists):
            has_helper = step.role in (Role.CHANGE, Role.ONLINE) or step.kind in HAVE_HELPERS
            if pids == "{}" and has_helper and not self.is_postgres:
                pids = ",".join(self.admin.run(OTHER_WAITS))
            # A session that has ended its transaction may be shown for a moment longer.
            waits[i] = {k for k, other in enumerate(self.sessions)
                        if str(other.pid) in re.findall(r"\d+", pids)
                        and (other.step or other.is_in_block)}
        return waits

    def cancel(self, session: int) -> None:
        self.admin.run(f"SELECT pg_cancel_backend({self.sessions[session].pid})")

    def ask(self, sql: str) -> Answer:
        self.admin.queue(sql)
        self.admin.flush()
        answer: Answer = self.admin.receive()
        return answer

    def damage(self, topic: str) -> list[str]:
        """What CHECK TABLE finds in the tables that still exist."""
        answers = (self.ask(f"CHECK TABLE {table}") for table in TOPICS[topic].tables)
        return [result_of(a) for a in answers if a.rows or a.state not in ("", "42P01")]

    def close(self) -> None:
        for connection in self.admin, *(session.connection for session in self.sessions):
            connection.close()


class Play:
    """One run of a schedule. A deadlock in which one of the victims waits is broken by cancelling
    the first such step, which then counts as the deadlock's victim."""

    def __init__(self, server: Server, schedule: Schedule, victims: Collection[Step] = ()) -> None:
        self.server, self.schedule, self.victims = server, schedule, victims
        self.sessions = server.sessions
        self.history = History()
        self.transaction_of = {s: steps for steps in schedule.transactions() for s in steps}
        self.doomed: set[Step] = set()
        server.prepare(schedule, bool(victims))

    def run(self) -> History:
        self.advance(self.schedule.steps)
        if any(session.step for session in self.sessions):
            raise Stuck(self.history.text())
        self.history.contents = [f"{sql} -> {result_of(self.server.ask(sql))}"
                                 for sql in TOPICS[self.schedule.topic].contents]
        return self.history

    def run_alone(self, before: Sequence[Step], steps: Sequence[Step], end: str) -> History:
        """Runs the steps after those before them, but first ends the other sessions' blocks with
        COMMIT or ROLLBACK, and cancels their statements that wait."""
        self.advance(before)
        self.finish([i for i in range(N_SESSIONS) if i != steps[0].session], end)
        self.advance([step for step in before if step.session == steps[0].session
                      and step not in self.history.outcomes] + list(steps))
        self.finish([steps[0].session], "ROLLBACK")
        return self.history

    def finish(self, sessions: list[int], end: str) -> None:
        # The last in a queue is cancelled first, so that it cannot go on and commit.
        while busy := [i for i in sessions if self.sessions[i].step]:
            blockers = set().union(*self.server.waits().values())
            self.cancel(min(busy, key=lambda i: i in blockers))
            self.settle()
        for i in sessions:
            self.sessions[i].end_block(end)
        if end == "COMMIT":
            self.server.undos[self.schedule.topic].update(
                ALL[step.kind].undo for step in self.schedule.steps)
        self.settle()

    def advance(self, steps: Sequence[Step]) -> None:
        left, outcomes = list(steps), self.history.outcomes
        while step := next((s for s in left if not self.sessions[s.session].step), None):
            left.remove(step)
            outcomes[step] = Outcome(len(outcomes))
            if step in self.doomed:
                outcomes[step].ended, outcomes[step].result = outcomes[step].sent, SKIPPED
            else:
                self.sessions[step.session].send(step)
                self.settle()

    def settle(self) -> None:
        """Returns when each session is idle, or waits for one that is."""
        deadline, pause, seen = time.monotonic() + PATIENCE_S, FIRST_POLL_S, None
        while busy := [session.step for session in self.sessions if session.step]:
            if self.collect(pause):
                pause, seen = FIRST_POLL_S, None
                continue
            if time.monotonic() > deadline:
                raise Stuck(self.history.text())
            waits, pause = self.server.waits(), min(2 * pause, LAST_POLL_S)
            if not all(waits.values()):
                seen = None
            elif len(busy) > 1 and waits != seen:  # The sessions were not looked at all at once.
                pause, seen = 0, waits
            elif cycle := [step for step in busy if in_cycle(waits, step.session)]:
                pause = max(pause, FIRST_POLL_S)
                if victim := next((step for step in self.victims if step in cycle), None):
                    self.cancel(victim.session)
            else:
                for step in busy:
                    self.history.outcomes[step].has_waited = True
                return
            if seen is None:
                pause = max(pause, FIRST_POLL_S)

    def cancel(self, session: int) -> None:
        self.server.cancel(session)
        deadline = time.monotonic() + PATIENCE_S
        while self.sessions[session].step:
            if not self.collect(LAST_POLL_S) and time.monotonic() > deadline:
                raise Stuck(self.history.text())

    def collect(self, seconds: float) -> bool:
        """Records the answers that arrive in this time, and returns whether there was one."""
        busy = {s.connection.socket: (s, s.step) for s in self.sessions if s.step}
        readable = select.select(list(busy), [], [], seconds)[0]
        n_answers = 0
        for session, step in (busy[key] for key in readable):
            if answer := session.answer():
                self.record(step, answer)
                n_answers += 1
        if readable and not n_answers:
            time.sleep(seconds)  # Only a part has arrived, so select() does not wait.
        return n_answers > 0

    def record(self, step: Step, answer: Answer) -> None:
        outcome, session = self.history.outcomes[step], self.sessions[step.session]
        outcome.ended = len(self.history.outcomes) - 1
        outcome.result, outcome.error = result_of(answer), answer.error
        if answer.state == "57014" and step in self.victims:
            outcome.result = DEADLOCK
        if outcome.result in ABORTS:
            session.end_block("ROLLBACK")
            session.settings = ""  # Meridian would treat its next transaction as a retry.
            self.doomed.update(self.transaction_of[step])
        if not answer.state and not session.is_in_block and answer.tag != "ROLLBACK":
            self.server.undos[self.schedule.topic].update(
                ALL[done.kind].undo for done in self.transaction_of[step])


def create_database(port: int, is_postgres: bool) -> None:
    server = Connection(port, "postgres")
    server.run(f"DROP DATABASE IF EXISTS {DATABASE} WITH (FORCE)")
    server.run(f"CREATE DATABASE {DATABASE}")
    if is_postgres:  # Index scans make it lock rows in the order of their keys, as Meridian does.
        for setting in "jit", "synchronous_commit", "enable_seqscan", "enable_bitmapscan":
            server.run(f"ALTER DATABASE {DATABASE} SET {setting} = off")
    server.close()
