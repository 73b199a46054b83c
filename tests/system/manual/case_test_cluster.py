#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Runs the test cluster of kith-operations(7) as printed, as an ordinary user."""

import os
import re
import subprocess
import tempfile
from pathlib import Path
from shutil import which

from harness import PATIENCE_S, check, finish, skip_all
from clients import SOURCE, recipe

AS_USER = ["unshare", "--map-user=1000", "--map-group=1000"]
BUILD = Path(os.environ["top_builddir"]).resolve()
COMMAND = re.search(r"^\.Ic (unshare .*) ,$", Path(SOURCE, "man/kith-operations.7").read_text(), re.M)[1]

if not which("nft", path=os.environ["PATH"] + ":/usr/sbin"):
    skip_all("nft is missing (Debian: nftables)")
if subprocess.run([*AS_USER, "unshare", "-rn", "true"]).returncode != 0:
    skip_all("it needs user namespaces")
with tempfile.TemporaryDirectory() as home:
    Path(home, "partition.sh").write_text(recipe("kith-operations.7", "A TEST CLUSTER"))
    environment = dict(os.environ, HOME=home, TMPDIR=home, PATH=f"{BUILD}:{os.environ['PATH']}")
    # The script's processes have no /proc of their own, which LeakSanitizer would need.
    environment["ASAN_OPTIONS"] = environment.get("ASAN_OPTIONS", "") + ":detect_leaks=0"
    result = subprocess.run([*AS_USER, *COMMAND.split()], cwd=home, env=environment, text=True,
                            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=3 * PATIENCE_S)
check("the script succeeds", result.returncode == 0, result.stdout)
check("three members meet, lose one, and meet again",
      re.findall(r"^reached in \S+ (.*)", result.stdout, re.M)
      == ["3 members are alive", "n3 is failed", "3 members are alive"], result.stdout)
finish()
