#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Runs each recipe of kith-dns(7) in its real program, in private namespaces without a way out.

The service web grows to 2,000 instances. At each size, every program must find its instances after
lookups of other names, and again after kithd has been down. A signed root zone stands in for the public
DNS, so that the resolvers validate. Arguments select programs by the name of their class.
"""

import contextlib
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time
import traceback
import urllib.request

from harness import Process, check, finish, skip, skip_all
from dns_hosts import UNSHARE
from interop import BUILD, PATIENCE_S, Daemon

MANUAL = pathlib.Path(os.environ["top_srcdir"], "man/kith-dns.7").read_text()
WEB = "web.service.kith.internal"
SIZES = [1, 20, 150, 2000]  # with 20, a UDP answer has all SRV records but not all their addresses
PER_HOST = 500
TCP_SRV_LEAST = 1350
OTHER_NAMES = ["host.docker.internal", "internal", "printer.lan", "none.service.kith.internal"]
ROOT = "10.9.0.53"
ROOT_ZONE = f""". 86400 IN SOA a.root. hostmaster.root. 1 3600 600 86400 86400
. 86400 IN NS a.root.
a.root. 86400 IN A {ROOT}
www.example. 86400 IN A 198.51.100.1
"""
NETWORK = f"""link set lo up
link add lan up type bridge
addr add 10.9.0.1/24 dev lan
addr add {ROOT}/24 dev lan
route add local 10.8.0.0/16 dev lo
"""
FOREIGN = {"198.51.100.1"}


def recipes(title):
    section = re.search(rf"^\.Ss {title}.*?(?=^\.S[sh] )", MANUAL, re.M | re.S)[0]
    return re.findall(r"^\.Bd -literal[^\n]*\n(.*?)^\.Ed", section, re.M | re.S)


def run(*command, **more):
    return subprocess.run(command, check=True, text=True, stdout=subprocess.PIPE, **more).stdout


def eventually(claim, patience_s=PATIENCE_S):
    """Repeats a function until its assertions hold."""
    deadline = time.monotonic() + patience_s
    while True:
        try:
            return claim()
        except (AssertionError, OSError, subprocess.CalledProcessError):
            if time.monotonic() > deadline:
                raise
            time.sleep(0.2)


def address_of(target):
    return socket.inet_ntoa(bytes.fromhex(target.split(".")[0]))


class Kithd(Daemon):
    options = ["network.listen=127.0.0.1:5484", "http.listen=127.0.0.1:0"]


class Peer(Daemon):
    def __init__(self, first, name):
        self.home = first.home / name
        self.home.mkdir()
        self.conf = first.conf
        ticket = first.kith("-q", "admit", name, "--service", "*", "--external", "-a", "test.authority")
        run(f"{BUILD}/kith", "-q", "join", "-", "--state", self.home / "state", input=ticket)
        self.start()
        self.kith("join", "127.0.0.1:5484")


class World:
    def __init__(self, home, stack):
        self.home, self.stack, self.addresses = pathlib.Path(home), stack, set()
        run("ip", "-batch", "-", input=NETWORK)
        run("mount", "-t", "tmpfs", "none", "/run")
        pathlib.Path("/proc/sys/net/ipv4/ip_unprivileged_port_start").write_text("0")
        self.resolv, self.nsswitch = self.etc("resolv.conf"), self.etc("nsswitch.conf")
        os.environ["KITH_DNS_SOCKET"] = f"{home}/dns.sock"
        self.kithd = Kithd(home)
        stack.callback(self.kithd.end)
        self.owners = []
        backend = stack.enter_context(socket.create_server(("", 8080), backlog=4096))
        threading.Thread(target=self.accept, args=[backend], daemon=True).start()
        self.start_root()

    @staticmethod
    def accept(backend):
        with contextlib.suppress(OSError):
            while True:
                backend.accept()[0].close()

    def write(self, name, text):
        (self.home / name).write_text(text)
        return self.home / name

    def etc(self, name):
        run("mount", "--bind", self.write(name, ""), f"/etc/{name}")
        return self.home / name

    def spawn(self, name, *command):
        with open(self.home / f"{name}.log", "w") as log:
            process = Process(command, stdout=log, stderr=log, cwd=self.home)
        self.stack.callback(process.end)

    def start_root(self):
        key = run("dnssec-keygen", "-q", "-a", "ED25519", "-f", "KSK", ".", cwd=self.home).strip()
        self.anchor = self.home / f"{key}.key"
        self.write("root", "$TTL 86400\n" + ROOT_ZONE + self.anchor.read_text())
        run("dnssec-signzone", "-q", "-z", "-o", ".", "root", cwd=self.home)
        self.write("hints", "".join(ROOT_ZONE.splitlines(keepends=True)[1:3]))
        self.spawn("root", "named", "-g", "-n", "1", "-c", self.write("root.conf", f"""controls {{ }};
            options {{ {named_options(ROOT)} recursion no; dnssec-validation no; }};
            zone "." {{ type primary; file "root.signed"; }};"""))
        eventually(lambda: run("dig", f"@{ROOT}", "+tries=1", "+time=1", ".", "SOA"))

    def grow(self, size):
        while (first := len(self.addresses)) < size:
            if first % PER_HOST == 0:
                self.owners.append(Peer(self.kithd, f"peer{len(self.owners)}"))
                self.stack.callback(self.owners[-1].end)
            numbers = range(first, min(size, len(self.owners) * PER_HOST))
            services = [{"name": "web", "id": f"web{i}", "address": f"10.8.{i // 250}.{i % 250 + 1}",
                         "port": 8080} for i in numbers]
            file = self.write("web.json", json.dumps({"services": services}))
            self.owners[-1].kith("register", "--file", file)
            self.addresses |= {each["address"] for each in services}
        eventually(lambda: self.kithd.kith("wait", f"service web=={size}", "--for", "10s"), 3 * PATIENCE_S)

    def check_srv(self, addresses):
        """One message holds the SRV records of all instances, or of as many as fit."""
        assert addresses <= self.addresses, addresses - self.addresses
        assert len(addresses) >= min(len(self.addresses), TCP_SRV_LEAST), len(addresses)

    def getaddrinfo(self, name):
        """A new process reads the present files of /etc."""
        found = subprocess.run(["getent", "ahosts", name], text=True, stdout=subprocess.PIPE).stdout
        return {line.split()[0] for line in found.splitlines()}


def named_options(address):
    return f"listen-on {{ {address}; }}; listen-on-v6 {{ none; }}; pid-file none; session-keyfile none;"


class Program:
    needs = []

    def disturb(self):
        """Does what must not change a later answer, with kithd up or down."""

    def state(self):
        """Returns what must stay the same while the service does."""


class Resolver(Program):
    address, validates = "", False
    timeout_s = PATIENCE_S  # systemd-resolved computes for a second on a large answer

    def dig(self, name, kind, *options):
        command = ["dig", f"@{self.address}", "+tries=1", f"+time={self.timeout_s}", *options, name, kind]
        return subprocess.run(command, text=True, stdout=subprocess.PIPE).stdout

    def records(self, name, kind):
        text = self.dig(name, kind, "+noadditional", "+noauthority")
        assert "status: NOERROR" in text and not re.search("flags:[^;]* tc", text), text[:600]
        return set(re.findall(rf"^[^;].*\sIN\s+{kind}\s.*?(\S+)$", text, re.M))

    def disturb(self):
        for name in *OTHER_NAMES, WEB:
            self.dig(name, "A", "+time=1")

    def check(self):
        assert self.records("www.example", "A") == FOREIGN
        assert not self.validates or re.search("flags:[^;]* ad", self.dig("www.example", "A"))
        assert self.records(WEB, "A") == self.w.addresses
        assert self.records(WEB, "AAAA") == set()
        self.w.check_srv(set(map(address_of, self.records(WEB, "SRV"))))
        assert "status: NXDOMAIN" in self.dig("none.service.kith.internal", "A")
        self.w.nsswitch.write_text("hosts: dns\n")
        self.w.resolv.write_text(f"nameserver {self.address}\noptions timeout:{PATIENCE_S}\n")
        assert self.w.getaddrinfo(WEB) == self.w.addresses


class Unbound(Resolver):
    """Without stub-no-cache, unbound denies kith's names once it has cached the proof that internal is
    not in the public DNS. rrset-roundrobin, a global setting, would undo the order by weight."""
    needs, address, validates = ["unbound"], "127.0.0.2", True

    def start(self, w):
        w.spawn("Unbound", "unbound", "-d", "-c", w.write("unbound.conf", recipes("unbound")[0] + f"""
