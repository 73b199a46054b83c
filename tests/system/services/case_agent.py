#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""An embedded member with its default address, on networks that change."""

import os
import re
import subprocess
from pathlib import Path

from harness import skip_all
from agents import build
from datacenter import SEED_NAME, NameServer, add_other_cards, advertised, ip, reaches, start
from lab import BOUND_S, BUILD, run, scene, wait_for


def start_member(lab, host, *listen):
    program = build(lab, "contrib/examples/member.c")
    with open(host.log, "ab") as log:
        host.process = host.spawn(*host.wrapper, program, f"{host.state}/cluster.join", host.state,
                                  *listen, stdout=log, stderr=log)


def late_seed_name(lab):
    daemon, agent = lab.hosts
    lab.admit(lab.hosts, [SEED_NAME])
    add_other_cards(agent)
    with NameServer(lab, daemon) as dns:
        start(daemon)
        start_member(lab, agent)
        wait_for(lambda: "has no address" in agent.log_tail(), BOUND_S, "the agent warns of an empty name")
        dns.publish([daemon])
        wait_for(lambda: advertised(daemon, agent) == {agent.seed()}, BOUND_S,
                 "it joins once the name resolves, with the address that leads to the seed")


def a_subnet_to_listen_on(lab):
    daemon, agent = lab.hosts
    lab.admit(lab.hosts)
    start(daemon)
    start_member(lab, agent, "10.77.2.0/23")
    wait_for(lambda: "matches no usable address" in agent.log_tail(), BOUND_S, "the agent warns")
    for subnets, claim in (2, "it listens on a late address"), (1, "and follows a change"):
        agent.move(subnets)
        wait_for(lambda: advertised(daemon, agent) == {agent.seed()} and reaches(daemon, agent),
                 BOUND_S, claim)


def ipv6_only(lab):
    daemon, agent = lab.hosts
    lab.admit(lab.hosts)
    start(daemon)
    start_member(lab, agent)
    wait_for(lambda: "h1 joined" in agent.log_tail(), BOUND_S, "the agent joins over IPv6")
    agent.move()
    wait_for(lambda: advertised(daemon, agent) == {agent.seed()}, BOUND_S, "it announces a new address")
    daemon.kill()
    wait_for(lambda: "h1 failed" in agent.log_tail(), BOUND_S, "it detects a crash")


def forgotten_everywhere(lab):
    daemon, agent, lost = lab.hosts
    lab.admit(lab.hosts)
    start(daemon)
    start(lost)
    start_member(lab, agent)
    wait_for(lambda: "h3 joined" in agent.log_tail(), BOUND_S, "the agent lists a third host")
    lost.kill()
    daemon.kith("wait", "member h3 failed")
    daemon.kith("forget", "h3", "--everywhere")
    wait_for(lambda: "h3 reaped" in agent.log_tail(), BOUND_S, "it forgets that host on request")


def a_floating_address(lab):
    daemon, agent = lab.hosts
    lab.admit(lab.hosts, ["10.5.0.1"])
    ip(agent, f"link add v0 type veth peer name v1 netns {daemon.namespace}")
    ip(daemon, "addr add 10.5.0.1/16 dev v1", "addr add fd05::1/64 dev v1 nodad", "link set v1 up")
    ip(agent, "addr add 10.5.1.2/16 dev v0", "addr add fd05::2/64 dev v0 nodad", "link set v0 up",
       "link set kith0 down")
    start(daemon, "-o", "network.advertise=10.5.0.1", "-o", "network.advertise=[fd05::1]")
    with open(agent.log, "ab") as log:
        agent.process = agent.spawn("env", "APP_ADDRESS=10.5.1.2",
                                    build(lab, "tests/system/membership/torture/member.c"),
                                    agent.state, stdin=subprocess.PIPE, stdout=log, stderr=log)
    os.write(agent.process.stdin.fileno(), b"1")

    def has_app_beside(address):
        return (advertised(daemon, agent) == {"10.5.1.2:5484", f"[{address}]:5484"}
                and [s["addrs"] for s in daemon.kith("services", "app")["services"]] == [["10.5.1.2"]])

    wait_for(lambda: has_app_beside("fd05::2"), BOUND_S, "the agent registers a service at its address")
    ip(agent, "addr add 10.5.0.100/24 dev v0", "addr add fd05::100/64 dev v0 nodad")
    wait_for(lambda: has_app_beside("fd05::100"), BOUND_S, "only the address without a service moves")


def a_path_that_opens_and_closes(lab):
    hub, server, agent = lab.hosts

    def usable():
        lines = re.findall(r"^usable(.*)\n", Path(agent.log).read_text(), re.M)
        return set(lines[-1].split()) if lines else None

    lab.admit(lab.hosts)
    lab.net.split(server, agent)
    lab.start([hub, server])
    server.kith("register", "web:80")
    hub.kith("wait", "service web>=1")
    with open(agent.log, "ab") as log:
        agent.process = agent.spawn(build(lab, "tests/support/nat_member.c"), agent.state,
                                    stdout=log, stderr=log)
    wait_for(lambda: hub.kith("wait", "service web>=2")["reached"] and usable() == {"h3"}, BOUND_S,
             "an agent that reads the services at each event lacks an unreachable instance")
    wait_for(lambda: any(m.get("reach") == "relayed" for m in server.kith("members")["members"]), BOUND_S,
             "the first greetings end")
    lab.net.heal()
    wait_for(lambda: usable() == {"h2", "h3"}, BOUND_S, "it gets an event when the path opens")
    lab.net.split(server, agent)
    wait_for(lambda: usable() == {"h3"}, BOUND_S, "and when the path closes")


if Path(BUILD, ".libs/libkith.so").exists():
    run(scene([late_seed_name], hosts=2, families="4", cluster=False),
        scene([a_floating_address], hosts=2, families="4", cluster=False),
        scene([forgotten_everywhere], hosts=3, families="4", cluster=False),
        scene([a_path_that_opens_and_closes], hosts=3, families="4", cluster=False,
              conf="[network]\nmesh = partial\n"),
        scene([a_subnet_to_listen_on], hosts=2, families="4", cluster=False),
        scene([ipv6_only], hosts=2, families="6", cluster=False))
skip_all("by design: no shared library was built")
