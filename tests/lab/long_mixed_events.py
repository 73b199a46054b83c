#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Events and queries work while most members run $KITHD_OLD, which has neither."""

import json
import os

from agents import Cluster, Kith
from lab import CRIES, check, finish, until


class Old(Kith):
    program = os.environ["KITHD_OLD"]

    def is_ready(self):
        return "node.started" in self.read("daemon.log")


with Cluster(Old) as cluster:
    old = cluster.add([f"old{i}" for i in range(5)], [])
    cluster.kind = Kith
    new = cluster.add("abc", ["user=cat >>got", "query:up=echo up"])
    client, payloads = new[0].client(), [str(i) for i in range(200)]
    for payload in payloads:
        client.call("event", Name="x", Payload=payload)
    check("each new member gets all events in order",
          until(lambda: all(agent.read("got").split() == payloads for agent in new)))
    done = new[0].kith("query", "up", "-j", "-t3s")
    check("they answer a query, and the old ones count as missing",
          done.returncode == 5 and json.loads(done.stdout)["answered"] == len(new), done)
    check("an old kithd refuses to send", old[0].client().call("event", Name="x") != "")
    check("all stay alive", all(len(agent.members("alive")) == len(cluster) for agent in cluster))
    logs = "".join(agent.read("daemon.log") for agent in cluster)
    check("no crash and no failure", not any(word in logs for word in (*CRIES, "member.failed")), logs)
finish()
