#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Five daemons that crash, come back, move, restart, are paused and leave."""

import time

import harness  # noqa: F401
from lab import check, run, scene, wait_for


def crash_and_return(lab):
    victim = lab.hosts[4]
    victim.kill()
    lab.wait_seen(victim, "failed", 60, "a crash is known by all")
    why = lab.hosts[1].kith("why", victim.name)
    check("kith why tells of it: its host is up, its daemon is not",
          why["member"]["state"] == "failed" and why["verdict"] == "host_up_daemon_down", why)
    victim.start()
    lab.wait_all(60, "it comes back with its identity, and all see all")


def new_address(lab):
    mover = lab.hosts[3]
    mover.kill()
    mover.move()
    mover.start()
    wanted = f"{mover.address('4')}:5484"
    wait_for(lambda: all(wanted in view.get(mover.name, {}).get("addrs", [])
                         for view in lab.views().values()),
             60, "all learn the new address of a host that moved")
    lab.wait_all(60, "and see it alive")


def announced_restart(lab):
    host = lab.hosts[2]
    before = lab.failures(host)
    check("SIGTERM ends kithd well", host.stop() == 0)
    lab.wait_seen(host, "restarting", 60, "all know that it restarts")
    host.start()
    lab.wait_all(60, "it is back")
    check("and nobody called it failed", lab.failures(host) == before)


def pause(lab):
    """Of 5 s: a dead host would be failed by then. A pause that outlasts the grace period on a busy
    machine proves nothing, and is repeated."""
    host = lab.hosts[1]
    for _ in range(5):
        before, pauses = lab.failures(), host.stats("node.pauses")
        began = time.monotonic()
        host.pause()
        time.sleep(5)
        host.resume()
        lasted = time.monotonic() - began
        wait_for(lambda n=pauses: host.stats("node.pauses") > n, 60, "a paused host notices")
        lab.wait_all(60, "all see it alive")
        if lasted < 12:
            check("nobody called it failed", lab.failures() == before)
            return
    check("the machine can sleep for 5 s", False)


def stopped(lab):
    """For longer than anybody waits: its kernel takes connections, and nobody answers in them."""
    host = lab.hosts[3]
    host.pause()
    lab.wait_seen(host, "failed", 60, "a daemon that stands still is failed at all others")
    lab.wait_verdict(lab.hosts[0], host, "stopped", "kith why tells that it stands still")
    host.resume()
    lab.wait_all(60, "it goes on, and all see it alive")


def leave(lab):
    host = lab.hosts[4]
    before = lab.failures(host)
    check("kith leave", host.kith("leave")["left"])
    check("its kithd ends well", host.end() == 0)
    lab.wait_seen(host, "left", 60, "all list it as left")
    check("not as failed", lab.failures(host) == before)


run(scene([crash_and_return, new_address, announced_restart, pause, stopped, leave], hosts=5))
