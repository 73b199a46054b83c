#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Two sites of four: what their certificates say decides whom they ask and tell, and the line between
them carries little."""

import pathlib

import harness  # noqa: F401
from lab import check, run, say, scene, wait_for

SERVICES = 500
COPY_BYTES = SERVICES * 200


def sites(lab):
    a, b = lab.hosts[:4], lab.hosts[4:]
    lab.admit(lab.hosts, zones={h: "a" if h in a else "b" for h in lab.hosts})
    lab.start(lab.hosts)
    lab.wait_all(60, "two sites of four hosts: all see all")
    check("and the zone of each", all(m["zone"] == ("a" if m["name"] in {h.name for h in a} else "b")
                                      for view in lab.views().values() for m in view.values()))

    lab.wait_rounds(8, 120, "eight rounds later, at rest")
    before = {c: lab.stats("node." + c) for c in ("bytes_sent", "zone_bytes_sent", "zone_bytes_received")}
    lab.wait_rounds(16, 120, "and after twice as many again")
    took = {c: lab.stats("node." + c) - n for c, n in before.items()}
    check("some of what they sent has crossed and come, less than a third",
          0 < took["zone_bytes_sent"] < took["bytes_sent"] / 3 and took["zone_bytes_received"] > 0, took)
    lab.net.split(a, b)
    lab.wait_seen(a, "failed", 60, "the line is cut: b sees all of a failed", by=b)
    lab.wait_seen(b, "failed", 60, "and a all of b", by=a)
    check("since others of a silent one's zone were asked at once", lab.stats("node.rounds_zone") > 0)
    lab.net.heal()
    lab.wait_all(60, "healed: all see all")


def wait_agreed(lab, claim):
    def agree():
        if not lab.all_see_all():
            return False
        states = [host.kith("status")["sync"] for host in lab.running()]
        return all(state["joined"] and state["root"] == states[0]["root"] for state in states)

    wait_for(agree, 60, claim)


def large_catalogue(lab):
    a, b = lab.hosts[:5], lab.hosts[5:]
    owner, newcomer = a[3], b[-1]

    def crossed_bytes(near, far, *kinds):
        return sum(lab.net.count(*way)[kind + "_bytes"]
                   for way in ((near, far), (far, near)) for kind in kinds)

    lab.admit(lab.hosts, seeds=[host.seed() for host in a[:3]],
              zones={host: "a" if host in a else "b" for host in lab.hosts})
    owner.conf = owner.state + ".conf"
    pathlib.Path(owner.conf).write_text(
        "".join(f"[service.s{i}]\nport = 80\ntag = {0:064}\n" for i in range(SERVICES)))
    lab.start(lab.hosts[:-1])
    wait_agreed(lab, f"two sites agree on {SERVICES} services")

    lab.start(lab.hosts)
    wait_agreed(lab, "a newcomer joins through three seeds of the other site")
    fetched = crossed_bytes(a, [newcomer], "tcp")
    check("and fetches the catalogue in its own site", fetched < COPY_BYTES / 2, fetched)

    before = crossed_bytes(a, b, "tcp", "udp")
    owner.stop()
    owner.start()
    wait_agreed(lab, "the owner of the services restarts")
    crossed = crossed_bytes(a, b, "tcp", "udp") - before
    check("and the link carries less than three times its records", crossed < 3 * COPY_BYTES, crossed)
    say(f"across the link: {fetched} bytes for the newcomer, {crossed} for the restart")


run(scene([sites], hosts=8, cluster=False), scene([large_catalogue], hosts=10, cluster=False))
