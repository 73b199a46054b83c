#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""The sources of network.metered. tests/story/story_metered.c has the rules."""

import os
from pathlib import Path

import harness  # noqa: F401
from shifted import Clock, Host, check, run, until

USAGE, BAD = 2, 78
os.umask(0o077)


def new_hub():
    clock = Clock("all")
    hub = Host("hub", clock)
    hub.clock = clock
    hub.kith("init", "prod", "--no-member", "--mesh", "partial", "--seed", hub.listen)
    hub.install(hub.kith("admit", "hub").stdout, "--first")
    hub.start()
    return hub


def files():
    hub = new_hub()
    for verb in ("admit", "x"), ("ticket",):
        said = hub.kith(*verb, "--metered", "maybe", code=USAGE).stderr
        check(f"{verb[0]} refuses an unknown value", "'maybe' is unknown: use yes or no" in said, said)
    check("without the flag, a file has no such line", "metered" not in hub.kith("ticket").stdout)
    text = hub.kith("ticket", "--metered", "yes").stdout
    said = hub.kith("join", "-", "--state", "x", stdin=text.replace("d = yes", "d = ye"), code=BAD).stderr
    check("join refuses a damaged line", "metered: not yes or no" in said, said)
    check("admit writes the line too",
          "\n# metered = no\n" in hub.kith("admit", "x", "--metered", "no").stdout)
    ann = Host("ann", hub.clock)
    ann.install(text, "--name", "ann")
    ann.start()
    check("config show has the default of the file",
          ann.kith("config", "show", "network.metered").stdout == "network.metered\tyes\n")
    hub.clock.set(1 / 10000)  # the date of a ticket has whole seconds
    ann.install(hub.kith("ticket", "--ttl", "11d", "--absence", "sleep").stdout)
    installed = Path("ann/cluster.join").read_text()
    check("a file with only the other default keeps it",
          "# metered = yes" in installed and "# absence = sleep" in installed)


def running():
    hub = new_hub()
    shop = Host("shop", hub.clock)
    shop.install(hub.kith("ticket").stdout, "--name", "shop")
    shop.start()
    until(lambda: shop.sees(hub))
    hub.clock.set(1 / 10000)
    shop.install(hub.kith("ticket", "--ttl", "11d", "--metered", "yes").stdout)
    check("a later ticket brings a running host to rest", until(lambda: shop.rounds_in(3) == 0, 60))
    Path("none.conf").write_text("[network]\nmetered = no\n")
    shop.kith("reload")
    check("the setting wins over the file, and a reload applies it", until(lambda: shop.rounds_in(6) >= 6))


run(files, running)
