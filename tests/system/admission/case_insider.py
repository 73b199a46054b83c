#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A member with a good certificate, written in Python (insider.py), lies in every way that it can: of six hosts
the five honest ones count it, log it, and go on seeing each other alive."""

import os
import subprocess
import sys
import time

import harness  # noqa: F401
from lab import KITH, Unavailable, check, run, say, scene, wait_for

WAYS = (  # a way, what it makes every honest host count, and what that comes to
    ("suspect", ("node.refutations",), "it suspects everybody: each refutes"),
    ("replay", ("drops.replay",), "it sends datagrams again: they are dropped"),
    ("offer", ("drops.record_right",), "it offers what its certificate does not allow: that is not taken"),
    ("flood", ("drops.rate", "drops.record_quota"), "it floods: what is over its rate is dropped"),
    ("forge", ("drops.record_signature",), "it signs for others: that does not count"),
)


def python():
    """The first Python that has the primitives."""
    for program in (sys.executable, "/usr/bin/python3"):
        for module in ("nacl.bindings", "cryptography"):
            if not subprocess.run([program, "-c", "import " + module], capture_output=True,
                                  check=False).returncode:
                return program
    raise Unavailable("wants python3-nacl or python3-cryptography")


class Insider:
    def __init__(self, lab, host, seed):
        path = os.path.join(lab.directory.name, "insider")
        admitted = subprocess.run([KITH, "admit", host.name, "--service", "web", "--authority", lab.authority],
                                  check=True, text=True, capture_output=True).stdout
        with open(path, "w", encoding="ascii") as file:
            file.write(admitted)
        with open(host.log, "wb") as log:
            # pylint: disable=consider-using-with
            self.process = subprocess.Popen(
                ["nsenter", f"--net={host.namespace}", "--", python(), "-B",
                 os.path.join(os.path.dirname(__file__), "../../support/insider.py"), path, host.seed(), seed.seed()],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True)
        self.said = self.process.stdout.readline().strip()

    def goes(self, way):
        """The number of datagrams that it sent on the way before."""
        print(way, file=self.process.stdin, flush=True)
        return int(self.process.stdout.readline())

    def end(self):
        self.process.stdin.close()
        self.process.wait()


def all_alive(lab, names):
    return all(view.get(name, {}).get("state") == "alive" for view in lab.views().values() for name in names)


def wait_counted(hosts, counters, act, claim):
    """Claims that after the act one of these counters rises at each of them."""
    before = {h: h.stats(*counters) for h in hosts}
    act()
    wait_for(lambda: all(h.stats(*counters) > n for h, n in before.items()), 60, claim)


def lies(lab):
    *honest, host = lab.hosts
    lab.admit(honest)
    lab.start(honest)
    lab.wait_all(60, "five hosts are a cluster")
    insider = Insider(lab, host, honest[0])
    everybody = [h.name for h in lab.hosts]
    wait_for(lambda: all_alive(lab, everybody), 60, f"one in Python is a member too: it {insider.said}")
    for way, counters, claim in WAYS:
        wait_counted(honest, counters, lambda: insider.goes(way), claim)  # pylint: disable=cell-var-from-loop
        time.sleep(2)  # of work; nothing is claimed of it
        say(f"    {insider.goes('rest')} datagrams")
    lab.wait_rounds(10, 60, "all go on probing each other")
    told = {s["name"] for h in honest for s in h.kith("services")["services"]}
    check("what it may offer is listed, and what it may not is not", told == {"web"}, told)
    check("its forgeries are logged", all(" packets.dropped " in h.log_tail(100000) for h in honest))
    convicted = lab.convicted(besides=host)
    check("no honest host was ever held failed", not convicted, convicted)
    check("and all see all", all_alive(lab, [h.name for h in honest]), lab.views())
    insider.end()
    lab.wait_seen(host, "failed", 60, "when it is gone that is found out")


run(scene([lies], hosts=6, families="4", cluster=False))
