# SPDX-License-Identifier: ISC
"""The measurements of compare_serf.py, and the order in which they run.

A measurement takes a cluster and the options, and yields (row, unit, value) for each run.
"""

import collections
import math
import random
import signal
import socket
import statistics
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from compare_cluster import Meter, branches, homes, loopback, names, switched
from compare_programs import PROGRAMS, USUAL, query, tags

SETTLE_S = 8  # for the gossip of a new cluster to end
TAG_WINDOW_S = 4
OUTAGE_S = 2
HUBS_REST_S = 120


def at_random_moment(cluster):
    """Waits until the cluster is whole, then for a random part of a probe interval.

    A host that was restarted gets no time to settle.
    """
    is_running = all(host.process is not None for host in cluster.hosts)
    if not is_running or cluster.wait(cluster.is_whole, time.monotonic(), 30) == math.inf:
        cluster.form()
        cluster.sleep(SETTLE_S)
    cluster.sleep(random.random())


def traffic(cluster, seconds):
    meter = Meter(cluster)
    cluster.sleep(seconds)
    return meter.bytes_per_s()


def victims_in_turn(cluster, count, runs):
    """Spares the seed, and repeats a victim as rarely as possible: kith quarantines a flapping host."""
    order = random.sample(cluster.hosts[1:], len(cluster.hosts) - 1)
    return [[order[(run * count + i) % len(order)] for i in range(count)] for run in range(runs)]


def memory(cluster, when):
    for label, prefix in (("private", "Private_"), ("resident", "Rss")):
        yield f"{when}: {label} memory", "MB", statistics.mean(h.memory_mb(prefix) for h in cluster.hosts)


def slowest_query(cluster, stop):
    """Asks the seed and a random host in turn for their status."""
    slowest_s = 0
    while True:
        for host in (cluster.hosts[0], random.choice(cluster.hosts)):
            since = time.monotonic()
            try:
                query(cluster.program, host, *cluster.program.status)
            except (FileNotFoundError, ConnectionRefusedError):
                continue  # it does not listen yet
            except socket.timeout:
                return math.inf
            slowest_s = max(slowest_s, time.monotonic() - since)
        if stop.wait(0.2):
            return slowest_s


def start(cluster, options):
    """all hosts start at once through one seed"""
    spent_s = 0
    for _ in range(options.starts):
        cluster.start_seed_alone()
        stop, since = threading.Event(), cluster.start(cluster.hosts[1:])
        with ThreadPoolExecutor() as pool:
            slowest = pool.submit(slowest_query, cluster, stop)
            try:
                took_s = cluster.wait(cluster.is_whole, since)
            finally:
                stop.set()
            yield "start at once: all see all", "s", took_s
            while not slowest.done():
                cluster.sleep(0.1)
        yield "start at once: slowest local query", "s", slowest.result()
        spent_s += took_s
        if spent_s > options.bound / 4:
            return


def overload(cluster, options):
    """the same in a larger cluster, and the traffic and memory afterwards"""
    yield from start(cluster, options)
    cluster.sleep(30)
    yield "30 s after that: traffic", "B/s", traffic(cluster, 5)
    yield from memory(cluster, "30 s after that")


def rest(cluster, _):
    """traffic, CPU and memory of an idle cluster"""
    at_random_moment(cluster)
    cluster.sleep(20)
    cpu_s = statistics.mean(host.cpu_s() for host in cluster.hosts)
    yield "at rest: traffic", "B/s", traffic(cluster, 60)
    yield "at rest: CPU", "ms/s", (statistics.mean(h.cpu_s() for h in cluster.hosts) - cpu_s) * 1000 / 60
    yield from memory(cluster, "at rest")


def tag(cluster, options):
    """one host changes a tag"""
    at_random_moment(cluster)
    cluster.sleep(10)
    rest_bytes_per_s = traffic(cluster, 30)  # Serf's shortest period of synchronisation
    yield "at rest: traffic", "B/s", rest_bytes_per_s
    query_bytes = cluster.program.query_bytes / len(cluster.hosts)
    for run, (owner,) in enumerate(victims_in_turn(cluster, 1, options.runs)):
        cluster.sleep(random.random())
        for host in cluster.hosts:
            host.updated.clear()
        name = owner.updated = names([owner])
        with ThreadPoolExecutor() as pool:  # Serf replies only after its broadcast
            meter = Meter(cluster)
            reply = pool.submit(query, cluster.program, owner, "tags", {"Tags": {"run": str(run)}})
            took_s = cluster.wait(lambda: all(name <= h.updated for h in cluster.hosts), meter.since)
        reply.result()
        cluster.sleep(meter.since + TAG_WINDOW_S - time.monotonic())
        yield "tag change: known to all", "s", took_s
        yield "tag change: extra traffic", "B", meter.bytes_above(rest_bytes_per_s) - query_bytes


