#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Pools, and the rule that no file moves a host back."""

import os
import shutil
from pathlib import Path

import harness  # noqa: F401
from shifted import DAY_S, Clock, Host, check, found, run, until

REFUSED = 6


def days_left(host):
    return round(host.ask("status")["self"]["certificate_left_s"] / DAY_S)


def cluster():
    clock = Clock("all")
    first = found(clock, "first")
    first.start()
    return clock, first


def joined(clock, first, name, ticket):
    host = Host(name, clock)
    host.install(ticket, "-n", name)
    host.start(first)
    until(lambda: first.sees(host))
    return host


def install_pool(first, *scope):
    pool = first.ask("authority", "pool", "web", "--name", "web-*", "--events", "--queries", *scope)["id"]
    os.mkdir("keys")
    first.kith("renew", "--install", "web.pool", "-a", "keys")
    return pool


def without_kithd():
    first = found(Clock("all"), "first")
    first.kith("authority", "pool", "web", "--name", "web-*", code=3)
    check("a pool that no kithd can take leaves no file", not Path("web.pool").exists())


def pool_life():
    clock, first = cluster()
    pool = install_pool(first, "--service", "web", "--max", "2")
    first.kith("renew", "--install", "-", "-a", "keys", stdin=first.kith("authority", "renewer").stdout)
    ticket = first.kith("ticket", "--ttl", "1d", "--no-events", "-a", "web.pool")
    check("the ticket states its expiry", " UTC. No host can join" in ticket.stderr, ticket.stderr)
    check("the status shows an unused ticket", first.ask("status")["expiry"]["kind"] == "ticket")
    web = joined(clock, first, "web-1", ticket.stdout)
    plain = joined(clock, first, "web-9", first.kith("ticket", "--ttl", "2d").stdout)
    before = first.member("web-1")
    clock.set(1.02)
    check("a missing renewal is reported", until(lambda: "renewal_overdue" in first.problems()))
    first.kith("renew", "--auto", "-a", "keys")
    after = first.member("web-1")
    check("the pool renews even half an hour late", after["issuer"] == pool and days_left(web) == 369)
    check("the host gains no right",
          all(after[key] == before[key] for key in ("rights", "service_patterns")))
    check("another ticket's host gains nothing", days_left(plain) == 1)
    check("--all counts the hosts that it skips",
          "1 not renewed" in first.kith("renew", "--all", "--within", "30").stderr)
    clock.set(1.5)
    web.stop()
    check("the image's expired ticket changes nothing",
          "nothing changed" in web.install(ticket.stdout).stderr)
    web.start(first)
    web.kith("reload")
    check("the host outlives its ticket and a crash", until(lambda: web.sees(first) and first.sees(web)))
    ticket = first.kith("ticket", "-a", "web.pool").stdout
    # From an image of a renewed host. Its kithd runs, so a temporary file can vanish during the copy.
    shutil.copytree("web-1", "web-2", ignore=shutil.ignore_patterns("*.tmp.*"))
    second, third = joined(clock, first, "web-2", ticket), Host("web-3", clock)
    third.install(ticket, "-n", "web-3")
    third.start(first)
    until(lambda: "member limit" in first.log.read_text())
    check("--max counts the hosts of all tickets", not first.sees(third))
    third.stop()
    for kind in "vouch", "renewer", "pool":
        check(f"a pool refuses authority {kind}",
              "only to tickets" in first.kith("authority", kind, "x", "-a", "web.pool", code=78).stderr)
    first.kith("revoke", "--ticket", pool)
    check("one revocation expels them all", web.process.wait(30) == second.process.wait(30) == 78)
    said = first.kith("renew", "--auto", "-a", "keys", code=REFUSED).stderr
    check("a revoked pool does not stop the renewer", "renewing as" in said, said)
    check("and the error names its file", ".pool" in said.rpartition("kith: ")[2], said)
    web.install(first.kith("ticket").stdout, "-n", "web-1")
    web.start(first)
    check("an expelled host takes a shorter ticket", days_left(web) == 7 and until(lambda: first.sees(web)))


def lost_hosts():
    clock, first = cluster()
    pool = install_pool(first)
    ticket = first.kith("ticket", "-a", "web.pool").stdout
    renewed, survivor = (joined(clock, first, name, ticket) for name in ("web-1", "web-2"))
    first.kith("renew", "--auto", "-a", "keys")
    fresh, last = (joined(clock, first, name, ticket) for name in ("web-3", "web-4"))
    ticket_id, cure = first.member("web-3")["issuer"], f"kith revoke --ticket {pool}"
    for target in ["first"], ["web-1"], ["web-3"], ["--ticket", ticket_id], ["--ticket", pool]:
        done = first.kith("revoke", *target, "-a", "web.pool", code=None)
        check(f"a pool cannot revoke {target[0]}", done.returncode in (REFUSED, 78), done)
    check("a pool is no host", "--ticket" in first.kith("revoke", pool, code=2).stderr)
    for host in renewed, fresh:
        said = first.kith("revoke", host.name).stderr
        check(f"the parent revokes {host.name}, and names its pool and ticket",
              host.process.wait(30) == 78 and cure in said and ticket_id in said, said)
    first.kith("revoke", "--ticket", ticket_id)
    check("a revoked ticket expels only hosts that are not renewed",
          last.process.wait(30) == 78 and first.sees(survivor))
    first.kith(*cure.split()[1:])
    check("the printed command expels the rest", survivor.process.wait(30) == 78)
    first.stop()
    first.start()
    check("the pool stays revoked after a crash",
          "is retired" in first.kith("renew", "--auto", "-a", "keys", code=REFUSED).stderr)
    check("and is no longer named", pool not in first.kith("revoke", "ab" * 16).stderr)


