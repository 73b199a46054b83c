#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Calls every address that kith gives out, in every cell of the grid. See grid/README.md."""

import argparse
import collections
import fnmatch
from pathlib import Path

from harness import check_none, finish, say
from grid import cells, runner, table
from grid.judge import OMITS, RIGHT

# The causes of new omissions. NEWS.md has an upgrade step for each.
PRICES = {"redirect-for-containers", "wait-at-a-closed-address"}

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("kith", help="an installed prefix, or a build directory")
parser.add_argument("--previous", metavar="PREFIX", help="the previous release, to compare with")
parser.add_argument("--case", metavar="PATTERN", action="append", help="only these, such as 'lan udp *'")
parser.add_argument("--output", metavar="FILE", type=Path, help="write the wrong cells there, as rows")
parser.add_argument("--evidence", metavar="FILE", type=Path, help="write each cell's replies there")
options = parser.parse_args()

cases = [case for case in cells.choose_cases()
         if any(fnmatch.fnmatch(" ".join(case), pattern) for pattern in options.case or ["*"])]
if not cases:
    parser.error(f"{options.case} matches no case: a case is 'NETWORK SERVER REGISTRATION EVENT'")
runner.prepare()
listed = table.read()
results = runner.run_grid(options.kith, cases)
if options.output:
    rows = table.rows({cell: result.verdict for cell, result in results.items()})
    options.output.write_text("".join(row + "\n" for row in rows), encoding="utf-8")
if options.evidence:
    options.evidence.write_text("".join(runner.describe(*each) + "\n" for each in results.items()), "utf-8")
runner.compare(results, listed)
causes = collections.Counter(listed[cell].cause for cell in results if cell in listed)
for cause, count in causes.most_common():
    say(f"{count:6} {cause}")
if options.previous:
    former = runner.run_grid(options.previous, cases)
    right = [cell for cell, result in former.items() if result.verdict == RIGHT]
    worse = {cell: results[cell].verdict for cell in right if results[cell].verdict != RIGHT}
    omitted = {cell: verdict for cell, verdict in worse.items() if verdict == OMITS}
    say(f"in the previous release: {runner.count(former)}")
    say(f"{len(omitted)} of its right cells now omit an instance")
    check_none("no cell that was right names a dead address or a stranger",
               table.rows({cell: verdict for cell, verdict in worse.items() if cell not in omitted}))
    check_none("each new omission is a price that NEWS.md names",
               table.rows({cell: OMITS for cell in omitted
                           if cell not in listed or listed[cell].cause not in PRICES}))
finish()
