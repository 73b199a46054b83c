#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Puts kith proxy, the manual's HAProxy and a tuned HAProxy through the same faults and loads.

Run it in a build directory, after `make tests/support/crowd`. It takes about three minutes, and needs
haproxy, redis-server and nft on the PATH.
"""

import contextlib
import json
import os
import pathlib
import re
import resource
import statistics
import subprocess
import sys
import tempfile
import time

from measure import (BUILD, LIBS, Kithd, Process, await_true, cpu_s, enter_namespace, get, init_cluster,
                     memory_mb)

HERE = pathlib.Path(__file__).resolve().parent
ENDS = [sys.executable, "-B", str(HERE / "proxy_ends.py")]
PROXIES = {"kith proxy": 8100, "HAProxy": 8200, "tuned": 8300}
SERVICES = {"web": "_web._tcp", "canary": "_canary._tcp", "primary.redis": "_redis._primary"}
DEFAULTS = "global\n maxconn 6000\ndefaults\n timeout client 1h\n timeout server 1h\n"
TUNED = """option splice-auto
    timeout connect 30ms
    retries 100
    default-server inter 100ms fall 1 rise 1 observe layer4 error-limit 1 on-error mark-down
    default-server on-marked-down shutdown-sessions
    """
ROLE = "bash -c 'exec 3<>/dev/tcp/127.0.0.1/6379; echo ROLE >&3; head -n 3 <&3 | grep -q master'"
RUNS = 5
stack = contextlib.ExitStack()


class Host(Kithd):
    def __init__(self, directory, number):
        super().__init__(directory, f"h{number}", f"192.0.2.{number + 1}")
        self.enter = []
        if number:
            holder = self.spawn("unshare", "--net", "sleep", "infinity")
            own = os.readlink("/proc/self/ns/net")
            await_true(lambda: os.readlink(f"/proc/{holder.pid}/ns/net") != own, "a namespace", 0.01)
            self.run(f"ip link add up master eth0 type veth peer name eth0 netns {holder.pid}")
            self.enter = ["nsenter", "-n", "-t", str(holder.pid)]
        else:
            self.run("ip link add eth0 type bridge")
        self.run(f"ip link set lo up; ip link set eth0 up; ip address add {self.address}/24 dev eth0")

    def run(self, script):
        subprocess.run([*self.enter, "sh", "-ec", script], check=True, stdout=subprocess.DEVNULL)

    def spawn(self, *command):
        return stack.enter_context(Process([*self.enter, *command], self.state.with_suffix(".out")))

    def kith(self, words):
        self.run(f"{BUILD}/kith -q --socket {self.state}/kith.sock {words}")

    def serve(self):
        self.server = self.spawn(*ENDS, "serve", self.name, "80")

    def drop(self, rule):
        self.run(f"nft 'table ip t {{ chain c {{ type filter hook input priority 0; {rule} drop; }}; }}'")


def client(*words):
    return subprocess.Popen([*ENDS, *map(str, words)], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                            text=True)


def result(process):
    return json.loads(process.communicate("\n")[0])


def start_proxies(host):
    page = (HERE.parents[1] / "man/kith-dns.7").read_text()
    resolvers, backend = re.search(r"(resolvers kith\n.*?)backend web\n(.*?)\.Ed", page, re.S).groups()
    backend = re.sub(r" +(mode http|option http-server-close)\n", "", backend)
    started = {"kith proxy": host.spawn(f"{BUILD}/kith", "--socket", f"{host.state}/kith.sock", "proxy",
                                        *(f"{8100 + i}={name}" for i, name in enumerate(SERVICES)))}
    for name, settings in ("HAProxy", ""), ("tuned", TUNED):
        path = host.state.with_name(f"{name}.cfg")
        path.write_text(DEFAULTS + resolvers + "".join(
            f"listen s{i}\n bind 127.0.0.1:{PROXIES[name] + i}\n"
            + backend.replace("_web._tcp", srv).replace("server-template", settings + "server-template")
            for i, srv in enumerate(SERVICES.values())))
        started[name] = host.spawn("haproxy", "-db", "-f", str(path))
    return started


def row(title, cells):
    print(f"{title:52}" + "".join(f"{cell!s:>14}" for cell in cells), flush=True)


def await_names(offset, count):
    for port in PROXIES.values():
        await_true(lambda: len(dict(result(client("load", port + offset, 12))).keys() - {""}) >= count,
                   f"the instances behind {port + offset}", 0.1)


def fault(title, count, cause):
    await_names(0, 4)
    clients = [client("load", port, count) for port in PROXIES.values()]
    time.sleep(2.5 + 0.0125)
    cause()
    row(f"{title}, {count}: failed; over 200 ms",
        [f"{sum(not name for name, _ in calls)}; {sum(seconds > 0.2 for _, seconds in calls)}"
         for calls in map(result, clients)])


def measure_faults(hosts):
    def restart_all():
        for host in hosts:
            host.server.kill()
        time.sleep(1)
        for host in hosts:
            host.serve()

    fault("power cut", 500, lambda: hosts[3].drop(""))
    hosts[3].run("nft flush ruleset")
    fault("firewalled port", 700, lambda: hosts[2].drop("iif != lo tcp dport 80 ct state new"))
    hosts[2].run("nft flush ruleset")
    fault("all servers down for 1 s", 300, restart_all)


def measure_switchover(old, new):
    def tell(host, command):
        host.run(f"bash -c 'exec 3<>/dev/tcp/127.0.0.1/6379; echo {command} >&3; head -n 1 <&3'")

    clients = [client("write", port + 2, 12) for port in PROXIES.values()]
    time.sleep(2)
    tell(old, f"REPLICAOF {new.address} 6379")
    tell(new, "REPLICAOF NO ONE")
    row("Redis switchover, checks each second: pause",
        ["for good" if pause is None else f"{pause:.2f} s" for pause in map(result, clients)])


def processor_s(process, *words):
    spent = []
    for _ in range(RUNS):
        before = cpu_s(process)
        result(client(*words))
        spent.append(cpu_s(process) - before)
    return statistics.median(spent)


def held_bytes(process, *words):
    """Returns the growth of its own memory while a client holds connections, and that one's result."""
    before, holder = memory_mb(process, "RssAnon"), client("idle", *words)
    holder.stdout.readline()
    time.sleep(3)
    return (memory_mb(process, "RssAnon") - before) * 1e6, result(holder)


