#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A hub reports that it has lost its direct path to another hub. h3 reaches the hubs h1 and h2."""

import harness  # noqa: F401
from lab import BOUND_S, becomes_true, check, run, scene, until, wait_for

# The host that ran kith init has no seeds in its identity file, so it would not know the other hub.
CONF = """[cluster]
seed = 10.77.0.1
seed = 10.77.0.2
[network]
mesh = partial
[timing]
probe-interval = 300ms
probe-timeout = 100ms
relay-timeout = 150ms
"""
CALM_S = 4  # over a dozen periods


def is_reported(host):
    return "hub_cut_off" in [problem["code"] for problem in host.kith("status").get("problems", [])]


def shows(host, other):
    return next((f"{m['state']} {m.get('reach')}" for m in host.kith("members").get("members", [])
                 if m["name"] == other.name), None)


def never_reported(hosts, claim):
    check(claim, becomes_true(lambda: any(map(is_reported, hosts)), CALM_S) is None)


def apart_by_design(lab):
    east, west, _ = lab.hosts
    lab.net.split(east, west)
    lab.admit(lab.hosts, [east.seed(), west.seed()])
    lab.start(lab.hosts)
    until(lambda: shows(east, west) == shows(west, east) == "alive relayed")
    never_reported(lab.hosts, "hubs that have never reached each other report no cut")
    west.stop()
    west.start()
    never_reported(lab.hosts, "nor do they after a restart")


def cut(lab):
    east, west, member = lab.hosts
    until(lambda: shows(east, west) == shows(west, east) == "alive direct")
    lab.net.split(east, west)
    wait_for(lambda: is_reported(east) and is_reported(west), BOUND_S, "both hubs report a cut")
    check("without a gap, which would restart the alert's wait",
          becomes_true(lambda: not is_reported(east), CALM_S) is None)
    check("the status is degraded", east.kith("status")["state"] == "degraded")
    check("the other member reports nothing", not is_reported(member))
    west.stop()
    west.start()
    wait_for(lambda: is_reported(west), BOUND_S, "the report outlasts a restart")
    lab.net.heal()
    wait_for(lambda: not is_reported(east) and not is_reported(west), BOUND_S, "it ends with the cut")


def stops(lab):
    east, west, _ = lab.hosts
    for name, stop in ("restart", west.stop), ("crash", west.kill):
        until(lambda: shows(east, west) == shows(west, east) == "alive direct")
        stop()
        never_reported([east], f"a {name} is no cut")
        west.start()
        never_reported([east, west], "nor is the return from it")
    east.stop()
    west.kill()
    east.start()
    never_reported([east], "nor is a crash that the snapshot does not know")
    west.start()


run(scene([apart_by_design, cut, stops], hosts=3, families="4", cluster=False, conf=CONF))
