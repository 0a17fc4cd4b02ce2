#!/usr/bin/python3
"""Checks that the chart passes helm's linter, names this release, and refuses bad values."""
import re
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
CHART = SOURCE / "tools/container/chart"
REQUIRED = "--set=image.repository=meridian,tlsSecret=tls,passwordSecret=password"
# A bad value, and what the message must name.
REFUSED = {
    "image.repository=": "repository",
    "tlsSecret=": "tlsSecret",
    "passwordSecret=": "passwordSecret",
    "replicas=5": "replicas",
    "nodes={1,2}": "nodes",
    "nodes={1,2,3,4,4}": "nodes",
    "nodes={1,3,4}": "id 3 belongs to pod 2, not to pod 1",
    "clock=fixed:1ms": "chrony",
    "storage.size=100GB": "size",
    "stop.drainSeconds=30s": "drainSeconds",
    "flags={history=1h}": "flags",
}


def helm(verb, *flags):
    return subprocess.run(["helm", verb, CHART, REQUIRED, "--kube-version=1.30.0", *flags],
                          text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


class Values(unittest.TestCase):
    def test_the_required_values_are_enough(self):
        done = helm("lint", "--strict")
        self.assertEqual(done.returncode, 0, done.stdout)

    def test_the_default_image_is_that_of_this_release(self):
        header = (SOURCE / "tools/client/meridian.h").read_text()
        release = re.search(r'#define MRD_VERSION "(.*)"', header)[1]
        self.assertEqual(set(re.findall(r'image: "(.*)"', helm("template").stdout)),
                         {f"meridian:{release}"})

    def test_bad_values_are_refused_by_name(self):
        for value, message in REFUSED.items():
            with self.subTest(value):
                done = helm("template", f"--set={value}")
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(message, done.stdout)


if __name__ == "__main__":
    if not shutil.which("helm"):
        print("++++ values SKIPPED: helm")
        sys.exit(77)
    unittest.main()
