#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Every verb and changing call has a row in the sweep, and inject.c sees every way to change a file."""

import os
import re
import subprocess
from pathlib import Path

from harness import check_none, finish
from rows import ROWS

TOP = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ["top_builddir"])
NEEDS_NO_ROW = {
    "only reads": "status members services dns pick failover why history watch wait stats ping rtt config "
                  "issued completion help version proxy",
    "changes only kithd's memory and history": "release chaos report event query respond",
    "writes only temporary files": "demo handle",
    "writes through the code of init, join, key and renew": "remote",
    "writes through kith.register and kith.deregister": "containers",
}
CHANGES_FILES = re.compile(
    r"(__)?(creat|f?open|freopen|mko?stemps?|p?writev?|sendfile|splice|copy_file_range|f?truncate|"
    r"(posix_)?fallocate|f(data)?sync|syncfs|sync_file_range|msync|rename|(sym|un)?link|remove|mkdir|rmdir|"
    r"[fl]?ch(mod|own)|[fl]?setxattr|flock|lockf)(at)?(_?2)?")


def names_in(path, pattern):
    names = set(re.findall(pattern, (TOP / path).read_text(), re.M))
    assert len(names) > 10, f"{path} has another form than '{pattern}' expects"
    return names


def find_faults():
    operations = (names_in("src/cli/verbs/verb.h", r"^\tX\((\w+)") |
                  names_in("src/api/calls/table.c", r'ROW\("([\w-]+)",\s+CHANGE\b'))
    swept = {row.step.split()[0] for row in ROWS if isinstance(row.step, str)}
    swept.update(name for row in ROWS for name in row.covers.split())
    excused = set(" ".join(NEEDS_NO_ROW.values()).split())
    yield "each verb and changing call is in rows.py or in NEEDS_NO_ROW", operations - swept - excused
    yield "both name only verbs and calls that exist", (swept | excused) - operations
    yield "none is in both", swept & excused

    programs = [path for name in ("kith", ".libs/kithd", ".libs/libkith.so") for path in BUILD.glob(name)]
    symbols = subprocess.check_output([*os.environ.get("NM", "nm").split(), "-Du", *programs], text=True)
    used = {name.replace("64", "") for name in re.findall(r" U (\w+)", symbols)}
    replaced = names_in("tests/sweep/inject.c", r"^(?:int|WRAP\([^,]+,) (\w+)")
    yield "inject.c replaces each function that changes a file", {
        name for name in used - replaced if CHANGES_FILES.fullmatch(name)}


for claim, faults in find_faults():
    check_none(claim, sorted(faults))
finish()
