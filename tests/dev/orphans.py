"""Fails for each script under tests/ that no test uses.

The roots are the CMakeLists.txt files and the cluster tests, which CMake finds by itself. A script
is used if the code of a used file names it. Comments do not count.
"""
import re
import sys
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
SCRIPT_SUFFIXES = {".py", ".sh", ".tcl", ".test", ".js", ".pl", ".rb", ".java"}
NO_TESTS = {
    "bench/*": "measure speed",
    "chaos/many_tablets.tcl": "is a campaign that needs the whole machine",
    "formats/make.tcl": "records a release's stores",
    "formats/backups/make.tcl": "records a release's backups",
    "package/check-install": "installs packages, so it needs a system that can be thrown away",
}


def is_script(path):
    if path.suffix or not path.is_file():
        return path.suffix in SCRIPT_SUFFIXES
    return path.read_bytes().startswith(b"#!")


def code_of(path):
    return re.sub(r'(?m)^\s*(#|//).*$|^"""(?s:.*?)"""', "", path.read_text())


def names(user, code, script):
    if script.name in code and re.search(rf"(?<![\w-]){re.escape(script.name)}\b", code):
        return True
    if script.stem not in code:
        return False
    if user.name == "CMakeLists.txt":  # it may append the suffix in a loop
        is_beside = user.parent == script.parent
        return is_beside and "}" + script.suffix in code and re.search(rf"\b{script.stem}\b", code)
    return script.suffix == ".py" and re.search(rf"\b(import|from) {script.stem}\b", code)


def orphans():
    users = [*TESTS.rglob("CMakeLists.txt"), *TESTS.glob("cluster/*/*.test")]
    exempt = {path for pattern in NO_TESTS for path in TESTS.glob(pattern)}
    left = set(filter(is_script, TESTS.rglob("*"))) - set(users) - exempt
    while users:
        user = users.pop()
        code = code_of(user)
        used = {script for script in left if names(user, code, script)}
        left -= used
        users += used - {Path(__file__).resolve()}
    return sorted(left)


if __name__ == "__main__":
    report = [f"no test uses {path.relative_to(TESTS.parent)}" for path in orphans()]
    report += [f"no file matches tests/{name}" for name in NO_TESTS if not any(TESTS.glob(name))]
    print("\n".join(report) or "every script is used")
    sys.exit(1 if report else 0)
