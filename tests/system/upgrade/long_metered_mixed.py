#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A metered branch beside members of the previous release, whose daemon is $OLD_KITHD."""

import os
import signal
from pathlib import Path

import harness  # noqa: F401
from shifted import BUILD, Clock, Host, check, run, until

OLD = Path(os.environ["OLD_KITHD"]).resolve()
os.umask(0o077)


def restart(host, kithd):
    host.stop(signal.SIGTERM)
    check(f"{host.name} has seen no failure", "member.failed" not in host.log.read_text())
    host.kithd = kithd
    host.start()


def mixed():
    clock = Clock("all")
    hub, shop = Host("hub", clock, OLD), Host("shop", clock)

    def rests():
        until(lambda: hub.sees(shop) and shop.sees(hub))
        return until(lambda: shop.rounds_in(5) == 0, 60)

    shop.kith("init", "prod", "--no-member", "--mesh", "partial", "--seed", hub.listen)
    hub.install(shop.kith("admit", "hub").stdout, "--first")
    shop.install(shop.kith("admit", "shop", "--metered", "yes").stdout)
    hub.start()
    shop.start()
    check("a new branch rests with an old hub", rests())

    restart(hub, BUILD / "kithd")
    restart(shop, OLD)
    check("an old branch rests with a new hub", rests())
    check("nobody has failed", all("member.failed" not in host.log.read_text() for host in (hub, shop)))


run(mixed)
