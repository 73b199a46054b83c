# SPDX-License-Identifier: ISC
"""Runs a row with one fault, and compares the outcome with runs that had none; see README.md."""

import re
import signal
import time

import view
from host import read_files, until, write_files
from injector import FULL_DISK, NO_FAULT, points_of, unsynced

ID = re.compile(r"\b(?:[0-9a-f]{32}|[0-9a-f]{8})\b")
RIVAL_S = 0.5
STOPPED = {"member": "does not start"}


class Sweep:
    """Prepares the row's files, and learns its old view, its new view and its points."""

    def __init__(self, host, row):
        self.host, self.row, self.views, self.said = host, row, {}, ""
        host.must(*row.setup)
        host.kind = row.kind
        host.end_all()
        self.fixture = read_files()
        self.old = self.stored(self.fixture)
        again, self.new = self.outcome(row.step), self.outcome(row.step)
        old_ids, ids, ids_again = (set(ID.findall(str(seen))) for seen in (self.old, self.new, again))
        self.lasting_ids = old_ids | ids & ids_again
        self.expect("two runs without a fault differ", again, self.new)
        assert row.keeps_view != bool(self.differences(self.new, self.old)), "keeps_view is wrong"
        self.reset()
        host.injector.arm(NO_FAULT)
        host.must(row.step)
        host.injector.set("off")
        self.points = list(points_of(host.injector.calls(), row.rival is not None))
        assert self.points, "the library saw no call"
        if row.rival:
            self.rival_alone = self.outcome(row.rival)
            self.both = [self.outcome(row.step, row.rival), self.outcome(row.rival, row.step)]
        else:
            self.points[:0] = [NO_FAULT, FULL_DISK]
            self.needless_status = self.repeat(row.step)

    def reset(self):
        self.host.end_all()
        write_files(self.fixture)
        if self.row.start:
            self.host.must(self.row.start)
            if self.row.kind == "kithd":
                self.host.ask("history")  # answered after the writes of the start

    def outcome(self, *steps):
        self.reset()
        self.host.must(*steps)
        if self.host.is_running():
            self.host.stop()
        return self.stored(read_files())

    def stored(self, files):
        """Returns the view after a start from these files. Many points leave the same files."""
        key = frozenset(files.items())
        if key not in self.views:
            self.host.end_all()
            write_files(files)
            seen = STOPPED
            if "a" in files and self.host.start()[0] == 0:
                seen = view.of_member(self.host)
            self.views[key] = dict(seen, **{part: look(self.host) for part, look in self.row.parts.items()})
        return self.views[key]

    def capture(self):
        """Ends the fault. Returns the files of this instant, and the view of the member if it runs."""
        with self.host.frozen():
            self.host.injector.set("off")
            files = read_files()
        is_doomed = self.point.fault in ("kill", "torn", "zeros") and self.point.is_in_member()
        if is_doomed and self.host.injector.has_fired() and not self.has_repeated:
            self.host.crash()
        for process in self.host.processes:
            assert (process.poll() or 0) >= 0 or process.returncode == -signal.SIGKILL, \
                f"crash: signal {-process.returncode}: {process.said()}"
        return files, view.of_member(self.host) if self.host.is_running() else {}

    def repeat(self, step):
        self.has_repeated = True
        if self.row.start and not self.host.is_running():
            self.host.run(self.row.start)
        status, text = self.host.run(step)
        self.said += f"\nrepeat: {status} {text}"
        return status

    def comparable(self, part):
        """Ids that each run makes anew count as equal, and a repeat may list an entry twice."""
        def shorten(found):
            return found[0][:8] if found[0] in self.lasting_ids else "NEW"

        return sorted({ID.sub(shorten, str(item)) for item in (part if isinstance(part, list) else [part])})

    def differences(self, seen, *allowed):
        wanted = {name: [self.comparable(one[name]) for one in allowed if name in one] for name in seen}
        return "; ".join(f"{name} is {self.comparable(part)}, not {' or '.join(map(str, wanted[name]))}"
                         for name, part in seen.items()
                         if name != "epoch" and self.comparable(part) not in wanted[name])

    def expect(self, fault, seen, *allowed):
        differences = self.differences(seen, *allowed)
        assert not differences, f"{fault}: {differences}"

    def expect_later_epoch(self, files, running):
        epoch = self.stored(files).get("epoch")
        assert epoch is None or epoch > running.get("epoch", 0), f"the next start reuses an epoch: {epoch}"

    def expect_done(self, who, files, running, *allowed):
        self.expect(f"{who} is not in effect", running, *allowed)
        self.expect(f"{who} is not stored", self.stored(files), *allowed)
        self.expect(f"{who} is stored otherwise than it runs", running, self.stored(files))
        self.expect_later_epoch(files, running)
        if self.row.proof:
            self.host.end_all()
            write_files(files)
            self.host.must(*self.row.proof)

    def try_fault(self):
        status, text = self.host.run(self.row.step)
        self.said = f"first: {status} {text}"
        files, running = self.capture()
        if status == 0:
            lost = unsynced(self.host.injector.calls()) - {str(self.row.step).partition(" >")[2]}
            self.expect_done("a success", files, running, self.new)
            after_cut = {name: file for name, file in files.items() if name not in lost}
            after_cut.update((name, self.fixture[name]) for name in lost if name in self.fixture)
            self.expect("a power cut undoes a success", self.stored(after_cut), self.new)
            return
        assert self.point not in (NO_FAULT, *self.row.survives), f"it must succeed: status {status}"
        status = self.repeat(self.row.step)
        finished = self.capture()
        self.expect("the member runs neither old nor new", running, self.old, self.new)
        self.expect("the state is neither old nor new", self.stored(files), self.old, self.new,
                    *[STOPPED] * self.row.bars_start)
        self.expect_later_epoch(files, running)
        self.expect_done("the repeat", *finished, self.new)
        assert status in (0, self.needless_status), f"the repeat fails: status {status}"

    def try_pause(self):
        host, steps = self.host, (self.row.step, self.row.rival)
        first = host.begin(steps[0])
        until(lambda: host.injector.has_fired() or first.has_ended(), "the pause")
        rival = host.begin(steps[1], "rival")
        # A rival that waits for the paused member gives no sign. The limit only chooses an interleaving.
        deadline = time.monotonic() + RIVAL_S
        until(lambda: rival.has_ended() or any(call.verb == "busy" for call in host.injector.calls()) or
              self.point.is_in_member() and time.monotonic() > deadline, "the rival")
        host.injector.set("off")
        results = [first.finish(), rival.finish()]
        self.said = "first: {} {}\nrival: {} {}".format(*results[0], *results[1])
        files, running = finished = self.capture()
        failed = [step for step, (status, _) in zip(steps, results) if status != 0]
        if failed:
            statuses = [self.repeat(step) for step in failed]
            finished = self.capture()
            allowed = [*self.both, *[self.rival_alone] * (steps[0] in failed),
                       *[self.new] * (steps[1] in failed), *[self.old] * (len(failed) == 2)]
            self.expect("one of two changes is not in effect", running, *allowed)
            self.expect("one of two changes is not stored", self.stored(files), *allowed)
            assert not any(statuses), f"the repeat fails: status {statuses}"
        self.expect_done("one of two changes", *finished, *self.both)

    def try_point(self, point):
        """Raises AssertionError if kith is wrong. Returns whether the run came to the point's call."""
        self.point, self.said, self.has_repeated = point, "", False
        self.reset()
        self.host.injector.arm(point)
        (self.try_pause if self.row.rival else self.try_fault)()
        return self.host.injector.has_fired()
