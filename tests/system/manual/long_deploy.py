#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Counts the failed requests of every event of deploy/. Upgrades start from $OLD_KITH and $OLD_KITHD."""

import argparse

import harness  # noqa: F401
from deploy import load
from deploy.backends import KINDS
from deploy.events import CONDITIONS, EVENTS
from deploy.machine import OLD
from deploy.proxies import PROXIES
from deploy.runner import Plan, run

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--runs", type=int, default=1)
parser.add_argument("--rate", type=int, default=5, help="requests a second for each proxy")
for flag, choices in ("--kinds", KINDS), ("--conditions", CONDITIONS), ("--events", EVENTS):
    parser.add_argument(flag, nargs="+", choices=choices, default=list(choices))
options = parser.parse_args()
load.RATE_PER_S = options.rate
if "upgrade" in options.conditions and not all(OLD.values()):
    parser.error("an upgrade needs an earlier release: set OLD_KITH and OLD_KITHD to its programs")
# Each upgrade first waits for a downgrade, so two labs share those events. A rollback follows its release.
halves = [events for events in (options.events[:3], options.events[3:]) if events]
run([Plan(kind, condition, events) for kind in options.kinds for condition in options.conditions
     for events in (halves if condition == "upgrade" else [options.events])], PROXIES, options.runs)
