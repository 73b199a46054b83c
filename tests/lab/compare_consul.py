#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Puts Consul and kithd through the same events, and prints how long their answers are wrong.

Each run has a fresh cluster of six daemons, with three instances of one service. Another host asks
DNS, and sends 10 requests a second through Traefik. kith-experiments(7) describes the method.
consul and traefik come from the PATH; without one of them, its columns are left out.
"""

import argparse
import collections
import contextlib
import datetime
import math
import multiprocessing
import os
import random
import shutil
import signal
import statistics
import subprocess
import sys
import time

from compare_answers import PROGRAMS, Service, Watch
from compare_serf import list_of, number
from lab import Lab, Unavailable, _die_with_parent, _ready

WARM_UP_S = 5
CRASHES = 5
LATE_MAX_S = 0.1
STARTING = multiprocessing.Lock()  # a burst of starts would delay the clusters that are being measured

# ---- events: each returns the watch that it started


def stop_host(service, watch, *signals):
    """The application serves until the daemon has exited. Then the host is gone."""
    watch.begin(service.survivors)
    for signal_number in signals:
        service.victim.process.send_signal(signal_number)
    service.victim.end()
    service.lab.net.cut(service.victim)
    return watch


def shutdown(service, watch):
    """system shutdown, reported to the daemon"""
    return stop_host(service, watch, *service.program.shutdown_signals)


def sigterm(service, watch):
    """SIGTERM alone, then the host goes down"""
    return stop_host(service, watch, signal.SIGTERM)


def pause(service, watch):
    """daemon stopped, kernel still answers"""
    watch.begin(service.survivors)
    service.victim.pause()
    service.applications[service.victim].send_signal(signal.SIGSTOP)
    return watch


def power(service, watch):
    """power cut"""
    watch.begin(service.survivors)
    service.lab.net.cut(service.victim)
    service.victim.kill()
    return watch


def join_after(death, service, watch):
    death(service, watch).close()
    service.await_member(service.victim, is_alive=False)
    time.sleep(WARM_UP_S)  # the death is old news when the host joins
    watch = Watch(service, service.newcomer, has_proxy=False)
    watch.begin(service.survivors)
    service.program.start(service.newcomer)
    return watch


def join(service, watch):
    """a host joins after another lost power"""
    return join_after(power, service, watch)


def join_sigterm(service, watch):
    """a host joins after another died by SIGTERM"""
    return join_after(sigterm, service, watch)


def flap(service, watch):
    """each instance's daemon crashed five times"""
    watch.close()
    for host in service.instances * CRASHES:
        host.kill()
        service.await_member(host, is_alive=False)
        service.program.start(host)
        service.await_member(host, is_alive=True)
    watch = Watch(service, service.observer, watch.has_proxy)
    watch.begin(service.instances)
    return watch


ROWS = {"shutdown": shutdown, "sigterm": sigterm, "pause": pause, "power": power, "join": join,
        "join-sigterm": join_sigterm, "flap": flap}

# ---- running


def measure(job):
    """Runs in a process of its own. Returns the job, and its results or the reason for none."""
    row, program, has_proxy, bound_s = job
    has_proxy = has_proxy and not row.startswith("join")
    _die_with_parent()
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # the parent terminates it
    try:
        with contextlib.ExitStack() as stack:
            with STARTING:
                lab = stack.enter_context(Lab(hosts=7, families="4", cluster=False))
                service = stack.enter_context(Service(lab, program))
            service.await_instances()
            if has_proxy:
                with STARTING:
                    service.start_proxy()
            watch = Watch(service, service.observer, has_proxy)
            watch.await_steady()
            time.sleep(WARM_UP_S + random.SystemRandom().random())  # at any phase of the probes
            return job, ROWS[row](service, watch).results(bound_s)
    except (OSError, RuntimeError, subprocess.SubprocessError, Unavailable) as error:
        return job, str(error)


def cells(values, decimals, bound_s):
    """The median and the worst value."""
    if not values:
        return ["-", "-"]
    return [f">{bound_s}" if value == math.inf else f"{value:.{decimals}f}"
            for value in (statistics.median_high(values), max(values))]


def show(results, options):
    for key, title, decimals in (("wrong_s", "seconds until the answer is right", 2),
                                 ("dead_s", "seconds that a new host names the dead one", 2),
                                 ("failed", "failed requests, at 10 a second", 0)):
        lines = [[title, *(word for name in options.programs for word in (name, "worst", "runs"))]]
        for row in options.rows:
            columns = [[run[key] for run in results[row, name] if key in run] for name in options.programs]
            if any(columns):
                lines.append([ROWS[row].__doc__, *(cell for values in columns for cell in
                                                   (*cells(values, decimals, options.bound), len(values)))])
        if len(lines) > 1:
            print()
            for label, *rest in lines:
                print(f"{label:44}" + "".join(f"{cell:>8}" for cell in rest))
    late_s = max((run["late_s"] for runs in results.values() for run in runs), default=0)
    if late_s > LATE_MAX_S:
        print(f"\nThe machine was overloaded: a query was sent {late_s:.2f} s late. Use fewer --jobs.")


def parse_options():
    parser = argparse.ArgumentParser(
        prog="sh contrib/compare-consul", description=__doc__,
        epilog="rows:\n" + "\n".join(f"  {name:14}{event.__doc__}" for name, event in ROWS.items()),
        formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--rows", type=list_of(ROWS), default=list(ROWS), metavar="ROW,...", help="only these")
    add("--programs", type=list_of(PROGRAMS), default=list(PROGRAMS), metavar="NAME,...",
        help="consul, kith (the default is both)")
    add("--runs", type=number(1), default=5, metavar="N", help="runs of each row (5)")
    add("--jobs", type=number(1), default=8, metavar="N", help="clusters at a time (8)")
    add("--bound", type=number(5), default=60, metavar="SECONDS", help="limit of each measurement (60)")
    add("--check", action="store_true", help="only validate the options")
    return parser.parse_args()


def main():
    options = parse_options()
    if options.check:
        return 0
    try:
        _ready()
    except Unavailable as reason:
        return f"compare-consul: cannot run on this machine: {reason}"
    if "consul" in options.programs and shutil.which("consul") is None:
        print("consul is not in the PATH, so it is not measured; conda-forge has it")
        options.programs = [name for name in options.programs if name != "consul"]
    if not options.programs:
        return 1
    has_proxy = shutil.which("traefik") is not None
    if not has_proxy:
        print("traefik is not in the PATH, so failed requests are not counted; conda-forge has it")
    print(f"{datetime.date.today()}, {os.cpu_count()} cores;",
          "; ".join(PROGRAMS[name].version() for name in options.programs), flush=True)
    for signal_number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(signal_number, lambda *_: sys.exit(1))
    jobs = [(row, name, has_proxy, options.bound) for row in reversed(ROWS) if row in options.rows
            for _ in range(options.runs) for name in options.programs]  # the slow rows first
    results, problems, began = collections.defaultdict(list), [], time.monotonic()
    with multiprocessing.get_context("fork").Pool(options.jobs, maxtasksperchild=1) as pool:
        for (row, name, *_), result in pool.imap_unordered(measure, jobs):
            print(f"{time.monotonic() - began:5.0f} s  {name}, {row}: {result}", file=sys.stderr)
            if isinstance(result, str):
                problems.append(f"a run of {name}, {row} failed: {result}")
            else:
                results[row, name].append(result)
        pool.close()
        pool.join()
    show(results, options)
    return "\n".join(problems) or 0


if __name__ == "__main__":
    sys.exit(main())