server:
    interface: {self.address}
    username: ""
    chroot: ""
    pidfile: ""
    directory: "{w.home}"
    use-syslog: no
    root-hints: hints
    trust-anchor-file: "{w.anchor}"
    private-address: 10.0.0.0/8
"""))


class Bind(Resolver):
    """Without max-records-per-type, BIND answers SERVFAIL for over 100 records of one type."""
    needs, address, validates = ["named"], "10.9.0.1", True

    def start(self, w):
        key = "".join(w.anchor.read_text().split(" DNSKEY 257 3 15 ")[1].split())
        conf = recipes("BIND")[0].replace(
            "options {", f"options {{ {named_options(self.address)} dnssec-validation yes;")
        w.spawn("Bind", "named", "-g", "-n", "1", "-c", w.write("named.conf", conf + f"""controls {{ }};
            trust-anchors {{ . static-key 257 3 15 "{key}"; }};
            zone "." {{ type hint; file "hints"; }};"""))


class Dnsmasq(Resolver):
    """dnsmasq holds back a query that equals an unanswered one of the last 2 s, and relies on the client
    to ask again. That happens after a restart of kithd, so dig gives up as early as glibc does."""
    needs, address, timeout_s = ["dnsmasq"], "127.0.0.3", 5

    def start(self, w):
        w.spawn("Dnsmasq", "dnsmasq", "--no-daemon", "--no-resolv", "--no-hosts", "--stop-dns-rebind",
                "--rebind-domain-ok=/example/", f"--server={ROOT}",
                f"--listen-address={self.address}", "--bind-interfaces",
                "--conf-file=" + str(w.write("dnsmasq.conf", "".join(recipes("dnsmasq")))))


class Resolved(Resolver):
    """The recipe for a host without a global server. The other names come from the link's server."""
    needs, address = ["systemd-resolved", "resolvectl", "dbus-daemon"], "127.0.0.4"

    def settings(self):
        return recipes("systemd-resolved")[0]

    def commands(self):
        return f"resolvectl dns lan {ROOT}"

    def start(self, w):
        """It runs with its own /run and bus, and not as root, because root would change to another user."""
        name = type(self).__name__
        bus = f"unix:path={w.home}/{name}.bus"
        w.spawn(f"{name}.bus", "dbus-daemon", "--nofork", "--config-file", w.write(f"{name}.xml", f"""
            <busconfig><listen>{bus}</listen><policy context="default">
            <allow own="*"/><allow send_destination="*"/><allow receive_sender="*"/>
            </policy></busconfig>""".strip()))
        conf = w.write(f"{name}.conf", f"{self.settings()}DNSStubListener=no\nFallbackDNS=\nLLMNR=no\n"
                                       f"MulticastDNS=no\nDNSStubListenerExtra={self.address}\n")
        environment = ["env", f"DBUS_SYSTEM_BUS_ADDRESS={bus}"]
        w.spawn(name, *environment, "unshare", "--mount", "sh", "-ec", f"""
            mount -t tmpfs none /run; mount --bind /dev/null /etc/resolv.conf
            mkdir -p /run/systemd/resolve; install -m 644 -Dt /run/systemd/resolved.conf.d {conf}
            exec unshare --map-user=1 --map-group=1 --keep-caps systemd-resolved""")
        eventually(lambda: run(*environment, "resolvectl", "dns", stderr=subprocess.DEVNULL))
        for command in self.commands().splitlines():
            eventually(lambda: run(*environment, "sh", "-c", command))


