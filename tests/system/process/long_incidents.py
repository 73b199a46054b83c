#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""The slow cases of retries, the history and chaos: random crashes, time-outs, overflow, rehearsals."""

import json
import random
import time

import harness  # noqa: F401
from incidents import CONF, entries, failure, problems, request, send, stalled_disk, start
from lab import check, run, say, scene, wait_for


def rehearsal(lab):
    host, peer = lab.hosts[:2]
    host.kith("chaos", "cut", "--for", "5m")
    lab.wait_seen(host, "failed", 120, "the others declare a cut host failed")
    say(entries(peer, host.name, event="failed"))
    host.kith("chaos", "loss", "30%", "--for", "5m")
    lab.wait_all(120, "it returns despite 30% loss")
    results = set()

    def has_both():
        ways = json.loads(request(peer, "GET", f"/kith/v1/ping/{host.name}")[1])["ping"]
        results.add(ways["direct"]["result"])
        return results >= {"answered", "silent"}

    wait_for(has_both, 120, "some pings are lost and some answered")
    host.kith("chaos", "off")


def stall(lab):
    host = lab.hosts[0]
    failures = lab.failures()
    with stalled_disk(host):
        answer = host.kith("drain", "--idempotency-key", "stall")
        check("a keyed change is refused", failure(answer) == ("refused", "disk", 6), answer)
        check("also over HTTP", request(host, "POST", "/kith/v1/reload", "stall-http")[0] == 503)
        check("kith history times out", failure(host.kith("history"))[1:] == ("timeout", 5))
        check("kith status shows the stall", "history_behind" in problems(host))
        for _ in range(3200):  # the names alone exceed the backlog of 768 KiB
            request(host, "POST", "/kith/v1/tags", None, {"unset": ["x" * 250]})
    wait_for(lambda: entries(host, event="gap"), 30, "dropped entries are counted")
    check("no member failed", lab.failures() == failures)


def crashes(lab):
    host, rng, results = lab.hosts[2], random.Random(lab.seed), []
    for i in range(40):
        change = (host, "PUT", f"/kith/v1/services/s{i}", f"k{i}", {"name": f"s{i}"})
        connection = send(*change)
        time.sleep(rng.random() ** 3 * 0.05)
        host.kill()
        connection.close()
        start(host)
        was_made = host.kith("deregister", f"s{i}")["ok"]
        status, _, is_replay = request(*change)
        results.append("unknown" if status == 409 else "wrong" if status != 200 or is_replay != was_made
                       else "replayed" if is_replay else "ran")
    say({result: results.count(result) for result in results})
    check("no change runs twice, and no replayed change is lost", "wrong" not in results)


run(scene([rehearsal, stall, crashes], hosts=3, families="4", conf=CONF))
