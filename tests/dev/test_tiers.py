"""Runs the real tools/dev/test and ctest on a small project whose tests note each of their runs."""
import fcntl
import os
import re
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
FILES = {
    ".gitignore": "/build/\n",
    "CMakeLists.txt": """cmake_minimum_required(VERSION 4.4)
project(small NONE)
enable_testing()
foreach(name unit sim long timed quiet)
  add_test(NAME ${name} COMMAND ${CMAKE_SOURCE_DIR}/one ${name} ${CMAKE_SOURCE_DIR}/build)
endforeach()
set_tests_properties(sim PROPERTIES PASS_REGULAR_EXPRESSION "all is well")
""",
    "tests/tiers.txt": """quick,ci ci - shared unit
ci   - - idle   sim
full - - shared long
ci   - - serial timed
ci   - - alone  quiet
""",
    # The file build/NAME.does, if there is one, replaces what the test does.
    "one": """#!/bin/sh
echo "${PWD##*/} $1" >>"$2/ran"
[ ! -e "$2/$1.does" ] || . "$2/$1.does"
echo all is well
""",
    "tools/dev/deps": "#!/bin/sh\n",
    "tools/dev/check": "#!/bin/sh\necho sources check >>build/ran\n[ ! -e build/untidy ]\n",
    "tools/dev/build": """#!/bin/sh
[ ! -e "build/$1.broken" ] || exit 1
[ "$1" = previous ] || [ -d "build/$1" ] || cmake --preset "$1"
""",
    "bin/chrt": "#!/bin/sh\n",  # at idle priority, this test would starve beside the others
    "bin/sync": "#!/bin/sh\n",
}
CI = ["asan unit", "release quiet", "release sim", "release timed", "release unit", "sources check"]
FULL = sorted([*CI, "release long"])


def wait_for(condition, what):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline, f"waited in vain for {what}"
        time.sleep(0.05)


def is_unlocked(path):
    with path.open() as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return False
    return True


class Tiers(unittest.TestCase):
    def setUp(self):
        self.dir = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.dir)
        for name in "tools/dev/test", "CMakePresets.json":
            self.write(name, (ROOT / name).read_text())
        for name, text in FILES.items():
            self.write(name, text)
        self.write("build/ran", "")
        subprocess.run(["git", "init", "-q", self.dir], check=True)

    def write(self, name, text):
        path = self.dir / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)

    def start(self, *arguments, **variables):
        env = {"PATH": f"{self.dir}/bin:{os.environ['PATH']}", "PRESETS": "release asan"}
        return subprocess.Popen([self.dir / "tools/dev/test", *arguments], env=env | variables,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def take_runs(self):
        runs = (self.dir / "build/ran").read_text().splitlines()
        self.write("build/ran", "")
        return runs

    def expect(self, code, runs, *arguments, **variables):
        process = self.start(*arguments, **variables)
        output = process.communicate()[0]
        self.runs = self.take_runs()
        self.assertEqual((process.returncode, sorted(self.runs)), (code, runs), output)
        return output

    def test_each_tier_adds_only_its_own_tests(self):
        self.expect(0, ["release unit", "sources check"], "quick")
        self.expect(0, [run for run in CI if run != "release unit"])
        self.assertEqual(self.runs[-1], "release quiet")
        self.assertIn("7 passed, 0 failed", self.expect(0, ["release long"], "full"))
        self.expect(0, FULL, "full", "--afresh")

    def test_failures_stay_until_the_tree_changes(self):
        self.write("build/timed.does", "echo ' 1/1 Test #4: timed ...   Passed 0.1 sec'; exit 1")
        self.write("build/sim.does", "exit 0")
        self.write("build/untidy", "")
        self.expect(1, CI)
        for name in "timed.does", "sim.does", "untidy":
            (self.dir / "build" / name).unlink()
        self.assertIn("3 passed, 3 failed", self.expect(1, []))
        self.write("one", FILES["one"] + "\n")
        self.expect(0, CI)

    def test_an_interrupted_run_continues(self):
        self.write("build/long.does", "exit 1")
        held, runs = self.dir / "build/held", []
        for how in signal.SIGTERM, signal.SIGKILL:
            self.write("build/quiet.does", f"exec 8>{held}; flock 8; echo >&8; exec sleep 600")
            process = self.start("full")
            wait_for(lambda: held.exists() and held.read_text(), "the last test to start")
            process.send_signal(how)
            process.communicate()
            wait_for(lambda: is_unlocked(held), "the last test to be ended")
            held.unlink()
            runs += self.take_runs()
        self.assertEqual(sorted(runs), sorted([*FULL, "release quiet"]))
        (self.dir / "build/quiet.does").unlink()
        for earlier in (self.dir / "build/test-run/seconds").iterdir():
            earlier.write_text("6000\n")
        output = self.expect(1, ["release quiet"], "full")
        self.assertIn("6 passed, 1 failed", output)
        self.assertGreaterEqual(int(re.search(r"took (\d+) min \d+ s in 3 call", output)[1]), 200)

    def test_a_pattern_without_a_test_fails(self):
        self.write("tests/tiers.txt", FILES["tests/tiers.txt"] + "ci - - shared gone.*\n")
        self.assertIn("gone.* decides no test of release", self.expect(1, CI))

    def test_a_broken_build_fails_and_is_tried_again(self):
        self.write("build/asan.broken", "")
        self.assertIn("the build of asan failed", self.expect(1, CI[1:]))
        (self.dir / "build/asan.broken").unlink()
        self.expect(0, ["asan unit"])

    def test_a_test_that_skips_all_its_cases_fails(self):
        self.write("build/timed.does", "echo '++++ case-1 SKIPPED: root'; exit 77")
        self.expect(1, CI)
        output = self.expect(0, CI, "--afresh", ALLOW_SKIPS="1")
        self.assertIn("release timed case-1: needs root", output)


if __name__ == "__main__":
    unittest.main()