def detection(cluster, options, label, fault, count=1):
    for victims in victims_in_turn(cluster, count, options.runs):
        at_random_moment(cluster)
        since = time.monotonic()
        fault(victims)
        took_s = cluster.wait(cluster.have_lost(victims), since)
        yield f"{label}: detected by all", "s", took_s
        cluster.restart(victims)
        if took_s == math.inf:
            return


def kill(cluster, options):
    """one daemon is killed"""
    return detection(cluster, options, "killed daemon", cluster.kill)


def tenth(cluster, options):
    """a tenth of the daemons is killed at once"""
    return detection(cluster, options, "a tenth killed", cluster.kill, math.ceil(len(cluster.hosts) / 10))


def cut(cluster, options):
    """one host goes silent"""
    return detection(cluster, options, "dead or cut host", cluster.net.cut)


def outage(cluster, options):
    """one daemon is killed while another host has no network for 2 s"""
    for victim, absent in victims_in_turn(cluster, 2, math.ceil(options.runs / 2)):
        at_random_moment(cluster)
        cluster.net.cut([absent])
        since, times_s = time.monotonic(), {}
        cluster.kill([victim])
        name, others = victim.name.encode(), [h for h in cluster.hosts if h not in (victim, absent)]

        def note_times():
            for label, hosts in (("the others", others), ("that host", [absent])):
                if not any(name in host.up for host in hosts):
                    times_s.setdefault(label, time.monotonic() - since)
            return len(times_s) == 2

        cluster.wait(lambda: note_times() and False, since, OUTAGE_S)
        cluster.net.heal()
        cluster.wait(note_times, since)
        for label in ("the others", "that host"):
            yield f"killed during an outage of another: {label}", "s", times_s.get(label, math.inf)
        cluster.restart([victim])


def split(cluster):
    """Cuts the cluster into halves; returns the seconds until each considers the other failed."""
    one, other = cluster.hosts[::2], cluster.hosts[1::2]
    conditions, since = (cluster.have_lost(one), cluster.have_lost(other)), time.monotonic()
    cluster.net.split(one, other)
    return cluster.wait(lambda: all(holds() for holds in conditions), since)


def mend(cluster):
    since = time.monotonic()
    cluster.net.heal()
    return cluster.wait(cluster.is_whole, since)


def new_clusters(cluster, runs):
    """Each partition gets its own cluster, so that flap damping plays no part."""
    for run in range(runs):
        cluster.kill(cluster.hosts)
        at_random_moment(cluster)
        yield run


def halves(cluster, options):
    """the cluster is cut into halves"""
    for _ in new_clusters(cluster, options.runs):
        yield "halves: detected by all", "s", split(cluster)


def recovery(cluster, options):
    """halves reunite after a minute (half the runs)"""
    for _ in new_clusters(cluster, math.ceil(options.runs / 2)):
        cluster.sleep(60 - split(cluster))
        yield "halves reunite after a minute: all see all", "s", mend(cluster)


def heal(cluster, options):
    """all traffic from the end of a split until 5 s after all see all (half the runs)"""
    for _ in new_clusters(cluster, math.ceil(options.runs / 2)):
        if split(cluster) == math.inf:
            raise RuntimeError("the halves did not declare each other failed")
        cluster.sleep(5 + random.random())
        meter, took_s = Meter(cluster), mend(cluster)
        cluster.sleep(5)
        yield "halves reunite: traffic", "B", took_s if took_s == math.inf else meter.bytes_above(0)


def stop_a_quarter(cluster, seconds):
    cluster.signal(cluster.hosts[1::4], signal.SIGSTOP)
    cluster.sleep(seconds)
    cluster.signal(cluster.hosts[1::4], signal.SIGCONT)
    cluster.sleep(3.5 + random.random())


def stall(cluster, options):
    """a quarter of the daemons stops for 12 s and runs for 4 s, repeatedly"""
    at_random_moment(cluster)
    for _ in range(options.runs):
        meter = Meter(cluster)
        stop_a_quarter(cluster, 12)
        yield "a quarter stops 12 s, repeatedly: traffic", "B/s", meter.bytes_per_s()


def pause(cluster, _):
    """a quarter of the daemons stops for 4 s, five times"""
    at_random_moment(cluster)
    meter = Meter(cluster)
    for _ in range(5):
        stop_a_quarter(cluster, 4)
    cluster.sleep(10)
    yield "a quarter stops 4 s, 5 times: false failures", "", meter.failures()


