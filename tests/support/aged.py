# SPDX-License-Identifier: ISC
"""Makes a new cluster look like one that has run for a year.

A renewer, a ticket and a delegate have signed for its hosts, and its cluster key was replaced.
With LAB_AGED=1, the scenes of lab.py and the clusters of agents.py are aged.
"""

import itertools
import json
import os
import shlex
import struct
import subprocess
from pathlib import Path

IS_WANTED = os.environ.get("LAB_AGED") == "1"
LIFETIME_DAYS, AGE_DAYS = 370, 255  # a renewal is due, and not yet late


class Ageing:
    """Call admit() for each new host, and finish() once they all run."""

    def __init__(self, program, authority):
        self.program, self.authority = os.path.abspath(program), Path(authority)
        self.top = self.authority.with_suffix(".aged")
        self.top.mkdir(0o700)
        self.ways, self.due = itertools.cycle(["renewer", "ticket", "delegate"]), set()
        subprocess.run([*shlex.split(os.environ.get("CC") or "cc"), "-D_GNU_SOURCE", "-shared", "-fPIC",
                        Path(__file__).with_name("shifted_clock.c"), "-o", self.top / "clock.so",
                        "-ldl"], check=True)
        (self.top / "shift").write_bytes(struct.pack("q", -AGE_DAYS * 86400))
        self.past = dict(os.environ, LD_PRELOAD=str(self.top / "clock.so"),
                         SHIFT_FILE=str(self.top / "shift"))
        self.kith("authority", "vouch", "site", "--vouches", "--external", "-a", self.authority)
        self.delegate = next(self.authority.parent.rglob("site.authority"))

    def kith(self, *words, socket=None, stdin=b"", env=None, codes=(0,)):
        done = subprocess.run([self.program, "-s", socket or "./none", *words], input=stdin,
                              capture_output=True, cwd=self.top, env=env, timeout=90)
        if done.returncode not in codes:
            raise RuntimeError(f"kith {words}: {done.stderr.decode()}")
        return done.stdout

    def admit(self, name, state, *rights):
        """Returns the host's identity file, or None if it has joined with a ticket."""
        way = next(self.ways)
        if way == "ticket":
            ticket = self.kith("ticket", "--ttl", "400d", "--events", "--queries", *rights,
                               "-a", self.authority)
            self.kith("join", "-", "--name", name, "--state", state, stdin=ticket)
            return None
        if way == "renewer":
            self.due.add(name)
            file = self.kith("admit", name, "--days", str(LIFETIME_DAYS), *rights, "-a", self.authority,
                             env=self.past)
        else:
            file = self.kith("admit", name, *rights, "-a", self.delegate)
        self.kith("join", "-", "--state", state, stdin=file)
        return file

    def renew(self, sockets):
        def expiries():
            selves = [json.loads(self.kith("status", "-j", socket=each, codes=(0, 1)))["self"]
                      for each in sockets]
            return {own["name"]: own["certificate_not_after"] for own in selves}

        socket = sockets[0]
        self.kith("wait", "ready", "--for", "60s", socket=socket)
        for name in self.due:
            self.kith("wait", f"member {name} alive", "--for", "60s", socket=socket)
        before = expiries()
        for authority in (self.authority, self.delegate):
            self.kith("-t", "60s", "renew", "--install", "-", "-a", self.top / f"{authority.stem}.renewer",
                      socket=socket,
                      stdin=self.kith("authority", "renewer", "-a", authority, socket=socket))
        renewed = {name for name, expiry in expiries().items() if expiry > before[name]}
        assert renewed == self.due, (renewed, self.due)

    def finish(self, hosts):
        """Takes the socket, or None, and the state directory of each host. Returns the new cluster key."""
        self.renew([socket for socket, _ in hosts if socket])
        key = self.kith("key", "new")
        old = self.kith("-p", "key", "list", "--state", hosts[0][1]).split()[0]
        for step in (["add", "-"], ["add", "--first", "-"], ["drop", old]):
            for socket, state in hosts:
                self.kith("key", *step, "--state", state, socket=socket, stdin=key)
            for authority in (self.authority, self.delegate):
                self.kith("key", *step, "-a", authority, stdin=key)
        return key.strip()
