#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Every way to install a ticket gives the same result, and no writer undoes another.

SEED=N chooses another sequence for the scene `agreement`.
"""

import concurrent.futures
import fcntl
import json
import os
import random
import re
import subprocess
from pathlib import Path

from harness import skip
from shifted import BUILD, DAY_S, Clock, Host, check, found, run, until

SOURCE = Path(__file__).resolve().parents[3]
ROOT = ("-a", "prod.authority")
OFFLINE = ("-s", "none.sock")
REFUSED, BAD = 6, 78
os.umask(0o077)


def values(key, text):
    return re.findall(rf"(?m)^{key} = (.*)", text)


def stored(host, key):
    return values(key, Path(host.name, "cluster.join").read_text())


def damaged(text):
    """Changes one character in the signature of the last delegation."""
    at = re.search(r"(\S\s*){20}\ncluster-key", text).start()
    return text[:at] + "AB"[text[at] == "A"] + text[at + 1:]


def mount(text):
    Path("next").write_text(text)
    Path("next").rename("mounted")


class Member(Host):
    """Its name is the path by which it gets tickets."""

    def boot(self):
        if self.name in ("embedded", "agent"):
            file = "mounted" if self.name == "agent" else "embedded/cluster.join"
            self.spawn(["./member", file, self.name, self.name])
            lock = Path(self.name, "lock")
            until(lambda: lock.exists() and f"pid {self.process.pid}\nkeys" in lock.read_text())
        elif self.name == "start":
            self.spawn([BUILD / "kith", "-s", self.env["KITH_SOCKET"], "start", "mounted", "-n", "start",
                        "--state", "start"])
            self.await_start()
        else:
            self.start()

    def offer(self, code, restarts):
        follows = self.name in ("start", "agent")
        if self.process is not None and (self.name == "stopped" or follows and restarts):
            self.stop()
        if not follows:
            name = () if Path(self.name).exists() else ("-n", self.name)
            self.kith("join", "mounted", "--state", self.name, *name, code=code)
        if self.process is None:
            self.boot()


class Fleet:
    """Five members, and the issuer, keys and seeds that the manual promises them."""

    def __init__(self, rng):
        self.rng, self.clock = rng, Clock("all")
        self.first = found(self.clock, "first")
        self.first.start()
        self.hosts = [Member(n, self.clock) for n in ("stopped", "running", "embedded", "start", "agent")]
        self.keys, self.ids, self.number = stored(self.first, "cluster-key"), {}, 0
        self.new_pool()

    def new_pool(self):
        self.pool, self.days, self.is_pooled, self.taken = f"p{self.number}", 50 - self.number, False, []
        self.copy_keys_to_pool()
        self.later()

    def copy_keys_to_pool(self):
        self.first.kith("authority", "pool", self.pool, *ROOT)

    def ticket(self, days, *words):
        self.number += 1
        self.clock.set(2 * self.number / DAY_S)
        return self.first.ask("ticket", "--ttl", f"{days}d", "--seed", self.first.listen, "--seed",
                              self.first.listen.split(":")[0] + f":{self.number}",
                              "-a", self.pool + ".pool", *words)

    def offer(self, text, code=0, restarts=True):
        """Only a restart shows that a member has looked at a file that changes nothing."""
        mount(text)
        for host in self.hosts:
            host.offer(code, restarts)

    def take(self, ticket):
        self.taken.append(ticket["join_file"])
        self.seeds = values("seed", ticket["join_file"])
        self.issuer = self.issuer if self.is_pooled else ticket["ticket"]
        self.offer(ticket["join_file"], restarts=self.rng.random() < .5)

    def agrees(self, host):
        seen = self.first.member(host.name)
        return (seen.get("issuer") == self.issuer and seen["state"] == "alive"
                and seen["id"] == self.ids.setdefault(host, seen["id"])
                and (stored(host, "cluster-key"), stored(host, "seed")) == (self.keys, self.seeds))

    def settle(self):
        for host in self.hosts:
            try:
                until(lambda: self.agrees(host))
            except AssertionError as error:
                raise AssertionError(f"{host.name} differs: {self.first.member(host.name)}") from error

    def later(self, *words):
        self.days += 1
        self.take(self.ticket(self.days, *words))

    def earlier(self):
        self.offer(self.rng.choice(self.taken))

    def shorter(self):
        if self.is_pooled:
            self.take(self.ticket(1))
        else:
            self.offer(self.ticket(1)["join_file"], REFUSED)

    def damage(self):
        self.offer(damaged(self.ticket(self.days + 1)["join_file"]), BAD)

    def revoked_ticket(self):
        """Only a running member knows of a revocation."""
        ticket = self.ticket(self.days + 1)
        witness = Host("witness", self.clock)
        witness.install(ticket["join_file"], "-n", "witness")
        witness.start()
        until(lambda: all("witness" in host.log.read_text() for host in self.hosts))
        self.first.kith("revoke", "--ticket", ticket["ticket"], *ROOT)
        until(lambda: all(re.search("witness revoked|revoked.*witness", host.log.read_text())
                          for host in self.hosts))
        seen = {host: len(host.log.read_text()) for host in self.hosts[3:]}
        mount(ticket["join_file"])
        for host in self.hosts[1:3]:
            assert host.kith("join", "mounted", "--state", host.name, code=None).returncode != 0
        for host, at in seen.items():
            until(lambda: "mounted is not" in host.log.read_text()[at:])
        mount(self.taken[-1])

    def renewal(self):
        self.first.kith("renew", "--auto", "-a", self.pool + ".pool")
        self.issuer, self.is_pooled = self.first.member("running")["issuer"], True

    def revocation(self):
        self.first.kith("revoke", "--ticket", self.issuer, *ROOT)
        for host in self.hosts:
            host.process.wait(30)
            host.process = None
        self.new_pool()

    def rotation(self):
        key, old = self.first.kith("key", "new").stdout.strip(), self.keys[0]
        old_id = self.first.ask("key", "list", "--state", "first")["keys"][0]["id"]
        stale_pool = Path(self.pool + ".pool").read_text()
        by_ticket = self.rng.choice([[old, key], [key, old]])
        for words, self.keys in ((("add", "-"), [old, key]), (("add", "--first", "-"), [key, old]),
                                 (("drop", old_id), [key])):
            self.first.kith("key", *words, *ROOT, stdin=key)
            self.copy_keys_to_pool()
            for host in [self.first] + self.hosts * (self.keys != by_ticket):
                host.kith("key", *words, "--state", host.name, stdin=key)
            if self.keys == by_ticket:
                self.later()
            self.settle()
        Path(self.pool + ".pool").write_text(stale_pool)
        self.later(*OFFLINE)  # this ticket still has the dropped key
        self.copy_keys_to_pool()


def agreement():
    sanitizer = ["-fsanitize=" + os.environ["SANITIZER"]] if os.environ.get("SANITIZER") else []
    if not (BUILD / ".libs/libkith.so").exists():
        skip("the paths agree", "by design: this build has no shared library")
        return
    subprocess.run([*os.environ.get("CC", "cc").split(), *sanitizer, "-I", SOURCE / "include",
                    SOURCE / "tests/api/embedded.c", BUILD / ".libs/libkith.so",
                    f"-Wl,-rpath,{BUILD}/.libs", "-o", "member"], check=True)
    rng = random.Random(int(os.environ.get("SEED", 1)))
    fleet = Fleet(rng)
    fleet.settle()
    steps = ["later", "earlier", "shorter", "damage", "rotation"]
    for step in [*rng.sample(steps + ["revoked_ticket", "revocation"], 7), "renewal",
                 *rng.sample(steps, 5), "revocation"]:
        getattr(fleet, step)()
        fleet.settle()
        check(f"the five paths agree: {step}", True)


def writers():
    host = found(Clock("all"), "first")
    host.start()
    keys = [host.ask("key", "new") for _ in range(3)]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda k: host.kith("key", "add", "-", "--state", "first", stdin=k["key"]), keys))
    check("concurrent commands lose no key", len(stored(host, "cluster-key")) == 4)
    drop, before = ("key", "drop", keys[0]["id"], "--state", "first"), stored(host, "certificate")
    with open("first/join.lock", "a") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        host.kith("-t", "50ms", *drop, code=REFUSED)
        host.kith("renew", "first", "--days", "900")
        check("a renewal leaves a locked file alone", stored(host, "certificate") == before)
    host.kith(*drop)
    check("a drop can be repeated", host.kith(*drop, code=None).returncode == 0)
    host.stop()
    host.start()
    check("both changes last", len(stored(host, "cluster-key")) == 3
          and host.ask("status")["self"]["certificate_left_s"] > 899 * DAY_S)


def moves():
    clock = Clock("all")
    first, host, web = found(clock, "first"), Host("host", clock), Host("web", clock)
    first.kith("init", "trial", "--no-member", "--seed", "127.0.0.1:1")
    admit = ("admit", "host", "--key", host.kith("init", "--identity", "--state", "host").stdout.strip())
    host.install(first.kith(*admit, "-a", "trial.authority").stdout, "--first")
    for name in "admitted", "services":
        Path("host", name).touch()
    host.install(first.kith(*admit, *ROOT).stdout)
    check("a move ends the cluster's files, and keeps the machine's",
          {"first-host", "admitted", "services"} & set(os.listdir("host")) == {"services"})
    Path("ticket").write_text(first.kith("ticket", *ROOT).stdout)
    boot, file = ("start", "--join-only", "ticket", "--state", "web"), Path("web/cluster.join")
    web.kith(*boot)
    file.write_text(damaged(file.read_text()))
    web.kith(*boot)
    web.start()
    check("the ticket in use repairs a damaged certificate", True)


def latecomers():
    clock = Clock("all")
    first, late, paused = found(clock, "first"), Host("late", clock), Host("paused", clock)
    first.start()

    def ticket(*words):
        clock.set(clock.days + 2 / DAY_S)
        return first.kith("ticket", *words).stdout

    first.kith("authority", "pool", "app", *ROOT)
    Path("stale.pool").write_text(Path("app.pool").read_text())
    Path("stale").write_text(Path("prod.authority").read_text())
    paused.install(ticket(*ROOT), "-n", "paused")
    away = Host("away", clock)
    away.install(ticket(*ROOT), "-n", "away")
    key = first.kith("key", "new").stdout.strip()
    old_id = first.ask("key", "list", "--state", "first")["keys"][0]["id"]
    for words in ("add", "-"), ("add", "--first", "-"), ("drop", old_id):
        first.kith("key", *words, *ROOT, stdin=key)
        for host in [first] + [paused] * ("add" in words):
            host.kith("key", *words, "--state", host.name, stdin=key)
    paused.install(ticket(*ROOT))
    check("a ticket makes up for a missed drop", stored(paused, "cluster-key") == [key])
    away.install(ticket(*ROOT, *OFFLINE))
    check("an offline ticket makes up for a missed change", stored(away, "cluster-key") == [key])

    first.kith("authority", "vouch", "later", "--vouches", *ROOT)
    newcomer = Host("newcomer", clock)
    newcomer.install(ticket("-a", "later.authority"), "-n", "newcomer")
    newcomer.install(ticket("-a", "stale", *OFFLINE))
    check("a later delegate's host knows the dropped key too", stored(newcomer, "cluster-key") == [key])
    first.kith("key", "copy", "stale", "-a", "later.authority", *OFFLINE)
    newcomer.install(ticket("-a", "later.authority", *OFFLINE))
    check("    also after a backup has set that file back", stored(newcomer, "cluster-key") == [key])

    first.kith("authority", "pool", "app", *ROOT)
    late.install(ticket("-a", "app.pool"), "-n", "late")
    late.install(ticket("-a", "stale.pool", *OFFLINE))
    check("a host takes no key that was dropped before it joined", stored(late, "cluster-key") == [key])
    late.start(first)
    until(lambda: first.sees(late))
    late.install(ticket("-a", "stale", *OFFLINE))
    check("    nor while it runs, from another signer", stored(late, "cluster-key") == [key])
    late.install(ticket("-a", "app.pool"))
    first.kith("renew", "--auto", "-a", "app.pool")
    until(Path("late/certificate").exists)
    file = Path("late/cluster.join")  # 1.3.0 stored no list
    file.write_text(re.sub("# former-keys.*\n", "", file.read_text()))
    late.install(ticket("-a", "stale.pool", *OFFLINE))
    check("an outdated pool file cuts no renewed host off", stored(late, "cluster-key") == [key])

    first.kith("revoke", "late", *ROOT)
    late.process.wait(30)
    late.process = None
    done = late.kith("join", "-", "--state", "late", stdin=ticket(*ROOT), code=None)
    check("a revoked host is refused", done.returncode == REFUSED and "revoked" in done.stderr, done)


def repeats():
    clock = Clock("all")
    first = found(clock, "first")

    def changes(host, text, *words):
        return json.loads(host.install(text, "--json", *words).stdout)["changed"]

    for name, source, words in (("guest", ("ticket",), ("-n", "guest")), ("db", ("admit", "db"), ())):
        host, text = Host(name, clock), first.kith(*source).stdout
        check(f"the file of kith {source[0]} changes a new host", changes(host, text, *words))
        check("    but only once", not changes(host, text, *words))
        host.start()
        check("    and a running member accepts a repeat", not changes(host, text, *words))
    for flag in ("--force", "--first"):
        done = host.kith("join", "-", "--state", "db", flag, stdin=text, code=REFUSED)
        check(f"{flag} still needs a stop", "stop kithd" in done.stderr, done)
    host.stop()
    check("the mark of a first host is a change", changes(host, text, "--first"))
    host.start()
    check("    that can be repeated too", not changes(host, text, "--first"))


run(agreement, writers, moves, latecomers, repeats)
