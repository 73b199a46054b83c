#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""The memory, the descriptors and the files of a seed level off while hosts and services come and go.

All hosts are real daemons on the clock of fast_clock.py, in a network namespace with only loopback.
The defaults make a short run, and contrib/check.d/churn.sh runs a month.
"""

import argparse
import contextlib
import ipaddress
import itertools
import json
import os
import random
import re
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
from pathlib import Path
from statistics import median

from harness import skip_all
from fast_clock import SECOND_US, Clock, Daemon
from lab import Unavailable, _ready, check, finish, say

BUILD = Path(os.environ["top_builddir"]).resolve()
# libtool's wrapper takes longer to start than kithd.
KITH, KITHD = (shutil.which(name, path=f"{BUILD}/.libs:{BUILD}") for name in ("kith", "kithd"))
DAY_US = 86400 * SECOND_US
WORKERS = 2
SERVICES = 3  # of each host
DNS = ("127.0.0.1", 5486)
RISING_DAYS = 4  # a tombstone lasts up to 73 hours
NONCES_KEPT = 4096  # KITH_M1_KEPT
PINGS_PER_S = 4  # below KITH_PINGS_RATE
NOISE_BYTES = 6144  # the median heap varies with the evidence and the probes of the moment
NAME_BYTES = 64  # the block of an admitted name, which stays by design; see directory/admitted.h


class Host:
    def __init__(self, cluster, name, number):
        self.clock, self.name, self.services = cluster.clock, name, []
        self.state = Path(f"host-{number}")
        self.address = str(ipaddress.ip_address("10.0.0.1") + number)
        self.daemon = None

    def start(self, *settings):
        subprocess.run(["ip", "address", "add", self.address, "dev", "lo"], check=True)
        options = [word for text in (f"network.listen={self.address}", *settings) for word in ("-o", text)]
        self.daemon = Daemon(self.clock, [KITHD, "-c", "kith.conf", "--state", self.state,
                                          "--socket", self.state / "sock", *options], self.state / "log")
        assert not self.daemon.has_ended(), (self.state / "log").read_text()
        self.clock.run_until(lambda: self.call("GET", "/kith/v1/ready", must_succeed=False), self.daemon)

    def send(self, method, path, body=None, key=None):
        text = "" if body is None else json.dumps(body)
        header = f"Idempotency-Key: {key}\r\n" if key else ""
        client = socket.socket(socket.AF_UNIX)
        client.connect(str(self.state / "sock.http"))
        client.sendall(f"{method} {path} HTTP/1.0\r\nHost: localhost\r\n{header}"
                       f"Content-Length: {len(text)}\r\n\r\n{text}".encode())
        client.setblocking(False)
        return client

    def call(self, method, path, body=None, key=None, must_succeed=True):
        """Returns the body of the response, or None after a failure."""
        response = bytearray()
        with self.send(method, path, body, key) as client:
            self.clock.run_until(lambda: read_some(client, response), self.daemon)
        head, _, text = response.decode().partition("\r\n\r\n")
        has_succeeded = head.split()[1] == "200"
        assert has_succeeded or not must_succeed, f"{self.name}: {method} {path}: {response.decode()}"
        return text if has_succeeded else None

    def send_event(self, name):
        command = subprocess.Popen([KITH, "event", name], stderr=subprocess.PIPE,
                                   env=dict(os.environ, KITH_SOCKET=str(self.state / "sock")))
        self.clock.serve(command)
        error = command.communicate()[1]
        assert command.returncode == 0, error

    def remove(self, how):
        if how == "leaves":
            self.call("POST", "/kith/v1/leave")
        elif how == "stops":
            self.daemon.process.terminate()
        else:
            self.daemon.kill()
        self.clock.run_until(self.daemon.has_ended, self.daemon)
        subprocess.run(["ip", "address", "del", self.address + "/32", "dev", "lo"], check=True)
        shutil.rmtree(self.state)


def read_some(client, into):
    """Returns whether the other side has closed the connection."""
    with contextlib.suppress(BlockingIOError):
        while data := client.recv(65536):
            into += data
        return True
    return False


class Cluster:
    def __init__(self, clock, options):
        self.clock, self.numbers = clock, itertools.count(1)
        self.random = random.Random(int(os.environ.get("LAB_SEED", "1")))
        self.admitted = set()
        Path("kith.conf").write_text(f"[timing]\nprobe-interval = {options.probe_interval}\n"
                                     f"[history]\nmax-kib = {options.history}\n")
        self.seed = Host(self, "seed", 0)
        self.kith("init", "churn", "--name", "seed", "--state", self.seed.state,
                  "--seed", self.seed.address)
        self.ticket = self.kith("ticket", "--events", "--ttl", f"{options.days + 1}d")
        self.seed.start()
        self.watches = {}
        self.watch("services")
        # Each way to arrive meets each way to end.
        self.fates = itertools.cycle(itertools.product(("ticket", "new name", "used name"),
                                                       ("leaves", "stops", "crashes")))
        self.workers = []
        for _ in range(WORKERS):
            self.add_worker()
        self.fill_nonces()

    def watch(self, kind):
        if kind in self.watches:
            self.watches[kind].close()
            self.clock.run_to(self.clock.now_us + SECOND_US)
        self.watches[kind] = self.seed.send("GET", "/kith/v1/watch/" + kind)

    def fill_nonces(self):
        """The seed stores the nonces of its last handshakes. Churn would take weeks to fill that ring."""
        for _ in range(0, NONCES_KEPT, PINGS_PER_S * WORKERS):
            pings = [host.send("GET", "/kith/v1/ping/seed") for host, _ in self.workers * PINGS_PER_S]
            self.clock.run_to(self.clock.now_us + SECOND_US)
            for ping in pings:
                with ping:
                    assert b" 200 " in ping.recv(16), "a ping failed"

    def kith(self, *words, stdin=""):
        done = subprocess.run([KITH, *words], input=stdin, text=True, capture_output=True,
                              env=dict(self.clock.env, KITH_SOCKET="none"))
        assert done.returncode == 0, f"{words}: {done.stderr}"
        return done.stdout

    def add_worker(self):
        number, (arrival, end) = next(self.numbers), next(self.fates)
        name = f"db-{end}" if arrival == "used name" else f"web-{number:06}"
        host = Host(self, name, number)
        if arrival == "ticket":
            self.kith("join", "-", "--state", host.state, "--name", name, stdin=self.ticket)
        else:
            self.kith("join", "-", "--state", host.state, stdin=self.kith("admit", name))
            self.admitted.add(name)
        host.start("dns.listen=")
        self.workers.append((host, end))
        for _ in range(SERVICES):
            self.register(host)
        host.send_event(f"started-{number}")

    def replace_worker(self):
        host, end = self.workers.pop(0)
        host.remove(end)
        self.add_worker()

    def register(self, host):
        name = f"s{self.random.getrandbits(48):012x}"
        host.call("PUT", f"/kith/v1/services/{name}-1", key=name, body={
            "name": name, "port": 80, "tags": [name], "meta": {name: name},
            "checks": [{"kind": "ttl", "interval_ms": 3_600_000, "initial": "passing"}]})
        host.services.append(name)
        return name

    def change_service(self, host):
        """Replaces an instance by one of a new service, which clients of the seed then use."""
        if len(host.services) == SERVICES:
            host.call("DELETE", f"/kith/v1/services/{host.services.pop(0)}-1")
        name = self.register(host)
        host.call("POST", "/kith/v1/tags", {"set": {"release": name}})
        self.clock.run_until(lambda: name in self.seed.call("GET", f"/v1/health/service/{name}"),
                             self.seed.daemon)
        self.seed.call("GET", "/v1/catalog/services")
        self.seed.call("POST", f"/kith/v1/report/{name}",
                       {"instance": host.name, "id": name + "-1", "outcome": "fail"})
        with self.seed.send("GET", f"/kith/v1/watch/services?name={name}"):
            assert self.resolve(name), f"{name} has no SRV record"
        for watch in self.watches.values():
            assert not read_some(watch, bytearray()), "the seed ended a watch"

    def resolve(self, name):
        """Returns the number of SRV records."""
        labels = b"".join(bytes([len(label)]) + label.encode()
                          for label in (name, "service", "kith", "internal", ""))
        answer = bytearray()

        def is_answered():
            with contextlib.suppress(BlockingIOError):
                answer.extend(client.recv(4096))
            return answer

        with socket.socket(type=socket.SOCK_DGRAM | socket.SOCK_NONBLOCK) as client:
            client.sendto(struct.pack("!6H", 1, 0, 1, 0, 0, 0) + labels + struct.pack("!2H", 33, 1), DNS)
            self.clock.run_until(is_answered, self.seed.daemon)
        return struct.unpack_from("!H", answer, 6)[0]

    def measure(self):
        daemon = self.seed.daemon
        self.clock.run_until(lambda: not daemon.is_writing(), daemon)
        process = Path(f"/proc/{daemon.process.pid}")
        files = {path.name: path.stat().st_size for path in self.seed.state.iterdir() if path.name != "log"}
        return {"heap": daemon.heap_bytes(), "names": len(self.admitted),
                "private": 1024 * int(re.findall(r"RssAnon:\s+(\d+)", (process / "status").read_text())[0]),
                "descriptors": len(os.listdir(process / "fd")),
                "history": sum(size for name, size in files.items() if name.startswith("history")),
                "files": sum(size for name, size in files.items() if not name.startswith("history"))}


def run_day(cluster, options):
    """Returns the measurements from before each replacement, as a list for each quantity."""
    clock, samples = cluster.clock, []
    began_us, steps = clock.now_us, options.replacements * options.changes
    for step in range(steps):
        if step % options.changes == 0:
            samples.append(cluster.measure())
            cluster.replace_worker()
        hosts = [cluster.seed, *(host for host, _ in cluster.workers)]
        cluster.change_service(hosts[step % len(hosts)])
        end_us = began_us + DAY_US * (step + 1) // steps
        if options.awake:
            clock.run_to(clock.now_us + options.awake * SECOND_US)
            clock.jump_to(end_us - options.awake * SECOND_US)
        clock.run_to(end_us)
    return {key: [sample[key] for sample in samples] for key in samples[0]}


def run_days(cluster, options):
    """Prints a row for each day, and yields the day's measurements."""
    say("day  heap B, median  private B, most  history B, most  other files B, most  admitted names")
    for number in range(1, options.days + 1):
        cluster.watch("members")  # a new one, because its list of 256 removals would take weeks to fill
        day = run_day(cluster, options)
        say(f"{number:3} {median(day['heap']):15,.0f} {max(day['private']):16,} {max(day['history']):16,} "
            f"{max(day['files']):20,} {max(day['names']):15,}")
        yield day