class ResolvedLink(Resolved):
    """The recipe for a host with a global server."""
    address = "127.0.0.5"

    def settings(self):
        return f"[Resolve]\nDNS={ROOT}\n"

    def commands(self):
        commands = re.sub("(?m)^# ", "", recipes("systemd-resolved")[1])
        if subprocess.run(["ip", "link", "add", "probe", "type", "dummy"], capture_output=True).returncode:
            print("# This kernel has no dummy links, so an empty bridge stands in for one.")
            return commands.replace("type dummy", "type bridge")
        return commands


class Nss(Program):
    needs = ["getent"]

    def start(self, w):
        pass

    def check(self):
        self.w.nsswitch.write_text(recipes("glibc")[0])
        self.w.resolv.write_text(f"nameserver {ROOT}\n")
        assert self.w.getaddrinfo("www.example") == FOREIGN
        found = self.w.getaddrinfo(WEB)
        assert found <= self.w.addresses and len(found) == min(32, len(self.w.addresses)), found


class HAProxy(Program):
    needs, slots = ["haproxy"], 20

    def recipe(self):
        return recipes("HAProxy")[0]

    def start(self, w):
        name = type(self).__name__
        self.socket, self.log = w.home / f"{name}.sock", w.home / f"{name}.log"
        w.spawn(name, "haproxy", "-f", w.write(f"{name}.conf", f"""global
    stats socket {self.socket}
    maxconn 64
    nbthread 1
defaults
    timeout connect 5s
    timeout client 5s
    timeout server 5s
""" + self.recipe()))

    def servers(self):
        """Returns the address of each slot that is up."""
        with socket.socket(socket.AF_UNIX) as client:
            client.connect(str(self.socket))
            client.sendall(b"show servers state web\n")
            rows = [row.split() for row in client.makefile().read().splitlines()[2:] if row]
        return {row[3]: row[4] for row in rows if row[5] == "2"}

    def check(self):
        addresses = set(self.servers().values())
        assert addresses <= self.w.addresses, addresses
        assert len(addresses) == min(self.slots, len(self.w.addresses)), len(addresses)

    def state(self):
        """HAProxy logs each change of a server."""
        return self.servers(), len(self.log.read_text().splitlines())


