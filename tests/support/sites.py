# SPDX-License-Identifier: ISC
"""Sites behind thin links, a cluster on them, and a watch on its traffic and answers.

Link has two sites. Each host and each router is a network namespace, and the kernel carries the packets:

    first half of the hosts -- router -- tc tbf, each way -- router -- second half

Offices has any number of sites. switch.c carries the packets, because it can also delay them:

    main site -- an uplink for each office -- the hosts of that office
"""

import bisect
import collections
import concurrent.futures
import contextlib
import ctypes
import functools
import http.client
import itertools
import json
import math
import os
import pathlib
import re
import shutil
import socket
import subprocess
import threading
import time

import compare_answers
from compare_answers import API_PORT, CLONE_NEWNET, TAG, TIMEOUT_S, enter, get, launch, require
from compare_programs import built, output
from lab import BOUND_S, Net, Unavailable, becomes_true

QUEUE = "500ms"
SETTLE_S, REST_S = 10, 20  # after the cluster has formed; the measurement at rest
WINDOW_S = 10  # traffic is averaged over this time, so that single probes and syncs do not count
HOLD_S = 15  # a recovery must last this long
GAP_S = 0.25  # between samples

# ---- the network


class Link:
    """A network for Lab(network=Link, families="4"). The link has no limit until shape() is called."""

    def __init__(self, count, _seed):
        if shutil.which("tc") is None or shutil.which("nft") is None:
            raise Unavailable("tc or nft is missing (Debian: iproute2, nftables)")
        self.descriptors = []
        self.routers = [self._namespace() for _ in range(2)]
        self.namespaces = [self._namespace() for _ in range(count)]
        self.sites = range(1, count // 2 + 1), range(count // 2 + 1, count + 1)
        # No ARP: the kernel's neighbour table is shared by all namespaces, and 60 hosts overflow it.
        device = "address 2:0:0:0:0:1 arp off gso_max_segs 1"
        pair = f"link add name {{}} {device} type veth peer name {{}} {device} netns {{}}"
        self._run(self.routers[0], "ip", *pair.format("wan", "wan", self.routers[1]).split())
        for router, site in zip(self.routers, self.sites):
            self._run(router, "sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward")
            lines = ["link set wan addrgenmode none", "link set wan up", "route add default dev wan"]
            rules = ["add table lab", *(f"add chain lab {name} {{ type filter hook forward priority 0; }}"
                                        for name in ("fault", "link", "sent"))]
            for i in site:
                lines += [pair.format(f"h{i}", "kith0", self.namespaces[i - 1]), f"link set h{i} up",
                          f"route add 10.77.0.{i} dev h{i}"]
                rules += [f"add rule lab link iifname h{i} oifname wan counter",
                          f"add rule lab sent iifname h{i} counter"]
            self._run(router, "ip", "-batch", "-", input="\n".join(lines))
            self._run(router, "nft", "; ".join(rules))

    def _namespace(self):
        if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
            raise Unavailable("cannot create a network namespace")
        self.descriptors.append(os.open("/proc/thread-self/ns/net", os.O_RDONLY))
        return f"/proc/{os.getpid()}/fd/{self.descriptors[-1]}"

    @staticmethod
    def _run(router, *command, **more):
        return subprocess.run(["nsenter", f"--net={router}", "--", *command], check=True, text=True,
                              stdout=subprocess.PIPE, timeout=BOUND_S, **more).stdout

    def _on_routers(self, command):
        return "".join(self._run(router, *command.split()) for router in self.routers)

    def shape(self, mbit):
        self._on_routers(f"tc qdisc replace dev wan root tbf rate {mbit}mbit burst 3k latency {QUEUE}")

    def loss(self, per_cent):
        """Drops packets at the far end of the link."""
        self._on_routers(f"nft add rule lab fault iifname wan numgen random mod 100 <= {per_cent - 1} drop")

    def heal(self):
        self._on_routers("nft flush chain lab fault")

    def counts(self, chain):
        """Returns the IP bytes so far by host index: offered to the "link", or "sent" to any host."""
        listing = self._on_routers(f"nft list chain lab {chain}")
        return {int(i): int(count) for i, count in re.findall(r'"h(\d+)".* bytes (\d+)', listing)}

    def close(self):
        for descriptor in self.descriptors:
            os.close(descriptor)


class Offices(Net):
    """A network whose first site is the main one. The uplinks have no limit until shape() is called."""

    def __init__(self, sizes, count, seed):
        assert sum(sizes) == count
        super().__init__(count, seed)
        self.sites = [range(end - size + 1, end + 1)
                      for size, end in zip(sizes, itertools.accumulate(sizes))]
        for office, site in enumerate(self.sites):
            for i in site:
                self.command("place", i, office)

    def shape(self, mbit, delay_ms):
        """Sets each direction of each uplink; 0 Mbit/s is no limit."""
        for office in range(1, len(self.sites)):
            self.command("shape", office, round(mbit * 125000), delay_ms)

    def offered(self):
        """Returns each uplink's IP bytes in both directions, dropped packets and longest wait in ms."""
        return [tuple(map(int, self.command("offered", office))) for office in range(1, len(self.sites))]


def offices(*sizes):
    """Returns the options of a Lab whose main site and offices have these numbers of hosts."""
    return {"hosts": sum(sizes), "families": "4", "cluster": False,
            "network": functools.partial(Offices, sizes)}


# ---- the programs


def send_at_once(hosts, method, path, body):
    """Sends the request to every host before it reads the first response."""
    with contextlib.ExitStack() as stack:
        connections = {}
        for host in hosts:
            enter(host)
            connections[host] = http.client.HTTPConnection("127.0.0.1", API_PORT, timeout=BOUND_S)
            stack.callback(connections[host].close)
            connections[host].connect()
        for connection in connections.values():
            connection.request(method, path, body[:-1], {"Content-Length": len(body)})
        # The first daemons keep the processors busy, so only the last bytes are left to send.
        for connection in connections.values():
            connection.send(body[-1:].encode())
        for host, connection in connections.items():
            response = connection.getresponse()
            if response.status != 200:
                raise RuntimeError(f"{host.name} refused {path}: {response.read()[:200]!r}")


def put(host, path, body):
    send_at_once([host], "PUT", path, body)


def register(host, name, port=80):
    put(host, "/v1/agent/service/register", json.dumps({"Name": name, "Port": port}))


def deregister(host, name):
    put(host, f"/v1/agent/service/deregister/{name}", "")


class Kith(compare_answers.Kith):
    domain = "service.kith.internal"

    @staticmethod
    def prepare(cluster):
        lab = cluster.lab
        zones = {host: chr(ord("a") + i) for i, site in enumerate(cluster.sites) for host in site}
        name = "lab" if lab.authority is None else "new"  # kith init overwrites no authority
        lab.admit(lab.hosts, name=name, zones=zones if cluster.has_zones else None)
        pathlib.Path(lab.hosts[0].conf).write_text(
            f"[http]\nlisten = 127.0.0.1:{API_PORT}\nlocal-changes = yes\n"
            f"[service.web]\nport = 8080\ntag = {TAG}\n{cluster.conf}")

    @staticmethod
    def judged(hosts):
        """The hosts that the figures are about."""
        return hosts

    @classmethod
    def asked(cls, hosts):
        return cls.judged(hosts)

    @staticmethod
    def send_event(host, payload):
        output(built("kith"), "--socket", host.socket, "event", "burst", payload)


class Old(Kith):
    """The release that $KITHD_OLD names."""

    @staticmethod
    def version():
        return "old: " + output(*Old.command(), "--version").splitlines()[0]

    @staticmethod
    def command():
        # With this build's library path, an installed kithd would load the new protocol code.
        return "env", "-u", "LD_LIBRARY_PATH", os.environ["KITHD_OLD"]

    @staticmethod
    def start(host):
        launch(host, *Old.command(), "-c", host.conf, "--state", host.state, "--socket", host.socket)


class Mixed(Old):
    """Every third host runs the old release."""

    @staticmethod
    def version():
        return f"mixed: {Kith.version()} with {Old.version()}"

    @staticmethod
    def judged(hosts):
        return [host for host in hosts if host.index % 3 != 0]

    @classmethod
    def start(cls, host):
        (Kith if cls.judged([host]) else Old).start(host)


class Consul(compare_answers.Consul):
    domain = "service.consul"
    judged = staticmethod(Kith.judged)

    @staticmethod
    def asked(hosts):
        """The servers, which give every answer. Asking a client would add the queries to the link."""
        return hosts[:3]

    @staticmethod
    def send_event(host, payload):
        put(host, "/v1/event/fire/burst", payload)


PROGRAMS = {"consul": Consul, "kith": Kith, "old": Old, "mixed": Mixed}

# ---- the cluster


class Cluster:
    """Starts a daemon with an instance of web on each host, and waits until the cluster has settled."""

    def __init__(self, lab, program, has_zones=True, conf=""):
        """`program` is a class such as Kith, or its name in PROGRAMS."""
        self.lab, self.has_zones, self.conf = lab, has_zones, conf
        self.program = PROGRAMS[program] if isinstance(program, str) else program
        self.instances = lab.hosts
        self.sites = [[lab.hosts[i - 1] for i in site] for site in lab.net.sites]
        self.far = self.sites[-1]
        self.judged, self.asked = self.program.judged(lab.hosts), self.program.asked(lab.hosts)
        self.services = ["web"]
        self.program.prepare(self)
        self.start(lab.hosts)
        require(self.is_complete, "all instances in DNS")
        time.sleep(SETTLE_S)

    def start(self, hosts):
        for host in hosts:
            self.program.start(host)

    def on_all(self, action):
        with concurrent.futures.ThreadPoolExecutor(len(self.instances)) as pool:
            list(pool.map(action, self.instances))

    def resolve(self, asker, service):
        """Returns the judged hosts in the answer to an A query, or None without an answer."""
        labels = b"".join(bytes([len(label)]) + label.encode()
                          for label in f"{service}.{self.program.domain}".split("."))
        edns = bytes.fromhex("00 0029 1000 00000000 0000")  # without it, Consul names three instances
        enter(asker)
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
            client.settimeout(TIMEOUT_S)
            try:
                client.connect(("127.0.0.1", self.program.dns_port))
                client.send(bytes.fromhex("0001 0100 0001 0000 0000 0001") + labels + b"\0\0\1\0\1" + edns)
                reply = client.recv(4096)
            except OSError:
                return None
        return {host for host in self.judged if b"\0\4" + socket.inet_aton(host.address()) in reply}

    def is_complete(self):
        return all(self.resolve(host, service) == set(self.judged)
                   for service in self.services for host in self.asked)


def counters(hosts, *names):
    """Returns the sums of these counters of the group "node", without starting a process."""
    total = collections.Counter()
    for host in hosts:
        enter(host)
        node = json.loads(get(API_PORT, "/kith/v1/stats?prefix=node."))["stats"]["node"]
        total.update({name: node[name] for name in names})
    return total


Sample = collections.namedtuple("Sample", "when offered old_offered is_complete")


class Watch:
    """Samples the bytes offered to the link, and the answers, in the background."""

    def __init__(self, cluster):
        self.cluster, self.closed = cluster, threading.Event()
        self.samples = [self.sample()]
        self.thread = threading.Thread(target=self._run, daemon=True)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.closed.set()
        self.thread.join()

    def _run(self):
        while not self.closed.wait(GAP_S):
            self.samples.append(self.sample())

    def sample(self):
        when, counts = time.monotonic(), self.cluster.lab.net.counts("link")
        offered = sum(counts[host.index] for host in self.cluster.judged)
        return Sample(when, offered, sum(counts.values()) - offered, self.cluster.is_complete())

    def at(self, when):
        """Returns the first sample from that time on, or else the last one."""
        return self.samples[min(bisect.bisect_left(self.samples, (when,)), len(self.samples) - 1)]

    def _recovered(self, ended, rest):
        """Returns the seconds after `ended` until all windows are quiet, and all answers complete."""
        samples = [sample for sample in self.samples if sample.when >= ended]
        busy = wrong = ended
        for sample, following in zip(samples, samples[1:]):
            last = self.at(sample.when + WINDOW_S)
            if last.offered - sample.offered >= 2 * rest * max(WINDOW_S, last.when - sample.when):
                busy = following.when
            if not sample.is_complete:
                wrong = following.when
        return busy - ended, wrong - ended

    def measure(self, trigger, bound_s):
        """Measures at rest, calls trigger(cluster), and awaits the recovery. Times over bound_s are inf."""
        first = self.sample()
        time.sleep(REST_S)
        before = self.sample()
        if not before.is_complete:
            raise RuntimeError("an answer was incomplete before the trigger")
        rest = (before.offered - first.offered) / (before.when - first.when)
        trigger(self.cluster)
        ended = time.monotonic()

        def is_decided():
            time.sleep(GAP_S)
            times = [s for s in self._recovered(ended, rest) if s <= bound_s]
            return self.samples[-1].when >= ended + max(times, default=0) + HOLD_S

        if becomes_true(is_decided, bound_s + HOLD_S + BOUND_S) is None:
            raise RuntimeError("the samples stopped")
        quiet_s, complete_s = (round(s, 1) if s <= bound_s else math.inf
                               for s in self._recovered(ended, rest))
        after = self.at(ended + HOLD_S)
        results = {"rest": round(rest), "offered": after.offered - before.offered,
                   "trigger_s": round(ended - before.when, 1), "quiet_s": quiet_s, "complete_s": complete_s}
        if after.old_offered:
            results["old_offered"] = after.old_offered - before.old_offered
        return results


def outage(cluster, seconds=3, per_cent=100):
    cluster.lab.net.loss(per_cent)
    time.sleep(seconds)
    cluster.lab.net.heal()