def measure_costs(started):
    pairs = [(started[name], port) for name, port in PROXIES.items()]
    await_names(0, 4)
    row("a canary of 0.5 %, of 2,100",
        [result(client("count", port + 1, 2100)).count("h2") for _, port in pairs])
    row("own memory for an idle connection",
        [f"{held_bytes(*pair, 5000)[0] / 5000:.0f} B" for pair in pairs])
    row("processor time for a gigabyte",
        [f"{processor_s(each, 'gigabyte', port):.2f} s" for each, port in pairs])
    row("processor time for a connection",
        [f"{processor_s(each, 'count', port, 2000) / 2000 * 1e6:.0f} µs" for each, port in pairs])


def measure_size(directory):
    """Each connection needs two of the proxy's descriptors, so the hard limit may allow fewer."""
    host, log = Kithd(directory, "big", "127.0.0.1"), directory / "crowd.log"
    count = min(20_000, resource.getrlimit(resource.RLIMIT_NOFILE)[1] // 2 - 100)
    stack.enter_context(Process([str(BUILD / "tests/support/crowd"), str(init_cluster(directory, [host])),
                                 str(host.state), "10000", "0", "6000", "passive", "web"], log))
    await_true(lambda: log.read_text() != "", "the crowd", 0.2)
    stack.enter_context(host.start())
    await_true(lambda: host.knows(10_001, 10_000), "the catalogue", 0.2)
    stack.enter_context(Process([*ENDS, "serve", "any", "80"], directory / "server.log"))
    proxy = stack.enter_context(Process([f"{BUILD}/kith", "--socket", f"{host.state}/kith.sock", "proxy",
                                         "8100=web"], log))
    await_true(lambda: "instances are usable" in log.read_text(), "the proxy", 0.2)
    before_mb, spent_s = memory_mb(proxy, "RssAnon"), processor_s(proxy, "count", 8100, 2000)
    grown, wrong = held_bytes(proxy, 8100, count, 200)
    print(f"10,000 instances take {before_mb:.0f} MB, and a connection {spent_s / 2000 * 1e6:.0f} µs. "
          f"{count} connections with 200 stalled readers add {grown / 1e6:.1f} MB, "
          f"and {wrong} streams are wrong.")


def compare(directory):
    near, *hosts = (Host(directory, number) for number in range(5))
    init_cluster(directory, [near, *hosts])
    for host in near, *hosts:
        settings = "[checks]\nexec = yes\n[service.web]\nport = 80\ncheck.tcp = 80\n" * (host in hosts)
        if host in hosts[:2]:
            host.spawn("redis-server", "--protected-mode", "no", "--save", "", "--dir", str(directory),
                       *["--replicaof", hosts[0].address, "6379"] * (host is hosts[1]))
            weight = 256 * (199 if host is hosts[0] else 1)  # HAProxy divides each by 256
            settings += f"[service.canary]\nport = 80\nweight = {weight}\n" \
                        f"[service.redis]\nport = 6379\ncheck.interval = 1s\ncheck.tag.primary = {ROLE}\n"
        stack.enter_context(host.start(settings, [*host.enter, str(LIBS / "kithd")]))
        if host in hosts:
            host.serve()
    near.kith("wait 'service web==4' --for 60s")
    started = start_proxies(near)
    row("", PROXIES)
    measure_faults(hosts)
    measure_switchover(*hosts[:2])
    measure_costs(started)
    counters = get(near.http_socket, "/kith/v1/proxy")["mappings"]
    print(f"For {sum(each['failed'] for each in counters)} clients, kith proxy found no server.")


enter_namespace()
resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
for part in compare, measure_size:
    with tempfile.TemporaryDirectory(prefix="kith-bench.") as home, stack:
        part(pathlib.Path(home))