class HAProxyTcp(HAProxy):
    slots = 200

    def recipe(self):
        udp, tcp = recipes("HAProxy")
        return tcp + udp[udp.index("backend"):].replace(" 20 ", f" {self.slots} ")


class Prometheus(Program):
    """It asks unbound."""
    needs = ["prometheus", "unbound"]

    def start(self, w):
        conf = w.write("prometheus.yml", "global: {scrape_interval: 1h}\n" + recipes("Prometheus")[0] +
                       "        refresh_interval: 3s\n")
        resolv = w.write("prometheus.resolv", f"nameserver {Unbound.address}\n")
        w.spawn("Prometheus", "unshare", "--mount", "sh", "-ec", f"""mount --bind {resolv} /etc/resolv.conf
            exec prometheus --config.file={conf} --web.listen-address=127.0.0.1:9090""")

    def state(self):
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                "http://127.0.0.1:9090/api/v1/targets", timeout=PATIENCE_S) as answer:
            targets = json.load(answer)["data"]["activeTargets"]
        return {address_of(each["discoveredLabels"]["__address__"]) for each in targets}

    def check(self):
        self.w.check_srv(self.state())


PROGRAMS = [Unbound, Bind, Dnsmasq, Resolved, ResolvedLink, Nss, HAProxy, HAProxyTcp,
            Prometheus]


