#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A repeated admission keeps --external and --days; widening.py tests the limits."""

import base64
import re
from datetime import datetime
from pathlib import Path

import harness  # noqa: F401
from shifted import DAY_S, Clock, Host, check, found, run, until

ROOT = ("-a", "prod.authority")
TERMS = ("--external", "--days", "30")
EXTERNAL = 8


def founder():
    first = found(clock := Clock("all"), "a")
    first.clock = clock
    first.start()
    return first


def logged(signer="prod"):
    """Returns whether the last certificate allows external addresses, and its days."""
    entry = Path(signer + ".issued").read_text().splitlines()[-1].split("\t")
    life = datetime.fromisoformat(entry[5][:-1]) - datetime.fromisoformat(entry[1][:-1])
    return int(entry[9], 16) & EXTERNAL != 0, round(life.total_seconds() / DAY_S)


def signs(a, *words, signer="prod"):
    a.clock.set(a.clock.days + 0.001)
    a.kith("admit", *words, "-a", signer + ".authority")
    return logged(signer)


def key_of(a, state):
    return "--key", a.kith("init", "--identity", "--state", state).stdout.strip()


def files():
    a = founder()
    key = key_of(a, "k")
    check("a new zone keeps --external and --days",
          signs(a, "k", *key, *TERMS) == signs(a, "k", *key, "--zone", "c") == (True, 30))
    check("so do a new name and a new key", signs(a, "b", *key) == signs(a, "b") == (True, 30))
    check("and the command says so", "external addresses, 30 days" in a.kith("admit", "b").stderr)
    check("--days replaces only the lifetime",
          signs(a, "b", "--days", "400") == signs(a, "b") == (True, 400))
    check("--no-services withdraws the right", signs(a, "b", "--no-services") == (False, 400))
    check("--reset-scope ends both, for good",
          signs(a, "b", "--reset-scope") == signs(a, "b") == (False, 3650))
    signs(a, "gone", *TERMS)
    a.clock.set(1.5)
    a.kith("revoke", "gone")
    check("the successor of a revoked host inherits neither", signs(a, "gone") == (False, 3650))
    signs(a, "renewed", *key_of(a, "r"), *TERMS)
    a.kith("renew", "renewed", "--file")
    days = logged()[1]
    check("a renewal's lifetime stays", 0 <= days - signs(a, "renewed")[1] <= 1 and days >= 370)


def other_signer():
    a = founder()
    live = Host("live", a.clock)
    live.install(a.kith("admit", "live", *TERMS, "--zone", "z").stdout)
    live.start(a)
    until(lambda: a.sees(live))
    a.kith("authority", "vouch", "site", "--external", "--days", "9")
    said = a.kith("-q", "admit", "live", "-a", "site.authority").stderr
    check("another signer adopts no grant, and warns of each loss",
          not logged("site")[0] and "add --external" in said and "add --zone" in said, said)
    signs(a, "cut", "--external", signer="site")
    a.kith("authority", "vouch", "site", "--days", "50", "--expel", *ROOT)
    check("neither the signer's former end nor its former right is kept",
          signs(a, "cut", signer="site") == (False, 50))
    a.kith("authority", "vouch", "brief", "--certificate-days", "30", *ROOT)
    signs(a, "plain", signer="brief")
    signs(a, "chosen", "--days", "30", signer="brief")
    a.kith("authority", "vouch", "brief", "--certificate-days", "365", *ROOT)
    check("nor is its former limit of days", signs(a, "plain", signer="brief") == (False, 365))
    check("unless --days has asked for as many", signs(a, "chosen", signer="brief") == (False, 30))


def over_ssh():
    a = founder()
    ssh = ("far", "--ssh", "mock")
    a.mock_ssh()
    signs(a, *ssh, *TERMS)
    text = re.search(r"certificate = (.*\n(\s.*\n)*)", Path("install.sent").read_text("latin-1"))[1]
    a.mock_ssh(describe={"certificate": list(base64.b64decode(text))})
    a.clock.set(2)
    for words in ssh, (*ssh, "--reissue"):
        check(f"a later repeat with {words[-1]} signs nothing", not a.ask("admit", *words)["changed"])
    check("a reissue keeps both", signs(a, *ssh, "--reissue", "--zone", "y") == (True, 30))
    signs(a, *ssh, "--reissue", "--reset-scope", *TERMS)
    check("--reset-scope signs anew if only the days differ",
          signs(a, *ssh, "--reissue", "--reset-scope", "--external") == (True, 3650))


run(files, other_signer, over_ssh)
