#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""http-app.sock gives real users the rights that apps.sh tries on kithd-app.sock."""

import grp
import json
import os
import re
import resource

from harness import skip_all
import http_lib
from interop import until

APPS, READERS = [group for group in grp.getgrall() if group.gr_gid != 0][:2]
ANN, BOB = (61001, APPS.gr_gid), (61002, APPS.gr_gid)
READER, STRANGER = (61003, READERS.gr_gid), (61004, 61004)
ROOT = (0, 0)
READS = set("version status ready members member why rtt dns changes services pick failovers failover "
            "fleet counts proxy checks stats watch_services watch_members openapi.json".split())
WRITES = {"register", "deregister", "check", "maintenance"}


class Daemon(http_lib.Daemon):
    options = [*http_lib.Daemon.options, f"control.app-group={APPS.gr_name}",
               f"control.read-group={READERS.gr_name}"]


def each_route_needs_its_right(d):
    for user, allowed in (STRANGER, set()), (READER, READS), (ANN, READS | WRITES), (ROOT, READS | WRITES):
        for method, path, operation in d.operations():
            name = re.sub("^kith.|^/kith/v1/", "", operation.get("operationId", path))
            status = d.request(method, re.sub("{.*?}", "x", path), user=user).getresponse().status
            assert (status != 403) == (name in allowed), (user, method, path, status)
    assert "control.read-group" in d.call("GET", "members", user=STRANGER, status=403)["error"]["hint"]
    assert (d.home / "http.sock").stat().st_mode & 0o777 == 0o660


def a_service_belongs_to_its_user(d):
    web = {"name": "web", "checks": [{"kind": "ttl", "notes": "secret"}]}
    d.call("PUT", "services/web", web, user=ANN)
    for disturb in lambda: d.kith("reload"), d.restart:
        disturb()
        d.call("POST", "checks/web", {"health": "passing"}, user=ANN)
        assert d.call("GET", "services?all", user=READER)["services"][0]["owner_uid"] == ANN[0]
        for user in ANN, BOB, READER, ROOT:
            assert ("secret" in str(d.call("GET", "checks", user=user))) == (user == ANN)
        for request in [("PUT", "services/web", web), ("DELETE", "services/web"),
                        ("POST", "checks/web", {"health": "critical"}),
                        ("POST", "maintenance", {"on": True, "id": "web"}),
                        ("POST", "maintenance", {"on": True})]:
            d.call(*request, user=BOB, status=403)
            d.call(*request, user=ROOT, status=403)
    d.call("DELETE", "services/web", user=ANN)
    until(lambda: ("http", ANN[0]) in [(e["interface"], e["uid"])
                                       for e in d.call("GET", "history")["history"]])


def root_is_an_application(d):
    d.call("PUT", "services/db", {"name": "db"})
    d.call("PUT", "services/web", {"name": "web"}, user=ROOT)
    d.restart()
    assert d.call("GET", "services?name=web", user=ROOT)["services"][0]["owner_uid"] == 0
    d.call("DELETE", "services/db", user=ROOT, status=403)
    d.call("DELETE", "services/web", user=ANN, status=403)
    d.call("DELETE", "services/web", user=ROOT)


def keys_and_rates_are_separate(d):
    for name, user in 2 * [("db", None), ("web", ANN), ("api", BOB)]:
        answer = d.call("PUT", f"services/{name}", {"name": name}, user=user,
                        headers={"Idempotency-Key": "k"})
        assert answer["registered"] == {"name": name, "id": name, "change": "added"}
    web = {"name": "web"}
    until(lambda: b"too many" in d.request("PUT", "services/web", web, ANN).getresponse().read())
    d.call("DELETE", "services/api", user=BOB)


def one_user_locks_out_nobody(d):
    def fill(user):
        held = [d.request("GET", "version", user=user) for _ in range(4)]
        assert all(json.load(c.getresponse())["ok"] for c in held)
        return held

    resource.prlimit(d.process.pid, resource.RLIMIT_NOFILE, (256, 256))
    held = fill(ANN)
    for _ in range(40):
        refusal = d.call("PUT", "services/web", {"name": "web"}, user=ANN, status=429)
        assert "your user already has 4 connections" in refusal["error"]["message"]
    assert d.counter("limits", "http_user_connections") == 40
    until(lambda: "one user has too many" in str(d.call("GET", "status")))
    held += [fill((uid, APPS.gr_gid)) for uid in range(61010, 61013)]
    d.call("GET", "version", user=BOB, status=503)
    d.call("GET", "version", user=READER)
    d.call("GET", "version")
    held[0].close()
    until(lambda: d.request("GET", "version", user=ANN).getresponse().status == 200)


def a_body_shapes_only_its_own_answer(d):
    path = f"services?wait_ms=60000&index={d.call('GET', 'services')['index']}"
    polls = [d.request("GET", path, {"name": "other"}, READER), d.request("GET", path)]
    until(lambda: d.counter("http", "waiting") == 2)
    d.call("PUT", "services/web", {"name": "web"})
    assert [json.load(c.getresponse())["total"] for c in polls] == [0, 1]


def the_socket_goes_with_its_settings(d):
    d.options = http_lib.Daemon.options
    d.kill_and_restart()
    assert not (d.home / "http-app.sock").exists()


if os.geteuid() != 0:
    skip_all("it needs root")
else:
    http_lib.main(Daemon, [each_route_needs_its_right, a_service_belongs_to_its_user,
                           root_is_an_application, keys_and_rates_are_separate, one_user_locks_out_nobody,
                           a_body_shapes_only_its_own_answer, the_socket_goes_with_its_settings])
