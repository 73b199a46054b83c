#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""contrib/examples/member.c with its default address, on networks of one address family."""

import os
import shlex
import subprocess
from pathlib import Path

from datacenter import SEED_NAME, NameServer, add_other_cards, advertised, start
from lab import BOUND_S, BUILD, run, scene, wait_for

SOURCE = Path(__file__).resolve().parents[2]


def start_member(lab, host):
    program, libs = Path(lab.directory.name, "member"), Path(BUILD, ".libs").resolve()
    sanitizer = [f"-fsanitize={name}" for name in os.environ.get("SANITIZER", "").split()]
    subprocess.run([*shlex.split(os.environ.get("CC") or "cc"), *sanitizer, f"-I{SOURCE}/include",
                    SOURCE / "contrib/examples/member.c", "-o", program, f"-L{libs}", "-lkith",
                    f"-Wl,-rpath,{libs}"], check=True)
    with open(host.log, "ab") as log:
        host.process = host.spawn(*host.wrapper, program, f"{host.state}/cluster.join", host.state,
                                  stdout=log, stderr=log)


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


if Path(BUILD, ".libs/libkith.so").exists():
    run(scene([late_seed_name], hosts=2, families="4", cluster=False),
        scene([ipv6_only], hosts=2, families="6", cluster=False))
print("1..0 # SKIP by design: no shared library was built")
