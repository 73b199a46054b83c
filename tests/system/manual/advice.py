#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Advice that needs a shifted clock, a terminal or ssh. suggestions.py follows the other hints."""

import base64
import os
import pty
import re
import signal
import subprocess
import time
from datetime import datetime
from pathlib import Path

import harness  # noqa: F401
from effects import audit, grace_periods
from shifted import BUILD, DAY_S, Clock, Host, check, found, run, until

TEN_YEARS = ("--days", "3650")
ROOT = ("-a", "prod.authority")
OFFLINE = ("-s", "none.sock")
USAGE, REFUSED = 2, 6


def cluster(*options):
    clock = Clock("all")
    a = found(clock, "a", *options)
    a.start()
    return clock, a


def admitted(clock, a, name, state, *options):
    host = Host(state, clock)
    host.install(a.kith("admit", name, *options).stdout)
    host.start(a)
    host.id = host.ask("status")["self"]["id"]
    until(lambda: a.member(host.id).get("state") == "alive")
    return host


def follow(host, output, start):
    words = re.search(start + r"[^;&\n]*", output)[0].split()
    with audit(host.env, words):
        return host.kith(*words[1:]).stderr


def last_day(host, *authority):
    """Returns the day of the test on which the last logged certificate ends."""
    end = re.findall(r"\d{4}-\S+Z", host.kith("issued", "-p", *authority).stdout)[-1]
    return round((datetime.strptime(end, "%Y-%m-%dT%H:%M:%S%z").timestamp() - time.time()) / DAY_S)


def lifetimes():
    clock, a = cluster()
    check("init signs for ten years", last_day(a) == 3650)
    a.mock_ssh()
    key = a.kith("-q", "init", "--identity", "--state", "c").stdout.strip()
    for words in ("b",), ("c", "--key", key), ("d", "--ssh", "mock"):
        a.kith("admit", "short", "--days", "1")
        a.kith("admit", *words)
        check(f"so does admit {' '.join(words[:2])}", last_day(a) == 3650)
    for name, limit, days in ("site", "--days", 90), ("rack", "--certificate-days", 30):
        signer = ("-a", name + ".authority")
        a.kith("authority", "vouch", name, limit, str(days), *ROOT)
        a.kith("admit", "e", *signer)
        check(f"no certificate outlives a delegate's {limit}", last_day(a, *signer) == days)
    a.kith("authority", "pool", "app", *ROOT)
    a.kith("admit", "f", "-a", "app.pool")
    check("a pool signs for about a year", 370 <= last_day(a, "-a", "app.pool") <= 400)
    a.kith("ticket", *ROOT)
    check("and a ticket lasts a week", last_day(a, *ROOT) == 7)
    shop = Host("shop", clock)
    shop.install(a.kith("ticket", "-a", "app.pool").stdout, "-n", "shop")
    shop.start(a)
    until(lambda: a.sees(shop))
    a.kith("renew", "shop", "-a", "app.pool")
    check("a pool renews by hand for about a year", 370 <= last_day(a, "-a", "app.pool") <= 400)
    a.kith("renew", "shop", *ROOT)
    check("a host that leaves its pool gets ten years", last_day(a, *ROOT) == 3650)


