#!/usr/bin/env python3
"""Runs the commands and SQL of the manual against real nodes and compares the shown output."""
import argparse
import os
import re
import select
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import pages

DOCS = pages.ROOT / "docs"
# These pages share one cluster, which the first one deploys. Other pages of their folder follow.
OPERATIONS_ORDER = ["deploy", "clocks", "security", "placement", "residency", "drills", "nodes"]
ENCRYPTION = DOCS / "operations/encryption.md"  # last, because it restarts a node
# These start clusters of their own.
BACKUP = DOCS / "operations/backup.md"
RESTORE = DOCS / "operations/restore.md"
DISASTER_RECOVERY = DOCS / "operations/disaster-recovery.md"
LOST_MAJORITY = DOCS / "operations/lost-majority.md"
MANUAL_PORTS = [5433, 5434, 5435, 4700, 4701, 4702]
EXAMPLE_TIMEOUT_S = 150
POLL_TIMEOUT_S = 90


class Failure(Exception):
    pass


def claim_ports():
    """Claims a block of 40 ports by holding its first one, as tests/harness/cluster.tcl does.
    Returns the holding socket and a free port for each port of the manual."""
    for attempt in range(500):
        first = 12000 + 40 * ((os.getpid() + attempt) % 500)
        try:
            holder = socket.create_server(("127.0.0.1", first))
            ports = {port: first + 1 + i for i, port in enumerate(MANUAL_PORTS)}
            for port in ports.values():
                socket.create_server(("127.0.0.1", port)).close()
            return holder, ports
        except OSError:
            continue
    raise Failure("no block of ports is free")


