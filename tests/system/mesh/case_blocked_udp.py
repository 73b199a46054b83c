#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Without UDP there is no gossip, so a command succeeds only after a sync has carried its change."""

import harness  # noqa: F401
from lab import check, run, scene


def retired_ids(host):
    return [entry["id"] for entry in host.kith("authority", "list")["authorities"] if entry["retired"]]


def retirement(lab):
    asked, other = lab.hosts
    lab.net.block_udp()
    for number in range(2):
        ticket = asked.kith("ticket", "-a", lab.authority)["ticket"]
        answer = asked.kith("revoke", "--ticket", ticket, "-a", lab.authority)
        check(f"revocation {number} has arrived when it succeeds",
              answer["ok"] and ticket in retired_ids(other), answer)


def own_revocation(lab):
    asked = lab.hosts[0]
    lab.net.block_udp()
    answer = asked.kith("revoke", asked.name, "-a", lab.authority)
    check("a kithd that expels itself before a sync reports no success",
          answer.get("error", {}).get("code") == "isolated", answer)
    check("although it stops", asked.end() == 78)
    check("and another member finishes the revocation",
          lab.hosts[1].kith("revoke", asked.name, "-a", lab.authority)["ok"])


run(scene([retirement, own_revocation], hosts=2, families="4"))
