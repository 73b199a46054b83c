# SPDX-License-Identifier: ISC
"""A lab with its model: admits hosts, and records each request and each stop in the model."""

import collections
import contextlib
import itertools
import re
import shutil
import subprocess
import time
from pathlib import Path

from aged import Ageing
from lab import BOUND_S, KITH, becomes_true

from . import calls
from .hosts import SOUND, STALLED, Daemon, Embedded
from .model import KEPT, REFUSED, UNKNOWN, VOLATILE, Events, Facts, Violation, require
from .watchers import Watchers

COLD_START_S = 25  # less than the wait for a silent seed
STALLED_S = .3  # a client's patience with a change on a stalled disk


class Cluster(contextlib.AbstractContextManager):
    def __init__(self, lab, programs):
        self.lab, self.top = lab, Path(lab.directory.name)
        self.authority = ["--authority", self.top / "lab.authority"]
        self.numbers = itertools.count(1)
        self.daemons = [Daemon(host, programs) for host in lab.hosts[:-1]]
        self.embedded = Embedded(lab.hosts[-1], programs)
        self.step = "the start"
        self.watchers = {daemon: Watchers(daemon, lambda: self.step) for daemon in self.daemons}
        self.events, self.routes, self.log = Events(), {}, []
        self.revoked = {}  # {member id: the daemon that stored its revocation, or None if in doubt}
        self.improvements, self.new_notes = collections.Counter(), collections.Counter()
        self.is_network_sound, self.is_rotating = True, False

    def __exit__(self, *_):
        for daemon in self.daemons:
            self.watchers[daemon].close()
            daemon.close()
        if self.embedded.host.process is not None:
            with self.embedded.host.process:
                self.embedded.host.kill()

    def note(self, text):
        self.log.append(f"{time.strftime('%T', time.gmtime())}.{time.time() % 1 * 1000:03.0f} {text}")

    def offline(self, *words, stdin=b""):
        return calls.kith(*words, stdin=stdin, check=True, cwd=self.top).stdout

    def found(self):
        """The founder never runs, so that every member has an identity file."""
        seeds = [word for daemon in self.daemons for word in ("--seed", daemon.host.seed())]
        self.offline("init", "lab", "--name", "founder", "--state", self.top / "founder", *self.authority,
                     *seeds)
        self.ageing = Ageing(KITH, self.authority[1]) if self.lab.seed % 2 == 0 else None
        for daemon in self.daemons:
            self.admit(daemon, daemon.host.name, "aged" if self.ageing else "file")
            daemon.start()
        self.offline("join", "-", "--state", self.embedded.state,
                     stdin=self.offline("admit", self.embedded.name, *self.authority))
        self.embedded.start()

    def establish(self):
        """Ages the new cluster, and makes the rule of readiness apply."""
        require(becomes_true(lambda: all(d.lists_services() for d in self.daemons), COLD_START_S),
                "2 runs: a start", "the new cluster does not become ready")
        if self.ageing:
            key = self.ageing.finish([(d.socket, d.state) for d in self.daemons] +
                                     [(None, self.embedded.state)])
            for d in self.daemons:
                d.identity_file = d.identity_file and re.sub(rb"(?m)^(cluster-key = ).*", rb"\g<1>" + key,
                                                             d.identity_file)
        for d in self.daemons:
            kept = d.state / "kept"
            require(becomes_true(lambda: kept.exists() and b"\3app" in kept.read_bytes(), BOUND_S),
                    "1 kept: the snapshot", d.name)
            self.watchers[d].is_established = True

    def admit(self, daemon, name, way):
        daemon.name, daemon.id, daemon.saved_facts = name, None, None
        self.lose_state(daemon)
        if way == "aged":
            daemon.identity_file = self.ageing.admit(name, daemon.state, "--external")
        elif way == "ticket":
            daemon.identity_file = None
            self.offline("join", "-", "--name", name, "--state", daemon.state,
                         stdin=self.offline("ticket", "--ttl", "400d", "--external", "--events",
                                            "--queries", *self.authority))
        else:
            daemon.identity_file = self.offline("admit", name, "--external", *self.authority)
            self.offline("join", "-", "--state", daemon.state, stdin=daemon.identity_file)

    def lose_state(self, daemon):
        daemon.end_session()
        shutil.rmtree(daemon.state, ignore_errors=True)
        daemon.facts, daemon.keyed = Facts(), []
        daemon.excuses |= {"new"}
        self.revoked = {mid: None if by is daemon else by for mid, by in self.revoked.items()}
        for event in self.events:
            event.receivers.discard(daemon)

    def send(self, daemon, request, record, refusals=()):
        """Calls record(outcome). A sound daemon may refuse only with one of `refusals`."""
        is_sound = daemon.look_ready() and daemon.mode == SOUND
        reply = calls.send(daemon, request, STALLED_S if daemon.mode == STALLED else calls.ANSWER_S)
        self.note(f"  {daemon.name} {tuple(request)}: {reply.outcome} {reply.code or ''}")
        if reply.outcome == KEPT and daemon.mode != SOUND and "kept" not in reply.body:
            reply = reply._replace(outcome=VOLATILE)  # the reply has no field for it; kith status has
        if is_sound and not daemon.is_doomed:
            require(reply.outcome in (KEPT, VOLATILE) or reply.code in refusals,
                    "3 true: a valid change fails", f"{request} at {daemon.name}: {reply}")
        record(reply.outcome)
        if request.key:
            daemon.keyed.append([request, record, reply])
        return reply

    def repeat(self, daemon, entry):
        request, record, first = entry
        reply = calls.send(daemon, request, STALLED_S if daemon.mode == STALLED else calls.ANSWER_S)
        self.note(f"  {daemon.name} again {tuple(request)}: {reply.outcome} {reply.code or ''}")
        if first.outcome in (REFUSED, UNKNOWN):
            record(REFUSED if reply.outcome == REFUSED else UNKNOWN)
        elif reply.outcome in (KEPT, VOLATILE) and request.target not in ("tags", "event", "join"):
            require(reply.is_replay, "1 kept: idempotency key", f"{request} ran twice at {daemon.name}")

    def heirs(self, daemon):
        """The members that are certain to receive what this daemon sends now."""
        if not self.is_network_sound or not daemon.is_ready:
            return []
        alive = {m["name"] for m in calls.get(daemon, "members")["members"] if m["state"] == "alive"}
        others = [d for d in self.daemons if d is not daemon]
        return others if all(d.is_ready and d.name in alive and not d.excuses & {"restarted"}
                             for d in self.daemons) else []

    def reap(self, daemon, heirs=()):
        """Waits until a daemon that was told to stop has exited. Its last writes need the disk."""
        daemon.is_ready = False
        if daemon.mode != SOUND or daemon.excuses & {"disk"}:
            daemon.excuses |= {"history"}
        with contextlib.suppress(subprocess.TimeoutExpired):
            daemon.process.wait(STALLED_S)
        if daemon.mode == STALLED and daemon.process.poll() is None:
            daemon.set_disk(SOUND)
        try:
            daemon.process.wait(BOUND_S)
        except subprocess.TimeoutExpired as error:
            raise Violation("2 runs: a stop hangs", daemon.name) from error
        status = daemon.host.end()
        self.note(f"  {daemon.name} exited with {status}")
        daemon.excuses |= {"restarted"}
        daemon.facts.restart()
        self.events.stopped(daemon, heirs)
        return status