def renewals():
    clock, a = cluster()
    key = a.kith("-q", "init", "--identity", "--state", "b").stdout.strip()
    a.kith("admit", "b", "--key", key)
    for words in (("renew", "a"), ("renew", "--all"), ("renew", "a", "--file"),
                  ("renew", "b", "--file", *OFFLINE), ("admit", "b", "--key", key)):
        said = a.kith(*words).stderr
        check(f"{' '.join(words[:3])} keeps ten years", last_day(a) == 3650 and "warning" not in said, said)
    a.kith("authority", "vouch", "site", "--certificate-days", "900")
    a.kith("renew", "a", "--file", "-a", "site.authority")
    check("the signer's scope limits the lifetime", last_day(a, "-a", "site.authority") == 900)
    a.kith("renew", "a", "--days", "5", *ROOT)
    check("--days shortens", last_day(a, *ROOT) == 5)
    a.kith("renew", "a", *ROOT)
    check("a short certificate gets about a year", 370 <= last_day(a, *ROOT) <= 400)
    clock.set(0.001)
    a.kith("renew", "a", "--days", "500", "--file", *ROOT)
    a.kith("renew", "a", *ROOT)
    check("a logged lifetime counts although it never reached the host", last_day(a, *ROOT) == 500)
    a.stop()
    ends = []
    for number in range(20):
        a.kith("admit", f"h{number}", "--days", "5", *ROOT, *OFFLINE)
        a.kith("renew", f"h{number}", "--file", *ROOT, *OFFLINE)
        ends.append(last_day(a, *ROOT))
    check("hosts that are renewed together do not expire together",
          370 <= min(ends) and min(ends) + 5 < max(ends) <= 400, ends)
    clock.set(3000)
    a.kith("renew", "b", "--file", *ROOT, *OFFLINE)
    check("a late renewal gives ten years again", last_day(a, *ROOT) == 3000 + 3650)
    a.kith("admit", "b", "--key", key, "--days", "900", *ROOT, *OFFLINE)
    clock.set(0)
    a.kith("renew", "b", "--file", *ROOT, *OFFLINE)
    check("a clock that was ahead adds no time", last_day(a, *ROOT) == 900)


def expiries():
    clock, a = cluster()
    hosts = [a, admitted(clock, a, "b", "b"), admitted(clock, a, "c", "c", "--days", "730")]
    ends = [a.member("a")["certificate_not_after"]]
    a.kith("renew", "b", "--days", "400")
    for day, start in (380, "kith renew --all --within 30"), (660, "kith renew --all --within 90"):
        for host in hosts:
            host.stop(signal.SIGTERM)
        clock.set(day)
        for host in hosts:
            host.start(a)
        until(lambda: all(map(a.sees, hosts)) and a.ask("status")["sync"]["ready"])
        follow(a, a.problems()["certificates_end"]["hint"], start)
        check(f"the hint of day {day} ends the note", "certificates_end" not in a.problems())
        ends.append(a.member("a")["certificate_not_after"])
    check("a host that is not due keeps its date", len(set(ends)) == 1, ends)
    left_days = round(hosts[2].ask("status")["self"]["certificate_left_s"] / DAY_S)
    check("and a long certificate gets its lifetime again", left_days == 730, left_days)


def reissue(a, *options):
    """Returns the messages. The mock then has the certificate that it was sent."""
    said = a.kith("admit", "b", "--ssh", "mock", "--reissue", *options).stderr
    text = re.search(r"certificate = (.*\n(\s.*\n)*)", Path("install.sent").read_text("latin-1"))[1]
    a.mock_ssh(describe={"certificate": list(base64.b64decode(text))})
    return said


def reissues():
    clock, a = cluster()
    a.mock_ssh()
    reissue(a)
    for day, options, end_day, claim in (
            (0, TEN_YEARS, 3650, "--reissue applies --days"),
            (7, TEN_YEARS, 3650, "an early repeat signs nothing"),
            (50, TEN_YEARS, 3700, "a later one extends"),
            (60, ("--zone", "z"), 3710, "a new zone starts ten years again"),
            (61, ("--zone", "z", *TEN_YEARS), 3710, "a repeat after that signs nothing either"),
            (61, ("--zone", "z", "--days", "8"), 69, "--days also shortens")):
        clock.set(day)
        said = reissue(a, *options)
        check(claim, last_day(a) == end_day, said)
    reissue(a, *TEN_YEARS)
    clock.set(62)
    a.kith("admit", "b", "--ssh", "mock", "--reissue", "--days", "7")  # the mock keeps its ten years
    a.kith("renew", "b", "--file")
    check("a shorter end counts although it never reached the host", last_day(a) <= 62 + 400)
    a.kith("authority", "vouch", "site", "--days", "900")
    said = [reissue(a, *TEN_YEARS, "-a", "site.authority") for _ in range(2)]
    check("a signer that ends earlier signs once", "nothing changed" in said[1], said)


