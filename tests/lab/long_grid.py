#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Calls every address that kith gives out, in every cell of the grid. See grid/README.md."""

import argparse
import collections
import fnmatch
from pathlib import Path

from grid import cells, runner, table
from grid.judge import RIGHT
from harness import check_none, finish, say

UNCOVERED = "hidden-by-a-lost-host"  # wrong.txt explains why these cells were right before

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
    say(f"{len(right)} cells are right in the previous release")
    check_none("wrong.txt lists no cell that is right in the previous release",
               table.rows({cell: listed[cell].verdict for cell in right
                           if cell in listed and listed[cell].cause != UNCOVERED}))
finish()
