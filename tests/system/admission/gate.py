#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Offers every earlier copy of each signer's file to each verb that signs, after a seeded history.

A real kithd is the oracle: a result is good if a host joins that kithd with it. Each command runs with
and without its signing log, and with and without the kithd.

Three seeds in a row share one shuffled deck of all steps. GATE_SEEDS="3 4 5" runs other histories.
"""

import base64
import contextlib
import itertools
import json
import os
import random
import re
import shutil
from collections import Counter, defaultdict
from pathlib import Path

import harness  # noqa: F401
from shifted import Clock, Host, check, found, run, until

SEEDS = [int(seed) for seed in os.environ.get("GATE_SEEDS", "0 1 2").split()]
DEPTH_MAX = 4
OFFLINE = ("-s", "none.sock")
NARROWINGS = [("--name", "in-*"), ("--zone", "z"), ("--service", "app"), ("--no-events",),
              ("--certificate-days", "20"), ()]  # the last one takes --vouches away
LEAST = ("--zone", "z", "--service", "app", "--no-events")  # every narrowing allows this
KEY_LINE = re.compile(r"cluster-key = .*\n")
CLAIMS = {
    "sound": "the node accepts whatever a command signs beside it",
    "complete": "no command refuses what the node accepts",
    "current": "a file with the current key is never refused within the current scope",
    "log": "without a kithd, a command refuses just what its log has ended",
    "file": "a host outside the scope of the file itself gives the exit code 78",
    "silent": "a refused command gives no key away, and logs nothing",
    "revoker": "only an authority in force reports a revocation",
    "secret": "a revoked host gets no key from any authority",
}
faults, counts = defaultdict(list), Counter()


def write_secret(path, text):
    Path(path).touch(0o600)
    Path(path).write_text(text)


def current_key():
    return KEY_LINE.search(Path("prod.authority").read_text())[0]


class Declined(Exception):
    """A step finds no key, or exceeds a narrowed scope."""


class Signer:
    def __init__(self, path, key_id, parent=None):
        self.path, self.id, self.parent = path, key_id, parent
        self.name, kind = path.split(".")
        self.is_pool = kind == "pool"
        self.log = Path((path if self.is_pool else self.name) + ".issued")
        self.flag = ("-a", path)
        self.copies, self.ended_in_log = [Path(path).read_text()], set()
        self.vouches, self.is_ended, self.is_frozen = True, False, False

    def above(self):
        return [self.parent, *self.parent.above()] if self.parent else []

    def depth(self):
        return self.parent.depth() + 1 if self.parent else self.copies[0].count("vouching =")

    def is_in_force(self):
        return (not self.is_ended and self.depth() <= DEPTH_MAX and
                all(s.vouches and not s.is_ended for s in self.above()))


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

    def do(self, *words):
        self.told.append(" ".join(words))
        self.clock.set(self.clock.days + 2 / 86400)  # a delegation's date has whole seconds
        answer = self.ask(*words)
        if not answer["ok"] and answer["error"]["code"] == "outside_scope":
            raise Declined
        assert answer["ok"], "\n".join([*self.told, str(answer)])
        return answer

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
        s.is_host_revoked = False
        self.signers.append(s)
        return s

    def pick(self, condition):
        fitting = [s for s in self.signers if s.is_in_force() and not s.is_frozen and condition(s)]
        if not fitting:
            raise Declined
        return self.random.choice(fitting)

    def create(self, kind, *words, parent=None):
        parent = parent or self.pick(lambda s: s.vouches and not s.is_pool and s.depth() < 2)
        made = self.do("authority", kind, f"k{next(self.numbers)}", *words, *parent.flag)
        return self.add(Signer(made["authority_file"], made["id"], parent))

    def sign_again(self, s, *words):
        grant = ["--vouches"] if words and s.vouches and not s.is_pool else []
        self.do("authority", "pool" if s.is_pool else "vouch", s.name, *words, *grant, "--expel",
                *s.parent.flag)
        s.vouches &= bool(words)

    # --- the steps ---

    def delegation(self, *words, parent=None):
        return self.create("vouch", "--vouches", *words, parent=parent)

    def unused_delegation(self, is_retired):
        s = self.delegation(*OFFLINE)
        s.is_frozen = True
        if is_retired:
            self.delegation(*OFFLINE, parent=s)
            self.retire(s, s.parent)

    def short_delegation(self):
        self.delegation("--days", "1").is_ended = True

    def narrowing(self, *words):
        self.sign_again(self.delegation(), *words)

    def further_narrowing(self):
        self.sign_again(self.pick(lambda s: s.parent), *self.random.choice(NARROWINGS[:-1]))

    def unsent_widening(self):
        s = self.delegation(*LEAST)
        self.sign_again(s, "--reset-scope", *OFFLINE)
        s.is_frozen = True

    def succession(self, *limit):
        old = self.pick(lambda s: not s.parent)
        heir = self.delegation("--external", *limit, parent=old)
        self.do("authority", "retire", "--heir", heir.path, "--expel", *old.flag)
        listed = {a["id"] for a in self.ask("authority", "list")["authorities"]}
        old.ended_in_log.add(old.id)
        old.is_ended, heir.parent = True, None
        for s in self.signers:
            if s.parent is old and s.id in listed:
                s.parent = heir

    def succession_above_long_chain(self):
        s = self.delegation()
        while s.depth() < DEPTH_MAX - 1:
            s = self.delegation(parent=s)
        self.succession("--certificate-days", "30")

    def retirement(self):
        s = self.delegation()
        self.create("pool", parent=s)
        self.retire(s, self.random.choice((s, s.parent)))

    def retire(self, s, by):
        self.do("authority", "retire", s.id, "--expel", *by.flag)
        by.ended_in_log.add(s.id)
        s.is_ended = True

    def revocation(self, is_own):
        """Any authority can sign a revocation, but it counts only below that authority."""
        s = self.delegation() if is_own else self.pick(lambda s: True)
        by = s if is_own else self.pick(lambda by: not by.is_pool)
        self.told.append(f"revoke {s.host} with {by.path}")
        answer = self.ask("revoke", s.host_id, *by.flag)
        assert answer["ok"] or answer["error"]["code"] == "unconfirmed", answer
        by.ended_in_log.add(s.host_id)
        s.is_host_revoked |= by in (s, *s.above())

    def key_change(self):
        self.do("key", "rotate", "--grace", "0", "-a", "prod.authority")
        for s in self.signers:
            self.kith("key", "copy", "prod.authority", *s.flag)

    def play(self, seed):
        deck = [*((self.narrowing, *words) for words in NARROWINGS), (self.further_narrowing,),
                (self.create, "pool"), (self.unused_delegation, False), (self.unused_delegation, True),
                (self.short_delegation,), (self.unsent_widening,), (self.succession, "--days", "5"),
                (self.succession_above_long_chain,), (self.retirement,), (self.revocation, True),
                (self.revocation, False), (self.key_change,)]
        hand = random.Random(seed // 3).sample(deck, len(deck))[seed % 3::3]
        # An unsent scope comes last, because it would hold a succession back.
        for step, *arguments in sorted(hand, key=lambda card: card[0] == self.unsent_widening):
            with contextlib.suppress(Declined):
                step(*arguments)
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
        self.said, self.code = done.stderr, done.returncode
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

    def admit_over_ssh(self, **described):
        host = self.s.host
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
            key = current_key()
            write_secret(bare, text.replace(path, key))
            return self.h.kith("admit", "in-below", "--zone", "z", "--days", "1", "--no-services",
                               "--no-events", "-a", bare, *OFFLINE).stdout + path

    def revoke(self):
        return "revoked" if json.loads(self.run("--json", "revoke", self.s.host_id))["ok"] else None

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
        informed = self.sign(verb, needs_log or (h.random.random() < 0.5 and not is_logged_end), True)
        context = self.context
        if verb == self.admit_least and current_key() in self.text and s.is_in_force():
            self.expect("current", informed is not None)
        if informed is not None:
            self.expect("sound", h.accepts(informed, state))
        if informed is None and verb != self.admit_over_ssh:
            blind = self.sign(verb, needs_log, False)
            if blind is None and verb == self.admit_most:
                self.expect("file", self.code == 78)
            if blind is not None and not is_logged_end:
                self.expect("complete", not h.accepts(blind, state), context)
            logged = self.sign(verb, True, False)
            self.expect("log", (logged is None) == bool(blind is None or is_logged_end))

    def try_all(self):
        of_host = self.h.random.choice((self.admit_again, self.renew, self.admit_over_ssh))
        self.h.rewind()
        if self.s.is_host_revoked:
            of_host = self.admit_again
        # The first host brings an unsent scope to the oracle, so it asks for the most.
        for verb in (self.admit_most, of_host, self.admit_least, self.ticket, self.ticket_for_others,
                     self.delegate, self.renewer):
            self.try_verb(verb)


def revoked_hosts(h):
    """The authorities above the revoker, and another root, could sign for the host again."""
    h.rewind()
    for s in h.signers:
        if not s.is_host_revoked or not s.is_in_force():
            continue
        certificate = base64.b64decode(re.search(r"certificate = (.*\n(\s.*\n)*)", s.host_file)[1])
        for by in ([s, *s.above()][-1].path, "prod.authority"):
            offer = Offer(h, s, Path(by).read_text())
            sent = offer.sign(offer.admit_over_ssh, False, True, certificate=list(certificate))
            offer.expect("secret", sent is None)
        offer.expect("secret", offer.sign(offer.admit_again, False, True) is None)


def history_of(seed):
    def history():
        h = History(seed)
        h.play(seed)
        key = current_key()
        for s in h.signers:
            # A dropped key would hide every other defect of a copy.
            for text in dict.fromkeys([*s.copies, *(KEY_LINE.sub(key, text) for text in s.copies)]):
                Offer(h, s, text).try_all()
        revoked_hosts(h)
        for s in h.signers:
            offer = Offer(h, s, s.copies[0])
            if offer.sign(offer.revoke, True, True):
                offer.expect("revoker", s.is_in_force())
    return history


def verdicts():
    print(f"# {dict(counts)}")
    for name, claim in CLAIMS.items():
        check(claim, counts[name] > 0 and not faults[name],
              "\n\n".join([f"{len(faults[name])} of {counts[name]} failed", *faults[name][:3]]))


run(*map(history_of, SEEDS), verdicts)
