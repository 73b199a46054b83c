#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Injects a fault at each file system call of each operation in rows.py; see README.md."""

import argparse
import collections
import functools
import multiprocessing
import os
import shlex
import signal
import subprocess
import sys
import tempfile
import time
import zlib
from fnmatch import fnmatch
from pathlib import Path

from harness import check, end_all, finish, say
from host import Host
from oracle import Sweep
from rows import ROWS

HERE = Path(__file__).resolve().parent
CI_ONE_IN = 8
SHARES = 4
FAILURES = (AssertionError, OSError, KeyError, ValueError)
Programs = collections.namedtuple("Programs", "kith kithd member env")
Task = collections.namedtuple("Task", "name share shares")


def build_programs(prefix, out):
    """Bypasses libtool's scripts, which take longer than the programs."""
    top = Path(prefix or os.environ["top_builddir"]).resolve()
    kith, kithd, lib = (top / name for name in (
        ("bin/kith", "sbin/kithd", "lib") if prefix else ("kith", ".libs/kithd", ".libs")))
    cc = [*shlex.split(os.environ.get("CC", "cc")), "-D_GNU_SOURCE", "-U_FORTIFY_SOURCE"]
    sanitizer = os.environ.get("SANITIZER")
    subprocess.check_call([*cc, "-shared", "-fPIC", "-o", out / "inject.so", HERE / "inject.c", "-ldl"])
    subprocess.run([*cc, *[f"-fsanitize={sanitizer}"] * bool(sanitizer), f"-I{HERE}/../../include",
                    "-o", out / "member", HERE / "member.c", f"-L{lib}", "-lkith"], check=True)
    return Programs(kith, kithd, out / "member", {
        "PATH": os.environ["PATH"], "KITHD": str(kithd), "LD_LIBRARY_PATH": str(lib),
        "LD_PRELOAD": str(out / "inject.so"), "UBSAN_OPTIONS": os.environ["UBSAN_OPTIONS"],
        "ASAN_OPTIONS": os.environ["ASAN_OPTIONS"]})


def is_chosen(options, task, point):
    """A point's name decides, so that the choice stays when other points come and go."""
    number = zlib.crc32(f"{task.name} {point}".encode()) if point.nth else 0
    return fnmatch(str(point), options.point) and number % (options.one_in * task.shares) == task.share


def list_tasks(options):
    """Rows that wait come first, and several workers share all the points of such a row."""
    for row in sorted(ROWS, key=lambda row: not row.waits):
        if any(fnmatch(row.name, glob) for glob in options.rows or ["*"]):
            shares = SHARES if row.waits and options.one_in == 1 and options.point == "*" else 1
            yield from (Task(row.name, share, shares) for share in range(shares))


def sweep_row(options, programs, task):
    """Returns the task's title, its counts and its diagnostics."""
    row = next(row for row in ROWS if row.name == task.name)
    counts, notes, began = collections.Counter(), [], time.monotonic()
    with tempfile.TemporaryDirectory(prefix="kith-sweep.") as top:
        host = Host(programs, Path(top).resolve())
        try:
            sweep = Sweep(host, row)
            notes += [f"old: {sweep.old}", f"new: {sweep.new}"] * options.verbose
            for point in filter(functools.partial(is_chosen, options, task), sweep.points):
                counts["points"] += 1
                try:
                    if not sweep.try_point(point):
                        counts["missed"] += 1
                        notes += [f"not reached: {point}"] * options.verbose
                except FAILURES as error:
                    counts["failed"] += 1
                    notes.append(f"{row.name} '{point}': {' '.join(str(error).split())}")
                    notes += ["    " + line for line in sweep.said.splitlines() if line and options.verbose]
        except FAILURES as error:
            counts["failed"] += 1
            notes.append(f"{row.name} fails without a fault: {error!r}")
        finally:
            host.injector.set("off")
            end_all()
    share = f" {task.share + 1}/{task.shares}" * (task.shares > 1)
    return f"{row.name}{share}, {time.monotonic() - began:.0f} s", counts, notes


def read_options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("rows", nargs="*", metavar="ROW", help="a glob of rows, which get all their points")
    parser.add_argument("--point", default="*", metavar="GLOB", help="only these points")
    parser.add_argument("--one-in", type=int, metavar="N", help="only a fixed part of the points")
    parser.add_argument("--prefix", help="an installed kith to test, instead of $top_builddir")
    parser.add_argument("--jobs", type=int, default=2 * len(os.sched_getaffinity(0)),
                        help="rows at a time")
    parser.add_argument("-v", "--verbose", action="store_true", help="show the views and kith's messages")
    options = parser.parse_args()
    for glob in options.rows:
        if not any(fnmatch(row.name, glob) for row in ROWS):
            parser.error(f"'{glob}' matches no row; use: {' '.join(row.name for row in ROWS)}")
    options.one_in = options.one_in or (1 if options.rows else CI_ONE_IN)
    return options


def summary(counts):
    return f"{counts['failed']} of {counts['points']} points fail, {counts['missed']} not reached"


def terminate(*_):
    """Each worker ends its processes. One may die with the pool's lock, so the wait has a limit."""
    signal.alarm(30)
    sys.exit(1)


def main():
    options, total = read_options(), collections.Counter()
    chosen = list(list_tasks(options))
    os.umask(0o077)
    signal.signal(signal.SIGTERM, terminate)
    with tempfile.TemporaryDirectory(prefix="kith-sweep.") as out:
        work = functools.partial(sweep_row, options, build_programs(options.prefix, Path(out)))
        if os.access("/dev/shm", os.W_OK):
            tempfile.tempdir = "/dev/shm"  # a sync takes no time there
        with multiprocessing.get_context("fork").Pool(min(options.jobs, len(chosen))) as pool:
            for name, counts, notes in pool.imap_unordered(work, chosen):
                total += counts
                check(f"{name}: {summary(counts)}", not counts["failed"])
                for note in notes:
                    say(note)
            pool.close()
            pool.join()
    check("most points are reached", total["points"] > 2 * total["missed"])
    say(summary(total))
    finish()


if __name__ == "__main__":
    main()
