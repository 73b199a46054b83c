#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Causes each trouble of troubles.py, and checks that kith names its cause and no other.

Each trouble gets a lab of its own. They run side by side, because they mostly wait.
`long_diagnosis.py NAME ...` runs only those. LAB_JOBS sets how many run at once, and LAB_VERBOSE=1
prints what kith reported.
"""

import multiprocessing
import os
import re
import signal
import sys
import time
import traceback

from harness import skip_all
import lab as labs
from troubles import ANSWERS, CAUSES, HEALTHY, TROUBLES

POLL_S = 1
WATCHED_ROUNDS = 10  # a false cause may appear only after the true one


def status_text(host):
    if host.process is None:
        return ""
    status = host.kith("status")
    return "\n".join([f"{status.get('state')}: {status.get('message')}", *(
        f"{'note' if p['note'] else 'problem'} {p['code']} {p['member'] or '-'}: "
        f"{p['message']} -> {p['hint']}" for p in status.get("problems", []))])


def why_text(viewer, seen):
    why = viewer.kith("why", seen.name)
    if "verdict" not in why:
        return "not listed"
    return f"{why['member']['state']} {why['verdict']}: {why['message']} -> {why['hint']}"


class Observer:
    """Reads what the affected host and its peer report. A log is read from where it ended before."""

    def __init__(self, lab, trouble):
        self.host, self.peer, self.trouble = lab.host, lab.peer, trouble
        self.log_start = {h: len(self.log_of(h)) for h in (self.host, self.peer)}
        self.texts, self.false_causes, self.is_cured = {}, set(), False

    @staticmethod
    def log_of(host):
        return host.log_tail(100000) if os.path.exists(host.log) else ""

    def read(self):
        is_mute = self.trouble.status is None and not self.is_cured  # it may be paused
        self.texts.update(
            status="" if is_mute else status_text(self.host), peer_status=status_text(self.peer),
            why=why_text(self.peer, self.host),
            log=self.log_of(self.host)[self.log_start[self.host]:],
            peer_log=self.log_of(self.peer)[self.log_start[self.peer]:])

    def note_false_causes(self):
        for cause, pattern in CAUSES.items():
            if cause not in self.trouble.may_name:
                self.false_causes |= {f"{cause}, in {view}: {line}" for view, text in self.texts.items()
                                      for line in text.splitlines() if re.search(pattern, line)}

    def wait(self, patterns, is_done=lambda: True):
        """Reads until each view has matched its pattern. Returns the views that never did."""
        missing, deadline = dict(patterns), time.monotonic() + self.trouble.within_s
        while True:
            self.read()
            self.note_false_causes()
            missing = {v: p for v, p in missing.items() if not re.search(p, self.texts[v])}
            if (not missing and is_done()) or time.monotonic() > deadline:
                return missing
            time.sleep(POLL_S)

    def describe(self):
        return "\n".join(f"--- {view}\n" + "\n".join(text.splitlines()[-12:])
                         for view, text in self.texts.items())


def diagnose(lab, trouble):
    """Yields a claim, whether it holds, and the details."""
    lab.peer, lab.host = lab.hosts[0], lab.hosts[-1]
    lab.start(lab.hosts[:-1] if trouble.is_new_host else lab.hosts)
    deadline = time.monotonic() + labs.BOUND_S
    while not (lab.all_see_all() and all(re.fullmatch("healthy: |alone: .*", status_text(h))
                                         for h in lab.running())):
        if time.monotonic() > deadline:
            yield "the cluster is healthy before", False, "\n".join(map(status_text, lab.running()))
            return
        time.sleep(POLL_S)
    lab.members = lab.hosts

    observer = Observer(lab, trouble)
    expected = {view: getattr(trouble, view) for view in ("status", "peer_status", "why", "log", "peer_log")
                if getattr(trouble, view) is not None}
    trouble.cause(lab)
    missing = observer.wait(expected)
    for view, pattern in expected.items():
        yield f"{view} names the cause", view not in missing, f"no {pattern!r} in:\n{observer.texts[view]}"
    rounds = lab.peer.stats("node.rounds") + WATCHED_ROUNDS
    observer.wait({}, lambda: lab.peer.stats("node.rounds") >= rounds)
    assert lab.peer.stats("node.rounds") >= rounds, "the peer did not probe"
    yield "no false cause is named", not observer.false_causes, "\n".join(sorted(observer.false_causes))
    if os.environ.get("LAB_VERBOSE"):
        labs.say(f"=== {trouble.name}\n{observer.describe()}")

    trouble.cure(lab)
    observer.is_cured = True
    well = {"status": HEALTHY, "peer_status": HEALTHY, "why": ANSWERS, **trouble.afterwards}
    yield "the cure clears all of it", not observer.wait(well), observer.describe()
    fallen = lab.casualties()
    yield "no kithd fell", not fallen, "\n".join(fallen)


def run_one(index):
    trouble, began, results = TROUBLES[index], time.monotonic(), []
    try:
        with labs.Lab(hosts=trouble.hosts, families="4", conf=trouble.conf,
                      seed=int(os.environ.get("LAB_SEED", "1"))) as lab:
            results.extend(diagnose(lab, trouble))
    except labs.Unavailable as reason:
        results.append(("is tried", None, str(reason)))
    except Exception:  # pylint: disable=broad-exception-caught
        results.append(("runs to its end", False, traceback.format_exc()))
    return trouble.name, time.monotonic() - began, results


def main():
    unknown = set(sys.argv[1:]) - {t.name for t in TROUBLES}
    if unknown:
        sys.exit(f"{' '.join(sorted(unknown))}: no such trouble; use {' '.join(t.name for t in TROUBLES)}")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    try:
        labs._ready()  # pylint: disable=protected-access
    except labs.Unavailable as reason:
        skip_all(f"{reason}")
    chosen = [i for i, t in enumerate(TROUBLES) if not sys.argv[1:] or t.name in sys.argv[1:]]
    with multiprocessing.get_context("fork").Pool(int(os.environ.get("LAB_JOBS", "12"))) as pool:
        for name, took_s, results in pool.imap_unordered(run_one, chosen):
            for claim, holds, details in results:
                if holds is None:
                    labs.skip(f"{name}: {claim}", details)
                else:
                    labs.check(f"{name}: {claim}", holds, details)
            labs.say(f"{name}: {took_s:.0f} s")
    labs.finish()


main()
