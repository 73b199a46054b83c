#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""kith chaos disturbs UDP and TCP in both directions, needs permission, and ends by itself."""

import json
import signal
import subprocess
from pathlib import Path

import harness  # noqa: F401
from incidents import CONF, entries, failure, problems, request
from lab import KITH, PORT, check, run, scene, wait_for


def ping(host, target):
    return json.loads(request(host, "GET", f"/kith/v1/ping/{target.name}")[1])["ping"]


def delay(lab):
    host, peer = lab.hosts
    host.kith("chaos", "delay", "40ms")
    check("kith status shows the fault", "chaos" in problems(host))
    for a, b in ((host, peer), (peer, host)):
        ways = ping(a, b)
        check(f"from {a.name}, UDP and TCP take both delays",
              all((ways[way]["rtt_us"] or 0) >= 80000 for way in ("direct", "tcp")), ways)
    host.kith("chaos", "loss", "50%", "--for", "100ms")
    wait_for(lambda: "chaos" not in problems(host), 30, "a fault ends by itself")
    check("the history has its end", entries(host, event="chaos_ended", reason="its time is over"))


def stop_during_delay(lab):
    """The delayed datagrams advance the node's clock just before kithd closes the session."""
    host, peer = lab.hosts
    with host.spawn(KITH, "-q", "-s", host.socket, "run", "--service", "job:80", "--check-ttl", "1h", "cat",
                    stdin=subprocess.PIPE, stderr=subprocess.DEVNULL):
        wait_for(lambda: host.kith("services", "-a").get("services"), 30, "a session has a service")
        host.kith("chaos", "delay", "10s")
        ping(peer, host)
        status = host.stop(signal.SIGQUIT)
        check("kithd stops cleanly with a session and delayed datagrams", status == 0, host.log_tail(3))


def cut(lab):
    host, peer = lab.hosts
    request(host, "POST", "/kith/v1/chaos", None, {"fault": "cut"})
    received = host.stats("node.datagrams_received")
    sent = lab.net.count(host, peer)["udp"]
    ways = ping(peer, host)
    check("a cut silences UDP and TCP", ways["direct"]["result"] == ways["tcp"]["result"] == "silent", ways)
    check("no datagram enters or leaves", host.stats("node.datagrams_received") == received and
          lab.net.count(host, peer)["udp"] == sent)
    for words in (["loss", "101"], ["delay", "11s"], ["loss", "--for", "2h"], ["cut", "5"], ["fire"]):
        check(f"{words} is refused", failure(host.kith("chaos", *words))[1:] == ("usage", 2))
    Path(host.conf).write_text(CONF.replace("yes", "no"))
    host.kith("reload")
    check("without permission it is refused", failure(host.kith("chaos", "cut"))[1:] == ("not_allowed", 4))
    check("and the reload ended the cut", ping(peer, host)["tcp"]["result"] == "answered")


def cut_without_capabilities(lab):
    """The unit gives kithd no capability. Its peers take an accepted connection for a stalled daemon."""
    host, peer = lab.hosts

    def accepted(families):
        return "".join(family for family in families if peer.spawn(
            "python3", "-c", f"import socket; socket.create_connection({host.address(family), PORT}, 1)",
            stderr=subprocess.DEVNULL).wait() == 0)

    host.stop()
    host.wrapper = ["setpriv", "--bounding-set", "-all", "--inh-caps", "-all"]
    host.start("-o", "network.listen=kith0")
    wait_for(lambda: accepted("46") == "46", 30, "kithd listens in both families")
    host.kith("chaos", "cut")
    check("during a cut, the kernel accepts no connection", accepted("46") == "")
    host.move()
    wait_for(lambda: f"{host.address('4')}:{PORT}" in host.run("ss", "-ltn"), 30, "kithd follows a move")
    check("nor does it at a new address", accepted("4") == "")
    host.kith("chaos", "off")
    wait_for(lambda: accepted("46") == "46", 30, "after the cut, it accepts again")


run(scene([delay, cut], hosts=2, families="4", conf=CONF),
    scene([stop_during_delay], hosts=2, families="4", conf=CONF),
    scene([cut_without_capabilities], hosts=2, conf=CONF))
