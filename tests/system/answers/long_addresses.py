#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Runs real clients in the set-ups of addresses/table.py, and compares a build with other releases."""

import argparse
import fnmatch
import json
import multiprocessing
import os
import pathlib
import signal
import sys
import tempfile
import time
import traceback

from harness import skip_all
from addresses.callers import compile_programs
from addresses.programs import need
from addresses.table import ROWS
from addresses.trial import try_row
from lab import Unavailable, _ready, check, finish, say, skip
from networks.wiring import try_kernel

CURRENT = "current"
PROGRAMS = "haproxy nginx prometheus unbound dnsmasq etcd etcdctl serf go javac dig jq openssl iptables"


def release(text):
    name, directory = text.split("=", 1)
    return name, directory


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__, epilog="rows: " + ", ".join(ROWS))
    parser.add_argument("build", nargs="?", help="the build directory to judge")
    parser.add_argument("--release", action="append", default=[], type=release, metavar="NAME=DIRECTORY",
                        help="a release to compare with; may be repeated")
    parser.add_argument("--row", action="append", default=[], metavar="PATTERN",
                        help="run only these rows; may be repeated")
    parser.add_argument("--results", type=pathlib.Path, metavar="DIRECTORY",
                        help="store all results there, and reuse those of the releases")
    parser.add_argument("--jobs", type=int, default=7, help="the number of rows to run at once")
    options = parser.parse_args()
    if not options.build and not options.release:
        parser.error("name a build directory or a release")
    for pattern in options.row:
        if not fnmatch.filter(ROWS, pattern):
            parser.error(f"'{pattern}' matches no row: --help lists them")
    return options


def run_cell(row, build, directory, results, compiled):
    """Returns the failures of the clients, or None if the row could not be tried."""
    file, began = results / f"{build}-{row}.json", time.monotonic()
    if build != CURRENT and file.exists():
        stored = json.loads(file.read_text())
        if stored["clients"] == ROWS[row].clients:
            return stored["failures"]
    try:
        failures = try_row(ROWS[row], os.path.abspath(directory), compiled)
    except Exception:  # any other end would lose the results of all rows
        say(f"{row} on {build}: {traceback.format_exc()}")
        return None
    file.write_text(json.dumps({"clients": ROWS[row].clients, "failures": failures}, indent=1))
    say(f"{row} on {build}, {time.monotonic() - began:.0f} s: {describe(failures)}")
    return failures


def client_of(attempt):
    return attempt.partition(":")[0]


def describe(failures):
    """Names the attempt only for a client that failed one of the two."""
    if failures is None:
        return "not tried"
    clients = [client_of(attempt) for attempt in failures]
    words = (name if clients.count(name) == 2 else attempt for name, attempt in zip(clients, failures))
    return " ".join(dict.fromkeys(words)) or "-"


def judge(name, cells):
    if not check(f"{name}: the set-up runs on {', '.join(cells)}", None not in cells.values()):
        return
    if CURRENT not in cells:
        return
    row, failures = ROWS[name], cells[CURRENT]
    releases = [cell for build, cell in cells.items() if build != CURRENT]

    def forbid(claim, attempts):
        check(claim, not attempts, "\n".join(f"    {attempt}: {failures[attempt]}" for attempt in attempts))

    forbid(f"{name}: no client fails without a listed reason",
           [attempt for attempt in failures if not {attempt, client_of(attempt)} & set(row.may_fail)])
    claim = f"{name}: no client fails that works with all releases"
    if releases:
        failed_before = {client_of(attempt) for cell in releases for attempt in cell}
        forbid(claim, [attempt for attempt in failures if client_of(attempt) not in failed_before])
    else:
        skip(claim, "no --release was given")


def print_table(builds, table):
    say(f"| Failing clients | {' | '.join(builds)} |\n|---|{'---|' * len(builds)}")
    for row, cells in table.items():
        say(f"| {row} | {' | '.join(map(describe, cells.values()))} |")
    for row, cells in table.items():
        if cells.get(CURRENT) and ROWS[row].reason:
            say(f"{row} accepts {' '.join(ROWS[row].may_fail)}: {ROWS[row].reason}")


def main(options):
    builds = dict(options.release + ([(CURRENT, options.build)] if options.build else []))
    rows = [row for row in ROWS if any(fnmatch.fnmatch(row, pattern) for pattern in options.row or ["*"])]
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    try:
        need(*PROGRAMS.split())
        _ready()
        try_kernel()
    except Unavailable as reason:
        skip_all(f"{reason}")
    # Each cell gets a new process, whose end frees the servers and the namespaces.
    with tempfile.TemporaryDirectory() as compiled, \
            multiprocessing.get_context("fork").Pool(options.jobs, maxtasksperchild=1) as pool:
        compile_programs(compiled)
        results = options.results or pathlib.Path(compiled)
        results.mkdir(exist_ok=True)
        pending = {(row, build): pool.apply_async(run_cell, (row, build, directory, results, compiled))
                   for row in rows for build, directory in builds.items()}
        pool.close()
        pool.join()
    table = {row: {build: pending[row, build].get() for build in builds} for row in rows}
    for row, cells in table.items():
        judge(row, cells)
    print_table(builds, table)
    finish()


main(parse_options())
