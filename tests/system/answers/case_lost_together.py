#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""With no setting, a host that loses two others together keeps their instances, in kithd and in both
libraries. An instance that died earlier stays out."""

import re
from pathlib import Path

from harness import skip_all
from agents import build
from clients import dig
from lab import BOUND_S, BUILD, check, run, scene, wait_for

CONF = "[timing]\nprobe-interval = 300ms\nprobe-timeout = 100ms\nrelay-timeout = 150ms\n"


def last_picks(log):
    lines = re.findall(r"^picks(.*)\n", Path(log).read_text("utf-8"), re.M)
    return set(lines[-1].split()) if lines else None


def answer_of(host):
    rows = host.kith("services", "web")["services"]
    return {row["node"] for row in rows} | {"stale" for row in rows if row.get("stale")}


def two_are_lost_together(lab):
    front, early, *servers, agent = lab.hosts
    client_log = front.log + ".client"

    def expect(when, *words):
        wait_for(lambda: answer_of(front) == set(words), BOUND_S, f"{when}, kithd names {words}")
        wait_for(lambda: last_picks(client_log) == set(words), BOUND_S, "so does libkith-client")
        wait_for(lambda: last_picks(agent.log) == set(words), 2 * BOUND_S, "and the embedded agent")

    program = build(lab, "tests/system/answers/picker.c", "-lkith-client")
    lab.admit(lab.hosts)
    lab.start(lab.hosts[:-1])
    lab.wait_all(BOUND_S, "the daemons meet")
    with open(agent.log, "ab") as log:
        agent.process = agent.spawn(program, "agent", agent.state, stdout=log)
    with open(client_log, "ab") as log:
        client = front.spawn(program, "client", front.socket, stdout=log)
    for host in early, *servers:
        host.kith("register", "web:80")
    expect("at first", "h2", "h3", "h4")
    early.kill()
    lab.wait_seen(early, "failed", BOUND_S, by=[front])
    expect("after one crash", "h3", "h4")
    wait_for(lambda: "h2 failed" in Path(agent.log).read_text("utf-8"), BOUND_S, "the agent fails it too")
    rounds = front.stats("node.rounds") + 15  # over four periods of the agent
    wait_for(lambda: front.stats("node.rounds") >= rounds, BOUND_S, "contact outlasts that failure")

    lab.net.cut([front])
    lab.net.cut([agent])
    expect("without contact", "stale", "h3", "h4")
    got = dig(front, 5486, "web.service.kith.internal", "A")
    check("DNS marks its answer", "Stale Answer" in got and all(h.address() in got for h in servers), got)
    check("the status reports it", "answers_stale" in [p["code"] for p in front.kith("status")["problems"]])
    check("the agent has an event for it", "event  stale\n" in Path(agent.log).read_text("utf-8"))
    lab.net.heal()
    expect("with contact again", "h3", "h4")
    client.terminate()
    client.wait()
    agent.kill()


if not Path(BUILD, ".libs/libkith.so").exists():
    skip_all("by design: no shared library was built")
run(scene([two_are_lost_together], hosts=5, families="4", cluster=False, conf=CONF))
