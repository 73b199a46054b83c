#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Measures what kithd's tests of ports cost, and how soon they remove a closed port from the answers.

  server   the SYNs that an open and a closed port get from many askers, in real time
  rest     the same for the open port, over an hour on a fast clock
  branch   the bytes of a metered branch with and without lookups, over a day on a fast clock
  closed   the time until 400 closed ports have left the answers, and the cost of that
  later    the time from a call that hangs until its instance has left the answers

The fast clock of fast_clock.py skips only the time in which all daemons sleep, so each timer runs
when it is due. The kernel keeps the real time, and so closed ports, whose SYNs it repeats, need real time.
The part closed runs with a limit of 1024 descriptors, and with 65536 or the lower hard limit of its caller.
A figure in parentheses is the worst run, and the figure before it is the median.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import os
import random
import resource
import socket
import statistics
import struct
import sys
import tempfile
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../support"))
import fast_clock  # noqa: E402
from grid.release import Release  # noqa: E402
from grid.runner import prepare  # noqa: E402
from harness import becomes_true  # noqa: E402
from lab import PORT, until  # noqa: E402
from networks.wiring import inside  # noqa: E402
from port_lab import PortLab, domain, firewall, named  # noqa: E402

OPEN, CLOSED, FIRST_PORT = 8001, 8002, 10000
LOOKUP_GAP_S = 30
FIRST_S = 15  # the tests that a first lookup starts have ended
BACKOFF_S = 100  # the rests of a closed port have reached their full length
START_S = 120  # a cluster on the fast clock has settled
BOUND_S = 300
MONTH_S = 30 * 86400
ETH_P_ALL, ETH_P_IP, SOL_PACKET, PACKET_STATISTICS = 3, 0x800, 263, 6
SYN, ACK = 0x02, 0x10

Segment = collections.namedtuple("Segment", "at_s source source_port port sequence is_syn size")


class Tap:
    """Reads the IPv4 packets on a host's card, in both directions and outside its firewall."""

    def __init__(self, lab, host):
        with inside(host.namespace):
            self.socket = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
            self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 24)
            self.socket.bind(("kith0", ETH_P_ALL))
        lab.sockets.append(self.socket)
        self.bytes, self.segments = 0, []  # the segments are those of TCP, without gossip

    def read(self, at_s=0):
        with contextlib.suppress(BlockingIOError):
            while True:
                packet, (_, protocol, *_) = self.socket.recvfrom(64)
                if protocol == ETH_P_IP:
                    self.add(packet, at_s)
        _, drops = struct.unpack("2I", self.socket.getsockopt(SOL_PACKET, PACKET_STATISTICS, 8))
        assert drops == 0, "the tap has lost packets: raise net.core.rmem_max"

    def add(self, packet, at_s):
        size, protocol, source = struct.unpack_from("!2xH5xB2x4s", packet)
        self.bytes += size
        if protocol == socket.IPPROTO_TCP:
            source_port, port, sequence, flags = struct.unpack_from("!2HI5xB", packet, 20)
            if PORT not in (source_port, port):
                self.segments.append(Segment(at_s, socket.inet_ntoa(source), source_port, port, sequence,
                                             flags & (SYN | ACK) == SYN, size))

    def syns(self, port):
        return [each for each in self.segments if each.is_syn and each.port == port]


