#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""The scorecard's cells sites/outage and sites/offices with real daemons, in turns with $KITHD_OLD.

The checks are about states. Times, suspicions and bytes are printed, with their medians at the end.
`long_sites.py control` deploys without a rate limit, to tell a slow machine from a full uplink.

    LAB_RUNS      runs of each story with each release, each in a new cluster (1)
    LAB_REST_S    seconds between shaping the uplinks and the event (20; the simulator waits 60)
"""

import collections
import concurrent.futures
import functools
import json
import os
import pathlib
import statistics
import sys
import threading
import time

import harness  # noqa: F401
from lab import BOUND_S, check, run, say, scene, wait_for
from sites import REST_S, Cluster, Kith, counters, deregister, offices, register, send_at_once

RUNS = int(os.environ.get("LAB_RUNS", "1"))
REST_S = int(os.environ.get("LAB_REST_S", REST_S))
CUT_S, DEREGISTER_AT_S, CHURN_GAP_S = 30, 5, 0.5
SAMPLE_GAP_S, STEADY_S = 0.05, 5  # answers must stay right for STEADY_S
INSTANCES, TAG_BYTES, MEASURED_S = 240, 48, 30

results = collections.defaultdict(list)


def note(title, **values):
    """Prints the results of a run, and after the last run their medians and worst cases."""
    results[title].append(values)
    say(f"{title}: " + ", ".join(f"{name} {value:.4g}" for name, value in values.items()))
    if len(results[title]) == RUNS > 1:
        for name in values:
            column = [row[name] for row in results[title]]
            say(f"    {name}: median {statistics.median(column):.4g}, worst {max(column):.4g}, n = {RUNS}")


def all_are_alive(lab):
    return all(len(Kith.alive(host)) == len(lab.hosts) for host in lab.hosts)


# ---- an outage under steady churn


def churn(hosts, stopped):
    """Changes an unrelated service on each host in turn. Returns the changes a second."""
    began, step = time.monotonic(), 0
    while not stopped.wait(max(0, began + (step + 1) * CHURN_GAP_S - time.monotonic())):
        step += 1
        register(hosts[step % len(hosts)], "job", port=step)
    return step / (time.monotonic() - began)


def watch_answers(cluster, service, wanted):
    """Asks every host until all answers stay right. Returns whether they do, and the times.

    last_stale_s      until the last answer that named another instance
    longest_stale_s   the longest that one host named one such instance: the scorecard's "named"
    last_missing_s    until the last answer that lacked a wanted instance
    """
    began, stale, last_stale, last_missing = time.monotonic(), collections.Counter(), 0, 0
    asked = dict.fromkeys(cluster.instances, 0)
    while (now := time.monotonic() - began) < min(max(last_stale, last_missing) + STEADY_S, BOUND_S):
        for host, before in asked.items():
            named = cluster.resolve(host, service) or set()
            asked[host] = time.monotonic() - began
            for instance in named - wanted:
                stale[host, instance] += asked[host] - before
                last_stale = asked[host]
            if wanted - named:
                last_missing = asked[host]
        time.sleep(SAMPLE_GAP_S)
    return now < BOUND_S, {"last_stale_s": last_stale, "longest_stale_s": max(stale.values(), default=0),
                           "last_missing_s": last_missing}


def outage(lab, program):
    title, cluster = f"outage, {program}", Cluster(lab, program)
    cluster.on_all(lambda host: register(host, "api"))
    cluster.services = ["api"]
    lab.net.shape(mbit=0, delay_ms=50)
    time.sleep(REST_S)
    check(f"{title}: every host names all instances at first", cluster.is_complete())
    far, near = cluster.far, [host for host in lab.hosts if host not in cluster.far]
    gone, stopped = {site[1] for site in cluster.sites}, threading.Event()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        changes = pool.submit(churn, cluster.sites[0][2:6], stopped)
        try:
            lab.net.split(near, far)
            time.sleep(DEREGISTER_AT_S)
            for host in gone:
                deregister(host, "api")
            time.sleep(CUT_S - DEREGISTER_AT_S)
            check(f"{title}: during the cut, each side names only its own remaining instances",
                  all(cluster.resolve(host, "api") == set(side) - gone
                      for side in (near, far) for host in side))
            before = lab.net.offered()[-1][0]
            lab.net.heal()
            is_right, times = watch_answers(cluster, "api", set(lab.hosts) - gone)
        finally:
            stopped.set()
    check(f"{title}: afterwards, every host names exactly the remaining instances", is_right)
    note(title, **times, link_kb=(lab.net.offered()[-1][0] - before) / 1000,
         changes_per_s=changes.result())


# ---- a deployment to eight offices


def scheduled_s(host):
    """Returns how long the daemon has run, and how long it has waited for a processor."""
    words = pathlib.Path(f"/proc/{host.process.pid}/schedstat").read_text().split()
    return int(words[0]) / 1e9, int(words[1]) / 1e9


def growth(before, after):
    """Returns the differences of two tables, by column."""
    return zip(*([b - a for a, b in zip(*rows)] for rows in zip(before, after)))


def deploy(lab, program, mbit=1):
    title = f"deploy, {program}, " + (f"{mbit} Mbit/s" if mbit else "no rate limit")
    cluster = Cluster(lab, program)
    lab.net.shape(mbit, delay_ms=20)
    time.sleep(REST_S)
    cluster.services = [f"app{i}" for i in range(INSTANCES // len(lab.hosts))]
    services = [{"name": name, "port": 80, "tags": ["x" * TAG_BYTES]} for name in cluster.services]
    # One request for each host: separate registrations would wait for the disk, and spread the burst.
    request = json.dumps({"files": {"apps.json": json.dumps({"services": services})}})

    def sample():
        return (counters(lab.hosts, "suspicions_sent", "members_failed"), lab.net.offered(),
                [scheduled_s(host) for host in lab.hosts])

    before, began = sample(), time.monotonic()
    send_at_once(lab.hosts, "POST", "/kith/v1/import", request)
    registered_s = time.monotonic() - began
    wait_for(cluster.is_complete, BOUND_S, f"{title}: every host names all {INSTANCES} new instances")
    complete_s = time.monotonic() - began
    time.sleep(max(0, MEASURED_S - complete_s))
    after = sample()
    wait_for(lambda: all_are_alive(lab), BOUND_S, f"{title}: all members are alive")
    counted = after[0] - before[0]
    (offered, dropped, _), (ran, waited) = growth(before[1], after[1]), growth(before[2], after[2])
    note(title, suspicions=counted["suspicions_sent"], failures=counted["members_failed"],
         link_kb=statistics.median(offered) / 1000, busiest_link_kb=max(offered) / 1000,
         dropped_packets=sum(dropped), longest_queue_ms=max(wait for *_, wait in after[1]),
         registered_s=registered_s, complete_s=complete_s,
         processor_s=sum(ran), longest_processor_wait_s=max(waited))


def thin_deploy(lab, program):
    """Two processors spread the burst of 48 daemons over seconds, so 1 Mbit/s hardly limits it."""
    deploy(lab, program, mbit=0.5)


def control(lab, program):
    """Without the rate limit, a suspicion shows that the machine is too slow for the measurement."""
    deploy(lab, program, mbit=0)


EIGHT_OFFICES = offices(16, *[4] * 8)
STORIES = {outage: offices(8, 8, 8), deploy: EIGHT_OFFICES, thin_deploy: EIGHT_OFFICES}
if "control" in sys.argv:
    STORIES[control] = EIGHT_OFFICES

run(*(scene([functools.update_wrapper(functools.partial(story, program=program), story)], **options)
      for _ in range(RUNS) for story, options in STORIES.items() for program in ("old", "kith")))
