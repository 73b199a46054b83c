#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Offers every earlier copy of each signer's file to each verb that signs, after a seeded history.

A real kithd is the oracle: a result is good if a host joins that kithd with it. Each command runs with
and without its signing log, and with and without the kithd.

GATE_SEEDS="7 8 9" runs other histories.
"""

import base64
import itertools
import json
import os
import random
import re
import shutil
from collections import Counter, defaultdict
from pathlib import Path

from shifted import Clock, Host, check, found, run, until

SEEDS = [int(seed) for seed in os.environ.get("GATE_SEEDS", "1 2 3").split()]
OFFLINE = ("-s", "none.sock")
NARROWINGS = [("--name", "in-*"), ("--zone", "z"), ("--service", "app"), ("--no-events",),
              ("--certificate-days", "20"), ()]  # the last one takes --vouches away
LEAST = ("--zone", "z", "--service", "app", "--no-events")  # every narrowing allows this
KEY_LINE = re.compile(r"cluster-key = .*\n")
CLAIMS = {
    "sound": "the node accepts whatever a command signs beside it",
    "complete": "no command refuses what the node accepts",
    "current": "a current file is never refused within its scope",
    "log": "without a kithd, a command refuses just what its log has ended",
    "silent": "a refused command gives no key away, and logs nothing",
    "secret": "a revoked host gets no key over ssh",
}
faults, counts = defaultdict(list), Counter()


def write_secret(path, text):
    Path(path).touch(0o600)
    Path(path).write_text(text)


class Signer:
    def __init__(self, path, key_id, parent=None):
        self.path, self.id, self.parent = path, key_id, parent
        self.name, kind = path.split(".")
        self.is_pool = kind == "pool"
        self.log = Path((path if self.is_pool else self.name) + ".issued")
        self.flag = ("-a", path)
        self.copies, self.ended_in_log = [], set()
        self.vouches, self.is_ended, self.is_frozen = True, False, False

    def above(self):
        return [self.parent, *self.parent.above()] if self.parent else []

    def is_in_force(self):
        return not self.is_ended and all(s.vouches and not s.is_ended for s in self.above())


class History:
    """The oracle has an authority of its own, so that no step expels it."""

    def __init__(self, seed):
        self.random, self.told = random.Random(seed), [f"seed {seed}"]
        self.clock, self.numbers = Clock("all"), itertools.count()
        self.oracle = found(self.clock, "oracle")
        self.kith, self.ask = self.oracle.kith, self.oracle.ask
        self.kith("init", "prod", "--no-member", "--seed", self.oracle.listen, "-a", "root.authority")
        self.kith("key", "copy", "prod.authority", "-a", "root.authority")
        root = re.search(r"authority = .*\n", self.kith("admit", "first", "-a", "root.authority").stdout)[0]
        own = re.search(r"authority = .*\n", Path("oracle/cluster.join").read_text())[0]
        self.options = [word for line in (own, root)
                        for word in ("-o", "security." + line.strip().replace(" ", ""))]
        self.oracle.start(options=self.options)
        listed = self.ask("authority", "list")["authorities"]
        self.signers = []
        self.add(Signer("root.authority", next(a["id"] for a in listed if a["key"] in root)))
        self.remember()

    def do(self, *words):
        self.told.append(" ".join(words))
        self.clock.set(self.clock.days + 2 / 86400)  # a delegation's date has whole seconds
        return json.loads(self.kith("--json", *words).stdout or "{}")

    def remember(self):
        for s in self.signers:
            if (text := Path(s.path).read_text()) not in s.copies:
                s.copies.append(text)

    def add(self, s):
        """Each signer admits one host, which later steps may revoke."""
        s.host = f"in-{s.name}"
        s.host_key = self.kith("init", "--identity", "--state", s.host).stdout.strip()
        s.host_file = self.kith("admit", s.host, "--key", s.host_key, *LEAST, *s.flag, *OFFLINE).stdout
        s.host_id = s.log.read_text().splitlines()[-1].split("\t")[4]
        s.host_revoker = None
        self.signers.append(s)
        return s

    def pick(self, condition):
        fitting = [s for s in self.signers if s.is_in_force() and not s.is_frozen and condition(s)]
        return self.random.choice(fitting) if fitting else None

    def create(self, kind, *words, parent=None):
        parent = parent or self.pick(lambda s: s.vouches and not s.is_pool and
                                     s.copies[-1].count("vouching =") < 3)
        if parent:
            made = self.do("authority", kind, f"k{next(self.numbers)}", *words, *parent.flag)
            return self.add(Signer(made["authority_file"], made["id"], parent))

    def sign_again(self, s, *words):
        grant = ["--vouches"] if s.vouches and not s.is_pool else []
        self.do("authority", "pool" if s.is_pool else "vouch", s.name, *words, *grant, "--expel",
                *s.parent.flag)

    def can_change(self, s):
        return s.parent and not any(len(a.copies) > 1 for a in s.parent.above())

    # --- the steps ---

    def delegation(self):
        self.create("vouch", "--vouches", *LEAST[:self.random.choice((0, 0, 2))])

    def pool(self):
        self.create("pool")

    def unused_delegation(self):
        if s := self.create("vouch", "--vouches", *OFFLINE):
            s.is_frozen = True
            if self.random.random() < 0.5:
                self.do("authority", "retire", s.id, "--expel", *s.parent.flag)
                s.is_ended = True

    def short_delegation(self):
        if s := self.create("vouch", "--vouches", "--days", "1"):
            s.is_ended = True

    def narrowing(self):
        if s := self.pick(self.can_change):
            words = self.random.choice(NARROWINGS[:-1] if s.is_pool else NARROWINGS)
            s.vouches &= bool(words)
            self.sign_again(s, *words)

    def unsent_widening(self):
        if s := self.create("vouch", "--vouches", *LEAST):
            self.sign_again(s, "--reset-scope", *OFFLINE)
            s.is_frozen = True

    def succession(self):
        if old := self.pick(lambda s: not s.parent and s.copies[-1].count("vouching =") < 3):
            limit = self.random.choice((("--certificate-days", "30"), ("--days", "5"), ()))
            heir = self.create("vouch", "--vouches", "--external", *limit, parent=old)
            self.do("authority", "retire", "--heir", heir.path, "--expel", *old.flag)
            old.ended_in_log.add(old.id)
            old.is_ended, heir.parent = True, None
            for s in self.signers:
                if s.parent is old and not s.is_frozen:
                    s.parent = heir

    def retirement(self):
        if s := self.pick(lambda s: s.parent):
            by = s.parent if s.is_pool else self.random.choice((s, s.parent))
            self.do(*(("revoke", "--ticket") if s.is_pool else ("authority", "retire")), s.id, "--expel",
                    *by.flag)
            by.ended_in_log.add(s.id)
            s.is_ended = True

    def revocation(self):
        """Any authority can sign a revocation, but it counts only below that authority."""
        s = self.pick(lambda s: True)
        by = s and self.pick(lambda by: not by.is_pool and (by is s or self.random.random() < 0.5))
        if by:
            self.told.append(f"revoke {s.host} with {by.path}")
            answer = self.ask("revoke", s.host_id, *by.flag)
            assert answer["ok"] or answer["error"]["code"] == "unconfirmed", answer
            by.ended_in_log.add(s.host_id)
            s.host_revoker = by if by in (s, *s.above()) else s.host_revoker

    def key_change(self):
        self.do("key", "rotate", "--grace", "0", "-a", "prod.authority")
        for s in self.signers:
            self.kith("key", "copy", "prod.authority", *s.flag)

    def play(self):
        steps = [self.delegation, self.pool, self.unused_delegation, self.short_delegation, self.narrowing,
                 self.narrowing, self.narrowing, self.unsent_widening, self.succession, self.succession,
                 self.retirement, self.revocation, self.revocation, self.revocation, self.key_change]
        for step in [self.delegation, *self.random.sample(steps, 9)]:
            try:
                step()
            except AssertionError as error:
                # A step may exceed what an earlier one has left of a scope or of the chain's depth.
                if not re.search("outside_scope|too_deep|unverified", str(error)):
                    raise AssertionError("\n".join(self.told)) from error
            self.remember()
        self.oracle.stop()
        self.clock.set(2)
        shutil.copytree("oracle", "oracle.saved")

    def rewind(self):
        """Makes the oracle forget the hosts and delegations of the last offers."""
        if self.oracle.process:
            self.oracle.stop()
        shutil.rmtree("oracle")
        shutil.copytree("oracle.saved", "oracle")
        self.oracle.start(options=self.options)

    def accepts(self, text, state=None):
        """Starts a host with an identity file or a ticket, and returns whether the oracle lets it in."""
        host = Host(f"probe{next(self.numbers)}", self.clock)
        if state:
            shutil.copytree(state, host.name)
        if host.kith("join", "-", "--state", host.name, stdin=text, code=None).returncode != 0:
            return False
        host.launch(*self.options, "-o", "cluster.seed=" + self.oracle.listen)

        def is_in():
            return re.search(f"member.joined .*addr={host.listen}", self.oracle.log.read_text()) is not None

        def is_out():
            return host.process.poll() is not None or "seed.failed" in host.log.read_text()

        until(lambda: is_out() or is_in())
        verdict = is_in()
        host.stop()
        counts["accepted" if verdict else "rejected"] += 1
        return verdict


class Offer:
    """One copy of a signer's file. Each verb returns what it gave away, or None."""

    def __init__(self, history, signer, text):
        self.h, self.s, self.text, self.said = history, signer, text, ""

    def run(self, *words):
        done = self.h.kith(*words, *self.flags, code=None)
        self.said = done.stderr
        assert done.returncode in (0, 1, 6, 78), done.stderr
        return done.stdout or None

    def admit_least(self):
        return self.run("admit", "in-new", *LEAST)

    def admit_most(self):
        return self.run("admit", "other")

    def admit_again(self):
        return self.run("admit", self.s.host, "--key", self.s.host_key, *LEAST)

    def renew(self):
        return self.run("renew", self.s.host, "--file")

    def admit_over_ssh(self, host=None, **described):
        host = host or self.s.host
        seed = re.search(r"= (\S{48})\n", Path(host, "identity").read_text())[1]
        self.h.oracle.mock_ssh(describe={"seed": list(base64.b64decode(seed)[:32]), **described})
        self.run("admit", host, "--ssh", "host", "--reissue", *LEAST)
        sent = [path.rename("sent").read_text() for path in sorted(Path().glob("*.sent"))]
        return sent[0] if sent else None

    def ticket(self):
        return self.run("ticket", "--ttl", "90d")

    def ticket_for_others(self):
        return self.run("ticket", "--name", "other-*", "--zone", "y", "--no-services", "--no-events")

    def delegate(self):
        name = f"new{next(self.h.numbers)}"
        self.run("authority", "vouch", name)
        if Path(name + ".authority").exists():
            return self.h.kith("admit", "in-below", "--zone", "z", "--days", "1", "-a", name + ".authority",
                               *OFFLINE, code=None).stdout

    def renewer(self):
        """Only the command limits a renewer to dates, so this signs with the bare key."""
        if text := self.run("authority", "renewer", "--no-services", "--no-events"):
            path = re.search(r"(vouching = .*\n(\s.*\n)*)+", text)[0]
            bare = f"bare{next(self.h.numbers)}"
            key = KEY_LINE.search(Path("prod.authority").read_text())[0]
            write_secret(bare, text.replace(path, key))
            return self.h.kith("admit", "in-below", "--zone", "z", "--days", "1", "--no-services",
                               "--no-events", "-a", bare, *OFFLINE).stdout + path

    def sign(self, verb, has_log, has_kithd, **arguments):
        log = Path("copy.issued")
        write_secret("copy.authority", self.text)
        write_secret(log, before := self.s.log.read_text() if has_log else "")
        self.flags = ("-a", "copy.authority", *(() if has_kithd else OFFLINE))
        result = verb(**arguments)
        self.context = f"{verb.__name__} with a copy of {self.s.path}, " \
                       f"log {has_log}, kithd {has_kithd}:\n{self.said}"
        if result is None:
            self.expect("silent", log.read_text() == before)
        return result

    def expect(self, claim, holds, context=None):
        counts[claim] += 1
        if not holds:
            faults[claim].append("\n".join([*self.h.told, context or self.context]))

    def try_verb(self, verb):
        h, s = self.h, self.s
        state = s.host if verb in (self.admit_again, self.renew, self.admit_over_ssh) else None
        needs_log = verb == self.renew
        is_logged_end = s.id in s.ended_in_log or (state and s.host_id in s.ended_in_log)
        informed = self.sign(verb, needs_log or h.random.random() < 0.5, True)
        context = self.context
        if verb == self.admit_least and self.text == s.copies[-1] and s.is_in_force():
            self.expect("current", informed is not None)
        if informed is not None:
            self.expect("sound", h.accepts(informed, state))
        if informed is None and verb != self.admit_over_ssh:
            blind = self.sign(verb, needs_log, False)
            if blind is not None and not is_logged_end:
                self.expect("complete", not h.accepts(blind, state), context)
            logged = self.sign(verb, True, False)
            self.expect("log", (logged is None) == bool(blind is None or is_logged_end))

    def try_all(self):
        of_host = self.h.random.choice((self.admit_again, self.renew, self.admit_over_ssh))
        self.h.rewind()
        for verb in (of_host, self.admit_least, self.admit_most, self.ticket, self.ticket_for_others,
                     self.delegate, self.renewer):
            self.try_verb(verb)


