"""Judges a history of Meridian by looking for a run on PostgreSQL with the same results.

No result is exempt from the comparison. docs/internals/testing.md explains which runs count.
"""
import itertools
from collections.abc import Iterator, Sequence
from dataclasses import replace

from schedule_kinds import ALL, Role
from schedule_player import ABORTS, DEADLOCK, SKIPPED, History, Play, Server
from schedule_steps import SERIALIZABLE, Schedule, Step, Transaction

RUNS_MAX = 400  # on PostgreSQL, for one history
PAUSE_S = 0.1
IN_FAILED_BLOCK = "ERROR 25P02"
RACES = 50  # Even with the pause, PostgreSQL has some outcomes in only one run of three.
ARRIVAL_RACES = 5  # In any order of arrival, the second waiter for a row wins now and then.

Order = list[Step]


class Oracle:
    def __init__(self, postgres: Server, schedule: Schedule, history: History) -> None:
        self.postgres, self.schedule, self.history = postgres, schedule, history
        self.outcomes = history.outcomes
        self.transactions = schedule.transactions()
        self.victims = [s for s, outcome in self.outcomes.items() if outcome.result == DEADLOCK]
        self.victims.sort(key=lambda step: self.outcomes[step].ended)
        self.first_run: History | None = None

    def objection(self) -> str:
        """Returns what is wrong with the history, or nothing."""
        if any(outcome.result.startswith("ERROR XX") for outcome in self.outcomes.values()):
            return "an internal error"
        if self.schedule.level == SERIALIZABLE:
            return self.serializable_objection()
        if any(s.role is Role.READ and o.has_waited for s, o in self.outcomes.items()):
            return "a snapshot read waited"
        for victims in self.victim_orders():
            self.victims = victims
            if self.is_explained() or self.is_explained_by_race() or self.is_explained_by_repeat():
                return ""
        if any(outcome.result in ABORTS for outcome in self.outcomes.values()):
            return "a transaction was aborted, and no run on PostgreSQL has these results"
        return "no run on PostgreSQL has these results"

    def victim_orders(self) -> list[Order]:
        """Clients cannot tell which of the victims that fail at one step was chosen first."""
        return [list(order) for order in itertools.permutations(self.victims)
                if all(self.outcomes[a].ended <= self.outcomes[b].ended
                       for a, b in itertools.pairwise(order))]

    def precedes(self, first: Step, second: Step) -> bool:
        return self.outcomes[first].ended < self.outcomes[second].sent

    def agrees(self, run: History, steps: Sequence[Step]) -> bool:
        return all(run.outcomes[step].result == self.outcomes[step].result for step in steps)

    def is_reproduced_by(self, order: Order) -> bool:
        victims = [step for step in self.victims if step in order]
        run = Play(self.postgres, replace(self.schedule, steps=order), victims).run()
        self.first_run = self.first_run or run
        ours = [step for step in order if step in self.outcomes]
        return self.agrees(run, ours) and run.contents == self.history.contents

    def has_committed(self, steps: Transaction) -> bool:
        result = self.outcomes[steps[-1]].result
        return result == "COMMIT" if len(steps) > 1 else not result.startswith("ERROR")

    def serializable_objection(self) -> str:
        for steps in self.transactions:
            is_alone = all(self.precedes(steps[-1], other[0]) or self.precedes(other[-1], steps[0])
                           for other in self.transactions if other is not steps)
            if is_alone and any(self.outcomes[step].result in ABORTS for step in steps):
                return "a transaction that ran alone was aborted"
        committed = sorted(filter(self.has_committed, self.transactions),
                           key=lambda steps: self.outcomes[steps[-1]].ended)
        for serial in itertools.permutations(committed):
            pairs = itertools.combinations(serial, 2)
            if not any(self.precedes(later[-1], earlier[0]) for earlier, later in pairs) \
                    and self.is_reproduced_by([step for steps in serial for step in steps]):
                return ""
        return "no serial order of the committed transactions has these results"

    def is_explained(self) -> bool:
        if self.is_reproduced_by(list(self.outcomes)):
            return True
        changes = [steps for steps in self.transactions
                   if any(step.role is Role.ONLINE for step in steps)]
        movable = list(filter(self.has_committed, changes))
        # A change that did not commit has only read the tables, like a snapshot read. One that was
        # aborted must still find its deadlock on PostgreSQL.
        reads = [[step] for step, outcome in self.outcomes.items()
                 if step.role is Role.READ and outcome.result != SKIPPED]
        reads += [steps for steps in changes if steps not in movable and not any(
            self.outcomes[step].result in ABORTS or self.has_met_job(step) for step in steps)]
        failed = [step for change in movable for step in self.late_violations(change)]
        failed += filter(self.has_met_job, self.outcomes)
        reads = [read for read in reads if len(read) > 1 or read[0] not in failed]
        # A step with a certain error may still be needed, as the other member of a deadlock.
        errors = list(filter(self.is_certain_error, self.outcomes))
        certain = [step for step in errors if not self.outcomes[step].has_waited]
        choices = [failed + certain, failed] if certain and self.victims else [failed + certain]
        if errors != certain:
            choices.append(failed + errors)
        orders = (moved for order in self.arrivals() for moved in self.moves(order, movable))
        return any(self.is_explained_by(order, reads, choice)
                   for order in itertools.islice(orders, RUNS_MAX) for choice in choices)

    def is_explained_by_race(self) -> bool:
        """Waiters that wake together race on PostgreSQL: for a row, for a lock that SKIP LOCKED
        then meets, or into another deadlock. A routine may be overtaken between two of its
        statements, which is rare unless it pauses there."""
        if sum(outcome.has_waited for outcome in self.outcomes.values()) < 2:
            return False
        if any(self.is_explained() for _ in range(ARRIVAL_RACES)):
            return True
        self.postgres.pause_s = PAUSE_S
        try:
            return any(self.is_reproduced_by(list(self.outcomes)) for _ in range(RACES))
        finally:
            self.postgres.pause_s = 0

    def is_explained_by_repeat(self) -> bool:
        """An online change is repeated if its block's next statement gives way to a writer. If it
        fails then, PostgreSQL must have that very error for the change itself."""
        for steps in self.transactions:
            for change, step in itertools.pairwise(steps):
                before, outcome = self.outcomes[change], self.outcomes[step]
                if change.role is step.role is Role.ONLINE and before.result == "ALTER TABLE" \
                        and outcome.has_waited and outcome.result.startswith("ERROR 42"):
                    moved = {change: replace(before, result=outcome.result),
                             step: replace(outcome, result=IN_FAILED_BLOCK)}
                    history = replace(self.history, outcomes=self.outcomes | moved)
                    return Oracle(self.postgres, self.schedule, history).is_explained()
        return False

    def late_violations(self, change: Transaction) -> Iterator[Step]:
        """A constraint that is added online also holds for the rows of open transactions. So a
        later step may get the error that the write gets on PostgreSQL if the change comes first."""
        probes = [ALL[step.kind].probe for step in change]
        for steps in self.transactions:
            for write, step in itertools.combinations(steps, 2):
                error = self.outcomes[step].result
                if write.kind in probes and error.startswith("ERROR 23") \
                        and not self.outcomes[write].result.startswith("ERROR") \
                        and not self.precedes(change[-1], write) \
                        and not self.precedes(step, change[-1]):
                    before = change + [s for s in self.outcomes
                                       if self.precedes(s, write) and s not in change]
                    if self.run_alone(before, [write]).outcomes[write].result == error:
                        yield step

    def is_certain_error(self, step: Step) -> bool:
        """A statement need not wait, as it may on PostgreSQL, for an error that it gets whether
        the transactions that are open at its answer commit or roll back."""
        outcome = self.outcomes[step]
        if not outcome.result.startswith(("ERROR 23", "ERROR 42")) \
                or step.role not in (Role.WRITE, Role.CHANGE):
            return False
        before = [other for other in list(self.outcomes)[:outcome.ended + 1] if other != step]
        return all(self.agrees(self.run_alone(before, [step], end), [step])
                   for end in ("ROLLBACK", "COMMIT"))

    def has_met_job(self, step: Step) -> bool:
        """A schema change may be refused while an online change of another session runs."""
        return self.outcomes[step].result == "ERROR 55006" \
            and step.role in (Role.CHANGE, Role.ONLINE) \
            and any(other.role is Role.ONLINE and other.session != step.session
                    and not self.precedes(other, step) and not self.precedes(step, other)
                    for other in self.outcomes)

    def arrivals(self) -> Iterator[Order]:
        """The orders in which the steps may have reached a server, for all that clients can tell.
        A step that waited may have arrived at any time before its answer."""
        def extend(order: Order, left: Order) -> Iterator[Order]:
            if not left:
                yield order
            for step in left:
                if not any(self.precedes(other, step) for other in left):
                    yield from extend(order + [step], [s for s in left if s is not step])

        sent = list(self.outcomes)
        answered = sorted(sent, key=lambda s: (self.outcomes[s].ended, -self.outcomes[s].sent))
        yield answered
        yield from (order for order in extend([], sent) if order != answered)

    def moves(self, order: Order, changes: list[Transaction]) -> Iterator[Order]:
        """An online change may be moved as a whole among the transactions that overlap it, directly
        or through others, since on PostgreSQL it can only run before or after all of them."""
        if not changes:
            yield order
            return
        change, rest = changes[0], [step for step in order if step not in changes[0]]
        spans = [(rest.index(steps[0]), rest.index(steps[-1]))
                 for steps in self.transactions if steps is not change]
        quiet = [i for i in range(len(rest) + 1) if not any(a < i <= b for a, b in spans)]
        start, end = order.index(change[0]), order.index(change[-1]) + 1 - len(change)
        first, last = max(i for i in quiet if i <= start), min(i for i in quiet if i >= end)
        for i in dict.fromkeys([last, first, *range(last, first, -1)]):
            if not any(a < i <= b and rest[a].session == change[0].session for a, b in spans):
                yield from self.moves(rest[:i] + change + rest[i:], changes[1:])

    def is_explained_by(self, order: Order, reads: list[list[Step]], failed: Order) -> bool:
        """On PostgreSQL reads wait for schema changes and hold them up. So the order is run without
        them, and then each of them on what had been committed at its place. The errors of the
        failed steps have been explained already."""
        def stand_ins(steps: Order) -> Order:
            kept = []
            for step in steps:
                has_failed = self.outcomes[step].result.startswith("ERROR")
                if step in failed or step.role is Role.READ and has_failed:  # Its block must fail.
                    sql = "ROLLBACK" if step.kind == "block" else "SELECT 1 / 0"
                    kept.append(replace(step, sql=sql))
                elif not any(step in read for read in reads):
                    kept.append(step)
            return kept

        if not self.is_reproduced_by(stand_ins(order)):
            return False
        for read in reads:
            places = range(order.index(read[0]), order.index(read[-1]) + 1)
            runs = (self.run_alone(stand_ins(order[:i]), read) for i in places)
            if not any(self.agrees(run, read) for run in runs):
                return False
        return True

    def run_alone(self, before: Order, steps: list[Step], end: str = "ROLLBACK") -> History:
        play = Play(self.postgres, replace(self.schedule, steps=before + steps), self.victims)
        return play.run_alone(before, steps, end)
