#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Puts Consul and kithd through the same events, and prints how long their answers are wrong.

Each run has a fresh cluster. The rows are in three groups:
  answers  Six daemons have three instances of one service. Another host asks DNS, and sends
           10 requests a second through Traefik. The row third has 90 daemons and six instances.
  link     24 daemons in two sites share 1 Mbit/s with a queue of 500 ms. Needs tc and nft.
  slow     kith chaos delays the gossip, so Consul is not measured. Runs only if --rows names it.
tests/bench/RESULTS.md describes the method.
consul and traefik come from the PATH; without one of them, its columns are left out.
"""

import argparse
import collections
import contextlib
import ctypes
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

import harness  # noqa: F401
import compare_link
from compare_answers import Service, Watch
from compare_serf import list_of, number
from lab import Lab, Unavailable, _die_with_parent, _ready
from sites import PROGRAMS

WARM_UP_S = 5
CRASHES = 5
STUTTER_S = 2.8
LOSS_WARM_UP_S = 30
LATE_MAX_S = 0.1
LENGTH_MAX_S = 3000  # kith chaos ends a fault after an hour
PR_SET_PDEATHSIG = 1
USUAL = ("consul", "kith")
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


def stutter(service, watch):
    """two stutters of 2.8 s, then the host freezes"""
    for _ in range(2):
        service.victim.pause()
        time.sleep(STUTTER_S)
        service.victim.resume()
        time.sleep(2 * WARM_UP_S + random.SystemRandom().random())
    return pause(service, watch)


def third(service, watch):
    """a third of 90 hosts lose power at 5 % loss"""
    survivors = service.instances[:2]
    dead = [host for host in service.members if host not in survivors][-len(service.members) // 3:]
    service.lab.net.loss(5)
    time.sleep(LOSS_WARM_UP_S)
    watch.begin(survivors)
    service.lab.net.cut(dead)
    for host in dead:
        host.kill()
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
        "join-sigterm": join_sigterm, "flap": flap, "stutter": stutter, "third": third}
LARGE = {"third": (90, 6)}  # hosts and instances
GROUPS = {"answers": ROWS, "link": compare_link.THIN, "slow": compare_link.SLOW}
TITLES = {**{name: event.__doc__ for name, event in ROWS.items()},
          **{name: row.title for name, row in compare_link.ROWS.items()}}
TABLES = (("wrong_s", "seconds until the answer is right", 2),
          ("dead_s", "seconds that a new host names the dead one", 2),
          ("failed", "failed requests, at 10 a second", 0), *compare_link.TABLES)

# ---- running


def measure(job):
    """Runs in a process of its own. Returns the job, and its results or the reason for none."""
    row, program, options = job
    has_proxy = options.has_proxy and not row.startswith("join")
    hosts, instances = LARGE.get(row, (6, 3))
    _die_with_parent()
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # the parent terminates it
    try:
        if row in compare_link.ROWS:
            return job, compare_link.measure(row, program, options)
        with contextlib.ExitStack() as stack:
            with STARTING:
                lab = stack.enter_context(Lab(hosts=hosts + 1, families="4", cluster=False))
                service = stack.enter_context(Service(lab, program, instances))
            service.await_instances()
            if has_proxy:
                with STARTING:
                    service.start_proxy()
            watch = Watch(service, service.observer, has_proxy)
            watch.await_steady()
            time.sleep(WARM_UP_S + random.SystemRandom().random())  # at any phase of the probes
            return job, ROWS[row](service, watch).results(options.bound)
    except (OSError, RuntimeError, subprocess.SubprocessError, Unavailable) as error:
        return job, str(error)
    finally:
        # The parent is the pool's thread, which ends with the last result. The signal could then kill this
        # process while it holds the lock of the results, and the pool would wait forever.
        ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, 0)


def batches(options):
    """Yields lists of jobs, each with the number of its clusters that may run at a time."""
    def jobs(rows, programs, runs):
        return [(row, name, options) for row in rows if row in options.rows
                for _ in range(options.runs or runs) for name in options.programs if name in programs]

    slow_first = [row for row in reversed(ROWS) if row not in LARGE]
    yield jobs(slow_first, USUAL, 5), options.jobs or 8
    yield jobs(LARGE, USUAL, 5), 1
    for group, programs in ((compare_link.THIN, PROGRAMS), (compare_link.SLOW, set(PROGRAMS) - {"consul"})):
        small = [name for name, row in group.items() if row.hosts < 60]
        yield jobs(small, programs, 1), options.jobs or os.cpu_count()
        yield jobs([name for name in group if name not in small], programs, 1), 1


def cells(values, decimals, bound_s):
    """The median and the worst value."""
    if not values:
        return ["-", "-"]
    return [f">{bound_s}" if value == math.inf else f"{value:.{decimals}f}"
            for value in (statistics.median_high(values), max(values))]


def show(results, options):
    for key, title, decimals in TABLES:
        lines = [[title, *(word for name in options.programs for word in (name, "worst", "runs"))]]
        for row in options.rows:
            columns = [[run[key] for run in results[row, name] if key in run] for name in options.programs]
            if any(columns):
                lines.append([TITLES[row], *(cell for values in columns for cell in
                                             (*cells(values, decimals, options.bound), len(values)))])
        if len(lines) > 1:
            print()
            for label, *rest in lines:
                print(f"{label:46}" + "".join(f"{cell:>9}" for cell in rest))
    late_s = max((run.get("late_s", 0) for runs in results.values() for run in runs), default=0)
    if late_s > LATE_MAX_S:
        print(f"\nThe machine was overloaded: a query was sent {late_s:.2f} s late. Use fewer --jobs.")


def parse_options():
    parser = argparse.ArgumentParser(
        prog="sh contrib/compare-consul", description=__doc__,
        epilog="\n".join(f"rows of {group}:\n" + "".join(f"  {name:14}{TITLES[name]}\n" for name in rows)
                         for group, rows in GROUPS.items()),
        formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("--rows", type=list_of([*GROUPS, *TITLES]), default=["answers", "link"], metavar="ROW,...",
        help="these rows or groups (answers,link)")
    add("--programs", type=list_of(PROGRAMS), default=list(USUAL), metavar="NAME,...",
        help="consul, kith (the default is both); for link and slow also old, the kithd that $KITHD_OLD "
        "names, and mixed, where every third host is old and the figures are those of the new hosts")
    add("--runs", type=number(1), metavar="N", help="runs of each row (5 of answers, 1 of the others)")
    add("--jobs", type=number(1), metavar="N",
        help="clusters at a time (8 of answers, one a core of the others); 60 hosts or more run alone")
    add("--no-zones", action="store_true", help="link: give kith's hosts no zones")
    add("--length", type=number(5), default=60, metavar="SECONDS",
        help="slow: time in which changes of the answers are counted (60)")
    add("--bound", type=number(5), default=60, metavar="SECONDS", help="limit of each measurement (60)")
    add("--check", action="store_true", help="only validate the options")
    options = parser.parse_args()
    options.rows = list(dict.fromkeys(row for word in options.rows for row in GROUPS.get(word, [word])))
    if set(options.programs) - set(USUAL) and shutil.which(os.environ.get("KITHD_OLD", "")) is None:
        parser.error("KITHD_OLD names no program: set it to the kithd of an earlier release")
    if options.length > LENGTH_MAX_S:
        parser.error(f"--length: {options.length} is too long: use at most {LENGTH_MAX_S}")
    if not any(jobs for jobs, _ in batches(options)):
        parser.error("none of these rows measures these programs: see --help")
    return options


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
    options.has_proxy = shutil.which("traefik") is not None
    if not options.has_proxy and set(options.rows) & set(ROWS):
        print("traefik is not in the PATH, so failed requests are not counted; conda-forge has it")
    print(f"{datetime.date.today()}, {os.cpu_count()} cores;",
          "; ".join(PROGRAMS[name].version() for name in options.programs), flush=True)
    for signal_number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(signal_number, lambda *_: sys.exit(1))
    results, problems, began = collections.defaultdict(list), [], time.monotonic()
    for jobs, at_a_time in batches(options):
        with multiprocessing.get_context("fork").Pool(at_a_time, maxtasksperchild=1) as pool:
            for (row, name, _), result in pool.imap_unordered(measure, jobs):
                # The pool forks its next worker about now, which must not inherit the lock of sys.stderr.
                os.write(2, f"{time.monotonic() - began:5.0f} s  {name}, {row}: {result}\n".encode())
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
