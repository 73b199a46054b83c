# SPDX-License-Identifier: ISC
"""The rows of compare_consul.py for a thin link between two sites, and for slow networks."""

import collections
import functools
import shutil
import time

from lab import Lab
from sites import HOLD_S, Cluster, Link, Watch, outage, register

LOSS_PER_CENT = 80
DEPLOYED = 10  # services of each host
EVENTS, EVENT_BYTES = 5, 256  # of each host
REBOOT_S = 10
ADAPT_S = 20  # answers may change for this long after all round trips have grown
ANSWER_GAP_S = 0.05

# ---- a thin link: a trigger ends when its function returns


def deploy(cluster):
    names = [f"app{i}" for i in range(DEPLOYED)]

    def register_all(host):
        for name in names:
            register(host, name)

    cluster.services = cluster.services + names
    cluster.on_all(register_all)


def events(cluster):
    def send(host):
        for i in range(EVENTS):
            cluster.program.send_event(host, f"{host.name} {i}".ljust(EVENT_BYTES, "x"))

    cluster.on_all(send)


def reboot(cluster):
    cluster.lab.net.loss(100)  # the site's router has no power either
    for host in cluster.far:
        host.kill()
    time.sleep(REBOOT_S)
    cluster.lab.net.heal()
    cluster.start(cluster.far)


def start(cluster):
    """Replaces the cluster that gave the traffic at rest with a new one."""
    for host in cluster.instances:
        host.process.kill()
    for host in cluster.instances:
        host.end()
        shutil.rmtree(host.state)
    cluster.program.prepare(cluster)
    cluster.start(cluster.instances)


class Thin(collections.namedtuple("Thin", "title trigger hosts mbit", defaults=(24, 1))):
    def measure(self, lab, program, options):
        cluster = Cluster(lab, program, has_zones=not options.no_zones)
        lab.net.shape(self.mbit)
        with Watch(cluster) as watch:
            return watch.measure(self.trigger, options.bound)


# ---- a slow network


def count_changes(cluster, askers, seconds):
    """Returns the most changes that one host's answer had."""
    answers, changes, until = {}, collections.Counter(), time.monotonic() + seconds
    while time.monotonic() < until:
        for host in askers:
            answer = cluster.resolve(host, "web")
            if answer is not None:
                changes[host] += answers.get(host, answer) != answer
                answers[host] = answer
        time.sleep(ANSWER_GAP_S)
    if len(answers) < len(askers):
        raise RuntimeError("a host answered no query")
    return max(changes.values())


class Slow(collections.namedtuple("Slow", "title round_trip_ms profile hosts is_one_host",
                                  defaults=("lan", 60, False))):
    def measure(self, lab, program, options):
        cluster = Cluster(lab, program, has_zones=False,
                          conf=f"[chaos]\nallow = yes\n[timing]\nprofile = {self.profile}\n")
        slow = cluster.judged[-1:] if self.is_one_host else lab.hosts
        askers = cluster.judged[:-1] if self.is_one_host else cluster.judged
        delay_ms = self.round_trip_ms // (2 if self.is_one_host else 4)  # a host delays both directions

        def failures():
            return sum(host.stats("node.members_failed") for host in cluster.judged)

        failures_before, began, before = failures(), time.monotonic(), lab.net.counts("sent")
        for host in slow:
            if "error" in (answer := host.kith("chaos", "delay", f"{delay_ms}ms", "--for", "1h")):
                raise RuntimeError(f"{host.name} refused the delay: {answer}")
        time.sleep(0 if self.is_one_host else ADAPT_S)
        changes = count_changes(cluster, askers, options.length)
        after, seconds = lab.net.counts("sent"), time.monotonic() - began
        rates = [(after[host.index] - before[host.index]) / seconds for host in cluster.judged]
        return {"failures": failures() - failures_before, "sent": round(sum(rates) / len(rates)),
                "most_sent": round(max(rates)), "changes": changes}


THIN = {
    "outage": Thin("the link is out for 3 s", outage),
    "outage-long": Thin("the link is out for 30 s", functools.partial(outage, seconds=30)),
    "loss": Thin(f"the link loses {LOSS_PER_CENT} % for 10 s",
                 functools.partial(outage, seconds=10, per_cent=LOSS_PER_CENT)),
    "deploy": Thin(f"each host registers {DEPLOYED} services", deploy),
    "events": Thin(f"each host sends {EVENTS} events of {EVENT_BYTES} bytes", events),
    "reboot": Thin(f"one site has no power for {REBOOT_S} s", reboot),
    "start": Thin("the whole cluster starts", start),
    "outage-60": Thin("60 hosts: 10 Mbit/s is out for 3 s", outage, hosts=60, mbit=10),
}
SLOW = {
    "rtt-1s": Slow("60 hosts: round trips of 1 s", 1000),
    "rtt-2s": Slow("60 hosts: round trips of 2 s", 2000),
    "rtt-4s": Slow("60 hosts: round trips of 4 s, profile wan", 4000, profile="wan"),
    "slow-host": Slow("one of 12 hosts is behind 600 ms", 600, hosts=12, is_one_host=True),
}
ROWS = {**THIN, **SLOW}
TABLES = (("rest", "bytes/s on the link at rest", 0),
          ("offered", f"bytes offered, until {HOLD_S} s after the trigger", 0),
          ("old_offered", "bytes that the old hosts offered besides", 0),
          ("quiet_s", "seconds until traffic is under twice the rest", 1),
          ("complete_s", "seconds until every answer is complete", 1),
          ("failures", "false failures, summed over the hosts", 0),
          ("sent", "bytes/s that the average host sends", 0),
          ("most_sent", "bytes/s that the busiest host sends", 0),
          ("changes", "most changes of one host's answer", 0))


def measure(row, program, options):
    with Lab(hosts=ROWS[row].hosts, families="4", cluster=False, network=Link) as lab:
        results = ROWS[row].measure(lab, program, options)
        if fallen := lab.casualties():
            raise RuntimeError("; ".join(fallen))
        return results
