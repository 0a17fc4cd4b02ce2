#!/usr/bin/env python3
"""Runs random schedules of two and three sessions on Meridian, and compares them with a
PostgreSQL 15. Under READ COMMITTED the results must be PostgreSQL's, and under SERIALIZABLE those
of some serial order. A schedule that fails is shrunk and written to a file, and the exit status is
then 1. The database $SCHEDULES_DATABASE, or "schedules", is created anew on both servers."""
import argparse
import collections
import sys
from dataclasses import dataclass
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1] / "harness"))
from schedule_kinds import Role
from schedule_oracle import Oracle
from schedule_player import ABORTS, Play, Server, Stuck, create_database
from schedule_steps import NAMES, Generator, Schedule, parse

STUCK = "a statement did not end"


@dataclass
class Failure:
    schedule: Schedule
    reason: str
    details: str

    def text(self) -> str:
        """What --replay reads."""
        comments = "".join(f"# {line}\n" for line in self.details.splitlines())
        return f"# {self.reason}\n{self.schedule.text()}\n{comments}"


class Comparison:
    def __init__(self, postgres_port: int, meridian_port: int) -> None:
        self.ports = postgres_port, meridian_port
        self.postgres, self.meridian = self.connect()
        self.counts: collections.Counter[str] = collections.Counter()

    def connect(self) -> tuple[Server, Server]:
        for port, is_postgres in zip(self.ports, (True, False)):
            create_database(port, is_postgres)
        return Server(self.ports[0], is_postgres=True), Server(self.ports[1], is_postgres=False)

    def check(self, schedule: Schedule) -> Failure | None:
        try:
            return self.compare(schedule)
        except Stuck as stuck:
            self.postgres.close()
            self.meridian.close()
            self.postgres, self.meridian = self.connect()
            return Failure(schedule, STUCK, str(stuck))

    def compare(self, schedule: Schedule) -> Failure | None:
        history = Play(self.meridian, schedule).run()
        self.counts["waited"] += any(o.has_waited for o in history.outcomes.values())
        self.counts["aborted"] += any(o.result in ABORTS for o in history.outcomes.values())
        details = f"Meridian:\n{history.text()}"
        if any(step.role in (Role.CHANGE, Role.ONLINE) for step in schedule.steps):
            if damage := self.meridian.damage(schedule.topic):
                return Failure(schedule, "CHECK TABLE found damage", "\n".join([details, *damage]))
        oracle = Oracle(self.postgres, schedule, history)
        if not (reason := oracle.objection()):
            return None
        if oracle.first_run:
            details += f"\nPostgreSQL, in the first order tried:\n{oracle.first_run.text()}"
        return Failure(schedule, reason, details)

    def shrink(self, failure: Failure) -> Failure:
        counts = self.counts.copy()
        while failure.reason != STUCK:  # Each attempt would take as long as the player's patience.
            failures = filter(None, map(self.check, failure.schedule.smaller()))
            if not (smaller := next(failures, None)):
                break
            failure = smaller
        self.counts = counts
        return failure


def kind_names(text: str) -> list[str]:
    names = text.replace(",", " ").split()
    if unknown := set(names) - set(NAMES):
        raise argparse.ArgumentTypeError(f"unknown: {' '.join(unknown)}; known: {' '.join(NAMES)}")
    return names


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("postgres_port", type=int)
    parser.add_argument("meridian_port", type=int)
    parser.add_argument("--first-seed", type=int, default=1, metavar="N")
    parser.add_argument("--schedules", type=int, default=1000, metavar="N")
    parser.add_argument("--kinds", type=kind_names, default=NAMES, metavar="NAME,...",
                        help="use only these kinds of statement (default: all)")
    parser.add_argument("--without", type=kind_names, default=[], metavar="NAME,...",
                        help="leave these kinds out")
    parser.add_argument("--changing", type=float, default=0.3, metavar="SHARE",
                        help="the share of schedules with a schema change (default: 0.3)")
    parser.add_argument("--failures", type=Path, default=Path("."), metavar="DIRECTORY",
                        help="where failing schedules are written")
    parser.add_argument("--replay", type=Path, nargs="+", metavar="FILE",
                        help="run these schedules instead of random ones")
    return parser.parse_args()


def main() -> int:
    args = arguments()
    comparison, n_failed = Comparison(args.postgres_port, args.meridian_port), 0
    for path in args.replay or []:
        if failure := comparison.check(parse(path.read_text())):
            n_failed += 1
            print(f"{path}:\n{failure.text()}", flush=True)
    names = [name for name in args.kinds if name not in args.without]
    seeds = range(args.first_seed, args.first_seed + (0 if args.replay else args.schedules))
    for seed in seeds:
        if failure := comparison.check(Generator(seed, names, args.changing).schedule()):
            n_failed += 1
            path, text = args.failures / f"seed-{seed}.schedule", comparison.shrink(failure).text()
            args.failures.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
            print(f"{path}:\n{text}", flush=True)
    print(f"{len(args.replay or seeds)} schedules, {comparison.counts['waited']} with a wait, "
          f"{comparison.counts['aborted']} with an abort; {n_failed} failed")
    return int(n_failed > 0)


if __name__ == "__main__":
    sys.exit(main())
