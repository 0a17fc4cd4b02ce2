"""One node of any release, for tests that need a server but no cluster."""
import csv
import io
import re
import subprocess
import tempfile
import time
from pathlib import Path


def run(*command, **options):
    """Runs a command to its end. Both output streams are in the result's stdout."""
    return subprocess.run([str(word) for word in command], stdin=subprocess.DEVNULL, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=120, **options)


class Node:
    """A context manager. `tools` is the tools/ directory of a build."""

    def __init__(self, tools, *flags):
        self.server = Path(tools) / "meridiand/meridiand"
        self.client = Path(tools) / "meridian/meridian"
        self.directory = tempfile.TemporaryDirectory()
        self.root = Path(self.directory.name)
        self.command = [self.server, "--node", "1", "--data", self.root / "data", "--listen-pg",
                        "127.0.0.1:0", "--listen-rpc", "127.0.0.1:0", "--time", "fixed:200us",
                        "--lease", "2s", "--log-level", "error", *flags]

    def __enter__(self):
        self.process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *self.command],
                                        stdout=subprocess.PIPE, text=True)
        ready = re.search(r" pg=(\S+)(?:.* http=(\S+))?", self.process.stdout.readline())
        if not ready:
            raise SystemExit("meridiand did not start")
        self.url = f"meridian://postgres@{ready[1]}/meridian"
        self.http = ready[2]
        deadline = time.monotonic() + 60
        while self.query("CREATE TABLE IF NOT EXISTS probe (k int PRIMARY KEY)") is None:
            if time.monotonic() > deadline:
                raise SystemExit("the node accepted no write within 60 s")
            time.sleep(0.05)
        return self

    def __exit__(self, *exception):
        self.process.kill()
        self.process.wait()
        self.process.stdout.close()
        self.directory.cleanup()

    def query(self, statement):
        """Returns the header and the rows, or None if the statement fails."""
        result = run(self.client, "sql", "--csv", "-c", statement, self.url,
                     env={"HOME": str(self.root)})
        return list(csv.reader(io.StringIO(result.stdout))) if result.returncode == 0 else None