class Terminal:
    """One bash process in which the examples run, so that variables and jobs carry over.
    It kills its own process group, and so all nodes, when its input ends."""

    def __init__(self, args):
        self.network = args.network
        self.root = Path(tempfile.mkdtemp(prefix="mrd-docs-",
                                          dir=os.environ.get("TEST_TMP", "/var/tmp")))
        self.holder, self.ports = claim_ports()
        self.clock = args.time or f"page:{self.root}/time"
        if not args.time:
            subprocess.run([args.build / "tests/harness/steady_page", self.root / "time", "200"],
                           check=True)
        path = [args.build / "tools/meridian", args.build / "tools/meridiand",
                *sorted(Path("/usr/lib/postgresql").glob("*/bin"))[-1:], os.environ["PATH"],
                "/usr/sbin"]
        env = {"PATH": ":".join(map(str, path)), "HOME": str(self.root), "LANG": "C.UTF-8",
               "USER": "postgres", "PGHOST": "127.0.0.1", "PGPORT": str(self.ports[5433]),
               "MERIDIAN_URL": self.localize("meridian://postgres@127.0.0.1:5433/meridian", 1),
               "SOURCE": str(pages.ROOT), "ROOT": str(self.root), "CLOCK": self.clock}
        self.bash = subprocess.Popen(["bash"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                     cwd=self.root, env=env, text=True, start_new_session=True)
        self.send(f"source '{Path(__file__).resolve().parent}/terminal.sh'")

    def send(self, line):
        self.bash.stdin.write(line + "\n")
        self.bash.stdin.flush()

    def localize(self, text, host):
        """Replaces the manual's hosts, ports, system directories and clock by the test's."""
        text = re.sub(r"\b\d{4}\b", lambda m: str(self.ports.get(int(m[0]), m[0])), text)
        text = re.sub(r"db(\d|\$N)\.example\.com", self.network + r".\1", text)
        text = re.sub(r"/(etc/meridian|etc/chrony|var/lib/meridian|run/meridian)\b",
                      rf"{self.root}/host{host}/\1", text)
        return re.sub(r"(--time |^time = )(fixed:200us|chrony)", rf"\1{self.clock}", text,
                      flags=re.M)

    def run(self, example, host):
        """Returns whether the example behaved as shown, and its output."""
        script, output = self.root / "example", self.root / "output"
        script.write_text(self.localize(example.code, host))
        command = f"source {script}"
        if example.language == "sql":
            stop = int("ERROR" not in (example.shown or ""))
            command = f"meridian sql -X -q -v ON_ERROR_STOP={stop} <{script}"
        self.send(f"N={host} failed=0; {{ {command}; }} </dev/null >{output} 2>&1; echo $failed")
        if not select.select([self.bash.stdout], [], [], EXAMPLE_TIMEOUT_S)[0]:
            return False, f"{output.read_text()}(still running after {EXAMPLE_TIMEOUT_S} s)"
        succeeded = self.bash.stdout.readline() == "0\n"
        # Only a job that runs for long reports its progress.
        text = re.sub(r"^NOTICE: +(00000: )?job \d+,.*\n", "", output.read_text(), flags=re.M)
        output.unlink()
        if example.shown is not None:
            succeeded &= pages.output_matches(self.localize(example.shown, host), text)
        return succeeded, text

    def check(self, example, where):
        for host in example.hosts:
            deadline = time.monotonic() + (POLL_TIMEOUT_S if example.poll else 0)
            while True:
                late = time.monotonic() >= deadline
                succeeded, text = self.run(example, host)
                if succeeded:
                    break
                if late:
                    raise Failure(f"{where}:{example.line}: the example\n{example.code}\n"
                                  f"printed\n{text}\nthe page shows\n{example.shown}\n"
                                  f"kept: {self.root}")
                time.sleep(0.25)

    def close(self):
        os.killpg(self.bash.pid, 9)
        self.bash.wait()
        self.holder.close()


def run_pages(args, paths, setup=None):
    if not any(pages.examples(path.read_text()) for path in paths):
        raise Failure(f"no examples to run in {[path.name for path in paths]}")
    terminal = Terminal(args)
    try:
        if setup:
            terminal.check(pages.Example(0, "sh", setup), "setup")
        for path in paths:
            began, found = time.monotonic(), pages.examples(path.read_text())
            for example in found:
                terminal.check(example, path.relative_to(pages.ROOT))
            print(f"{path.relative_to(pages.ROOT)}: {len(found)} examples, "
                  f"{time.monotonic() - began:.1f} s", flush=True)
    finally:
        terminal.close()
    shutil.rmtree(terminal.root)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=lambda name: Path(name).resolve(), help="build directory")
    parser.add_argument("suite", choices=["quickstart", "sql", "operations", "disaster",
                                          "lost-majority", "backup", "embedded"])
    parser.add_argument("--page", default="*", help="run only this page of the sql suite")
    parser.add_argument("--network", default="127.0.0", help="dbN.example.com is NETWORK.N")
    parser.add_argument("--time", help="time source of the nodes (default: a steady page)")
    args = parser.parse_args()
    if args.suite in ("quickstart", "embedded"):
        run_pages(args, [DOCS / f"{args.suite}.md"])
    elif args.suite == "backup":
        run_pages(args, [BACKUP])
        run_pages(args, [RESTORE])
    elif args.suite == "disaster":
        run_pages(args, [DISASTER_RECOVERY])
    elif args.suite == "lost-majority":
        run_pages(args, [LOST_MAJORITY])
    elif args.suite == "sql":
        paths = [path for path in sorted(DOCS.glob(f"sql/{args.page}.md"))
                 if pages.examples(path.read_text())]
        if not paths:
            raise Failure(f"no examples to run in sql/{args.page}.md")
        for path in paths:
            run_pages(args, [path], setup="start_single_node 5433\n")
    else:
        ordered = [DOCS / f"operations/{name}.md" for name in OPERATIONS_ORDER]
        separate = {BACKUP, RESTORE, DISASTER_RECOVERY, LOST_MAJORITY}
        others = set(DOCS.glob("operations/*.md")) - separate - set(ordered) - {ENCRYPTION}
        run_pages(args, [*ordered, *sorted(others), ENCRYPTION])


if __name__ == "__main__":
    try:
        main()
    except Failure as failure:
        sys.exit(str(failure))
