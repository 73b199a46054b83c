# SPDX-License-Identifier: ISC
"""One program's daemons in a private network, observed through their logs; for compare_serf.py."""

import contextlib
import ctypes
import math
import os
import pathlib
import selectors
import subprocess
import tempfile
import time

from compare_programs import DOWN, ENVIRONMENT, UP
from harness import Process
from internet import Computer, Internet
from lab import Lab

CLONE_NEWNET = 0x40000000
CENTRE = "192.0.2."
READ_GAP_S = 0.005  # logs are read in batches; this is the resolution of all times
PRIORITY_GAP = 15  # daemons are this much nicer than the observer, which must keep up with an overload


class Host:
    def __init__(self, index, ip, directory, namespace=None, hubs=()):
        self.index, self.ip, self.name, self.namespace = index, ip, f"h{index}", namespace
        self.enter = ("nsenter", f"--net={namespace}", "--") if namespace else ()
        self.hubs = hubs  # their addresses, if the host cannot reach all others
        self.state = os.path.join(directory, self.name)
        self.process, self.partial_line, self.last_lines = None, b"", b""
        self.up, self.updated = set(), set()  # member names, according to its log

    def proc(self, name):
        return pathlib.Path(f"/proc/{self.process.pid}/{name}")

    def proc_numbers(self, name, prefix):
        """The words after the colon, of each line that has this prefix."""
        return [line.split(":")[1].split() for line in self.proc(name).read_text().splitlines()
                if line.lstrip().startswith(prefix)]

    def memory_mb(self, prefix):
        return sum(int(words[0]) for words in self.proc_numbers("smaps_rollup", prefix)) / 1024

    def sent_bytes(self, device="kith0:"):
        return int(self.proc_numbers("net/dev", device)[0][8])

    def cpu_s(self):
        return sum(int(path.read_text().split()[0]) for path in self.proc("task").glob("*/schedstat")) / 1e9


@contextlib.contextmanager
def loopback(count):
    """Moves this process into a new network namespace. All hosts share its loopback device."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "cannot create a network namespace")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    with tempfile.TemporaryDirectory(prefix="kith-lab.") as directory:
        yield [Host(i + 1, f"127.1.{i // 250}.{i % 250 + 1}", directory) for i in range(count)], None


@contextlib.contextmanager
def switched(count):
    """A namespace for each host, behind the lab's switch."""
    with Lab(hosts=count, families="4", cluster=False) as lab:
        yield [Host(h.index, h.address(), lab.directory.name, h.namespace) for h in lab.hosts], lab.net


@contextlib.contextmanager
def around_hubs(count, add_site):
    """The first two hosts are hubs. Every other host gets the site add_site(net, prefix)."""
    with Lab(hosts=count, cluster=False, network=Internet, host=Computer) as lab:
        centre = lab.net.routed(CENTRE)
        for host in lab.hosts:
            host.enter(centre if host.index <= 2 else add_site(lab.net, f"10.{host.index}.0."), host.index)
        hubs = [host.address() for host in lab.hosts[:2]]
        yield [Host(h.index, h.address(), lab.directory.name, h.namespace, hubs)
               for h in lab.hosts], lab.net


def homes(count):
    return around_hubs(count, lambda net, prefix: net.home(prefix, has_random_ports=True))


def branches(count):
    return around_hubs(count, lambda net, prefix: net.branch(prefix, CENTRE))


def names(hosts):
    return {host.name.encode() for host in hosts}


