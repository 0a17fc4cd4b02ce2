#!/usr/bin/env python3
"""Checks that programs which were compiled for a release run with this build's libmeridian.so.0.

usage: driver.py TOOLS [--record RELEASE]

TOOLS is the tools/ directory of a build. --record makes its ABI the recorded one, and keeps the
current header and example as those of RELEASE.
"""
import argparse
import os
import re
import shutil
import sys
import xml.etree.ElementTree as ElementTree
from pathlib import Path

from node import Node, run

HERE = Path(__file__).resolve().parent
SOURCE = HERE.parents[1] / "tools/client"
RECORDED_ABI = HERE / "libmeridian.abi"
COMPILER = os.environ.get("CC", "cc")


def must(*command, **options):
    result = run(*command, **options)
    if result.returncode != 0:
        sys.exit(f"{' '.join(map(str, command))}: exit code {result.returncode}\n{result.stdout}")
    return result.stdout


def declared_functions(header):
    return set(re.findall(r"^[a-z].*?\b(mrd_\w+)\((?!\*)", header.read_text(), re.M))


def symbol_versions(abi):
    symbols = ElementTree.parse(abi).iter("elf-symbol")
    return {symbol.get("name"): symbol.get("version") for symbol in symbols}


def dump_abi(library, work):
    """Describes the exported functions and the types of meridian.h."""
    abi = work / "libmeridian.abi"
    public = work / "include"
    public.mkdir()
    shutil.copy(SOURCE / "meridian.h", public)
    must("abidw", "--headers-dir", public, "--drop-private-types",
         "--exported-interfaces-only", "--no-architecture", "--no-corpus-path",
         "--no-comp-dir-path", "--no-elf-needed", "--no-show-locs", "--short-locs",
         "--type-id-style", "hash", "--out-file", abi, library)
    if "<class-decl name='mrd_error' size-in-bits=" not in abi.read_text():
        sys.exit(f"{library} has no debug information for its types")
    return abi


def upcoming_version():
    """Returns the symbol version of this build's release, or None if that has been released."""
    release = re.search(r'^#define MRD_VERSION "(\d+\.\d+)\.', (SOURCE / "meridian.h").read_text(),
                        re.M)
    version = f"MERIDIAN_{release[1]}"
    scripts = HERE.glob("releases/*/libmeridian.map.txt")
    return None if any(f"{version} {{" in script.read_text() for script in scripts) else version


def check_abi(abi):
    must("abidiff", "--no-added-syms", "--no-default-suppression", RECORDED_ABI, abi)
    recorded, exported = symbol_versions(RECORDED_ABI), symbol_versions(abi)
    for name in sorted(declared_functions(SOURCE / "meridian.h") - exported.keys()):
        sys.exit(f"{name} is declared in meridian.h, but missing from libmeridian.map")
    for name in sorted(exported.keys() - recorded.keys()):
        if upcoming_version() is None:
            sys.exit(f"{name} is new, so MRD_VERSION must be that of a new minor release")
        if exported[name] != upcoming_version():
            sys.exit(f"{name} is new, so libmeridian.map must list it under {upcoming_version()}")
    print(f"the ABI of {len(recorded)} functions is unchanged")


def compile_for(release, work):
    """Links against a stand-in for the release's library, with the same symbols and versions."""
    work.mkdir()
    for kept in release.iterdir():
        shutil.copy(kept, work / kept.name.removesuffix(".txt"))
    (work / "stand_in.c").write_text("".join(
        f"void {name}(void) {{}}\n" for name in declared_functions(work / "meridian.h")))
    versions = [f"-Wl,--version-script={script}" for script in work.glob("*.map")]
    must(COMPILER, "-shared", "-fPIC", "-Wl,-soname,libmeridian.so.0", *versions,
         work / "stand_in.c", "-o", work / "libmeridian.so")
    for source in (work / "example.c", HERE / "error_bounds.c"):
        must(COMPILER, "-std=gnu11", "-fstack-protector-all", "-I", work, source, "-L", work,
             "-lmeridian", "-o", work / source.stem)


def check_programs(release, library, node):
    work = node.root / release.name
    environment = {"LD_LIBRARY_PATH": str(library.parent), "LD_BIND_NOW": "1"}
    compile_for(release, work)
    output = must(work / "example", node.url, env=environment)
    if not re.fullmatch(r"alice has 70\nbob has 30\ncommitted at [1-9]\d+\n", output):
        sys.exit(f"the example of {release.name} printed:\n{output}")
    must(work / "error_bounds", node.url, f"host={work}", env=environment)
    print(f"the programs of {release.name} run")


def record(name, abi):
    release = HERE / "releases" / name
    release.mkdir(exist_ok=True)
    for file in ("meridian.h", "example.c", "libmeridian.map"):
        shutil.copy(SOURCE / file, release / f"{file}.txt")
    shutil.copy(abi, RECORDED_ABI)


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("tools", type=Path)
    parser.add_argument("--record", metavar="RELEASE")
    args = parser.parse_args()
    library = args.tools.resolve() / "client/libmeridian.so.0"
    with Node(args.tools) as node:
        abi = dump_abi(library, node.root)
        check_abi(abi)
        for release in sorted((HERE / "releases").iterdir()):
            check_programs(release, library, node)
        if args.record:
            record(args.record, abi)


if __name__ == "__main__":
    main()
