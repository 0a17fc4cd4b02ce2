"""The root file system of the image, assembled from this Debian system without a container engine.

It has the programs of the build, those of the packages that the Containerfile installs and of a few
essential packages of the base image, and the libraries that they all link.
"""
import json
import re
import shutil
from pathlib import Path

from kubelet import run

# Every Debian image has these. The package meridian depends on tzdata.
BASE_PACKAGES = ["bash", "coreutils", "sed", "sysvinit-utils", "util-linux"]
ZONES = "/usr/share/zoneinfo"


class Image:
    def __init__(self, containerfile, programs, root):
        text = containerfile.read_text().replace("\\\n", " ")
        self.root = root
        self.entrypoint = json.loads(re.search(r"^ENTRYPOINT (.*)", text, re.M)[1])
        packages = re.search(r"meridian_\*\.deb ([^&]*)", text)[1].split()
        uid, gid = re.search(r"useradd --uid (\d+) --gid (\d+)", text).groups()
        self.uid = int(uid)

        for directory in ("usr/bin", "usr/sbin", "usr/lib", "usr/lib64", "etc", "proc", "dev"):
            (root / directory).mkdir(parents=True)
        for directory in ("bin", "sbin", "lib", "lib64"):
            (root / directory).symlink_to(f"usr/{directory}")
        files = [name for name in run("dpkg", "-L", *BASE_PACKAGES, *packages).splitlines()
                 if re.match(r"(/usr)?/s?bin/.", name) and Path(name).is_file()]
        binaries = [name for name in files if is_binary(name)]
        libraries = set(re.findall(r"(/\S+) \(0x", run("ldd", *binaries, *programs)))
        for name in [*binaries, *libraries]:
            target = root / name.lstrip("/")
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(name, target)
        for program in programs:
            shutil.copy(program, root / "usr/bin")
        shutil.copytree(ZONES, root / ZONES.lstrip("/"), symlinks=True)
        (root / "etc/passwd").write_text(f"meridian:x:{uid}:{gid}::/var/lib/meridian:\n")
        (root / "etc/nsswitch.conf").write_text("passwd: files\nhosts: files\n")
        (root / "etc/hosts").touch()


def is_binary(name):
    with open(name, "rb") as file:
        return file.read(4) == b"\x7fELF"
