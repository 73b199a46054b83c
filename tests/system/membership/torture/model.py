# SPDX-License-Identifier: ISC
"""The states that the cluster may be in, given the replies so far. Does no I/O and knows no kith code."""

import collections
import copy

# The outcome of a request. VOLATILE is acknowledged, but not promised to survive a crash.
KEPT, VOLATILE, REFUSED, UNKNOWN = "kept", "volatile", "refused", "unknown"
COALESCE_S = 2.5  # a coalescing event may replace one that was sent at most this much earlier


class Violation(Exception):
    """A broken rule. Failures with the same `kind` count as one fault while a sequence shrinks."""

    def __init__(self, kind, detail):
        super().__init__(f"{kind}: {detail}")
        self.kind = kind


def require(holds, kind, detail):
    if not holds:
        raise Violation(kind, detail)


class Cell:
    """The possible values of one fact, in memory and after a restart. None means absent."""

    def __init__(self):
        self.live, self.disk = {None}, {None}
        self.late = []  # unanswered changes, which may still run after later ones

    def apply(self, change, outcome):
        if outcome == REFUSED:
            return
        if outcome == UNKNOWN:
            self.late.append(change)
        else:
            self.live = set(map(change, self.live))
        for late in self.late * len(self.late):
            self.live |= set(map(late, self.live))
        self.disk = self.live | set(map(change, self.disk) if outcome == KEPT else self.disk)

    def restart(self):
        self.live, self.late = set(self.disk), []


class Facts(collections.defaultdict):
    """The cells of one host, by (kind, name)."""

    def __init__(self, factory=Cell):
        super().__init__(factory)

    def apply(self, changes, outcome):
        """`changes` maps a cell to its new value, or to a function of the old one."""
        for key, change in changes.items():
            self[key].apply(change if callable(change) else lambda _, new=change: new, outcome)

    def restart(self):
        for cell in self.values():
            cell.restart()

    def compare(self, name, observed, hidden):
        for key in sorted({*self, *observed} - set(hidden)):
            require(observed.get(key) in self[key].live, f"1 kept: {key[0]}",
                    f"{name} has {key[1]} = {observed.get(key)!r}, not one of {self[key].live}")

    def settle(self, observed, hidden):
        """Narrows each cell to its observed value, unless it is hidden. The disk has caught up."""
        for key, cell in self.items():
            cell.disk = cell.live if key in hidden else {observed.get(key)}
            cell.restart()

    def copy(self):
        return copy.deepcopy(self)


class Event:
    """Members store events in memory only, so one is owed only while its `keepers` all run."""

    def __init__(self, sender, payload, receivers, sent_s, coalesces):
        self.sender, self.payload, self.receivers = sender, payload, set(receivers)
        self.sent_s, self.coalesces = sent_s, coalesces
        self.keepers, self.outcome = set(), REFUSED

    def answered(self, outcome):
        if outcome != REFUSED and self.outcome not in (KEPT, VOLATILE):
            self.outcome = outcome
            self.keepers = set() if outcome == UNKNOWN else {self.sender}


class Events(list):
    def stopped(self, host, heirs):
        """`heirs` are the members that an orderly stop must hand the host's own events to."""
        for event in self:
            if host in event.keepers:
                event.keepers = set(heirs if host is event.sender else ())

    def owed(self, host):
        def may_be_replaced(event):
            return event.coalesces and any(
                other is not event and other.coalesces and abs(other.sent_s - event.sent_s) < COALESCE_S
                for other in self)

        return [e for e in self if e.keepers and host in e.receivers and not may_be_replaced(e)]

    def settle(self):
        for event in self:
            event.keepers = set()
