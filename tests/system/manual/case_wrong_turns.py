#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""The wrong turns of kith-troubleshooting(7): each ends in a sentence that names the cause."""

import glob
import os
import socket
import subprocess
import time

import harness  # noqa: F401
from lab import BUILD, KITHD, check, run, say, scene, skip, wait_for


def tells(host, *sentences):
    """Whether kith status says all that."""
    status = host.kith("status")
    said = status.get("message", "") + " ".join(p["message"] for p in status.get("problems", []))
    return all(sentence in said for sentence in sentences)


def refused_start(host, claim, status, sentence, *options):
    """A kithd that has to end at once."""
    ended = subprocess.run(
        ["nsenter", f"--net={host.namespace}", "--", KITHD, "-c", host.conf, "--state", host.state,
         "--socket", host.socket + ".second", *options],
        stdin=subprocess.DEVNULL, text=True, capture_output=True, check=False, timeout=60)
    check(claim, ended.returncode == status and sentence in ended.stderr,
          f"exit {ended.returncode}: {ended.stderr}")


def closed_port(lab):
    a, b = lab.hosts[:2]
    lab.admit([a, b])
    b.start()
    wait_for(lambda: tells(b, a.seed("4"), "refused"), 60,
             "the first host's daemon is not up: its address is named, and that it refuses")
    a.start()
    wait_for(lambda: b.kith("status")["state"] == "healthy", 60, "it comes up: all is well")


def second_daemon(lab):
    refused_start(lab.hosts[0], "a second daemon is told of the first", 75, "in use by")


def nothing_installed(lab):
    refused_start(lab.hosts[3], "a host that was not admitted is told how", 78, "kith join FILE")


def wrong_key(lab):
    a, c, d = lab.hosts[0], lab.hosts[2], lab.hosts[3]
    lab.admit([c, d], seeds=[a.seed("4")], name="other")
    d.start()
    wait_for(lambda: tells(d, a.seed("4"), "another cluster key"), 60,
             "who has another cluster's key is told so")
    wait_for(lambda: tells(a, f"packets from {d.address('4')} use an unknown cluster key"), 60,
             "and so is the host that it asks")
    d.stop()


def blocked_udp(lab):
    a, b = lab.hosts[:2]
    lab.net.block_udp()
    for host in (a, b):
        wait_for(lambda h=host: tells(h, "answered over TCP but not UDP"), 120,
                 f"{host.name} tells that UDP is blocked")
    check("nobody is called failed", lab.stats("node.members_failed") == 0)
    lab.net.heal()
    for host in (a, b):
        wait_for(lambda h=host: h.kith("status")["state"] == "healthy", 60,
                 f"{host.name} is well again")


def start_with_clock(host, behind_s):
    """kithd runs with the wall clock of libfaketime; the others, and all durations, are true."""
    library = glob.glob("/usr/lib/*/faketime/libfaketime.so.1")
    if library:
        host.start(environment={
            "LD_PRELOAD": library[0], "FAKETIME": f"-{behind_s}", "FAKETIME_DONT_FAKE_MONOTONIC": "1",
            # The library before the sanitizer's, if there is one: it calls nothing of it.
            "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"})
    return bool(library)


def stop_with_clock(host):
    pid = host.process.pid
    host.stop()
    for name in (f"faketime_shm_{pid}", f"sem.faketime_sem_{pid}"):  # it leaves them behind
        if os.path.exists("/dev/shm/" + name):
            os.unlink("/dev/shm/" + name)


def wrong_clock(lab):
    last, failures = lab.hosts[-1], lab.failures(besides=lab.hosts[-1])
    last.stop()
    if not start_with_clock(last, 3600):
        skip("a clock that is an hour behind", "libfaketime is missing (Debian: libfaketime)")
        return
    wait_for(lambda: tells(last, "this host's clock is 1 h behind the median of 2 members"), 60,
             "whose clock is an hour behind is told so")
    lab.wait_all(30, "it is seen by all, and sees all")
    for host in lab.hosts[:-1]:
        wait_for(lambda h=host: h.kith("status")["state"] == "healthy", 60, f"{host.name} is well")
    stop_with_clock(last)
    last.start()
    wait_for(lambda: last.kith("status").get("state") == "healthy", 60,
             "with the true clock it is well again")
    check("nobody was called failed", lab.failures(besides=last) == failures)


