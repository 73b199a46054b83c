# SPDX-License-Identifier: ISC
"""A step for the rule that a ready host knows the cluster; see knows_cluster() in watchers.py."""

import signal

from lab import BOUND_S, becomes_true

from . import calls, checks, faults
from .model import require
from .operations import step


@step(1)
def start_without_snapshots(c, d, rng):
    """Two hosts reach only each other. The settlings let their peers keep what the snapshots held."""
    checks.settle(c, d, checks.PATIENCE_S)
    pair = rng.sample(c.daemons, 2)
    hosts = [each.host for each in pair]
    for each in pair:
        faults.end(c, each, signal.SIGTERM)
        (each.state / "kept").unlink()
    c.lab.net.split(hosts, [host for host in c.lab.hosts if host not in hosts])
    for each in pair:
        faults.start_soundly(c, each)
    require(becomes_true(lambda: all(calls.get(each, "status")["sync"]["joined"] for each in pair),
                         BOUND_S), "2 runs: a start", "two hosts do not find each other")
    checks.after_step(c)
    checks.settle(c, d, checks.PATIENCE_S)