def new_root():
    _, a = cluster()
    a.mock_ssh()
    reissue(a, *TEN_YEARS)
    new = ("-a", "new.authority")
    key = a.kith("init", "prod", "--no-member", "--plain", "--seed", a.listen, *new).stdout.strip()
    a.kith("key", "copy", "prod.authority", *new)
    said = a.kith("admit", "b", "--ssh", "mock", *new, code=REFUSED).stderr
    check("a move waits for the trust of all hosts", "only once all hosts trust" in said, said)
    check("one root has no note", "several_roots" not in a.kith("status", "--all", code=None).stdout)
    a.stop(signal.SIGTERM)
    a.start(options=("-o", "security.authority=" + key))
    check("two have one", "notes: several_roots" in a.kith("status", "--all", code=None).stdout)
    check("a new pool waits", "before step 6" in a.kith("authority", "pool", "app", *new).stderr)
    said = reissue(a, *new)
    check("the old root waits", "until all hosts have moved" in said and "remove" not in said, said)
    check("the move keeps ten years", last_day(a, *new) == 3650)
    check("the rotation waits", "step 8" in a.kith("revoke", "b", *new).stderr)


def rotations():
    _, a = cluster("--days", "100")

    def left_days():
        return [round((end_s - time.time()) / DAY_S) for end_s in grace_periods("a.sock").values()]

    os.remove("prod.issued")
    a.kith("key", "rotate")
    check("the default period outlasts any certificate, also one that no log has", left_days() == [3650])
    a.kith("admit", "b")
    said = follow(a, a.kith("revoke", "b").stderr, "kith key rotate")
    check("the advised rotation shortens none", "warning" not in said and left_days() == [3650] * 2, said)
    said = a.kith("key", "rotate", "--grace", "30d").stderr
    check("--grace names both periods that it shortens", said.count("shortens") == 2, said)
    check("and sets all three", left_days() == [30] * 3, left_days())
    a.kith("key", "rotate")
    check("the default extends no earlier period", left_days() == [3650, 30, 30, 30], left_days())


def lost_renewer():
    clock, a = cluster()
    admitted(clock, a, "b", "b")
    a.kith("authority", "renewer", "b")
    a.kith("authority", "pool", "app")
    said = a.kith("revoke", "b").stderr
    for start in "kith renew --all", "kith authority retire", "kith revoke --ticket":
        follow(a, said, start)
    check("the advice leaves no key to the thief", not a.ask("key", "rotate")["signers"])


def pool_tickets():
    clock, a = cluster()
    a.kith("authority", "pool", "app")
    ticket = ("-q", "ticket", "-a", "app.pool")
    for _ in range(14):
        a.kith(*ticket)
    check("a pool signs 15 tickets silently", not a.kith(*ticket, *OFFLINE).stderr)
    check("and warns of the next", "16 unexpired tickets" in a.kith(*ticket, *OFFLINE).stderr)
    check("kithd has the same limit", [a.ask(*ticket)["ok"] for _ in range(2)] == [True, False])
    clock.set(8)
    check("expired tickets do not count", not a.kith(*ticket, *OFFLINE).stderr)


def revoke_on_terminal(host, operand, typed):
    keyboard, terminal = pty.openpty()
    os.write(keyboard, typed)
    code = subprocess.call([BUILD / "kith", "revoke", *operand.split()], env=host.env, stdin=terminal,
                           stderr=terminal, timeout=30)
    os.write(terminal, b"END")
    shown = b""
    while b"END" not in shown:
        shown += os.read(keyboard, 4096)
    return code, shown.decode()