def no_clock(lab):
    """A board without a battery boots in 1970. The kernel here may be one that vouches for its clock, and
    that counts then."""
    last = lab.hosts[-1]
    lab.wait_kept()
    last.stop()
    if not start_with_clock(last, int(time.time()) - 60):
        skip("a clock of 1970", "libfaketime is missing (Debian: libfaketime)")
        return
    missing = lab.unknown_at_start(last)
    check("who starts in 1970 answers with all that it knew", not missing, missing)
    if wait_for(lambda: tells(last, "this host's clock is ", "behind the median of 2 members"), 30,
                "and is told of its clock") is None:
        say(f"    but: {last.kith('status')}\n{last.log_tail()}")
    if "clock.untrusted" in last.log_tail(1000):
        lab.wait_all(30, "it is seen by all, and sees all")
    else:
        skip("in 1970 it is seen by all", "by design: kithd trusts a synchronised kernel clock")
    stop_with_clock(last)
    last.start()
    lab.wait_all(60, "with the true clock it is back")


def full_table(lab):
    a, b, c = lab.hosts
    lab.admit(lab.hosts)
    for host in (a, b):
        host.start("-o", "limits.max-members=2")
    for host in (a, b):
        wait_for(lambda h=host: tells(h, "table is full: 2 members, limits.max-members = 2"), 60,
                 f"{host.name} tells that its member table is full")
    c.start()
    wait_for(lambda: tells(c, a.seed("4"), "its member table is full"), 60,
             "whom it has no room for is told so")
    wait_for(lambda: tells(a, f"packets from {c.address('4')} come from a host that cannot join: "
                           "the member table is full"), 60, "and the host itself names who asked")
    asked = c.kith("join", a.seed("4"))
    check("kith join says it as well", asked["seeds"][0]["result"] == "full", asked)
    for host in (a, b):
        host.stop()
    lab.start(lab.hosts)
    lab.wait_all(60, "with room for it, it is in")


def dead_name_server(lab):
    """kith-check is asked for a name that nobody resolves, and when it has given that up for an address."""
    host = lab.hosts[0]
    resolv_conf = os.path.join(host.state, "resolv.conf")
    with open(resolv_conf, "w", encoding="utf-8") as file:
        file.write("nameserver 10.77.200.200\noptions timeout:30 attempts:1\n")
    ours, its = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    helper = host.spawn("unshare", "--mount", "sh", "-c", 'mount --bind "$1" /etc/resolv.conf && exec "$2"', "-",
                        resolv_conf, os.path.join(BUILD, "kith-check"), stdin=its)
    its.close()
    ours.settimeout(20)
    answers = []
    try:
        for url in ("http://name.example/", "http://127.0.0.1:1/"):
            for _ in range(20):  # a run that kith-check skips has no result
                ours.send(f"{len(answers)} 300 0 GET {url}\n".encode())
                if "fell behind" not in (answer := ours.recv(5000).decode()):
                    break
            answers.append(answer)
    except socket.timeout:
        pass
    check("a name server that is silent keeps no other check waiting",
          len(answers) == 2 and "Resolving" in answers[0] and "connect" in answers[1], answers)
    ours.close()
    helper.kill()
    helper.wait()


run(scene([closed_port, second_daemon, nothing_installed, wrong_key, blocked_udp], hosts=4,
          families="4", cluster=False),
    scene([full_table], hosts=3, families="4", cluster=False),
    scene([wrong_clock, no_clock, dead_name_server], hosts=3, families="4"))
