#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Puts Serf and kithd through the same faults, and prints one table.

Both use their defaults; Serf has an encryption key, and kithd has network.mesh = partial in the rows
laptops and star, which need nft. Times run until the last host knows.
Costs are per host, and bytes include IP headers. Each row also goes to standard error as soon as
it is known. The whole run takes about 40 minutes and needs an idle machine.
"""

import argparse
import collections
import contextlib
import datetime
import math
import multiprocessing
import multiprocessing.connection
import os
import pathlib
import re
import signal
import statistics
import sys
import time

import harness  # noqa: F401
from compare_cluster import PRIORITY_GAP, Cluster, loopback
from compare_programs import PROGRAMS, USUAL
from compare_scenes import STAGES
from lab import Unavailable, _die_with_parent, _ready

SCENES = [scene for stage in STAGES for scene in stage.scenes]
ROWS = {f"{m.__name__}:{scene.hosts}": m.__doc__ for scene in SCENES for m in scene.measurements}
HOSTS_MIN, SWITCHED_MAX = 4, 250

# ---- options


def number(least):
    def parse(text):
        if not text.isdecimal() or not least <= int(text) <= 10000:
            raise argparse.ArgumentTypeError(f"'{text}' is not a number from {least} to 10000")
        return int(text)
    return parse


def list_of(known):
    def parse(text):
        for word in text.split(","):
            if word not in known:
                raise argparse.ArgumentTypeError(f"'{word}' is unknown: use {', '.join(sorted(known))}")
        return text.split(",")
    return parse


def resize(text):
    old, _, new = text.partition("=")
    list_of({str(scene.hosts) for scene in SCENES})(old)
    return int(old), number(HOSTS_MIN)(new)


def size_of(scene, options):
    return min(dict([(32, options.hosts), *options.size]).get(scene.hosts, scene.hosts), options.max_hosts)


def parse_options():
    parser = argparse.ArgumentParser(
        prog="sh contrib/compare-serf", description=__doc__,
        epilog="rows:\n" + "\n".join(f"  {name:14}{text}" for name, text in ROWS.items()),
        formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("hosts", nargs="?", type=number(HOSTS_MIN), default=32, metavar="HOSTS",
        help="the same as --size 32=HOSTS")
    add("--rows", type=list_of({*ROWS, *(name.split(":")[0] for name in ROWS)}), default=list(ROWS),
        metavar="ROW,...", help="only these, as in tag,kill:150")
    add("--programs", type=list_of(PROGRAMS), default=list(USUAL), metavar="NAME,...",
        help="serf, kith (the default is both); old runs $KITHD_OLD, and mixed does on every third host")
    add("--runs", type=number(1), default=10, metavar="N", help="faults of each kind (10)")
    add("--starts", type=number(1), default=3, metavar="N",
        help="mass starts of each size (3); none follows once they took a quarter of the bound")
    add("--size", type=resize, action="append", default=[], metavar="OLD=NEW",
        help="resize the clusters of OLD hosts; may be repeated")
    add("--max-hosts", type=number(HOSTS_MIN), default=math.inf, metavar="N", help="cap all sizes")
    add("--bound", type=number(1), default=120, metavar="SECONDS", help="limit of each wait (120)")
    add("--serial", action="store_true", help="run one cluster at a time")
    add("--check", action="store_true", help="only validate the options")
    options = parser.parse_args()
    if not set(options.programs) <= set(USUAL) and not os.access(os.environ.get("KITHD_OLD", ""), os.X_OK):
        parser.error("old and mixed need another release: set KITHD_OLD to its kithd")
    largest = max(size_of(scene, options) for scene in SCENES if scene.network is not loopback)
    if largest > SWITCHED_MAX:
        parser.error(f"{largest} hosts are too many for the lab's networks: use at most {SWITCHED_MAX}")
    if not any(jobs_of(stage, options) for stage in STAGES):
        parser.error("these rows are measured only for kith: add it to --programs")
    return options


# ---- running

Job = collections.namedtuple("Job", "scene program hosts measurements")


def jobs_of(stage, options):
    jobs = []
    for scene in stage.scenes:
        chosen = [m for m in scene.measurements
                  if m.__name__ in options.rows or f"{m.__name__}:{scene.hosts}" in options.rows]
        jobs += [Job(scene, name, size_of(scene, options), chosen)
                 for name in scene.programs if chosen and name in options.programs]
    return jobs


def work(job, options, pipe):
    """Runs in its own process. Sends each measurement's name, samples and error."""
    _die_with_parent()
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # the parent terminates it
    with job.scene.network(job.hosts) as (hosts, net):
        cluster = Cluster(PROGRAMS[job.program], hosts, net, options.bound)
        try:
            for measurement in job.measurements:
                samples, problem = collections.defaultdict(list), None
                try:
                    for label, unit, value in measurement(cluster, options):
                        samples[label, unit].append(value)
                except (OSError, RuntimeError) as error:
                    problem = str(error)
                    cluster.kill(hosts)
                pipe.send((measurement.__name__, samples, problem))
        finally:
            cluster.kill(hosts)


