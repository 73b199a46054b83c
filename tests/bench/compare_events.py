#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Measures events and queries of Serf and of kith, on loopback, with default timings and encryption.

top_builddir=BUILD compare_events.py [HOSTS]     32 hosts by default; about five minutes
"""

import argparse
import select
import shutil
import statistics
import time

import harness  # noqa: F401
from agents import Cluster, Kith, Serf

EVENTS, QUERIES, BURST = 100, 5, 1000
EVENT_GAP_S = 0.25
GIVE_UP_S = 10
HANDLER = 'user:burst=read -r line; echo "$line" >>burst'


def event_time(sender, streams, payload):
    """Returns the seconds until every stream has the event, or infinity."""
    began, waiting = time.monotonic(), {stream.socket: stream for stream in streams}
    sender.call("event", Name="timed", Payload=payload)
    while waiting and (ready := select.select(list(waiting), [], [], GIVE_UP_S)[0]):
        for connection in ready:
            if payload.encode() in connection.recv(65536):
                del waiting[connection]
    return float("inf") if waiting else time.monotonic() - began


def measure_events(cluster):
    streams, times = [agent.client() for agent in cluster], []
    for stream in streams:
        stream.call("stream", Type="user:timed")
    for i in range(EVENTS):
        times.append(event_time(cluster[i % len(cluster)].client(), streams, f"<event {i}>"))
        time.sleep(EVENT_GAP_S)
    yield "event reaches all, median", f"{statistics.median(times):.3f} s"
    yield "event reaches all, p99", f"{sorted(times)[EVENTS * 99 // 100 - 1]:.3f} s"


def measure_queries(cluster):
    client, times, acks = cluster[0].client(), [], []
    for _ in range(QUERIES):
        began = time.monotonic()
        client.call("query", Name="timed", RequestAck=True)
        acks.append(len(client.results()))
        times.append(time.monotonic() - began)
    yield "query with acknowledgements, slowest", f"{max(times):.3f} s"
    yield "acknowledgements, fewest", min(acks)


def measure_burst(cluster):
    client, sent = cluster[0].client(), [str(i) for i in range(BURST)]
    for payload in sent:
        client.call("event", Name="burst", Payload=payload)
    before, handled = None, []
    while handled != before:
        time.sleep(GIVE_UP_S)
        before, handled = handled, [agent.read("burst").split() for agent in cluster]
    yield f"burst of {BURST}: fewest at a handler", min(map(len, handled))
    yield f"burst of {BURST}: hosts complete and in order", handled.count(sent)


def measure(kind, hosts):
    with Cluster(kind) as cluster:
        cluster.add([f"h{i}" for i in range(hosts)], [HANDLER])
        return dict([*measure_events(cluster), *measure_queries(cluster), *measure_burst(cluster)])


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("hosts", nargs="?", type=int, default=32)
    hosts = parser.parse_args().hosts
    if hosts < 2 or shutil.which("serf") is None:
        parser.error("needs at least 2 hosts, and serf in PATH")
    serf, kith = measure(Serf, hosts), measure(Kith, hosts)
    for row in [(f"{hosts} hosts", "serf", "kith"), *((what, serf[what], kith[what]) for what in kith)]:
        print("{:<46}{:>10}{:>10}".format(*row))


if __name__ == "__main__":
    main()
