#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A signal has the same effect on a program below kith run as on the bare program.

Each row is a signal, a target and a wrapper. ALL_SIGNALS=1 tries every combination.
The target "name" is what pkill -f finds, "all" is a cgroup, and "key" is typed on a terminal.
"children" is pkill -P, followed by a signal to the pid.
"""

import concurrent.futures
import contextlib
import itertools
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile

from harness import PATIENCE_S, becomes_true, case, until
import http_lib
from children import stat, text
from interop import BUILD, Daemon

QUIET_S = 0.3  # a second copy of a signal would arrive within this time
FENCE = signal.SIGRTMAX
# The first line of a probe's log is its pid, and the others are the signals that it got.
PROBE = f"""#!{sys.executable} -S
import os, sys, _signal as signal
wanted = signal.valid_signals() - {{signal.SIGCHLD}}
signal.pthread_sigmask(signal.SIG_BLOCK, wanted)
with open(sys.argv[1], "w", 1) as log:
    print(os.getpid(), file=log)
    while True:
        print(signal.sigwait(wanted), file=log)
"""
# The kernel never merges two copies of a real-time signal.
SIGNALS = {"RT": FENCE - 1, **{name: getattr(signal, "SIG" + name) for name in
                               "TERM INT QUIT HUP USR1 WINCH TSTP CONT STOP KILL".split()}}
KEYS = {"INT": b"\x03", "QUIT": b"\x1c", "TSTP": b"\x1a"}
TARGETS = ["pid", "group", "name", "all", "key", "terminal-pid", "terminal-group", "terminal-name"]
WRAPPERS = {
    "none": "exec ../probe program",
    "script": "../probe server; :",
    "trap": f"trap : TERM INT QUIT HUP USR1 TSTP {FENCE - 1}; ../probe server; :",
    "workers": "../probe worker & setsid ../probe daemon & exec ../probe program",
    "nohup": "../probe worker & exec ../probe program",
}
QUICK = ["TERM group trap", "TERM group script", "TERM pid workers", "TERM all trap", "RT group workers",
         "RT name workers", "HUP group nohup", "STOP group workers", "KILL group trap",
         "RT terminal-group workers", "RT terminal-name workers", "TERM terminal-children none",
         "INT key trap"]


def is_comparable(name, target, wrapper):
    """Leaves out the rows in which kith must differ; children.py has those."""
    if target == "key" and name not in KEYS:
        return False
    is_for_kith = target.endswith(("pid", "name"))
    if wrapper == "nohup":
        return name == "HUP" and not is_for_kith
    if wrapper == "script":  # the shell exits, and kith ends its leftovers
        return name in ("TERM", "KILL") and target == "group"
    return not (is_for_kith and name in ("STOP", "KILL"))


def tree(pid):
    """Returns the process and its descendants."""
    parents = {int(name): stat(name)[1] for name in os.listdir("/proc") if name.isdigit()}
    found = [pid]
    for member in found:
        found += [child for child, parent in parents.items() if parent == member]
    return found


class Job:
    def __init__(self, prefix, target, wrapper):
        self.home = tempfile.mkdtemp(dir=".")
        self.target = target
        self.names = re.findall(r"probe (\w+)", WRAPPERS[wrapper])
        self.keyboard, self.terminal = os.openpty()
        words = ["setsid", *["--ctty"] * target.startswith(("key", "terminal")), "env", "--default-signal",
                 *["nohup"] * (wrapper == "nohup"), *prefix, "sh", "-c", WRAPPERS[wrapper]]
        with open(f"{self.home}/err", "w") as err:
            self.process = subprocess.Popen(words, cwd=self.home, stdin=self.terminal,
                                            stdout=err, stderr=err)
        until(lambda: all(map(self.log, self.names)) and
              (not prefix or "is registered" in text(f"{self.home}/err")))
        self.pids = sorted(tree(self.process.pid))
        self.handles = [os.pidfd_open(pid) for pid in self.pids]

    def close(self):
        for handle in self.handles:
            with contextlib.suppress(ProcessLookupError):
                signal.pidfd_send_signal(handle, signal.SIGKILL)
        self.process.wait()
        for fd in self.keyboard, self.terminal, *self.handles:
            os.close(fd)

    def log(self, name):
        return [int(word) for word in text(f"{self.home}/{name}").split()]

    def send(self, name):
        if self.target == "key":
            os.write(self.keyboard, KEYS[name])
            return
        top = self.process.pid
        alike = [pid for pid in self.pids if text(f"/proc/{pid}/cmdline") == text(f"/proc/{top}/cmdline")]
        receivers = {"pid": [top], "group": [-top], "name": alike, "all": self.pids,
                     "children": [*(pid for pid in self.pids if stat(pid)[1] == top), top]}
        for pid in receivers[self.target.removeprefix("terminal-")]:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, SIGNALS[name])

    def effect(self, name):
        """Returns the state of each probe, and the signals that it got."""
        seen = {}
        for probe in self.names:
            pid, *got = self.log(probe)
            state = {"Z": "gone", "X": "gone", "T": "stopped"}.get(stat(pid)[0], "runs")
            got = [number for number in got if number != FENCE]
            # kith cannot tell this target from "name", so it passes the signal to the program again.
            if self.target == "all":
                got = [] if name == "KILL" else got[:1] if probe == "program" else got
            if (name, probe) != ("KILL", "daemon"):  # kith ends that leftover
                seen[probe] = (state, got)
        return seen

    def settle(self, name):
        """Waits until each probe of a bare program has taken its signals."""
        if self.target == "key":
            until(lambda: self.log(self.names[0])[1:])
        for probe in self.names:
            pid, *before = self.log(probe)
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, FENCE)
            until(lambda: stat(pid)[0] in "ZT" or self.log(probe).count(FENCE) > before.count(FENCE))


def compare(name, target, wrapper):
    run = [f"{BUILD}/kith", "run", f"--service={name}-{target}-{wrapper}".lower(), "--kill-after=1h"]
    with contextlib.closing(Job([], target, wrapper)) as bare, \
            contextlib.closing(Job(run, target, wrapper)) as job:
        for step in [name, "CONT"] if name == "STOP" and target != "all" else [name]:
            bare.send(step)
            bare.settle(step)
            wanted = bare.effect(step)
            job.send(step)
            is_same = (becomes_true(lambda: job.effect(step) == wanted, PATIENCE_S) is not None and
                       becomes_true(lambda: job.effect(step) != wanted, QUIET_S) is None)
            assert is_same, f"{step}: bare {wanted}, below kith {job.effect(step)}"


def the_table_runs(d):
    os.chdir(d.home)
    os.environ["KITH_SOCKET"] = f"{d.home}/kithd.sock"
    pathlib.Path("probe").write_text(PROBE)
    os.chmod("probe", 0o755)
    rows = [row.split() for row in QUICK]
    if os.environ.get("ALL_SIGNALS"):
        rows = [row for row in itertools.product(SIGNALS, TARGETS, WRAPPERS) if is_comparable(*row)]
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        for row, result in [(row, pool.submit(compare, *row)) for row in rows]:
            with case("SIG{}, target {}, wrapper {}".format(*row)):
                result.result()


if __name__ == "__main__":
    http_lib.main(Daemon, [the_table_runs])