def run_together(jobs, options, table):
    context, running = multiprocessing.get_context("fork"), {}
    for job in jobs:
        reader, writer = context.Pipe(duplex=False)
        process = context.Process(target=work, args=(job, options, writer), daemon=True)
        process.start()
        writer.close()
        running[reader] = job, process
    while running:
        for reader in multiprocessing.connection.wait(running):
            job, process = running[reader]
            try:
                table.add(job, *reader.recv())
            except EOFError:
                del running[reader]
                process.join()
                if process.exitcode != 0:
                    table.add(job, ",".join(m.__name__ for m in job.measurements), {},
                              f"its process ended with status {process.exitcode}")


# ---- the table


def cells(values, unit):
    """The median, the worst value and the number of runs."""
    def text(value):
        decimals = 2 if unit in ("s", "ms/s", "MB") else 0
        return "timeout" if value == math.inf else f"{value:,.{decimals}f} {unit}".strip()
    return [text(statistics.median(values)), text(max(values)), str(len(values))] if values else ["-"] * 3


class Table:
    def __init__(self):
        self.rows, self.problems, self.since = collections.defaultdict(dict), [], time.monotonic()

    def log(self, text):
        print(f"{time.monotonic() - self.since:5.0f} s  {text}", file=sys.stderr, flush=True)

    def add(self, job, name, samples, problem):
        subject = f"{job.program}, {job.hosts} hosts"
        for (label, unit), values in samples.items():
            self.rows[SCENES.index(job.scene), label, unit, job.hosts][job.program] = values
            self.log("{}, {}: median {}, worst {}, runs {}".format(subject, label, *cells(values, unit)))
        if problem is not None:
            self.problems.append(f"{subject}, {name} failed: {problem}")
            self.log(self.problems[-1])

    def show(self, programs):
        lines = [["", "hosts", *(word for name in programs for word in (name, "worst", "runs"))]]
        for (_, label, unit, hosts), values in sorted(self.rows.items(), key=lambda row: row[0][0]):
            lines.append([label, str(hosts), *(c for p in programs for c in cells(values.get(p), unit))])
        widths = [max(map(len, column)) for column in zip(*lines)]
        for line in lines:
            print(line[0].ljust(widths[0]), *map(str.rjust, line[1:], widths[1:]), sep="  ")
        for problem in self.problems:
            print(problem)


def print_heading(options):
    model = re.search(r"model name\s*: (.*)", pathlib.Path("/proc/cpuinfo").read_text())
    print(f"{datetime.date.today()}, {os.cpu_count()} cores of {model[1] if model else 'an unknown CPU'}")
    print("; ".join(PROGRAMS[name].version() for name in options.programs), flush=True)


def main():
    options, table = parse_options(), Table()
    if options.check:
        return 0
    for signal_number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(signal_number, lambda *_: sys.exit(1))
    try:
        _ready()
        print_heading(options)
    except (Unavailable, FileNotFoundError) as reason:
        return f"compare-serf: cannot run on this machine: {reason}"
    with contextlib.suppress(PermissionError):
        os.nice(-PRIORITY_GAP)
    try:
        for stage in STAGES:
            jobs = jobs_of(stage, options)
            for batch in [jobs] if stage.is_parallel and not options.serial else [[job] for job in jobs]:
                run_together(batch, options, table)
    finally:
        table.show(options.programs)
    return 1 if table.problems else 0


if __name__ == "__main__":
    sys.exit(main())
