#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Name resolution in private namespaces: programs ask kithd through glibc, and kithd asks dnsmasq.

With --long, it adds the cases that outlast a time-out of kithd.
"""

import contextlib
import ctypes
import http.server
import json
import os
import pathlib
import platform
import re
import resource
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from socket import AF_INET, AF_INET6, AF_UNSPEC

from harness import finish, run_cases, skip, skip_all
from dns_hosts import UNSHARE
from interop import BUILD, PATIENCE_S, Daemon, until

CLONE_NEWNS = 0x20000
PROGRAM = next(filter(os.path.exists, [f"{BUILD}/.libs/kithd", f"{BUILD}/kithd"]))
IS_GLIBC = b"GLIBC_" in pathlib.Path(PROGRAM).read_bytes()
HAS_NSS = os.path.exists(f"{BUILD}/.libs/libnss_kith.so.2") and not os.environ.get("SANITIZER")
MANUAL = pathlib.Path(os.environ["top_srcdir"], "man/kith-dns.7").read_text()
# Each way is a line of nsswitch.conf and a name server.
DIRECT = ("hosts: dns", "10.9.0.1")
PLAIN = ("hosts: files dns", "127.0.0.1")
RELAYED = ("hosts: files dns", "127.0.0.10")
NSS = (re.search("^hosts:.*", MANUAL, re.M)[0], "127.0.0.1")
WAYS = [DIRECT, NSS] if HAS_NSS else [DIRECT]
# Without this flag, glibc before 2.33 keeps the first source that it has asked for IPv4 addresses.
LIBC, LIBC_VERSION = platform.libc_ver()
LOOKUP_FLAGS = socket.AI_CANONNAME if LIBC == "glibc" and LIBC_VERSION < "2.33" else 0
NETWORK = """link set lo up
link add lan up type bridge
addr add 10.9.0.1/24 dev lan
addr add fd09::1/64 dev lan nodad
addr add fe80::53/64 dev lan nodad
neighbour add 10.9.0.66 lladdr 02:00:00:00:00:66 dev lan
"""


class Kithd(Daemon):
    options = [*Daemon.options, "dns.listen=10.9.0.1:53"]


class Hub(Daemon):
    """The only member of a partial mesh, whose signed list of hubs has a name."""

    def __init__(self, home, name, advertise):
        self.home, self.conf = home, home / "kith.conf"
        self.conf.write_text(f"[network]\nadvertise = {advertise}\n")
        self.options = ["network.listen=0.0.0.0:7001", *Daemon.options[1:]]
        self.kith("init", "hubs", "--name", "hub", "--state", "state", "--config", "etc",
                  "--mesh", "partial", "--seed", f"{name}:7001", "--authority", "hubs.authority")
        self.start()


class World:
    def __init__(self, home, stack):
        self.home = pathlib.Path(home)
        subprocess.run(["ip", "-batch", "-"], input=NETWORK, text=True, check=True)
        self.hosts = self.etc("hosts", "")
        self.etc("nsswitch.conf", "hosts: files dns")
        self.etc("resolv.conf", "nameserver 127.0.0.1\nsearch svc.test\noptions ndots:5")
        with open(self.home / "queries", "w") as log:
            self.dnsmasq = subprocess.Popen(
                ["dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts",
                 "--log-queries", "--log-facility=-", "--bind-interfaces", "--listen-address=127.0.0.1",
                 "--local=/#/", "--local-ttl=600", "--address=/kith.internal/198.51.100.1",
                 "--host-record=db.test,slow.test,192.0.2.1,2001:db8::1",
                 "--host-record=pool.test,192.0.2.2", "--host-record=pool.test,192.0.2.3",
                 "--host-record=seed.test,127.0.0.7", "--host-record=seed.test.svc.test,127.0.0.8",
                 "--host-record=seeds.service.kith.internal,127.0.0.9", "--host-record=six.test,::1",
                 "--local=/node.kith.internal/", "--host-record=db.service.dc2.consul,10.9.0.1",
                 "--address=/consul.svc.test/10.9.0.1", "--address=/example.com/10.9.0.1",
                 "--listen-address=fe80::53", "--server=/dead.test/10.9.0.66",
                 "--host-record=hub.test,10.9.0.7",
                 *(f"--host-record=t{i}.test,127.0.1.{i}" for i in range(1, 13)),
                 *(f"--srv-host=_many._udp.test,t{i}.test,1" for i in range(1, 13)),
                 *(f"--srv-host=_some._udp.test,{i}.dead.test,1" for i in range(7)),
                 "--srv-host=_some._udp.test,seed.test,2", "--host-record=self.test,10.9.0.1",
                 "--srv-host=_kith._udp.seeds.svc.test,seed.test,1"], stderr=log)
        stack.callback(self.dnsmasq.kill)
        until(lambda: self.queries("started"))
        os.environ["KITH_CHECK"] = f"{BUILD}/kith-check"
        self.kithd = Kithd(home)
        stack.callback(self.kithd.end)
        self.kith = self.kithd.kith
        self.kith("renew", "a", "--service", "*", "--external", "--authority", "test.authority")
        os.environ["KITH_DNS_SOCKET"] = f"{home}/dns.sock"
        # From here on, changes to /etc apply to this process and not to kithd.
        assert ctypes.CDLL(None).unshare(CLONE_NEWNS) == 0
        subprocess.run(["umount", "/etc/nsswitch.conf", "/etc/resolv.conf"], check=True)
        self.nsswitch, self.resolv = self.etc("nsswitch.conf", ""), self.etc("resolv.conf", "")

    def etc(self, name, text):
        path = pathlib.Path(tempfile.mkdtemp(dir=self.home), name)
        path.write_text(text + "\n")
        subprocess.run(["mount", "--bind", path, f"/etc/{name}"], check=True)
        return path

    def use(self, way):
        self.nsswitch.write_text(f"{way[0]}\n")
        if LOOKUP_FLAGS:  # that glibc also reads the file only once
            getattr(ctypes.CDLL(None), "__nss_configure_lookup")(*way[0].encode().split(b": "))
        self.resolv.write_text(f"nameserver {way[1]}\n")

    def queries(self, pattern):
        return len(re.findall(pattern, (self.home / "queries").read_text()))

    def configure(self, text):
        self.kithd.conf.write_text(text)
        self.kith("reload")

    def register(self, name, *addrs, **fields):
        self.kithd.register(name, addrs=addrs, **fields)

    def restart(self, way, **environment):
        """The new kithd shares this process's /etc."""
        self.use(way)
        self.kithd.restart(**environment)

    def check_tcp(self, name, target, timeout="4s"):
        self.kith("register", f"{name}:80", "--check-tcp", target, "--check-interval", "1s",
                  "--check-timeout", timeout)

    def join(self, *seeds):
        """Returns the last address that kithd has tried for each seed."""
        return [seed["addr"] for seed in json.loads(self.kith("join", *seeds, "--json", code=6))["seeds"]]

    def threads(self):
        return len(os.listdir(f"/proc/{self.kithd.process.pid}/task"))

    def counter(self, name):
        return self.kithd.json("/kith/v1/stats")["stats"]["dns"][name]

    def health(self, name):
        return self.kithd.json(f"/kith/v1/services?all&name={name}")["services"][0]["health"]


