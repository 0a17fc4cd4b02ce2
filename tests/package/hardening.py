#!/usr/bin/env python3
"""Usage: hardening.py COMPILE_COMMANDS BINARY...

Fails unless the binaries are hardened, and their sources were compiled with Debian's flags.
"""
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]

# What the output of readelf must contain.
PROPERTIES = {
    "position independence": r"Type:\s+DYN",
    "read-only relocations": r"GNU_RELRO",
    "immediate binding": r"BIND_NOW",
    "a stack that is not executable": r"GNU_STACK.* RW ",
    "stack protection": r"__stack_chk_fail",
    "fortified library calls": r" __\w+_chk@",
}


def check_binary(path: str) -> list[str]:
    text = subprocess.check_output(["readelf", "-W", "-h", "-l", "-d", "--dyn-syms", path],
                                   text=True, env={**os.environ, "LC_ALL": "C"})
    return [f"{path} lacks {name}" for name, pattern in PROPERTIES.items()
            if not re.search(pattern, text)]


def debian_flags() -> set[str]:
    """Returns the flags for code generation that hardening adds, or none without dpkg."""
    def flags(options: str) -> set[str]:
        env = {"PATH": os.environ["PATH"], "DEB_BUILD_MAINT_OPTIONS": options}
        return {flag for name in ("CFLAGS", "CPPFLAGS") for flag in subprocess.check_output(
            ["dpkg-buildflags", "--get", name], text=True, env=env).split()}

    if shutil.which("dpkg-buildflags") is None:
        return set()
    added = flags("hardening=+all") - flags("hardening=-all")
    return {flag for flag in added if flag.startswith(("-f", "-m", "-D"))}


def check_commands(path: str) -> list[str]:
    wanted = debian_flags()
    missing: dict[str, str] = {}
    for entry in json.loads(Path(path).read_text()):
        words = entry["command"].split()
        is_test = (words[words.index("-o") + 1].startswith("tests/")
                   or ROOT / "tests" in Path(entry["file"]).parents)
        if not is_test:
            missing.update(dict.fromkeys(wanted - set(words), entry["file"]))
    return [f"{source} is compiled without {flag}" for flag, source in missing.items()]


def main() -> int:
    faults = check_commands(sys.argv[1])
    for binary in sys.argv[2:]:
        faults += check_binary(binary)
    print("\n".join(faults) or "hardened")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
