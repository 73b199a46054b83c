# SPDX-License-Identifier: ISC
"""Turns a seed into steps, runs them on a new cluster, and shrinks a sequence that fails."""

import os
import random
import shlex
import subprocess
import time
from pathlib import Path

from lab import BUILD, Lab, Unavailable, say

from . import calls, checks, faults, machines, readiness  # noqa: F401 (they add their steps to the deck)
from .checks import PATIENCE_S
from .cluster import Cluster
from .model import Violation, require
from .operations import COVERED, DECK, STEPS

SETTLINGS = 3  # in a round, besides those at its start and end
SHRINK_PATIENCE_S = 12
LIBRARIES = Path(BUILD, ".libs").resolve()


def build(programs):
    """Compiles member.c and disk.c against the build under test."""
    if not (LIBRARIES / "libkith.so").exists():
        raise Unavailable("by design: no shared library was built")
    probe = ["unshare", "--time", "--boottime=1000000000", "cat", "/proc/uptime"]
    uptime = subprocess.run(probe, capture_output=True).stdout.split()
    if not uptime or float(uptime[0]) < 1e9:
        raise Unavailable("a reboot needs the time namespaces of Linux 6.2, and CAP_SYS_TIME")
    here, cc = Path(__file__).parent, shlex.split(os.environ.get("CC") or "cc")
    sanitizers = [f"-fsanitize={name}" for name in os.environ.get("SANITIZER", "").split()]
    subprocess.run([*cc, "-shared", "-fPIC", here / "disk.c", "-o", programs / "disk.so", "-ldl"],
                   check=True)
    subprocess.run([*cc, *sanitizers, f"-I{calls.SOURCE}/include", here / "member.c", "-o",
                    programs / "member",
                    f"-L{LIBRARIES}", "-lkith", f"-Wl,-rpath,{LIBRARIES}"], check=True)


def plan(seed):
    """Returns the steps, each NAME:HOST:SEED. Its own seed keeps a step the same while others go."""
    rng = random.Random(seed)
    names = rng.sample(DECK, len(DECK))
    for i in range(SETTLINGS, 0, -1):
        names.insert(len(DECK) * i // (SETTLINGS + 1), "settle")
    return [f"{name}:{rng.randrange(daemon_count(seed))}:{rng.randrange(10000)}" for name in names]


def daemon_count(seed):
    return 3 + seed % 3


def run_steps(c, steps, patience_s):
    c.found()
    c.establish()
    checks.settle(c, c.daemons[0], patience_s)
    c.routes = calls.changing_calls(c.daemons[0])
    require(c.routes.keys() == COVERED, "the operations differ from the table of calls",
            c.routes.keys() ^ COVERED)
    for text in [*steps, "settle:0:0"]:
        name, host, seed = text.split(":")
        d = c.daemons[int(host)]
        c.step = text
        c.note(text)
        if name == "settle":
            checks.settle(c, d, patience_s)
        else:
            STEPS[name](c, d, random.Random(int(seed)))
            checks.after_step(c)


def attempt(programs, seed, steps, patience_s=PATIENCE_S, is_verbose=True):
    """Returns the violation and the steps up to it, or None."""
    with Lab(daemon_count(seed) + 1, "4", seed, cluster=False) as lab, Cluster(lab, programs) as c:
        try:
            run_steps(c, steps, patience_s)
        except Violation as violation:
            if is_verbose:
                say("\n".join(line[:250] for line in c.log))
                for d in c.daemons:
                    for path in (Path(d.host.log), d.top / "handle.log"):
                        lines = path.read_bytes().split(b"\n") if path.exists() else []
                        say(f"--- {path.name} of {d.name}")
                        say("\n".join([repr(line)[2:-1] for line in lines if line][-200:]))
            return violation, steps[:sum(line.count(" ") == 1 for line in c.log)]
    return None


def shrink(steps, fails, deadline):
    """Removes ever smaller runs of steps while fails(steps) holds, until the deadline."""
    size = len(steps)
    while size > 1 and time.monotonic() < deadline:
        size, at = (size + 1) // 2, 0
        while at < len(steps) and time.monotonic() < deadline:
            shorter = steps[:at] + steps[at + size:]
            if fails(shorter):
                steps = shorter
            else:
                at += size
    return steps


def run_seed(programs, seed, steps, shrink_s):
    """Returns None, or a report with the command that replays the shortest failing sequence."""
    def fails(shorter):
        again = attempt(programs, seed, shorter, SHRINK_PATIENCE_S, is_verbose=False)
        return again is not None and again[0].kind == violation.kind

    failure = attempt(programs, seed, plan(seed) if steps is None else steps)
    if failure is None:
        return None
    violation, steps = failure
    shortest = shrink(steps, fails, time.monotonic() + shrink_s)
    return (f"rule {violation}\nshrunk from {len(steps)} steps to {len(shortest)}:\n"
            f"tests/system/membership/case_torture.py --seed {seed} --steps {' '.join(shortest)}")