@contextlib.contextmanager
def stalled_epoch(w):
    """Yields the environment of a kithd that cannot store its epoch until the block ends."""
    source = pathlib.Path(os.environ["top_srcdir"], "tests/system/membership/torture/disk.c")
    subprocess.run(["cc", "-shared", "-fPIC", source, "-o", w.home / "disk.so", "-ldl"], check=True)
    with open(w.home / "disk-mode", "wb") as mode:
        os.pwrite(mode.fileno(), b"s", 0)
        try:
            yield {"LD_PRELOAD": f"{w.home}/disk.so", "TORTURE_DISK": f"{w.home}/state/epoch",
                   "TORTURE_DISK_MODE": str(mode.name)}
        finally:
            os.pwrite(mode.fileno(), b"-", 0)


@contextlib.contextmanager
def paused(process):
    process.send_signal(signal.SIGSTOP)
    try:
        os.waitid(os.P_PID, process.pid, os.WSTOPPED)
        yield
    finally:
        process.send_signal(signal.SIGCONT)


@contextlib.contextmanager
def relay(delay_s):
    """Runs a name server in front of dnsmasq. If delay_s(query) is None, the query is lost."""
    def serve():
        while (received := server.recvfrom(512))[0]:
            query, client = received
            if (wait_s := delay_s(query)) is not None:
                upstream.sendto(query, ("127.0.0.1", 53))
                timers.append(threading.Timer(wait_s, server.sendto, [upstream.recv(512), client]))
                timers[-1].start()

    timers, thread = [], threading.Thread(target=serve)
    with socket.socket(type=socket.SOCK_DGRAM) as server, socket.socket(type=socket.SOCK_DGRAM) as upstream:
        server.bind((RELAYED[1], 53))
        server.settimeout(None)
        thread.start()
        try:
            yield
        finally:
            upstream.sendto(b"", (RELAYED[1], 53))
            thread.join()
            for timer in timers:
                timer.cancel()