def revoked_hosts(h):
    """The oracle's authority could sign for any host, and its log has no revocation."""
    offer = Offer(h, Signer("prod.authority", None), Path("prod.authority").read_text())
    h.rewind()
    for s in h.signers:
        if s.host_revoker and s.host_revoker.is_in_force():
            certificate = base64.b64decode(re.search(r"certificate = (.*\n(\s.*\n)*)", s.host_file)[1])
            sent = offer.sign(offer.admit_over_ssh, False, True, host=s.host, cluster="prod",
                              certificate=list(certificate))
            offer.expect("secret", sent is None)


def history_of(seed):
    def history():
        h = History(seed)
        h.play()
        key = KEY_LINE.search(Path("prod.authority").read_text())[0]
        for s in h.signers:
            # A dropped key would hide every other defect of a copy.
            for text in dict.fromkeys([*s.copies, *(KEY_LINE.sub(key, text) for text in s.copies)]):
                Offer(h, s, text).try_all()
        revoked_hosts(h)
    return history


def verdicts():
    print(f"# {dict(counts)}")
    for name, claim in CLAIMS.items():
        check(claim, counts[name] > 0 and not faults[name],
              "\n\n".join([f"{len(faults[name])} of {counts[name]} failed", *faults[name][:3]]))


run(*map(history_of, SEEDS), verdicts)