def judge(days, options):
    first, last = days[RISING_DAYS], days[-1]
    names = max(last["names"]) - max(first["names"])
    growth = median(last["heap"]) - median(first["heap"]) - names * NAME_BYTES
    say(f"besides the admitted names, the heap grew by {growth:,.0f} bytes after day {RISING_DAYS + 1}")
    check("the heap levels off", growth < NOISE_BYTES)
    check("the private memory levels off",
          max(last["private"]) < 1.1 * max(first["private"]) + names * NAME_BYTES)
    check("no descriptor leaks", min(last["descriptors"]) <= max(first["descriptors"]))
    check("the history stays within its limit",
          max(max(day["history"]) for day in days) <= options.history * 1024)
    check("the other files level off", max(last["files"]) < 1.25 * max(first["files"]) + names * NAME_BYTES)


def read_options():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--days", type=int, default=8, help="length of the run")
    parser.add_argument("--replacements", type=int, default=18, help="of hosts each day; a multiple of 9")
    parser.add_argument("--changes", type=int, default=5, help="of services for each replacement")
    parser.add_argument("--awake", type=int, default=6, metavar="SECONDS",
                        help="before and after each change; the clock jumps in between. 0: it never jumps")
    parser.add_argument("--probe-interval", default="2s", help="timing.probe-interval")
    parser.add_argument("--history", type=int, default=64, help="history.max-kib")
    options = parser.parse_args()
    if options.days < RISING_DAYS + 2:
        parser.error(f"too few days to compare: use {RISING_DAYS + 2} or more")
    return options


def main():
    options = read_options()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    try:
        if os.environ.get("SANITIZER") or "musl" in os.environ.get("CC", ""):
            raise Unavailable("by design: only glibc's malloc reports the size of the heap")
        _ready()
    except Unavailable as reason:
        skip_all(f"{reason}")
    if "LAB_CHURN_ALONE" not in os.environ:
        os.execvpe("unshare", ["unshare", "--net", sys.executable, "-B", *sys.argv],
                   dict(os.environ, LAB_CHURN_ALONE="1"))
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    # On one processor, the threads that write files keep up with the clock.
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    os.environ["LD_LIBRARY_PATH"] = str(BUILD / ".libs")
    with tempfile.TemporaryDirectory(prefix="kith-churn.") as directory:
        os.chdir(directory)
        with Clock() as clock:
            judge(list(run_days(Cluster(clock, options), options)), options)
    finish()


if __name__ == "__main__":
    main()
