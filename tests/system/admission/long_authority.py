#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Replaces the authority of 30 members with the commands of kith-recovery(7), under DNS lookups.

The members include the hosts of a pool, an embedded member, a stopped host, and a host of the release
that is installed in $OLD_PREFIX. An answer is wrong unless it has exactly the running instances. Only
the host that a command restarts may give no answer, since no systemd holds its sockets here.
"""

import collections
import contextlib
import json
import os
import re
import threading
import time
from pathlib import Path

import harness  # noqa: F401
import agents
import examples
import terminal
from lab import BOUND_S, CRIES, becomes_true, check, run, say, scene, wait_for
from networks import answers
from networks.wiring import isolate

OLD_PREFIX = Path(os.environ["OLD_PREFIX"]).resolve(strict=True)
PAGE = agents.SOURCE / "man/kith-recovery.7"
SEEDS = {"web-1": "192.0.2.1", "web-2": "192.0.2.2"}  # as printed; they also hold the pool
ADMITTED = [*SEEDS, "older", *(f"web-{i}" for i in range(3, 23))]
POOLED = [f"app-{i}" for i in range(1, 6)]
RUNNING = ADMITTED + POOLED
MEMBERS = [*RUNNING, "embedded", "stopped"]
NAMES = [*MEMBERS, "admin", "revoked", "app-late", "by-file", "by-ticket"]
CONF = "[service.app]\nport = 80\n"
SERVICE = "app.service.kith.internal"
GAP_S = 0.05  # between two lookups on one host
PATIENCE_S, RETRY_S = 10, 0.5  # a kithd that stops loses the queries in its socket


def read_steps():
    """Returns the commands of each numbered step."""
    section = PAGE.read_text("utf-8").split(".Sh REPLACING AN AUTHORITY\n")[1].split("\n.Sh ")[0]
    return [examples.commands(step) for step in section.split("\n.It\n")[1:]]


def require(condition, claim):
    assert becomes_true(condition, BOUND_S) is not None, f"not within {BOUND_S} s: {claim}"


class Site:
    def __init__(self, lab, stack):
        self.hosts, self.shells = dict(zip(NAMES, lab.hosts)), {}
        self.names = {host.address(): name for name, host in self.hosts.items()}
        self.place = Path(lab.directory.name, "site")
        terminal.install(self.place)
        agents.build(lab, "tests/api/embedded.c").rename(self.place / "bin/member")
        for name, host in self.hosts.items():
            shell = terminal.Terminal(host, name, self.place, OLD_PREFIX if name == "older" else None)
            self.shells[name] = stack.enter_context(contextlib.closing(shell))
            self.do(f"printf '{CONF}' >/etc/kith/kith.conf; umask 077", name)
        for shell in self.shells.values():
            stack.callback(shell.end_kithd)
        self.restarting, self.finished_turns, self.embedded_logs = None, collections.Counter(), []

    def attempt(self, command, on="admin"):
        status, output = self.shells[on].run(command)
        return status, output.read_text()

    def do(self, command, on="admin"):
        for name, printed in SEEDS.items():
            command = command.replace(printed, self.hosts[name].address())
        status, text = self.attempt(command, on)
        assert status == 0, f"{on}: '{command}' exited with {status}\n{text}"
        return text

    def repeat(self, command, names):
        """Runs a command of the page for these hosts instead of its example."""
        for self.restarting in names:
            self.do(re.sub(r"\b(web|app)-1\b", self.restarting, command))
            self.finished_turns[self.restarting] += 1
        self.restarting = None

    def ask(self, words, on="web-1"):
        return json.loads(self.attempt(f"kith --json {words}", on)[1])

    def instances(self, on):
        within_s = RETRY_S if on == self.restarting else PATIENCE_S
        records = answers.resolve(self.hosts[on], SERVICE, answers.A, within_s)
        return {self.names[address] for address in records[SERVICE]}

    def all_answer(self, names):
        with contextlib.suppress(answers.NotReady):
            return all(self.instances(name) == set(names) for name in names)

    def alive(self, on):
        return sorted(m["name"] for m in self.ask("members --all", on)["members"] if m["state"] == "alive")

    def embed(self, keys=(), is_new=False):
        """Starts or restarts the embedded member."""
        if self.embedded_logs:
            self.do("while kill -USR1 $!; do sleep 0.1; done", "embedded")
        if is_new:
            self.do("kith admit embedded >/lab/embedded/file && rm -rf /lab/embedded/state")
        trust = " ".join(f"{name}={key}" for name, key in zip(("AUTHORITY", "AUTHORITY_2"), keys))
        _, log = self.shells["embedded"].run(f"{trust} LISTEN=0.0.0.0 member file state &")
        self.embedded_logs.append(log)
        require(lambda: "informed" in log.read_text(), "the embedded member is informed")

    def start_pooled(self, name):
        self.do(f"ssh root@{name} 'kith join --ticket - && systemctl start kithd' <ticket.join")


class Lookups:
    """Asks each running kithd from a thread of its own."""

    def __init__(self, site):
        self.site, self.stopping, self.outcomes = site, threading.Event(), []
        self.threads = [threading.Thread(target=self.work, args=[name], daemon=True) for name in RUNNING]
        for thread in self.threads:
            thread.start()

    def look_up(self, name):
        turns = self.site.finished_turns[name]
        try:
            wrong = self.site.instances(name) ^ set(RUNNING)
        except (answers.NotReady, TimeoutError):
            if name == self.site.restarting or turns != self.site.finished_turns[name]:
                return "restarting"
            raise
        assert not wrong, f"wrong about {sorted(wrong)}"
        return "right"

    def work(self, name):
        while not self.stopping.wait(GAP_S):
            try:
                self.outcomes.append(self.look_up(name))
            except Exception as error:  # the thread must not end unnoticed
                self.outcomes.append(f"{name}, at the turn of {self.site.restarting}: {error!r}")

    def close(self):
        self.stopping.set()
        for thread in self.threads:
            thread.join()
        faults = collections.Counter(self.outcomes)
        right, restarting = faults.pop("right", 0), faults.pop("restarting", 0)
        check(f"{right} answers are right, and {sum(faults.values())} are wrong", right and not faults,
              "\n".join(f"{count} times: {fault}" for fault, count in faults.items()))
        say(f"    {restarting} lookups found their own kithd restarting")


def renew_pooled(site):
    """Stands in for kith-renew.timer."""
    def are_renewed():
        site.do("kith renew --auto", "web-1")
        listed = site.ask("authority list")["authorities"]
        return not any(key["members"] for key in listed if key["kind"] == "ticket")

    require(are_renewed, "the pool renews its hosts")


def found(site):
    site.do("kith init prod --no-member --seed 192.0.2.1 --seed 192.0.2.2")
    site.repeat("kith admit web-1 --ssh root@web-1 --zone a", [*ADMITTED, "stopped", "revoked"])
    for _, command in examples.displayed(PAGE, "DESCRIPTION"):
        site.do(command)
    site.do("kith authority pool app --name 'app-*' && kith ticket -a app.pool >ticket.join")
    site.repeat("ssh root@web-1 kith renew --install - <app.pool", SEEDS)
    for name in POOLED:
        site.start_pooled(name)
    require(lambda: site.all_answer([*RUNNING, "stopped", "revoked"]), "the cluster forms")
    renew_pooled(site)
    # The clock gives a rotation its number, which the new authority must exceed.
    site.do("DONT_FAKE_MONOTONIC=1 faketime -f +1d kith key rotate")
    site.repeat("ssh root@web-1 systemctl kill -s KILL kithd", ["stopped", "revoked"])
    site.do("cp -a /var/lib/kith/. backup", "revoked")
    site.do("kith revoke revoked && kith wait 'member stopped failed'")
    require(lambda: site.all_answer(RUNNING), "the two absent hosts leave the answers")
    site.embed(is_new=True)
    program = site.do("readlink /proc/$(cat kithd.pid)/exe", "older")
    check("one member runs the earlier release", str(OLD_PREFIX) in program, program)


def stays_out(site, name, claim):
    """Starts a host, and lets it call the seeds."""
    site.attempt("systemctl start kithd", name)
    status, said = site.attempt("kith join " + " ".join(site.hosts[s].address() for s in SEEDS), name)
    has_run = "node.started" in site.do("cat kithd.log", name)
    check(claim, has_run and status != 0 and not any(name in site.alive(seed) for seed in SEEDS), said)
    site.attempt("systemctl kill -s KILL kithd; mv kithd.log kithd.$SECONDS.log", name)


def revoked_stays_out(site, when):
    site.do("rm -rf /var/lib/kith/* kithd.log && cp -a backup/. /var/lib/kith && mkdir -p /etc/kith/conf.d"
            " && cp /lab/admin/new/both.conf /etc/kith/conf.d", "revoked")
    stays_out(site, "revoked", f"the revoked host stays out {when}")


def replace(site):
    create, write, [trust], delegate, [reissue], [install, move], [distrust], rotate = read_steps()
    began = time.monotonic()
    site.do("mkdir old && mv prod.* app.* ticket.join old")
    for command in create + write:
        site.do(command)
    keys = re.findall(r"authority = (\S+)", site.do("cat both.conf"))
    site.repeat(trust, RUNNING)
    site.embed(keys)
    for command in delegate:
        site.do(command)
    site.repeat(reissue, ADMITTED)
    site.embed(keys, is_new=True)
    site.repeat(install, SEEDS)
    site.repeat(move, POOLED)
    renew_pooled(site)
    revoked_stays_out(site, "while the moved hosts trust both keys")
    site.embed()
    site.repeat(distrust, RUNNING)
    for command in rotate:
        site.do(command)
    say(f"the steps took {time.monotonic() - began:.0f} s")
    revoked_stays_out(site, "afterwards")
    return reissue


def trust_of(site, name):
    listed = site.ask("authority list", name)
    return (sorted((key["id"], key["kind"], key["retired"]) for key in listed["authorities"]),
            listed["revocations"], listed["cluster_keys"], site.alive(name))


def try_old_file(site):
    """The old file even gets the current cluster key, so that only its signature keeps it out."""
    before = trust_of(site, "web-1")
    check("the new authority, its pool and its ticket are the only keys", len(before[0]) == 3, before)
    site.do("cd ../old && env -u KITH_VIA kith key copy ../new/prod.authority -a prod.authority")
    for name, verb in ("by-file", "admit by-file"), ("by-ticket", "ticket"):
        site.do(f"env -u KITH_VIA kith {verb} | ssh root@{name} kith join -")
        site.do("install -D /lab/admin/new/both.conf /etc/kith/conf.d/both.conf", name)
        stays_out(site, name, f"the old file's '{verb}' adds no member")
    for verb in "revoke web-3", "key rotate", "authority retire --expel":
        status, said = site.attempt(f"kith {verb}")
        check(f"the old file's '{verb}' is refused", status in (1, 6, 78), f"exit {status}\n{said}")
    site.do("cd ../new")
    changed = [name for name in RUNNING if trust_of(site, name) != before]
    check("every kithd has the same members, authorities and cluster key as before", not changed, changed)


def check_embedded(site):
    for number, log in enumerate(site.embedded_logs, 1):
        before, after = log.read_text().split("informed", 1)
        known = set(re.findall(r"^(\S+) added", before, re.M))
        lost = set(re.findall(r"^(\S+) (?:removed|failed|left|revoked|forgotten)", after, re.M))
        check(f"run {number} of the embedded member has every instance throughout",
              set(RUNNING) <= known - lost, log.read_text())


def replacement(lab):
    isolate()
    with contextlib.ExitStack() as stack:
        site = Site(lab, stack)
        found(site)
        with contextlib.closing(Lookups(site)):
            reissue = replace(site)
            try_old_file(site)
        check_embedded(site)
        site.do("systemctl start kithd", "stopped")
        site.repeat(reissue, ["stopped"])
        wait_for(lambda: all(site.alive(name) == sorted(MEMBERS) for name in (*RUNNING, "stopped")),
                 BOUND_S, f"the stopped host returns, and all {len(MEMBERS)} members are alive")
        site.start_pooled("app-late")
        wait_for(lambda: site.all_answer([*RUNNING, "stopped", "app-late"]), BOUND_S,
                 "the ticket from before the rotation still admits a host")
        if wait_for(lambda: site.attempt("kith status --all")[0] == 0, BOUND_S, "all are healthy") is None:
            say(site.attempt("kith status --all")[1])
        cries = [line for shell in site.shells.values() for log in shell.home.glob("*.log")
                 for line in log.read_text().splitlines() if any(word in line for word in CRIES)]
        check("no assertion or sanitizer report", not cries, "\n".join(cries))


run(scene([replacement], hosts=len(NAMES), families="4", cluster=False))
