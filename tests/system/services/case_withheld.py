#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A registration outlasts an absent address or right, and a damaged file of services is reported."""

import subprocess
import sys
from pathlib import Path

import harness  # noqa: F401
from datacenter import ip, plug, problems, start, unplug
from lab import BOUND_S, KITH, KITHD, check, run, scene, wait_for

FLOATING = "10.77.9.9"
SERVER = "import socket, sys; s = socket.create_server(('', 1)); sys.stdin.read()"


def begin(lab, conf):
    peer, host = lab.hosts
    lab.admit(lab.hosts)
    host.conf += ".own"
    Path(host.conf).write_text(conf)
    start(peer)
    start(host)
    return peer, host


def do(host, *words):
    answer = host.kith(*words)
    assert answer["ok"], answer


def expect(lab, usable, withheld, claim):
    """The arguments list ids in order."""
    peer, host = lab.hosts

    def holds():
        return ([s["id"] for s in peer.kith("services").get("services", [])] == usable.split()
                and list(host.kith("services", "--all").get("withheld", {})) == withheld.split()
                and [p["message"].split()[0] for p in host.kith("status")["problems"]
                     if p["code"] == "service_withheld"] == withheld.split())
    wait_for(holds, BOUND_S, claim)


def late_address(lab):
    address = lab.hosts[1].address()
    _, host = begin(lab, f"[service.conf]\naddress = {address}\n")
    do(host, "register", "db", "--addr", address)
    do(host, "register", "gone", "--addr", address)
    do(host, "drain", "gone")  # the crash below loses its withdrawal, so peers list it for 30 s
    expect(lab, "conf db", "", "the services are published")
    host.stop()
    unplug(host)
    start(host)
    check("the status names the absent address", address in problems(host)["service_withheld"]["message"])
    do(host, "register", "db", "--addr", address, "--port", "2")
    do(host, "drain", "db")
    do(host, "deregister", "gone")
    do(host, "reload")
    check("a new registration there is refused", not host.kith("register", "x", "--addr", address)["ok"])
    host.kill()
    start(host)
    plug(host)
    expect(lab, "conf", "", "changes to withheld services outlast a crash")
    do(host, "undrain", "db")
    expect(lab, "conf db", "", "the stored service is back")
    host.move()
    expect(lab, "", "conf db", "a move withholds the services at the old address")


def floating_address(lab):
    _, host = begin(lab, f"[service.conf]\naddress = {FLOATING}\n")
    expect(lab, "", "conf", "a standby host starts")
    checker = host.spawn(KITHD, "--check", "-c", host.conf, "--state", host.state,
                         stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    output = checker.communicate(timeout=BOUND_S)[0]
    check("its configuration passes with a warning", checker.returncode == 0 and FLOATING in output, output)
    ip(host, f"addr add {FLOATING}/16 dev kith0")
    do(host, "register", "db", "--addr", FLOATING)
    with host.spawn(KITH, "-s", host.socket, "run", "--service", "job:1", "--addr", FLOATING, "--",
                    sys.executable, "-c", SERVER, stdin=subprocess.PIPE):
        expect(lab, "conf db job", "", "an address beside the first publishes its services")
        ip(host, f"addr del {FLOATING}/16 dev kith0")
        expect(lab, "", "conf db job", "they go with the address")
        host.kill()
        start(host)
        expect(lab, "", "conf db job", "they wait across a crash")
        ip(host, f"addr add {FLOATING}/16 dev kith0")
        expect(lab, "conf db job", "", "they return with the address")
    check("the log has both changes",
          all(f"service.{word} id=db" in host.log_tail(1000) for word in ("withheld", "resumed")))


def changing_rights(lab):
    peer, host = begin(lab, "[service.conf]\nport = 1\n")

    def renew(*flags):
        do(peer, "renew", host.name, "-a", lab.authority, *flags)

    expect(lab, "conf", "", "the host has joined")
    renew("--external")
    do(host, "register", "far", "--addr", FLOATING)
    renew("--only-service", "far")
    expect(lab, "far", "conf", "a narrower certificate withholds a name")
    check("the status has the reason", "certificate" in problems(host)["service_withheld"]["message"])
    renew("--no-external")
    host.stop()
    start(host)
    expect(lab, "", "conf far", "kithd starts without either right")
    renew("--service", "conf", "--external")
    expect(lab, "conf far", "", "both services return with the rights")


def damaged_file(lab):
    _, host = begin(lab, "")
    file, aside = Path(host.state, "services"), Path(host.state, "services.damaged")
    check("a first start reports no loss", "services_lost" not in problems(host))
    for damage, length in ("truncated", -1), ("empty", 0), ("missing", 0):
        do(host, "drain")
        do(host, "register", "db")
        host.stop()
        rest = file.read_bytes()[:length]
        file.write_bytes(rest)
        if damage == "missing":
            file.unlink()
        start(host)
        do(host, "register", "other")
        host.kill()
        start(host)
        found = problems(host)
        check(f"{damage}: reported after a crash", str(aside) in found["services_lost"]["hint"], found)
        check("the bytes are set aside", aside.read_bytes() == rest)
        check("the readable part applies", ("host_drained" in found) == (damage == "truncated"))
        aside.unlink()
        check("removing the copy ends the problem", "services_lost" not in problems(host))


run(*(scene([story], hosts=2, cluster=False, families="4")
      for story in (late_address, floating_address, changing_rights, damaged_file)))
