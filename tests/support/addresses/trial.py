# SPDX-License-Identifier: ISC
"""Runs the clients of one row against one build."""

import os

import lab as programs
from addresses.callers import CLIENTS
from addresses.programs import Failed
from addresses.proxies import get
from addresses.servers import GREETING
from addresses.setup import ADDRESSES, FIRST_PORT, HOSTS, Setup
from networks.wiring import Machine, Router

ROUNDS_BEFORE = 6  # for a release that tests ports without a lookup
ROUNDS_BETWEEN = 10  # for the tests that the first lookups cause, and for the proxies to follow them
ETCD_REPEATS = 6  # these outlast the waits between the tests of a closed port


def reaches(setup, family):
    try:
        return get(setup.neighbours[family], setup.server.fill(ADDRESSES[family]), FIRST_PORT) == GREETING
    except Failed:
        return False


def try_clients(setup, row):
    failures = {}

    def attempt(key, *steps):
        try:
            for step in steps:
                step()
        except Failed as failure:
            failures[key] = str(failure)

    clients = {name: CLIENTS[name](setup, name) for name in row.clients}
    setup.wait_rounds(ROUNDS_BEFORE)
    for name, client in clients.items():
        attempt(f"{name}:first", client.start, client.request)
    setup.wait_rounds(ROUNDS_BETWEEN)
    for name, client in clients.items():
        attempt(f"{name}:later", client.request)
    # etcd opens its ports late, so an expected failure may begin only at their next test.
    for _ in range(ETCD_REPEATS):
        if "etcd" not in row.may_fail or "etcd:later" in failures:
            break
        setup.wait_rounds(ROUNDS_BETWEEN)
        attempt("etcd:later", clients["etcd"].request)
    return failures


def try_row(row, build, compiled):
    """Returns the error of each failed attempt, by CLIENT:first or CLIENT:later. Needs its own process."""
    programs.KITH, programs.KITHD = os.path.join(build, "kith"), os.path.join(build, "kithd")
    with programs.Lab(HOSTS, cluster=False, network=Router, host=Machine) as lab, \
            Setup(lab, row.clients, compiled) as setup:
        try:
            row.build(setup)
            families = "".join(family for family in "46" if reaches(setup, family))
            assert families == row.families, f"the wiring carries the families '{families}'"
            return try_clients(setup, row)
        finally:
            assert not lab.casualties(), lab.casualties()
