# SPDX-License-Identifier: ISC
"""Runs real daemons in turns, on a clock that skips the time in which all of them would sleep.

A daemon gets a turn when it has input or its timeout is over. Loopback delivers at once, so no
packet is under way when the clock moves. fast_clock.c is the daemons' side.
"""

import mmap
import operator
import os
import select
import signal
import socket
import struct
import subprocess
import time
from pathlib import Path

from harness import Process

SECOND_US = 1_000_000
PATIENCE_S = 60  # of real time
NUMBER = struct.Struct("q")


class Daemon:
    def __init__(self, clock, command, log):
        self.clock, self.due_us = clock, 0
        self.socket, theirs = socket.socketpair()
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("2l", PATIENCE_S, 0))
        # The daemon reports its input under the number of its own end, so that number must stay taken.
        self.key = theirs.detach()
        descriptors = self.key, clock.inputs.fileno()
        with open(log, "wb") as file:
            self.process = Process(
                command, stdin=subprocess.DEVNULL, stdout=file, stderr=file, pass_fds=descriptors,
                env=dict(clock.env, FAST_TURNS="%d %d" % descriptors))
        os.dup2(self.socket.fileno(), self.key, inheritable=False)
        clock.daemons[self.key] = self
        self._await_sleep()

    def _await_sleep(self):
        answer = self.socket.recv(NUMBER.size)
        if answer:
            self.due_us = self.clock.now_us + 1000 * NUMBER.unpack(answer)[0]
        else:
            self.process.wait()
            self.kill()

    def take_turn(self):
        self.socket.send(b"t")
        self._await_sleep()

    def kill(self):
        self.process.kill()
        self.process.wait()
        self.socket.close()
        os.close(self.key)
        del self.clock.daemons[self.key]

    def has_ended(self):
        return self.process.returncode is not None

    def is_writing(self):
        """Returns whether a thread other than the event loop is at work."""
        tasks = Path(f"/proc/{self.process.pid}/task")
        return any((task / "stat").read_text().rpartition(") ")[2][0] != "S"
                   for task in tasks.iterdir() if task.name != str(self.process.pid))

    def heap_bytes(self):
        """Returns the bytes that malloc has handed out and not got back."""
        self.socket.send(b"h")
        return NUMBER.unpack(self.socket.recv(NUMBER.size))[0]


class Clock:
    """Builds the library in the current directory. `env` puts any program on this clock."""

    def __init__(self):
        library, path = Path("fast_clock.so").resolve(), Path("clock").resolve()
        subprocess.run(["cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", library,
                        Path(__file__).with_suffix(".c")], check=True)
        path.write_bytes(NUMBER.pack(time.time_ns() // 1000))
        with path.open("r+b") as file:
            self._cell = memoryview(mmap.mmap(file.fileno(), 0)).cast("q")
        # malloc counts the free blocks in a thread's cache as used.
        self.env = dict(os.environ, LD_PRELOAD=str(library), FAST_CLOCK=str(path),
                        GLIBC_TUNABLES="glibc.malloc.tcache_count=0")
        self.inputs, self.daemons = select.epoll(), {}

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        for daemon in list(self.daemons.values()):
            if failure:
                daemon.kill()
            else:
                daemon.process.send_signal(signal.SIGQUIT)
                self.run_until(daemon.has_ended, daemon)

    @property
    def now_us(self):
        return self._cell[0]

    def _deliver(self):
        while ready := self.inputs.poll(0, 8):
            for key, _ in ready:
                self.daemons[key].take_turn()

    def _skip(self, end_us):
        first = min(self.daemons.values(), key=operator.attrgetter("due_us"))
        self._cell[0] = max(self.now_us, min(first.due_us, end_us))
        if first.due_us <= end_us:
            first.take_turn()

    def run_to(self, end_us):
        while self.now_us < end_us:
            self._deliver()
            self._skip(end_us)

    def jump_to(self, end_us):
        """To the daemons, this looks like a suspended machine."""
        self._cell[0] = max(self.now_us, end_us)

    def run_until(self, condition, writer):
        """The clock stands still while the daemon `writer` writes a file, so that no write is late."""
        deadline = time.monotonic() + PATIENCE_S
        while True:
            assert time.monotonic() < deadline, "the state was not reached"
            self._deliver()
            if condition():
                return
            if writer.is_writing():
                os.sched_yield()
            elif not self.inputs.poll(0, 1):
                self._skip(self.now_us + SECOND_US)

    def serve(self, process):
        """Lets the daemons answer a program until it ends. Meanwhile the clock stands still."""
        deadline = time.monotonic() + PATIENCE_S
        while process.poll() is None:
            assert time.monotonic() < deadline, f"{process.args} did not end"
            self.inputs.poll(0.001, 1)
            self._deliver()