def look_up(service, family=AF_UNSPEC):
    """Returns the addresses in glibc's order, or its error code."""
    try:
        found = socket.getaddrinfo(f"{service}.service.kith.internal", 80, family, socket.SOCK_STREAM,
                                   flags=LOOKUP_FLAGS)
        return [each[4][0] for each in found]
    except socket.gaierror as error:
        return error.errno


def send_query(client, service):
    labels = b"".join(bytes([len(s)]) + s.encode() for s in (service, "service", "kith", "internal", ""))
    client.sendall(bytes([0, 16 + len(labels), 0, 0, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0]) + labels + b"\0\1\0\1")
    return client


def has_address(client):
    answer = client.recv(512)
    return answer[5:10] == b"\0\0\1\0\1"


def every_family_resolves_at_addresses_and_host_names(w):
    w.register("both", "192.0.2.1", "2001:db8::1")
    w.register("four", "192.0.2.1")
    w.register("six", "2001:db8::1")
    w.register("named", "db.test")
    w.register("alias", "db.test", port=0)
    w.register("chain", "alias.service.kith.internal", port=0)
    v4, v6 = {"192.0.2.1"}, {"2001:db8::1"}
    for way in WAYS:
        w.use(way)
        for name in "both", "named", "alias", "chain":
            for family, wanted in (AF_INET, v4), (AF_INET6, v6), (AF_UNSPEC, v4 | v6):
                found = look_up(name, family)
                assert isinstance(found, list) and set(found) == wanted, (way, name, family, found)
        assert (look_up("four"), look_up("six")) == ([*v4], [*v6]), way
        assert look_up("four", AF_INET6) == look_up("six", AF_INET) == socket.EAI_NODATA, way
        assert {look_up("none", f) for f in (AF_INET, AF_INET6, AF_UNSPEC)} == {socket.EAI_NONAME}, way


def a_host_name_that_does_not_resolve_fails_no_lookup(w):
    for name, port in ("ported", ":80"), ("portless", ""):
        for host in "pool", "gone":
            w.kith("register", name + port, "--id", f"{name}-{host}", "--addr", f"{host}.test")
        w.kith("wait", f"service {name}>=2")
        for way in WAYS:
            w.use(way)
            for family in [AF_INET, AF_UNSPEC] * 5:
                found = look_up(name, family)
                assert isinstance(found, list) and set(found) == {"192.0.2.2", "192.0.2.3"}, (way, found)


def above_the_rate_glibc_moves_to_tcp(w):
    w.use(DIRECT)
    w.configure("[dns]\nrate = 1\n")
    for family in [AF_INET, AF_INET6, AF_UNSPEC] * 5:
        assert isinstance(look_up("both", family), list), family
    assert w.counter("limited") > 0


