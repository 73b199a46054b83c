# SPDX-License-Identifier: ISC
"""Reads and writes the rows of wrong.txt."""

import collections
from pathlib import Path

from grid.cells import Case, Cell, interfaces_of
from grid.judge import RIGHT

PATH = Path(__file__).with_name("wrong.txt")
Entry = collections.namedtuple("Entry", "verdict cause")


def starred(case, asker):
    """The proxy can mend a wrong answer, so a row includes it only by name."""
    return [name for name in interfaces_of(case, asker) if name != "proxy"]


def cells_of_row(words):
    case, askers, interfaces = Case(*words[:4]), words[4].split(","), words[5].split(",")
    return [Cell(case, asker, name) for asker in askers
            for name in (starred(case, asker) if interfaces == ["*"] else interfaces)]


def read():
    """Returns the entry of each listed cell."""
    entries, cause = {}, None
    for number, line in enumerate(PATH.read_text(encoding="utf-8-sig").splitlines(), 1):
        words = line.split()
        if not words or words[0].startswith("#"):
            continue
        if words[0].startswith("["):
            cause = words[0].strip("[]")
        elif len(words) != 7 or not cause:
            raise SystemExit(f"{PATH}:{number}: '{line}' is no row: write seven words, below a [cause]")
        else:
            for cell in cells_of_row(words):
                if entries.setdefault(cell, Entry(words[6], cause)) != (words[6], cause):
                    raise SystemExit(f"{PATH}:{number}: another row has {cell} too: list it once")
    return entries


def rows(verdicts):
    """Returns these cells in the form of the table, without the right ones."""
    interfaces, askers = collections.defaultdict(list), collections.defaultdict(list)
    for cell, verdict in verdicts.items():
        if verdict != RIGHT:
            interfaces[cell.case, cell.asker, verdict].append(cell.interface)
    for (case, asker, verdict), names in interfaces.items():
        askers[case, "*" if names == starred(case, asker) else ",".join(names), verdict].append(asker)
    return [f"{' '.join(case)}  {','.join(who)}  {names}  {verdict}"
            for (case, names, verdict), who in sorted(askers.items())]
