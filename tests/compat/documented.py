#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""The manual still names each command, option, setting, route and function of a release.

`documented.py record DIRECTORY` prints the names in that directory's pages, as documented.txt has them.
"""

import os
import re
import subprocess
import sys
import textwrap
from pathlib import Path

# Columns: kind, pages, pattern of a name.
KINDS = [
    ("command", "kith.1", r"^\.It Ic ([a-z-]+)"),
    ("keyword", "kith.1", r"(?:\bCm|\|) ([a-z][a-z-]+)(?![a-z.-])"),
    ("option", "kith.1", r"Fl (-[a-z-]+)"),
    ("kithd-option", "kithd.8", r"Fl (-[a-z-]+)"),
    ("sim-command", "kith-sim.1", r"^\.It Ic ([a-z]+)"),
    ("sim-option", "kith-sim.1", r"(?:Fl | -)(-(?!help)[a-z-]+)"),
    ("setting", "kith.conf.5", r"\bIc ((?:[a-z]+\.)[a-zA-Z.-]+)"),
    ("route", "*.7", r"^\.It Ic ([A-Z]+ /\S+)"),
    ("function", "*.3", r"\bF[no] (kith_\w+)"),
]


def read_pages(directory, pattern):
    return "".join(page.read_text("utf-8") for page in sorted(directory.glob(pattern)))


def names(text, pattern):
    return {name.replace(" ", "+") for name in re.findall(pattern, text, re.M)}


def record(directory):
    for kind, pages, pattern in KINDS:
        text = read_pages(directory, pages)
        if kind in ("keyword", "kithd-option"):  # these pages also mention those of other programs
            text = "\n".join(re.findall(r"^\.It .*", text, re.M))
        print(textwrap.fill(" ".join(sorted(names(text, pattern))), 108,
                            initial_indent=f"{kind}: ", subsequent_indent=f"{kind}: ",
                            break_on_hyphens=False, break_long_words=False))


def missing(released, kind, text, pattern):
    wanted = " ".join(re.findall(rf"^{kind}: (.*)", released, re.M)).split()
    assert wanted, f"no names of the kind {kind} are recorded"
    return sorted(set(wanted) - names(text, pattern))


def compare():
    from harness import check, finish

    top = Path(os.environ["top_srcdir"])
    released = (top / "tests/compat/documented.txt").read_text()
    for kind, pages, pattern in KINDS:
        text = read_pages(top / "man", pages)
        if kind == "sim-option":  # the page leaves them to the help
            simulator = Path(os.environ["top_builddir"], "kith-sim").resolve()
            text += subprocess.check_output([simulator, "help"], text=True)
        lost = missing(released, kind, text, pattern)
        check(f"each released {kind} is documented", not lost, f"missing in {pages}: {' '.join(lost)}")
    kind, pages, pattern = KINDS[0]
    without_why = read_pages(top / "man", pages).replace(".It Ic why", ".It Ic how")
    check("a lost command is caught", missing(released, kind, without_why, pattern) == ["why"])
    finish()


if sys.argv[1:2] == ["record"]:
    record(Path(sys.argv[2]))
else:
    compare()
