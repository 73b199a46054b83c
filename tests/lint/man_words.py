#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
r"""Every word in the source of a manual page is printed.

On a macro's line, mdoc takes words such as In and An for further macros, and drops them without a warning.
Write \&In there.
"""

import os
import re
import subprocess
from collections import Counter
from pathlib import Path
from shutil import which

from harness import check, finish, skip_all

TOP = Path(os.environ["top_srcdir"])
# The macros that the manual calls in the middle of a line. Any other argument counts as a word.
CALLED = """Ar Bc Bo Bq Brq Cm Dq Dv Em Er Ev Fa Fl Fn Ft Ic Li Nm No Ns Oc Oo Op Pa Pq Ql Sx Sy Ta
            Va Vt Xc Xo Xr""".split()
UNPRINTED = (r'.\"', ".Bd", ".Bk", ".Bl", ".Sm")


def words(text):
    return Counter(re.findall(r"[A-Za-z]+", text))


def written(source):
    found = Counter()
    for line in source.splitlines():
        if line.startswith(UNPRINTED):
            continue
        if line.startswith("."):
            # A cell begins in the normal font anyway, so No is a word there.
            arguments = line.replace(" Ta No ", r" Ta \&No ").split()[1:]
            line = " ".join(word for word in arguments if word not in CALLED)
        found += words(re.sub(r"\\(\*?\(..|f.|.)", " ", line))
    return found


def lost(source):
    printed = subprocess.check_output(["mandoc", "-Tutf8"], input=source, encoding="utf-8")
    return sorted(written(source) - words(re.sub(".\b", "", printed)))


if not which("mandoc"):
    skip_all("mandoc is missing (Debian: mandoc)")
for page in sorted(TOP.glob("man/*.[1-8]")):
    missing = lost(page.read_text("utf-8"))
    check(f"{page.name} prints every word", not missing, f"missing: {missing}")
intro = (TOP / "man/kith-intro.7").read_text("utf-8")
for word in "An", "In", "No":
    check(f"a cell that loses '{word}' is caught",
          lost(f"{intro}.Bl -column x\n.It x Ta {word} error\n.El\n") == [word])
finish()
