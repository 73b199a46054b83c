#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A partial mesh behind nftables NAT. long_nat.py has the stories that wait for the NAT's timeouts."""

import harness  # noqa: F401
import nat
from lab import run

run(nat.nat_scene([nat.homes_and_clouds, nat.answers, nat.hubs_know_their_role, nat.public_address,
                   nat.status, nat.renewal, nat.events_and_queries, nat.embedded_member, nat.laptop_moves,
                   nat.revocation], hosts=7),
    nat.nat_scene([nat.one_hub_and_ipv6, nat.answers, nat.events_and_queries, nat.hub_restarts,
                   nat.only_hub_crashes], hosts=5),
    nat.nat_scene([nat.dual_stack_homes, nat.answers, nat.status], hosts=3))
