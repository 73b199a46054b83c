# SPDX-License-Identifier: ISC
"""Runs labs side by side, and holds their verdicts against wrong.txt."""

import collections
import itertools
import multiprocessing
import os
import shutil
import signal
import sys
import tempfile
import traceback
from pathlib import Path

from grid import table
from grid.judge import DEAD, OMITS, RIGHT, STRANGER
from grid.release import Release
from grid.trial import Trial
from harness import check, check_none, say, skip_all
from lab import Unavailable, _ready
from networks.wiring import try_kernel

EVIDENCE_MAX = 12


def prepare():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    try:
        _ready()
        try_kernel()
    except Unavailable as reason:
        skip_all(f"{reason}")


def listed_verdict(listed, cell):
    return listed[cell].verdict if cell in listed else RIGHT


def run_lab(release, cases, listed):
    """Returns the results, and the faults of the lab itself."""
    results, faults = {}, []
    with Trial(release, cases) as trial:
        try:
            trial.build()
            trial.boot()
            results = trial.run_settled() if listed is None else \
                trial.run_until(lambda cell: listed_verdict(listed, cell))
        except Exception:  # any other end would lose the results of all labs
            faults.append(traceback.format_exc())
        faults += trial.casualties()
        if faults:
            faults += [f"--- {h.name}.log\n{h.log_tail(8)}" for h in trial.hosts if os.path.exists(h.log)]
        if logs := os.environ.get("GRID_LOGS"):
            for log in Path(trial.directory.name).glob("*.log"):
                shutil.copy(log, Path(logs, f"{cases[0].network}.{log.name}"))
    return results, faults


def run_grid(path, cases, until_listed=None):
    """Returns the result of each cell. With a table, each lab ends once its cells agree with that."""
    labs = [list(group) for _, group in itertools.groupby(sorted(cases), lambda case: case.network)]
    results = {}
    with tempfile.TemporaryDirectory(prefix="kith-grid.") as scratch:
        release = Release(path, scratch)
        # Each lab gets a new process, whose end frees the watches and the namespaces.
        with multiprocessing.get_context("fork").Pool(len(labs), maxtasksperchild=1) as pool:
            ends = pool.starmap(run_lab, [(release, own, until_listed) for own in labs], chunksize=1)
            pool.close()
            pool.join()
    for own, (found, faults) in zip(labs, ends):
        check_none(f"the lab of {own[0].network} runs its {len(own)} cases", faults)
        results.update(found)
    return results


def describe(cell, result):
    return f"{' '.join(cell.case)} {cell.asker} {cell.interface}: {result.verdict}; {result.evidence}"


def explain(cells, results, verdicts):
    evidence = [describe(cell, results[cell]) for cell in cells]
    return "\n".join(table.rows(verdicts) + evidence[::len(evidence) // EVIDENCE_MAX + 1])


def count(results):
    counts = collections.Counter(result.verdict for result in results.values())
    return f"of {len(results)} cells, {counts[RIGHT]} are right, {counts[DEAD]} dead, " \
           f"{counts[STRANGER]} name a stranger, and {counts[OMITS]} omit an instance"


def compare(results, listed):
    """Claims that exactly the listed cells are wrong."""
    changed = [cell for cell, result in results.items() if result.verdict != listed_verdict(listed, cell)]
    wrong = [cell for cell in changed if results[cell].verdict != RIGHT]
    mended = [cell for cell in changed if results[cell].verdict == RIGHT]
    check("each wrong cell is in wrong.txt, with its verdict", not wrong,
          explain(wrong, results, {cell: results[cell].verdict for cell in wrong}))
    check("no cell of wrong.txt is right", not mended,
          explain(mended, results, {cell: listed[cell].verdict for cell in mended}))
    say(count(results))