def loss(cluster, _):
    """a new cluster loses 30 % of its packets for a minute"""
    for _ in new_clusters(cluster, 1):
        cluster.net.loss(30)
        meter = Meter(cluster)
        yield "30 % loss for a minute: traffic", "B/s", traffic(cluster, 60)
        yield "30 % loss for a minute: false failures", "", meter.failures()
        cluster.net.heal()


def hubs_at_rest(cluster):
    hosts, meter, shares = cluster.hosts, Meter(cluster), []
    before = {host: host.sent_bytes() for host in hosts}
    for _ in range(HUBS_REST_S):
        cluster.sleep(1)
        shares.append(statistics.mean(len(host.up) - 1 for host in hosts) / (len(hosts) - 1))
    yield f"false failures in {HUBS_REST_S} s", "", meter.failures()
    yield "members listed as alive", "%", 100 * statistics.mean(shares)
    for label, group in ("a hub", hosts[:2]), ("another host", hosts[2:]):
        sent = statistics.mean(host.sent_bytes() - before[host] for host in group)
        yield f"traffic of {label}", "B/s", sent / (time.monotonic() - meter.since)


def polled_tag_change(cluster, owner):
    """Asks the hosts, because a log shows no update of a member that is considered failed."""
    change, waiting, since = {"changed": "yes"}, list(cluster.hosts), time.monotonic()

    def is_known():
        while waiting and tags(cluster.program, waiting[-1], owner.name) == change:
            waiting.pop()
        return not waiting

    with ThreadPoolExecutor() as pool:
        reply = pool.submit(query, cluster.program, owner, "tags", {"Tags": change})
        while not is_known() and time.monotonic() - since < cluster.bound_s:
            cluster.sleep(max(0.01, (time.monotonic() - since) / 50))
        took_s = math.inf if waiting else time.monotonic() - since
    reply.result()
    return took_s


def with_hubs(cluster, options):
    """Does not wait for a whole cluster, which Serf may never have here."""
    cluster.start_seed_alone()
    for host in cluster.hosts[1:]:
        cluster.start([host])
        cluster.sleep(0.2)
    cluster.sleep(30)
    yield from hubs_at_rest(cluster)
    chosen = cluster.hosts[2:][:math.ceil(options.runs / 2)]
    for owner in chosen:
        cluster.sleep(TAG_WINDOW_S + random.random())
        yield "tag change known to all", "s", polled_tag_change(cluster, owner)
    for victim in chosen:
        cluster.sleep(TAG_WINDOW_S + random.random())
        # A host that already lists the victim as failed has nothing to detect.
        if all(names([victim]) <= hub.up for hub in cluster.hosts[:2]):
            since = time.monotonic()
            cluster.kill([victim])
            yield "killed daemon detected by all", "s", cluster.wait(cluster.have_lost([victim]), since)
            cluster.start([victim])


def laptops(cluster, options):
    """two hubs; every other host is behind a NAT of its own (half the runs)"""
    return ((f"laptops: {row}", unit, value) for row, unit, value in with_hubs(cluster, options))


def star(cluster, options):
    """two hubs; every other host reaches only them (half the runs)"""
    return ((f"star: {row}", unit, value) for row, unit, value in with_hubs(cluster, options))


# A scene's measurements share one cluster of each program.
Scene = collections.namedtuple("Scene", "network hosts measurements programs", defaults=[tuple(PROGRAMS)])
# Stages run in turn. All clusters of a parallel stage run at once: they mostly wait.
Stage = collections.namedtuple("Stage", "is_parallel scenes")

STAGES = [
    Stage(True, [Scene(switched, 32, [kill, cut]),
                 Scene(switched, 32, [rest, pause, loss]),
                 Scene(switched, 32, [halves]),
                 Scene(switched, 32, [recovery]),
                 Scene(switched, 24, [heal]),
                 Scene(switched, 64, [stall])]),
    Stage(True, [Scene(switched, 60, [outage])]),
    Stage(True, [Scene(homes, 12, [laptops], USUAL),
                 Scene(branches, 32, [star], USUAL)]),
    Stage(True, [Scene(loopback, 25, [tag]),
                 Scene(loopback, 150, [tag, kill, tenth])]),
    Stage(False, [Scene(loopback, 32, [start]),
                  Scene(loopback, 150, [start]),
                  Scene(loopback, 250, [overload]),
                  Scene(loopback, 500, [overload], ["kith"])]),
]
