# SPDX-License-Identifier: ISC
"""Controls inject.c, and derives the points of an operation from its trace."""

import collections
import mmap
import os
import struct
from pathlib import Path

FAULTS = ["off", "trace", "kill", "enospc", "eio", "torn", "zeros", "pause"]
PLAN = struct.Struct("ii512s")
READS = {"open", "read", "stat"}
POLLS_MAX = 8  # kith rereads an embedded member's receipt until that changes
NEED_SPACE = {"create", "mkdir", "write", "flush", "sync", "close", "link", "rename", "reserve"}

Call = collections.namedtuple("Call", "actor verb path note")


class Point(collections.namedtuple("Point", "fault call nth")):
    def is_in_member(self):
        return not self.call.startswith("kith ")

    def __str__(self):
        return f"{self.fault} {self.call} {self.nth}"


NO_FAULT = Point("trace", "all calls", 0)
FULL_DISK = Point("enospc", "all calls", 0)


class Injector:
    def __init__(self, root):
        self.trace = Path(f"{root}.trace")
        with open(f"{root}.plan", "w+b") as file:
            file.truncate(PLAN.size)
            self.plan = mmap.mmap(file.fileno(), PLAN.size)

    def arm(self, point):
        self.trace.write_text("")
        self.plan[:] = PLAN.pack(0, point.nth, point.call.encode())
        self.set(point.fault)

    def set(self, fault):
        self.plan[:4] = struct.pack("i", FAULTS.index(fault))

    def has_fired(self):
        return PLAN.unpack(self.plan)[1] <= 0

    def calls(self):
        lines = (line.split("\t") for line in self.trace.read_text().split("\n")[:-1])
        return [Call(*call.split(" ", 2), note) for call, note in lines]


def points_of(calls, is_pair):
    """A kill or pause between two reads of one file equals that before the first, and is left out."""
    counts, reading = collections.Counter(), {}
    for actor, verb, path, _ in calls:
        name = f"{actor} {verb} {path}"
        counts[name] += 1
        is_poll = verb in READS and path == "a/lock" and counts[name] > POLLS_MAX
        if verb == "busy" or is_poll:
            continue
        is_same = verb in READS and reading.get(actor) == path
        reading[actor] = verb in READS and path
        faults = [] if is_same else ["pause" if is_pair else "kill"]
        if not is_pair:
            faults += ["eio"] + ["enospc"] * (verb in NEED_SPACE) + ["torn", "zeros"] * (verb == "write")
        yield from (Point(fault, name, counts[name]) for fault in faults)


def unsynced(calls):
    """Returns the changed files of which no new version was synced; a power cut undoes those."""
    data, names, durable = set(), set(), set()
    for _, verb, path, note in calls:
        before = data | names
        if note == "FAULT":
            continue
        if verb in ("write", "truncate"):
            data.add(path)
        elif verb in ("create", "unlink", "link", "rename"):
            names.add(path)
            (data.add if note in data else data.discard)(path)
        elif verb == "sync":
            data.discard(path)
            names = {name for name in names if (os.path.dirname(name) or ".") != os.path.normpath(path)}
            durable |= before - data - names
    return (data | names) - durable