def one_address_an_answer_spreads_the_load(w):
    v4, v6 = ([f"{net}{host}" for host in (5, 20, 70, 200)] for net in ("10.9.0.", "fd09::"))
    for i, addrs in enumerate(zip(v4, v6)):
        w.kith("register", "web:80", "--id", f"web{i}", "--addr", addrs[0], "--addr", addrs[1])
    w.kith("wait", "service web>=4")
    w.register("pool", "pool.test")
    w.register("pooled", "pool.test", port=0)
    pool = ["192.0.2.2", "192.0.2.3"]
    w.configure("[dns]\nrate = 65536\n")
    assert len({look_up("web", AF_INET6)[0] for _ in range(20)}) == 1, "glibc no longer sorts"
    w.configure("[dns]\nrate = 65536\nmax-addresses = 1\n")
    for way in WAYS:
        w.use(way)
        for name, family, wanted in [("web", AF_INET, v4), ("web", AF_INET6, v6), ("web", AF_UNSPEC, None),
                                     ("pool", AF_INET, pool), ("pooled", AF_INET, pool)]:
            firsts = {look_up(name, family)[0] for _ in range(100)}
            assert firsts in map(set, [wanted] if wanted else [v4, v6]), (way, name, firsts)
        assert len(look_up("pooled")) == 1
    assert len(json.loads(w.kith("dns", "web.service", "SRV", "--json"))["answers"]) == 4
    w.configure("")


def a_burst_over_the_connection_limit_is_answered(w):
    with paused(w.kithd.process):
        clients = [send_query(w.kithd.connect("dns"), "four") for _ in range(100)]
    assert all(map(has_address, clients))


def connections_that_wait_for_a_host_name_stay(w):
    w.register("slow", "slow.test")
    with paused(w.dnsmasq):
        with paused(w.kithd.process):
            clients = [send_query(w.kithd.connect("dns"), "slow") for _ in range(100)]
        until(lambda: w.counter("connections") >= 64)
    assert all(map(has_address, clients))


def an_unread_query_survives_the_idle_time(w):
    clients = [send_query(w.kithd.connect("dns"), "four") for _ in range(2)]
    assert all(map(has_address, clients))
    idle_at = time.monotonic() + 10
    with paused(w.kithd.process):
        send_query(clients[0], "four")
        until(lambda: time.monotonic() > idle_at)
    assert has_address(clients[0])
    assert clients[1].recv(1) == b""


def an_srv_seed_follows_the_search_list_and_its_target_does_not(w):
    said = w.kith("join", "_kith._udp.seeds", code=6)
    assert "127.0.0.7" in said and "127.0.0.8" not in said, said


def seed_names_are_never_cached(w):
    for name, pattern in ("seed.test:1", r"query\[A\] seed.test "), ("_kith._udp.seeds", r"query\[SRV\]"):
        for _ in range(2):
            before = w.queries(pattern)
            w.kith("join", name, code=6)
            until(lambda: w.queries(pattern) > before)


