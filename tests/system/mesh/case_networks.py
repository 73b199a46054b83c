#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""case_networks.py [PATTERN...]: runs the main job in the networks of networks/table.py."""

import fnmatch
import multiprocessing
import os
import signal
import sys
import time
import traceback

from harness import skip_all
from lab import Lab, Unavailable, _ready, check, finish, say, skip
from networks.answers import why_no_nss
from networks.job import Job, Pending, Wrong
from networks.table import NETWORKS
from networks.wiring import Group, Machine, Router, try_kernel

# A job mostly waits. It takes about 70 of the kernel's 1024 neighbour entries, which all tests share.
JOBS_MAX = 9


def run_job(name):
    """Returns the faults, and the time of each step."""
    faults, times = [], []
    with Lab(cluster=False, network=Router, host=Machine) as lab:
        job, step = Job(lab, NETWORKS[name]), NETWORKS[name].build
        try:
            step(Group(lab.hosts))
            for step in Job.STEPS:
                began = time.monotonic()
                step(job)
                times.append(f"{step.__name__} {time.monotonic() - began:.1f}")
        except (Wrong, Pending) as fault:
            faults.append(f"{step.__name__}: {fault}")
        except Exception:  # any other end would lose the results of all networks
            faults.append(traceback.format_exc())
        faults += lab.casualties()
        if faults:
            faults += [f"--- log of {h.name}\n{h.log_tail(15)}" for h in lab.hosts if os.path.exists(h.log)]
    return faults, times


def main(patterns):
    for pattern in patterns:
        if not fnmatch.filter(NETWORKS, pattern):
            sys.exit(f"'{pattern}' matches no network: use one of {', '.join(NETWORKS)}")
    names = [name for name in NETWORKS if any(fnmatch.fnmatch(name, pattern) for pattern in patterns)]
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    try:
        _ready()
        try_kernel()
    except Unavailable as reason:
        skip_all(f"{reason}")
    if reason := why_no_nss():
        skip("getaddrinfo gives addresses that work", reason)
    # Each job gets a new process, whose end frees the servers and the namespaces.
    with multiprocessing.get_context("fork").Pool(JOBS_MAX, maxtasksperchild=1) as pool:
        for name, (faults, times) in zip(names, pool.imap(run_job, names)):
            check(f"the main job works in {name}", not faults, "\n".join(faults))
            say(f"    seconds: {', '.join(times)}")
        pool.close()
        pool.join()
    finish()


main(sys.argv[1:] or ["*"])
