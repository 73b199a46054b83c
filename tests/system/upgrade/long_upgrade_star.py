#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Upgrades a star of $OLD_KITHD behind NAT host by host, in both orders, and downgrades it again."""

import os

import harness  # noqa: F401
import nat
from lab import BOUND_S, KITHD, run
from nat import STAR_HUBS, nat_scene, no_failure

OLD_KITHD = os.environ["OLD_KITHD"]


def old_star(lab):
    nat.star(lab, OLD_KITHD)


def change_release(lab, program, *groups):
    """After each group of hosts, a branch dies and returns."""
    victim = lab.hosts[-1]
    for group in groups:
        with no_failure(lab):
            nat.restart_each(lab, group, program, nat.Member.settings)
            nat.stays_whole(lab, 20)
            nat.status(lab)
        with no_failure(lab, victim):
            victim.disconnect()
            victim.kill()
            lab.wait_seen(victim, "failed", BOUND_S, "all notice the death of a branch")
            victim.reconnect()
            victim.start()
            lab.wait_all(BOUND_S, "it returns")


def hubs_first_and_back(lab):
    for program in KITHD, OLD_KITHD:
        change_release(lab, program, lab.hosts[:STAR_HUBS], lab.hosts[STAR_HUBS:])


def hubs_last_and_back(lab):
    for program in KITHD, OLD_KITHD:
        change_release(lab, program, lab.hosts[STAR_HUBS:], lab.hosts[:STAR_HUBS])


run(nat_scene([old_star, hubs_first_and_back], hosts=8), nat_scene([old_star, hubs_last_and_back], hosts=8))