class Healthy(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


def checks_follow_a_name_past_a_silent_address(w):
    def wait_for(health):
        until(lambda: w.health("byhttp") == w.health("bytcp") == health)

    w.hosts.write_text("127.0.0.2 app.test\n")
    with http.server.HTTPServer(("127.0.0.2", 8080), Healthy) as server:
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        for kind, target in ("http", "http://app.test:8080/"), ("tcp", "app.test:8080"):
            w.kith("register", f"by{kind}:8080", f"--check-{kind}", target, "--check-interval", "1s",
                   "--check-timeout", "1s")
        wait_for("passing")
        w.hosts.write_text("10.9.0.66 app.test\n")
        wait_for("critical")
        w.hosts.write_text("10.9.0.66 app.test\n127.0.0.3 app.test\n127.0.0.2 app.test\n")
        until(lambda: w.health("bytcp") == "passing")
        server.shutdown()


def a_slow_or_stopped_kithd_keeps_its_names_from_the_name_server(w):
    w.use(NSS)
    with paused(w.kithd.process):
        assert look_up("four") == socket.EAI_AGAIN
    w.kithd.kill()
    assert {look_up("four", f) for f in (AF_INET, AF_INET6, AF_UNSPEC)} == {socket.EAI_AGAIN}
    assert socket.gethostbyname("db.test") == "192.0.2.1"
    assert w.queries(r"query.*kith\.internal") == 0


def a_link_local_name_server_answers(w):
    w.restart(("hosts: files dns", "127.0.0.9"))
    assert "127.0.0.7" not in w.kith("join", "seed.test:1", code=6)
    w.resolv.write_text("nameserver fe80::53%lan\n")
    for name in "seed.test:1", "_kith._udp.seeds.svc.test":
        until(lambda: "127.0.0.7:1" in w.kith("join", name, code=6))


def long_answers_are_sampled(w):
    def join(name):
        seen.add(json.loads(w.kith("join", name, "--json", code=6))["seeds"][0]["addr"])

    w.restart(PLAIN)
    w.hosts.write_text("".join(f"127.0.1.{i} fixed.test\n" for i in range(1, 41)))
    seen = set()
    until(lambda: join("fixed.test:1") or any(f"127.0.1.{i}:1" in seen for i in range(33, 41)))
    until(lambda: join("_many._udp.test") or all(w.queries(rf"\] t{i}.test") for i in range(1, 13)))


def localhost_needs_no_hosts_file(w):
    w.restart(("hosts: files", "127.0.0.9"))
    with socket.create_server(("127.0.0.1", 8081)):
        w.check_tcp("local", "localhost:8081")
        w.kith("wait", "service local>=1")
    w.kith("deregister", "local")


def a_silent_first_name_server_fails_no_check(w):
    w.restart(("hosts: files dns", "10.9.0.66\nnameserver 127.0.0.1"))
    w.check_tcp("second", "self.test:53")
    w.kith("wait", "service second>=1")
    w.kith("deregister", "second")


def dead_names_end_before_a_join_does(w):
    w.restart(PLAIN)
    assert w.join("_some._udp.test") == ["127.0.0.7:2"]
    if "--long" in sys.argv:  # these threads reuse the earlier stacks
        seeds = json.loads(w.kith("join", "y.dead.test", "z.dead.test", "--json", code=6))["seeds"]
        assert [seed["result"] for seed in seeds] == ["unresolved"] * 2, seeds


def seeds_and_checks_use_nsswitch_even_if_it_leads_to_kithd(w):
    w.restart(NSS)
    w.register("inner", "10.9.0.1")
    w.check_tcp("outer", "inner.service.kith.internal:53")
    w.kith("wait", "service outer>=1")
    seeds = json.loads(w.kith("join", "seed.test:2", "seed.test:3", "a.node.kith.internal:4", "--json",
                              code=6))["seeds"]
    assert [seed["addr"] for seed in seeds] == ["127.0.0.7:2", "127.0.0.7:3", "127.0.0.1:4"], seeds
    w.kithd.process.terminate()
    assert w.kithd.process.wait(PATIENCE_S) == 0
    w.kithd.start()
    assert w.health("outer") == "passing", "the last check before the stop failed: " + w.kith("check")
    with stalled_epoch(w) as environment:
        w.kithd.process.terminate()
        assert w.kithd.process.wait(PATIENCE_S) == 0
        w.kithd.launch(**environment)
        until(lambda: w.counter("unready") > 2)  # a second run has begun, since each asks for two families
        assert re.search(r"^passing\s+outer", w.kith("check"), re.M), w.kith("check")
    w.kith("wait", "service outer>=1")
    w.kith("deregister", "inner")
    until(lambda: w.health("outer") == "critical")
    assert w.queries(r"query.* inner\.service") == 0, "a cluster name has reached the name server"
    w.kith("deregister", "outer")


def a_check_finds_a_name_of_another_datacenter_without_the_search_list(w):
    w.restart((NSS[0], "127.0.0.1\nsearch svc.test\noptions ndots:5"))
    w.configure("[dns]\ndomain = kith.internal\ndomain = consul\n")
    for name, host in ("remote", "db.service.dc2.consul"), ("rooted", "db.service.dc2.consul."):
        w.check_tcp(name, f"{host}:53")
        w.kith("wait", f"service {name}>=1")
        w.kith("deregister", name)
    w.check_tcp("absent", "none.service.consul:53")
    until(lambda: w.queries(r"query\[A\] none\.service\.consul ") > 1)  # the first run has ended
    assert w.health("absent") == "critical"
    assert w.queries(r"query.*consul\.svc\.test") == 0, "a cluster name got a search domain"
    w.kith("deregister", "absent")
    w.configure("")


def a_check_of_a_cluster_name_ignores_a_public_wildcard(w):
    listed = w.home / "nss-domains"
    listed.write_text("prod.example.com\n")
    listed.chmod(0o644)
    w.restart(NSS, KITH_NSS_DOMAINS=str(listed))
    w.configure("[dns]\ndomain = kith.internal\ndomain = prod.example.com\n")
    w.register("api", "10.9.0.1")
    w.check_tcp("shop", "api.service.prod.example.com:53")
    w.kith("wait", "service shop>=1")
    w.kith("deregister", "api")
    until(lambda: w.health("shop") == "critical")
    assert w.queries(r"query.*prod\.example\.com") == 0, "a cluster name has reached the name server"
    w.kith("deregister", "shop")
    w.configure("")


def a_service_at_a_name_of_etc_hosts_has_that_address(w):
    w.hosts.write_text("192.0.2.77 listed.test short\n192.0.2.78 t4.test\n127.0.1.1 self.test own.test\n"
                       "127.0.0.1 localhost hub.test\n")
    w.restart(("hosts: files dns", "127.0.0.1\nsearch test"))
    for i, (host, wanted) in enumerate([("listed.test", "192.0.2.77"), ("short", "192.0.2.77"),
                                        ("t4.test", "192.0.2.78"), ("self.test", "10.9.0.1"),
                                        ("own.test", "127.0.1.1"), ("hub.test", "10.9.0.7"), ("db", None)]):
        w.register(f"listed{i}", host)
        answer = send_query(w.kithd.connect("dns"), f"listed{i}").recv(512)
        found = socket.inet_ntoa(answer[-4:]) if answer[9] == 1 else None
        assert found == wanted, (host, found)


def a_seed_with_this_hosts_name_also_has_the_address_that_others_get(w):
    own = socket.gethostname().split(".")[0] + ".example.com"
    w.hosts.write_text(f"127.0.1.1 seed.test\n127.0.0.1 {own} t5.test\n")
    with relay(lambda query: 0.4):  # the second thread starts meanwhile
        w.restart(RELAYED)
        tried = w.join("seed.test:1", f"{own}:1", "t5.test:2")
    assert tried == ["127.0.0.7:1", "10.9.0.1:1", "127.0.0.1:2"], tried


def a_hub_with_its_name_in_etc_hosts_advertises_it_and_confirms_the_list(w):
    w.hosts.write_text("127.0.1.1 hub.test\n")
    w.use(PLAIN)
    for advertise in "hub.test", "10.9.0.7":
        hub = Hub(pathlib.Path(tempfile.mkdtemp(dir=w.home)), "hub.test", advertise)
        try:
            until(lambda: "10.9.0.7:7001" in hub.kith("members"))
            said = hub.kith("authority", "seeds", "hub.test:7001", "--authority", "hubs.authority")
            assert "1 of 1 member" in said, said
        finally:
            hub.end()


def a_seed_in_the_cluster_domain_comes_from_the_name_server(w):
    w.restart(NSS)
    assert w.join("seeds.service.kith.internal:1") == ["127.0.0.9:1"]
    w.register("seeds", "10.9.0.1")
    assert w.join("seeds.service.kith.internal:2") == ["127.0.0.9:2"], "the local instance hides the others"
    with relay(lambda query: None):
        w.restart((NSS[0], RELAYED[1]))
        w.hosts.write_text("127.0.0.8 pinned.node.kith.internal\n")
        assert w.join("pinned.node.kith.internal:1", "--timeout", "3s") == ["127.0.0.8:1"]


def nsswitch_hides_no_name_of_the_name_server(w):
    w.restart(("hosts: files [NOTFOUND=return] dns", "127.0.0.1\nsearch test"))
    tried = w.join("seed:1", "six.test:1", "_kith._udp.seeds.svc")
    assert tried == ["127.0.0.7:1", "[::1]:1", "127.0.0.7:1"], tried
    w.check_tcp("hidden", "self.test:53")
    w.kith("wait", "service hidden>=1")
    w.kith("deregister", "hidden")


def a_slow_answer_counts_after_fast_ones(w):
    """Some resolver libraries shorten their timeout to fit the earlier answers."""
    with relay(lambda query: 4.5 * bool(re.search(b"slow|self|seed.test", query))):
        w.restart(RELAYED)
        for name in "t1", "t2", "t3":
            w.register(f"at-{name}", f"{name}.test")
            until(lambda: has_address(send_query(w.kithd.connect("dns"), f"at-{name}")))
        w.register("at-slow", "slow.test")
        w.check_tcp("late", "self.test:53", timeout="10s")
        with send_query(w.kithd.connect("dns"), "at-slow"):
            assert w.join("seed.test:2", "_kith._udp.seeds.svc.test") == ["127.0.0.7:2", "127.0.0.7:1"]
        until(lambda: has_address(send_query(w.kithd.connect("dns"), "at-slow")))
        w.kith("wait", "service late>=1")
    w.kith("deregister", "late")


def a_lost_packet_holds_up_no_later_run_of_a_check(w):
    """The first lookup's repeats are lost too, so only a new lookup can succeed before it ends."""
    def delay_s(query):
        if b"self" in query and (not lost or query in lost):
            lost.append(query)
            return None
        return 0

    lost = []
    with relay(delay_s), http.server.HTTPServer(("10.9.0.1", 8083), Healthy) as server:
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        w.restart(RELAYED)
        for kind, target in ("tcp", "self.test:8083"), ("http", "http://self.test:8083/"):
            lost.clear()
            w.kith("register", f"lossy{kind}:80", f"--check-{kind}", target, "--check-interval", "200ms",
                   "--check-timeout", "200ms")
            w.kith("wait", f"service lossy{kind}>=1")
            assert len(lost) == 1, f"the {kind} check waited for the C library to repeat the query"
            w.kith("deregister", f"lossy{kind}")
        server.shutdown()


def hung_lookups_fail_no_other_http_check(w):
    os.mkfifo(w.home / "fifo")  # glibc opens this file for a name without a dot
    w.use(PLAIN)
    ours, its = socket.socketpair(type=socket.SOCK_SEQPACKET)
    with ours, its, http.server.HTTPServer(("10.9.0.1", 8082), Healthy) as server:
        threading.Thread(target=server.handle_request, daemon=True).start()
        subprocess.Popen(f"{BUILD}/kith-check", stdin=its,
                         env={**os.environ, "HOSTALIASES": str(w.home / "fifo")})
        for token in range(1, 51):
            ours.send(f"{token} 600000 0 GET http://hung{token}/\n".encode())
        ours.send(b"0 10000 0 GET http://self.test:8082/\n")
        answer = ours.recv(5000)
        assert answer.startswith(b"0 204 "), answer


def hung_lookups_delay_no_other_name_and_no_stop(w):
    os.mkfifo(w.home / "aliases")  # glibc opens this file for a name without a dot
    w.kith("deregister", "bytcp")
    w.restart(PLAIN, HOSTALIASES=str(w.home / "aliases"))
    idle = w.threads()
    for i in range(40):
        w.check_tcp(f"hung{i}", f"hung{i % 20}:{i + 1}")
    w.check_tcp("sound", "self.test:53")
    w.kith("wait", "service sound>=1")
    until(lambda: w.kith("services", "--all", "--plain").count("no connection within 4") == 40)
    until(lambda: w.threads() == idle + 40)  # two for each name
    if "--long" in sys.argv:
        said = subprocess.getoutput(f"{BUILD}/kith --socket {w.home}/kithd.sock join hung0 --timeout 50s")
        assert "resolver does not answer" in said, said
    resource.prlimit(w.kithd.process.pid, resource.RLIMIT_NOFILE, (160, 160))  # room for 20 lookups
    until(lambda: "check.skipped" in w.kithd.log())
    assert w.health("sound") == "passing"
    w.kithd.process.terminate()
    assert w.kithd.process.wait(PATIENCE_S) == 0


def run(cases):
    with tempfile.TemporaryDirectory() as home, contextlib.ExitStack() as stack:
        run_cases(cases, World(home, stack))
    if not HAS_NSS:
        skip("libnss_kith", "by design: python cannot load this build's module")
    if not IS_GLIBC:
        skip("hung lookups", "by design: only glibc can be made to hang")
    finish()


def main():
    if "--inside" in sys.argv:
        socket.setdefaulttimeout(PATIENCE_S)
        run([every_family_resolves_at_addresses_and_host_names,
             a_host_name_that_does_not_resolve_fails_no_lookup, above_the_rate_glibc_moves_to_tcp,
             one_address_an_answer_spreads_the_load, a_burst_over_the_connection_limit_is_answered,
             connections_that_wait_for_a_host_name_stay,
             *[an_unread_query_survives_the_idle_time] * ("--long" in sys.argv),
             an_srv_seed_follows_the_search_list_and_its_target_does_not, seed_names_are_never_cached,
             checks_follow_a_name_past_a_silent_address,
             *[a_slow_or_stopped_kithd_keeps_its_names_from_the_name_server] * HAS_NSS,
             a_link_local_name_server_answers, long_answers_are_sampled, localhost_needs_no_hosts_file,
             a_silent_first_name_server_fails_no_check, dead_names_end_before_a_join_does,
             *[seeds_and_checks_use_nsswitch_even_if_it_leads_to_kithd] * HAS_NSS,
             *[a_check_finds_a_name_of_another_datacenter_without_the_search_list] * HAS_NSS,
             *[a_check_of_a_cluster_name_ignores_a_public_wildcard] * HAS_NSS,
             a_service_at_a_name_of_etc_hosts_has_that_address,
             a_seed_with_this_hosts_name_also_has_the_address_that_others_get,
             a_hub_with_its_name_in_etc_hosts_advertises_it_and_confirms_the_list,
             *[a_seed_in_the_cluster_domain_comes_from_the_name_server] * HAS_NSS,
             nsswitch_hides_no_name_of_the_name_server, a_lost_packet_holds_up_no_later_run_of_a_check,
             a_slow_answer_counts_after_fast_ones, *[hung_lookups_fail_no_other_http_check] * IS_GLIBC,
             *[hung_lookups_delay_no_other_name_and_no_stop] * IS_GLIBC])
    elif re.search(b"no (DNS|HTTP)", subprocess.check_output([f"{BUILD}/kithd", "-VV"])):
        skip_all("by design: kithd is built without DNS or HTTP")
    elif not os.path.exists(f"{BUILD}/kith-check"):
        skip_all("by design: kith-check is not built")
    elif not all(map(shutil.which, ["dnsmasq", "ip", "unshare"])) or subprocess.call([*UNSHARE, "true"]):
        skip_all("dnsmasq, ip or the right to make namespaces is missing")
    else:
        paths = filter(None, [f"{BUILD}/.libs", os.environ.get("LD_LIBRARY_PATH")])
        os.execvpe(UNSHARE[0], [*UNSHARE, sys.executable, *sys.argv, "--inside"],
                   {**os.environ, "LD_LIBRARY_PATH": ":".join(paths), "RESOLV_MULTI": "on"})


if __name__ == "__main__":
    main()