def shared_name():
    clock, a = cluster()
    old, new = (admitted(clock, a, "db", state) for state in ("old", "new"))

    def refuses(old_state):
        done = a.kith("revoke", "db", code=None)
        error = a.ask("revoke", "db").get("error", {})
        check(f"a script cannot revoke a name that a member shares that is {old_state}",
              done.returncode == USAGE and error.get("code") == "ambiguous"
              and "revoked" not in Path("prod.issued").read_text(), done.stderr)
        check("    and gets both ids", all(f"{old.id} ({old_state})" in text and f"{new.id} (alive)" in text
                                           for text in (done.stderr, error["message"])), done.stderr)

    refuses("alive")
    old.kith("leave")
    until(lambda: a.member(old.id)["state"] == "left")
    refuses("left")
    check("also with --quiet on a terminal", revoke_on_terminal(a, "db --quiet", b"yes\n")[0] == USAGE)
    check("the id expels only the old one",
          a.ask("revoke", old.id)["id"] == old.id and a.member(new.id)["state"] == "alive")


def replaced_host():
    clock, a = cluster()
    old = admitted(clock, a, "db", "old")
    old.kith("leave")
    until(lambda: a.member(old.id)["state"] == "left")
    new = admitted(clock, a, "db", "new")
    for typed, state in (b"\n", "left"), (b"\x04", "only in the signing log"):
        code, shown = revoke_on_terminal(a, "db", typed)
        check(f"revoke lists a namesake that is {state}, and {typed} changes nothing",
              code == REFUSED and f"{new.id}  alive" in shown and f"{old.id}  {state}" in shown
              and "revoked" not in Path("prod.issued").read_text(), shown)
        a.kith("forget", old.id, code=None)
    done = a.kith("revoke", "db", code=None)
    check("a script cannot revoke the successor of a forgotten host, and gets both ids",
          done.returncode == USAGE and old.id in done.stderr and new.id in done.stderr
          and "revoked" not in Path("prod.issued").read_text(), done.stderr)
    os.rename("prod.issued", "elsewhere")
    check("also if only kithd's history has that host", old.id in a.kith("revoke", "db", code=USAGE).stderr)
    os.rename("elsewhere", "prod.issued")
    check("yes expels the live one", revoke_on_terminal(a, "db", b"yes\n")[0] == 0 and new.process.wait(30))
    a.kith("revoke", old.id)
    third = admitted(clock, a, "db", "third")
    check("a script is not asked once the others are revoked", a.ask("revoke", "db")["id"] == third.id)
    for flag in "quiet", "json":
        admitted(clock, a, "db", flag)
        check(f"nor with --{flag} on a terminal", revoke_on_terminal(a, f"db --{flag}", b"\n")[0] == 0)
    admitted(clock, a, "db", "fourth")
    a.kith("authority", "renewer", "db")
    code, shown = revoke_on_terminal(a, old.id, b"\n")
    check("an id needs no question, and the advice spares the replacement",
          code == 0 and "kith revoke" not in shown and "Retire it now" not in shown, shown)
    check("nor does a name with one identity", revoke_on_terminal(a, "db", b"\n")[0] == 0)


def revoked_predecessors():
    clock, a = cluster()
    old = Host("old", clock)
    old.install(a.kith("ticket", *ROOT).stdout, "-n", "web")
    old.start(a)
    old.id = old.ask("status")["self"]["id"]
    until(lambda: a.member(old.id).get("state") == "alive")
    a.kith("revoke", "--ticket", a.member(old.id)["issuer"])
    a.kith("forget", old.id, code=None)
    new = admitted(clock, a, "web", "new")
    check("a script may revoke the successor of a host that went with its ticket",
          a.ask("revoke", "web")["id"] == new.id)
    old = admitted(clock, a, "db", "first")
    log = Path("prod.issued").read_text()
    a.kith("revoke", "db")
    Path("prod.issued").write_text(log)  # as another administrator has it
    a.kith("forget", old.id, code=None)
    new = admitted(clock, a, "db", "second")
    check("and of a host that another administrator has revoked", a.ask("revoke", "db")["id"] == new.id)


run(lifetimes, renewals, expiries, reissues, new_root, rotations, lost_renewer, pool_tickets,
    shared_name, replaced_host, revoked_predecessors)
