#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A metered branch beside members of the previous release, whose daemon is $OLD_KITHD."""

import os
import signal
from pathlib import Path

from shifted import BUILD, Clock, Host, check, run, until

OLD = Path(os.environ["OLD_KITHD"]).resolve()
os.umask(0o077)


def mixed():
    clock = Clock("all")
    hub, old, shop = Host("hub", clock, OLD), Host("old", clock, OLD), Host("shop", clock)
    shop.kith("init", "prod", "--no-member", "--mesh", "partial", "--seed", hub.listen)
    hub.install(shop.kith("admit", "hub").stdout, "--first")
    hub.start()
    for host in old, shop:
        host.install(shop.kith("admit", host.name, "--metered", "yes").stdout)
    shop.start()
    check("an old hub accepts the mark", until(lambda: hub.sees(shop)))
    check("and gets full pings", shop.rounds_in(30) >= 29)

    hub.stop(signal.SIGTERM)
    hub.kithd = BUILD / "kithd"
    hub.start()
    until(lambda: shop.sees(hub))
    check("the branch rests after the upgrade of its hub", until(lambda: shop.rounds_in(5) == 0, 60))

    old.start()
    check("the old release starts from a file with the default",
          until(lambda: old.sees(shop) and shop.sees(old)))
    check("it ignores that default, and the branch probes it",
          old.rounds_in(25) >= 24 and shop.rounds_in(10) >= 9)
    check("nobody has failed",
          all("member.failed" not in host.log.read_text() for host in (hub, old, shop)))


run(mixed)
