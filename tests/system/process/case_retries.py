#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A change with an idempotency key runs at most once, and its client learns the outcome."""

import json

import harness  # noqa: F401
from incidents import CONF, entries, failure, full_disk, request, send, start, until
from lab import KITH, check, run, scene


def repeat(lab):
    host = lab.hosts[0]
    change = ("register", "web:80", "--idempotency-key", "one")
    first = host.kith(*change)
    host.kill()
    check("without kithd, a change is not sent", failure(host.kith(*change))[::2] == ("not_sent", 3))
    start(host)
    check("the change survives kill -9", host.kith("deregister", "web")["ok"])
    check("a repeat returns the first result", host.kith(*change) == {**first, "replayed": True})
    other = host.kith("register", "web:81", *change[2:])
    check("the key is refused for another request", failure(other) == ("refused", "key_reused", 6), other)
    check("an empty key is refused", failure(host.kith(*change[:3], "")) == ("not_sent", "usage", 2))
    with full_disk(host, 0):
        answer = host.kith(*change[:3], "full")
    check("a key that cannot be stored is refused", failure(answer) == ("refused", "disk", 6), answer)
    check("none of these changed anything", host.kith("services", "web")["total"] == 0)
    check("that key works once there is space", host.kith(*change[:3], "full")["ok"])
    tags = [host.kith("tag", "set", "a=1", "--idempotency-key", "tag") for _ in range(2)]
    check("a verb that reads first keeps the key for its change", tags[1].get("replayed"), tags)
    host.kith("tag", "set", "a=2")
    said = host.run("sh", "-c", '"$0" -s "$1" tag set a=1 --idempotency-key tag 2>&1', KITH, host.socket)
    check("a repeat reports no change of its own", "the tag is 2 now" in said and "undo" not in said, said)


def over_http(lab):
    host = lab.hosts[0]
    for path, body in (("/kith/v1/services/api", {"name": "api", "port": 1}),
                       ("/v1/agent/service/register", {"Name": "api", "Port": 1})):
        check(f"{path}: an invalid request is refused", request(host, "PUT", path, path, [1])[0] == 400)
        first = request(host, "PUT", path, path, body)
        check("its correction may use the key", host.kith("deregister", "api")["ok"], first)
        again = request(host, "PUT", path, f'"{path}"', dict(reversed(body.items())))
        check("a repeat in another spelling is replayed", again == (200, first[1], True), again)
        check("another body is refused", request(host, "PUT", path, path, {"name": "api"})[0] == 422)
        check("neither changed anything", host.kith("services", "api")["total"] == 0)


def interrupted(lab):
    """A join to a silent address keeps its request running."""
    host, peer = lab.hosts

    def is_joining(address):
        return address in [seed["addr"] for seed in host.kith("status")["seeds"]]

    lab.net.cut(peer)
    address = f"{peer.address()}:1"
    join = (host, "POST", "/kith/v1/join", "gone", {"addrs": [address], "wait_ms": 700})
    connection = send(*join)
    until(lambda: is_joining(address))
    connection.close()
    check("a client that hung up gets the result on its retry", request(*join)[2])
    check("the join ran once", len(entries(host, event="join")) == 1)
    change = ("join", f"{peer.address()}:2", "--idempotency-key", "crash")
    with host.ask(*change) as process:
        until(lambda: is_joining(change[1]))
        host.kill()
        answer = json.load(process.stdout)
    check("after a crash the outcome is unknown", failure(answer) == ("unknown", "daemon_gone", 3), answer)
    start(host)
    check("a repeat reports that", failure(host.kith(*change)) == ("unknown", "outcome_unknown", 5))
    check("and does not run", not is_joining(change[1]))


run(scene([repeat, over_http, interrupted], hosts=2, families="4", conf=CONF))
