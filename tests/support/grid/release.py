# SPDX-License-Identifier: ISC
"""The kith under test, and the grid's own programs, compiled against it."""

import os
import shlex
import subprocess
from pathlib import Path

HERE = Path(__file__).resolve().parent


class Release:
    def __init__(self, path, scratch):
        """`path` is an installed prefix, or a build directory of this tree."""
        path = Path(path).resolve()
        if (path / "config.status").exists():
            self.kith, self.kithd, self.libs = path / "kith", path / "kithd", path / ".libs"
            self.include = HERE.parents[2] / "include"
        elif found := sorted(path.glob("lib*/**/libkith.so")):
            self.kith, self.kithd, self.libs = path / "bin/kith", path / "sbin/kithd", found[0].parent
            self.include = path / "include"
        else:
            raise SystemExit(f"'{path}' has no libkith.so: name an installed prefix or a build directory")
        self.server = self.compile(scratch, "server")
        self.client = self.compile(scratch, "client", "-lkith-client")
        self.member = self.compile(scratch, "member", "-lkith")
        self.mark = Path(scratch, "mark.so")
        subprocess.run([*shlex.split(os.environ.get("CC") or "cc"), "-D_GNU_SOURCE", "-shared", "-fPIC",
                        HERE / "mark.c", "-o", self.mark], check=True)
        self.has_proxy = subprocess.run([self.kith, "help", "proxy"], capture_output=True).returncode == 0

    def compile(self, scratch, name, *libraries):
        program = Path(scratch, name)
        sanitizers = [f"-fsanitize={each}" for each in os.environ.get("SANITIZER", "").split() if libraries]
        subprocess.run([*shlex.split(os.environ.get("CC") or "cc"), "-D_GNU_SOURCE", *sanitizers,
                        f"-I{self.include}", HERE / f"{name}.c", "-o", program,
                        f"-L{self.libs}", *libraries], check=True)
        return program
