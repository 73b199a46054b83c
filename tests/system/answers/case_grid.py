#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A slice of the grid, and the checks of the grid itself. See grid/README.md."""

from harness import check, check_none, finish
from grid import cells, judge, runner, table
from grid.interfaces import ASKERS, INTERFACES
from grid.servers import COMPANION, STRANGER, TRIED
from lab import BUILD

runner.prepare()
cases, listed = cells.choose_cases(), table.read()
everything = cells.cells_of(cases)


def pairs_of(some):
    return set().union(*(cells.pairs((*cell.case, cell.asker, cell.interface)) for cell in some))


# A case's askers and interfaces depend on its network, its registration and its event.
kinds = {(case.network, case.registration, case.event): case for case in cells.possible_cases()}
check_none("the cases cover each possible pair of values",
           set().union(*map(cells.pairs, cells.possible_cases()), pairs_of(cells.cells_of(kinds.values())))
           - pairs_of(everything))
check_none("wrong.txt lists only cells of the grid", table.rows(
    {cell: listed[cell].verdict for cell in set(listed) - set(everything)}))
both = [TRIED, COMPANION]
check("the judge tells the four verdicts apart",
      [judge.verdict(replies, both) for replies in (both, [*both, None], [*both, STRANGER], [TRIED])] ==
      [judge.RIGHT, judge.DEAD, judge.STRANGER, judge.OMITS])
results = runner.run_grid(BUILD, cells.SLICE, until_listed=listed)
check("the slice has each interface, and three askers",
      {cell.interface for cell in results} == set(INTERFACES) and
      {cell.asker for cell in results} == set(ASKERS[:3]))
runner.compare(results, listed)
finish()
