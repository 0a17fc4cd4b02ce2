"""A schedule: the statements of two or three sessions, in the order in which they are sent.
This file makes one from a seed, reads and writes its text, and lists its smaller variants."""
import random
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from schedule_kinds import ALL, KINDS, Role

READ_COMMITTED, SERIALIZABLE = "read committed", "serializable"
N_SESSIONS = 3
SAVEPOINT = "savepoint"
NAMES = (*KINDS, SAVEPOINT)  # what a schedule can be made of


@dataclass(frozen=True, eq=False)
class Step:
    session: int
    kind: str
    sql: str

    @property
    def role(self) -> Role:
        return ALL[self.kind].role


Transaction = list[Step]


@dataclass(frozen=True)
class Schedule:
    level: str
    topic: str
    steps: Sequence[Step]

    def transactions(self) -> list[Transaction]:
        """Each block, and each statement outside one."""
        found: list[Transaction] = []
        blocks: dict[int, Transaction] = {}
        for step in self.steps:
            if step.session in blocks:
                blocks[step.session].append(step)
                if step.kind == "block":
                    del blocks[step.session]
            else:
                found.append([step])
                if step.kind == "block":
                    blocks[step.session] = found[-1]
        return found

    def text(self) -> str:
        lines = [f"{step.session} {step.kind}: {step.sql}" for step in self.steps]
        return "\n".join([f"{self.level}: {self.topic}", *lines, ""])

    def smaller(self) -> Iterator["Schedule"]:
        """Without a transaction, without a statement, or without the block around a single one."""
        transactions = self.transactions()
        cuts = list(transactions)
        for block in (steps for steps in transactions if len(steps) > 1):
            for step in block[1:-1]:
                is_single = len(ALL[step.kind].statements) == 1
                cut = [step] if is_single else [s for s in block if s.kind == step.kind]
                if cut not in cuts:
                    cuts.append(cut)
            if len(block) == 3:
                cuts.append([block[0], block[-1]])
        for cut in cuts:
            yield replace(self, steps=[step for step in self.steps if step not in cut])


def parse(text: str) -> Schedule:
    head, *lines = (line for line in text.splitlines() if line and not line.startswith("#"))
    level, topic = head.split(": ")
    steps = []
    for line in lines:
        label, sql = line.split(": ", 1)
        session, kind = label.split()
        steps.append(Step(int(session), kind, sql))
    return Schedule(level, topic, steps)


class Generator:
    """Makes the schedule of a seed from the kinds that are named."""

    def __init__(self, seed: int, names: Sequence[str], changing: float) -> None:
        self.rng = random.Random(seed)
        self.level = SERIALIZABLE if seed % 3 == 0 else READ_COMMITTED
        self.has_savepoints = SAVEPOINT in names
        usable = [name for name in names if name != SAVEPOINT and self.suits_level(name)]
        self.topic = KINDS[self.rng.choice(usable)].topic
        usable = [name for name in usable if KINDS[name].topic == self.topic]
        self.ordinary = [name for name in usable if KINDS[name].role in (Role.READ, Role.WRITE)]
        changes = [name for name in usable if name not in self.ordinary]
        n_changes = self.rng.choice([1, 1, 1, 2]) if self.rng.random() < changing else 0
        self.changes = self.rng.choices(changes, k=n_changes) if changes else []
        # Most statements meet at two of the keys. Key 4 has no row at first.
        self.keys = [1, 2, 3, 4] + 4 * self.rng.sample([1, 2, 3, 4], 2)

    def suits_level(self, name: str) -> bool:
        return self.level == READ_COMMITTED or ALL[name].is_serializable

    def steps_of(self, session: int, name: str) -> list[Step]:
        values = {"a": self.rng.choice(self.keys), "b": self.rng.choice(self.keys), "s": session,
                  "g": self.rng.randint(1, 2), "n": self.rng.randint(5, 40)}
        return [Step(session, name, sql.format(**values)) for sql in ALL[name].statements]

    def transaction(self, session: int, names: list[str]) -> Transaction:
        parts = [self.steps_of(session, name) for name in names]
        if len(parts) == 1 and len(parts[0]) == 1 and self.rng.random() < 0.5:
            return parts[0]
        if self.has_savepoints and self.rng.random() < 0.15:
            part = self.rng.choice(parts)
            part.insert(0, Step(session, SAVEPOINT, "SAVEPOINT s"))
            part.append(Step(session, SAVEPOINT, "ROLLBACK TO s"))
        end = "COMMIT" if self.rng.random() < 0.85 else "ROLLBACK"
        return [Step(session, "block", "BEGIN"), *(step for part in parts for step in part),
                Step(session, "block", end)]

    def plans(self) -> list[list[str]]:
        """The kinds in each transaction. An online change has a transaction to itself."""
        def some(counts: list[int]) -> list[str]:
            return self.rng.choices(self.ordinary, k=self.rng.choice(counts)) \
                if self.ordinary else []

        n_ordinary = max(1, self.rng.choice([2, 2, 3, 3, 4]) - len(self.changes))
        plans = [some([1, 1, 2, 2, 3]) for _ in range(n_ordinary)]
        probe = KINDS[self.changes[0]].probe if self.changes else ""
        if probe and self.suits_level(probe):
            plans[0].insert(self.rng.randint(0, len(plans[0])), probe)
        for name in self.changes:
            is_alone = KINDS[name].role is Role.ONLINE
            plans.append([name] if is_alone else some([0, 0, 0, 1]) + [name] + some([0, 0, 1]))
        self.rng.shuffle(plans)
        return [plan for plan in plans if plan]

    def schedule(self) -> Schedule:
        programs: list[list[Step]] = [[] for _ in range(N_SESSIONS)]
        for i, plan in enumerate(self.plans()):
            programs[i % N_SESSIONS] += self.transaction(i % N_SESSIONS, plan)
        turns = [step.session for program in programs for step in program]
        self.rng.shuffle(turns)
        return Schedule(self.level, self.topic, [programs[turn].pop(0) for turn in turns])