class Cluster:
    """The first host is the seed. A wait returns the seconds after `since`, or inf at the bound."""

    def __init__(self, program, hosts, net, bound_s):
        self.program, self.hosts, self.net, self.bound_s = program, hosts, net, bound_s
        self.failures = 0  # verdicts, summed over all logs
        self.logs = selectors.DefaultSelector()
        program.prepare(hosts)

    def _read(self, host):
        chunk = os.read(host.process.stdout.fileno(), 65536)
        if not chunk:
            raise RuntimeError(f"{host.name} exited: {host.last_lines[-300:].decode(errors='replace')}")
        host.last_lines, _, host.partial_line = (host.partial_line + chunk).rpartition(b"\n")
        for word, name in self.program.event.findall(host.last_lines):
            meaning = self.program.meaning[word]
            if meaning is UP:
                host.up.add(name)
            elif meaning is DOWN:
                host.up.discard(name)
                self.failures += 1
            else:
                host.updated.add(name)

    def wait(self, condition, since, bound_s=None):
        deadline = since + (self.bound_s if bound_s is None else bound_s)
        while not condition():
            if time.monotonic() >= deadline:
                return math.inf
            time.sleep(READ_GAP_S)
            for key, _ in self.logs.select(deadline - time.monotonic()):
                self._read(key.data)
        return time.monotonic() - since

    def sleep(self, seconds):
        self.wait(lambda: False, time.monotonic(), seconds)

    def is_whole(self):
        return all(len(host.up) == len(self.hosts) for host in self.hosts)

    def have_lost(self, victims):
        """A condition: all other hosts consider the victims failed."""
        lost, others = names(victims), [host for host in self.hosts if host not in victims]
        return lambda: all(host.up.isdisjoint(lost) for host in others)

    def start(self, hosts):
        """Releases their daemons at one instant, and returns it."""
        gate, opener = os.pipe()
        for host in hosts:
            host.process = Process(
                ["setpriv", "--pdeathsig", "KILL", *host.enter, "nice", "-n", str(PRIORITY_GAP),
                 "sh", "-c", 'echo; read -r _; exec "$@"', "-", *self.program.command(host, self.hosts[0])],
                stdin=gate, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env=ENVIRONMENT)
            host.up, host.partial_line = names([host]), b""
            self.logs.register(host.process.stdout, selectors.EVENT_READ, host)
        for host in hosts:
            self._read(host)  # the empty line: it waits at the gate
        os.close(gate)
        since = time.monotonic()
        os.close(opener)
        return since

    def kill(self, hosts):
        running = [host for host in hosts if host.process is not None]
        for host in running:
            host.process.kill()
        for host in running:
            self.logs.unregister(host.process.stdout)
            host.process.stdout.close()
            host.process.wait()
            host.process, host.up = None, set()

    def signal(self, hosts, number):
        for host in hosts:
            host.process.send_signal(number)

    def restart(self, hosts):
        """Starts them again without their state, in a network without faults."""
        self.kill(hosts)
        if self.net is not None:
            self.net.heal()
        return self.start(hosts)

    def start_seed_alone(self):
        self.kill(self.hosts)
        self.restart(self.hosts[:1])
        self.sleep(1)

    def form(self):
        """Makes a new cluster, slowly enough not to disturb the scenes that run beside it."""
        self.start_seed_alone()
        for host in self.hosts[1:]:
            self.start([host])
            self.sleep(len(self.hosts) / 1500)
        if self.wait(self.is_whole, time.monotonic()) == math.inf:
            raise RuntimeError(f"the cluster did not form within {self.bound_s} s")

    def sent_bytes(self):
        """The mean over all hosts so far, with IP headers."""
        hosts, device = (self.hosts[:1], "lo:") if self.net is None else (self.hosts, "kith0:")
        return sum(host.sent_bytes(device) for host in hosts) / len(self.hosts)


class Meter:
    """Counts a cluster's traffic per host, and its failure verdicts, from now on."""

    def __init__(self, cluster):
        self.cluster, self.since = cluster, time.monotonic()
        self.bytes_before, self.failures_before = cluster.sent_bytes(), cluster.failures

    def bytes_above(self, bytes_per_s):
        return self.cluster.sent_bytes() - self.bytes_before - bytes_per_s * (time.monotonic() - self.since)

    def bytes_per_s(self):
        return self.bytes_above(0) / (time.monotonic() - self.since)

    def failures(self):
        return self.cluster.failures - self.failures_before
