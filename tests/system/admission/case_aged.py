#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""In an aged cluster, a restart changes no answer. contrib/check.d/aged.sh runs more cases in one."""

import harness  # noqa: F401
from datacenter import start
from lab import BOUND_S, check, run, scene, wait_for


def instances(host):
    return {s["node"] for s in host.kith("services", "web").get("services", [])}


def wait_for_all_instances(lab):
    wait_for(lambda: all(len(instances(h)) == len(lab.hosts) for h in lab.hosts), BOUND_S,
             "every host lists every instance")


def overlapping_restarts(lab):
    wait_for_all_instances(lab)
    for host in lab.hosts[:-1]:
        host.stop()
        lab.wait_seen(host, "restarting", BOUND_S, f"{host.name} has announced its restart")
    lab.hosts[-1].stop()
    for host in reversed(lab.hosts):
        start(host)
        found = instances(host)
        check(f"the first answer of {host.name} is whole", len(found) == len(lab.hosts), found)


def departed_hosts(lab):
    viewer, *others = lab.hosts
    wait_for_all_instances(lab)
    others[0].kill()
    for host in others[1:]:
        host.kith("leave")
        host.end()
    lab.wait_seen(others[0], "failed", BOUND_S, "the renewed host fails")
    lab.wait_seen(others[1:], "left", BOUND_S, "those of the ticket and the delegate leave")
    lab.net.cut(viewer)
    viewer.stop()
    start(viewer)
    found = instances(viewer)
    check("a restart brings none of them back", found == {viewer.name}, found)
    check("and refuses no entry", "kept.refused" not in viewer.log_tail(1000))


run(scene([overlapping_restarts, departed_hosts], hosts=4, is_aged=True, conf="[service.web]\nport = 80\n"))