def heir():
    clock, first = cluster()
    pool = install_pool(first, "--certificate-days", "3")
    ticket = first.kith("ticket", "--ttl", "1h", "-a", "web.pool").stdout
    web = joined(clock, first, "web-1", ticket)
    first.kith("renew", "--auto", "-a", "keys")
    first.kith("authority", "vouch", "new", "--vouches", "--external")
    first.kith("renew", "first", "-a", "new.authority")
    first.kith("authority", "retire", "--heir", "new.authority", "-a", "prod.authority")
    clock.set(2.1)
    first.kith("renew", "--auto", "-a", "keys")
    check("a pool renews under an heir", days_left(web) == 3 and first.member("web-1")["issuer"] == pool)
    second = joined(clock, first, "web-2", first.kith("ticket", "-a", "web.pool").stdout)
    check("and admits", until(lambda: second.sees(web)))


def full_cluster():
    _, first = cluster()
    install_pool(first)
    made = [first.kith("ticket", "-a", "web.pool", code=None) for _ in range(16)]
    check("a ticket that the cluster cannot take is not printed",
          [done.returncode for done in made] == [0] * 15 + [REFUSED] and not made[-1].stdout, made[-1])
    first.kith("init", "other", "--name", "x", "--state", "x", "--seed", "127.0.0.1:1")
    check("the kithd of another cluster has no say",
          "No kithd has confirmed" in first.kith("ticket", "-a", "other.authority").stderr)


def lifetimes():
    clock, first = cluster()
    image = first.kith("ticket", "--ttl", "2d").stdout
    named = first.kith("admit", "db", "--days", "9").stdout
    renewer = first.kith("authority", "renewer", "--days", "9").stdout
    web, db = joined(clock, first, "web", image), Host("db", clock)
    clock.set(0.01)
    web.install(first.kith("ticket", "--ttl", "90d").stdout)
    web.install(image)
    check("an old ticket leaves a running host its extension", days_left(web) == 90)
    short = first.kith("ticket").stdout
    Path("short").write_text(short)
    web.stop()
    web.install(image)
    web.kith("join", "short", "--state", "web", code=REFUSED)
    web.kith("start", "--join-only", "short", "--state", "web")
    web.start(first)
    check("and a stopped host, as does a shorter ticket", days_left(web) == 90)
    web.install(short, "--force")
    check("unless it is forced", days_left(web) == 7)
    db.install(named)
    db.install(first.kith("renew", "db", "--file", "--days", "99").stdout)
    db.install(named)
    db.start(first)
    check("an old identity file undoes no renewal", days_left(db) == 99)
    install = ("renew", "--install", "-", "-a", "renewer")
    first.kith(*install, stdin=first.kith("authority", "renewer").stdout)
    check("an old renewer needs --force",
          "--force" in first.kith(*install, stdin=renewer, code=REFUSED).stderr)
    first.kith(*install, "--force", stdin=renewer)


def cluster_keys():
    clock = Clock("all")
    first, web = found(clock, "first"), Host("web", clock)

    def keys():
        rows = web.kith("key", "list", "-p", "--state", "web").stdout.splitlines()
        return [row.split()[0] for row in rows]

    image = first.kith("ticket").stdout
    web.install(image)
    old, key = keys(), web.kith("key", "new").stdout
    for days, change in enumerate((("add", "-"), ("add", "--first", "-"), ("drop", old[0])), 8):
        web.kith("key", *change, "--state", "web", stdin=key)
        wanted = keys()
        web.kith("join", "-", "--state", "web", stdin=image, code=None)
        web.install(first.kith("ticket", "--ttl", f"{days}d").stdout)
        check(f"no ticket undoes round {days - 7} of a new key", keys() == wanted != old)
    first.kith("key", "add", "--first", "-", "-a", "prod.authority", stdin=web.kith("key", "new").stdout)
    web.install(first.kith("ticket", "--ttl", "20d").stdout)
    check("a ticket brings a new key, without the dropped one",
          len(keys()) == 1 and keys() not in (old, wanted))
    web.install(image, "--force")
    check("--force restores the old key", keys() == old)


run(without_kithd, pool_life, lost_hosts, heir, full_cluster, lifetimes, cluster_keys)