class Resolver:
    """Asks without waiting, because a daemon on the fast clock answers only in its turn."""

    def __init__(self, lab, host):
        with inside(host.namespace):
            self.socket = socket.socket(type=socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
        lab.sockets.append(self.socket)
        self.counts = {}  # of the addresses in the last answer for each port

    def ask(self, ports):
        self.read()
        for port in ports:
            name = b"".join(bytes([len(label)]) + label.encode() for label in domain(port).split("."))
            self.socket.sendto(struct.pack("!6H", port, 0, 1, 0, 0, 0) + name + struct.pack("!xHH", 1, 1),
                               ("127.0.0.1", 5486))

    def read(self):
        with contextlib.suppress(BlockingIOError):
            while True:
                port, count = struct.unpack_from("!H4xH", self.socket.recv(512))
                self.counts[port] = count
        return self.counts


@contextlib.contextmanager
def real_time(lab):
    """Starts the cluster, and yields a function that returns at a second of the measurement."""
    lab.boot()
    began_s = time.monotonic()
    yield lambda at_s: time.sleep(max(0, began_s + at_s - time.monotonic()))


@contextlib.contextmanager
def fast_time(lab):
    """The same on the fast clock."""
    lab.found(lab.hosts)
    with contextlib.chdir(lab.directory.name), fast_clock.Clock() as clock:
        for host in lab.hosts:
            with inside(host.namespace):
                fast_clock.Daemon(clock, host.kithd_command(), host.log)
        began_us = clock.now_us + START_S * fast_clock.SECOND_US
        clock.run_to(began_us)
        yield lambda at_s: clock.run_to(began_us + at_s * fast_clock.SECOND_US)
        assert len(clock.daemons) == len(lab.hosts), "a daemon has ended"


def keep_asking(run_to, span_s, lookups, taps):
    """`lookups` has the ports that each resolver asks for."""
    for second in range(span_s):
        if second % LOOKUP_GAP_S == 0:
            for resolver, ports in lookups.items():
                resolver.ask(ports)
        run_to(second + 1)
        for tap in taps:
            tap.read(second)


def spread(values, digits=1):
    return f"{statistics.median(values):.{digits}f} ({max(values):.{digits}f})"


def in_parallel(function, items):
    with concurrent.futures.ThreadPoolExecutor(len(items)) as pool:
        return list(pool.map(function, items))


# ---- the load on one server


def connections(syns):
    """Returns the first SYN of each."""
    return list({(each.source, each.source_port, each.sequence): each for each in reversed(syns)}.values())


def busiest(syns):
    return max(collections.Counter(each.at_s for each in syns).values(), default=0)


def show_first(label, syns):
    syns = [each for each in syns if each.at_s < FIRST_S]
    print(f"{label}, first {FIRST_S} s: {len(connections(syns))} connections, {len(syns)} SYNs, "
          f"{busiest(syns)} SYNs in the busiest second")


def show_steady(label, syns, span_s):
    """The rate comes from each asker's rests, so it does not depend on where the measurement ends."""
    starts = collections.defaultdict(list)
    for each in connections(syns):
        starts[each.source].append(each.at_s)
    rests = [(max(own) - min(own)) / (len(own) - 1) for own in starts.values() if max(own) > min(own)]
    if not rests:
        print(f"{label}, steady: no asker has connected twice in {span_s} s")
        return
    rate, later = sum(1 / rest for rest in rests), [each for each in syns if each.at_s >= FIRST_S]
    print(f"{label}, steady: {rate:.3f} connections/s, {rate * len(syns) / len(connections(syns)):.3f} "
          f"SYNs/s, {busiest(later)} SYNs in the busiest second; {len(rests)} askers rest for "
          f"{min(rests):.0f} to {max(rests):.0f} s")


def load_server(release, options, timing, span_s, ports):
    """Returns the tap of a server that shares each service with the seed."""
    with PortLab(release) as lab:
        server, askers = lab.host("server"), lab.several("asker", options.askers)
        firewall(server, f"tcp dport {OPEN} accept")
        for host in server, lab.seeds[0]:
            for port in ports:
                lab.listen(host, port)
                lab.offer(host, port)
        resolvers = [Resolver(lab, host) for host in askers]
        with timing(lab) as run_to:
            tap = Tap(lab, server)
            keep_asking(run_to, span_s, dict.fromkeys(resolvers, ports), [tap])
        for port in ports:
            counts = collections.Counter(each.read().get(port) for each in resolvers)
            assert counts.keys() <= {1, 2}, f"some askers got no address: {counts}"
            print("open:" if port == OPEN else "closed:", f"{counts[2]} of {len(askers)} askers name it")
    return tap


def server(release, options):
    span_s = 60 * options.minutes
    tap = load_server(release, options, real_time, span_s, [OPEN, CLOSED])
    show_first("open", tap.syns(OPEN))
    show_steady("open", tap.syns(OPEN), span_s)
    show_first("closed", tap.syns(CLOSED))
    show_steady("closed", [each for each in tap.syns(CLOSED) if each.at_s >= BACKOFF_S], span_s - BACKOFF_S)


def rest(release, options):
    show_steady("open", load_server(release, options, fast_time, 3600, [OPEN]).syns(OPEN), 3600)


# ---- a metered branch


def branch(release, _options, span_s=86400):
    ports = range(FIRST_PORT, FIRST_PORT + 20)
    with PortLab(release) as lab:
        lab.init_options = ["--mesh", "partial"]
        lab.seeds.append(lab.host("hub"))
        for port in ports:
            lab.listen(lab.seeds[1], port)
            lab.offer(lab.seeds[1], port)
        idle, asking = (lab.add(name, lab.net.home("192.168.1."), "--metered", "yes")
                        for name in ("idle", "asking"))
        resolver = Resolver(lab, asking)
        with fast_time(lab) as run_to:
            taps = {"no lookups": Tap(lab, idle), f"{len(ports)} services": Tap(lab, asking)}
            keep_asking(run_to, span_s, {resolver: ports}, taps.values())
        assert resolver.read() == dict.fromkeys(ports, 1), f"the branch lacks answers: {resolver.counts}"
    for label, tap in taps.items():
        tests, total = (size * MONTH_S / span_s / 1e6
                        for size in (sum(each.size for each in tap.segments), tap.bytes))
        print(f"{label}: {tests:.2f} MB a month for tests, of {total:.1f} MB; "
              f"{sum(each.is_syn for each in tap.segments)} tests in {span_s // 3600} hours")


# ---- many closed ports


def await_removal(asker, ports, seed):
    """Returns the seconds from the first lookup until no answer has a closed port, and the descriptors."""
    def count_files():
        return len(os.listdir(f"/proc/{asker.process.pid}/fd"))

    def are_gone():
        files.append(count_files())
        while left and named(asker, left[-1]) == {seed.address()}:
            left.pop()
        return not left

    files, left, began_s = [count_files()], list(ports), time.monotonic()
    assert all(seed.address() in named(asker, port) for port in ports), "an open instance is missing"
    if becomes_true(are_gone, BOUND_S, gap_s=0.1) is None:
        return float("inf"), files
    took_s = time.monotonic() - began_s
    assert all(named(asker, port) == {seed.address()} for port in ports), "a closed port has returned"
    return took_s, files


def close_ports(release, options, host_count):
    ports = range(FIRST_PORT, FIRST_PORT + 400)
    limits = 1024, min(65536, resource.getrlimit(resource.RLIMIT_NOFILE)[1])
    with PortLab(release) as lab:
        walled = lab.several("closed", host_count)
        askers = {limit: lab.several(f"asker-{limit}", options.runs) for limit in limits}
        for limit, own in askers.items():
            for asker in own:
                asker.wrapper = ["prlimit", f"--nofile={limit}", "--"]
        for host in walled:
            firewall(host)
        for port in ports:
            for host in lab.seeds[0], walled[port % host_count]:
                lab.listen(host, port)
                lab.offer(host, port)
        lab.boot()
        taps = [Tap(lab, host) for host in walled]

        def measure(asker):
            took_s, files = await_removal(asker, ports, lab.seeds[0])
            return took_s, files[0], max(files)

        for limit, own in askers.items():
            seconds, idle, peaks = zip(*in_parallel(measure, own))
            for tap in taps:
                tap.read()
            packets = [max(sum(each.source == asker.address() for each in tap.segments) for tap in taps)
                       for asker in own]
            print(f"{host_count} hosts, limit {limit}: {spread(seconds)} s; {spread(packets, 0)} packets "
                  f"from one asker to one host; {spread(peaks, 0)} descriptors, from {max(idle)}")


def closed(release, options):
    for host_count in options.hosts:
        close_ports(release, options, host_count)


# ---- a firewall that closes later


def later(release, options):
    rules = {"the service's port": (), "every TCP port": ("tcp flags & (syn | ack) == syn drop",)}
    with PortLab(release) as lab:
        seed = lab.seeds[0]
        trials = [(label, lab.host(f"asker-{port}"), lab.host(f"server-{port}"), port)
                  for port, label in enumerate(list(rules) * options.runs, FIRST_PORT)]
        for _, _, host, port in trials:
            for owner in seed, host:
                lab.listen(owner, port)
                lab.offer(owner, port)
        lab.boot()

        def measure(trial):
            label, asker, host, port = trial
            tap = Tap(lab, host)
            assert named(asker, port) == {seed.address(), host.address()}
            until(lambda: tap.read() or tap.syns(port))
            time.sleep(random.uniform(5, 10))  # so the call comes at any phase of kithd's timers
            firewall(host, *rules[label])
            with inside(asker.namespace), socket.socket() as call:
                call.setblocking(False)
                call.connect_ex((host.address(), port))
                took_s = becomes_true(lambda: named(asker, port) == {seed.address()}, BOUND_S, gap_s=0.1)
            return label, float("inf") if took_s is None else took_s

        results = in_parallel(measure, trials)
    for wanted in rules:
        print(f"a firewall closes {wanted}: {spread([s for label, s in results if label == wanted])} s")


def main():
    parts = {part.__name__: part for part in (server, rest, branch, closed, later)}
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("kith", help="an installed prefix, or a build directory")
    parser.add_argument("--part", choices=parts, action="append", help="only these")
    parser.add_argument("--askers", type=int, default=100, help="of server and rest; default 100")
    parser.add_argument("--minutes", type=int, default=5,
                        help="of server; default 5, and 20 also shows an open port's rest in real time")
    parser.add_argument("--hosts", type=int, nargs="+", default=[1, 20, 100],
                        help="over which closed spreads its ports; default 1 20 100")
    parser.add_argument("--runs", type=int, default=5, help="of closed and later; default 5")
    options = parser.parse_args()
    if min(options.askers, options.runs, *options.hosts) < 1 or 60 * options.minutes <= BACKOFF_S:
        parser.error("the counts must be at least 1, and --minutes at least 2")
    prepare()
    sys.stdout.reconfigure(line_buffering=True)
    resource.setrlimit(resource.RLIMIT_NOFILE, [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)
    with tempfile.TemporaryDirectory(prefix="kith-ports.") as scratch:
        release = Release(options.kith, scratch)
        for name in options.part or parts:
            print(f"== {name}")
            parts[name](release, options)


if __name__ == "__main__":
    main()