def claim(program, text, function):
    name, began = type(program).__name__, time.monotonic()
    try:
        function(program)
        check(f"{name}: {text} ({time.monotonic() - began:.1f} s)", True)
    except (AssertionError, OSError, subprocess.CalledProcessError):
        logs = "".join(log.read_text()[-1500:] for log in program.w.home.glob(f"{name}.log"))
        check(f"{name}: {text}", False, traceback.format_exc()[-1500:] + logs)


def settled(program):
    """Returns the state once it has outlasted HAProxy's "hold obsolete" and the next query."""
    def holds():
        program.check()
        state = program.state()
        deadline = time.monotonic() + 4
        while state is not None and time.monotonic() < deadline:
            assert program.state() == state, "its servers keep changing"
            time.sleep(0.5)
        return state

    return eventually(holds, 2 * PATIENCE_S)


def disturb(programs):
    threads = [threading.Thread(target=program.disturb) for program in programs]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


def try_size(w, programs, size):
    states = {}

    def finds(program):
        states[program] = settled(program)

    def finds_again(program):
        eventually(program.check)
        assert program.state() == states.get(program), "the restart changed its servers"

    w.grow(size)
    disturb(programs)
    for program in programs:
        claim(program, f"finds {size} instances among other lookups", finds)
    w.kithd.process.terminate()
    w.kithd.process.wait()
    disturb(programs)
    w.kithd.start()
    for program in programs:
        claim(program, f"finds {size} instances after a restart of kithd", finds_again)


def try_outages(w, proxies):
    """By default, HAProxy drops all servers after 30 s without a valid answer."""
    def outlast(outage):
        time.sleep(45)
        for proxy in proxies:
            claim(proxy, f"keeps its servers while kithd is {outage}", HAProxy.check)

    identity = w.kithd.kith("-q", "admit", "unready", "-a", "test.authority")
    run(f"{BUILD}/kith", "-q", "join", "-", "--state", w.home / "unready", input=identity)
    w.kithd.process.terminate()
    w.kithd.process.wait()
    outlast("down")
    w.spawn("unready", f"{BUILD}/kithd", "-c", w.write("unready.conf", ""), "--state", "unready",
            "--socket", "./unready.sock", "-o", "network.listen=127.0.0.1:0")

    def fails_lookups():
        assert "SERVFAIL" in run("dig", "@127.0.0.1", "-p", "5486", WEB)

    eventually(fails_lookups)
    outlast("not ready")


def inside(names):
    programs = []
    with tempfile.TemporaryDirectory() as home, contextlib.ExitStack() as stack:
        w = World(home, stack)
        for kind in (kind for kind in PROGRAMS if not names or kind.__name__ in names):
            if missing := [name for name in kind.needs if not shutil.which(name)]:
                skip(kind.__name__, f"{missing[0]} is missing")
                continue
            programs.append(kind())
            programs[-1].w = w
            claim(programs[-1], "takes its recipe", lambda program: program.start(w))
        for size in SIZES:
            try_size(w, programs, size)
        if proxies := [program for program in programs if isinstance(program, HAProxy)]:
            try_outages(w, proxies)
    finish()


def main():
    if sys.argv[1:2] == ["--inside"]:
        inside(sys.argv[2:])
    elif not all(map(shutil.which, ["named", "dnssec-signzone", "dig", "ip", "unshare"])) or \
            subprocess.call([*UNSHARE, "true"]):
        skip_all("needs BIND, dig, ip and namespaces")
    else:
        paths = filter(None, [f"{BUILD}/.libs", os.environ.get("LD_LIBRARY_PATH")])
        os.execvpe(UNSHARE[0], [*UNSHARE, sys.executable, "-B", __file__, "--inside", *sys.argv[1:]],
                   {**os.environ, "LD_LIBRARY_PATH": ":".join(paths)})


if __name__ == "__main__":
    main()
