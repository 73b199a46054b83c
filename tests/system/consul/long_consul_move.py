#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A Consul cluster moves to kith, with the commands and files of MOVING in kith-consul(7).

h1 to h3 are Consul's servers, and h4 to h6 its client agents, each with an instance of web.
    h4  has Traefik and both kinds of watch; it goes back once
    h5  has a service with a script check, and a container behind a bridge
    h6  has a service that a program registered
h7 is the site's name server. The clients of move_clients.py run from the first step to the last.
"""

import collections
import contextlib
import json
import os
import re
import shlex
import shutil
import sys
from pathlib import Path

from harness import skip_all
import examples
import terminal
from compare_answers import APPLICATION, TAG, require
from lab import check, run, say, scene, wait_for

CLIENTS = Path(__file__).resolve().with_name("move_clients.py")
PAGE = Path(os.environ.get("top_srcdir", CLIENTS.parents[3]), "man/kith-consul.7")
PAGE_RECURSOR, RECURSOR = "10.0.0.2", "10.77.0.7"  # the only value that differs from the page
BRIDGE, OUTSIDE = "172.17.0.1", "192.0.2.80"
FILE = re.compile(r"^\.Pa (/etc/kith/\S+).*\n(?:(?!\.Bd|\.Pa).*\n)*\.Bd .*\n((?:.*\n)*?)\.Ed", re.M)
ON_HOSTS = ["udp", "tcp", "kept-socket", "api"]
IN_CONTAINER = [f"container-{name}" for name in
                ("api", "short-name", "script-check", "self-registered", "other-domain")]
ATTEMPTS = 25  # of every client, after each step
WEB = f"""
service {{
  name = "web"  # behind Traefik
  port = 8080
  tags = ["{TAG}",]
  check {{
    http     = "http://127.0.0.1:8080/"
    interval = "2s"
  }}
}}
"""
DB = """
service {
  name = "db"
  port = 5432
  check {
    args     = ["pg_isready", "-q"]
    interval = "2s"
  }
}
"""
# Like Docker, it masquerades its containers, so this host tracks connections before the move.
BRIDGE_SETUP = f"""
    ip link add name docker0 type bridge && ip address add {BRIDGE}/16 dev docker0 &&
    ip link set docker0 up && nft 'table ip docker {{
        chain out {{ type nat hook postrouting priority 100; ip saddr 172.17.0.2 masquerade; }}
        chain in {{ type nat hook prerouting priority -100; udp dport 53 dnat to :8600; }}
    }}'"""
CONTAINER = """
    ip link add name eth0 type veth peer name veth0 netns "$1"
    nsenter -t "$1" --net ip link set veth0 master docker0 up
    ip address add 172.17.0.2/16 dev eth0
    ip link set eth0 up
    mount --bind resolv.conf "$(realpath /etc/resolv.conf)"
    shift
    exec "$@"
    """
# Consul answers a query after the rules are loaded, so the kernel sees that flow from the wrong end.
IN_FLIGHT = """
import socket, subprocess
consul, kithd, client = (socket.socket(type=socket.SOCK_DGRAM) for _ in range(3))
consul.bind(("127.0.0.1", 8600))
kithd.bind(("127.0.0.1", 5486))
client.connect(("127.0.0.1", 8600))
client.send(b"first")
subprocess.run(["nft", "-f", "rules.nft"], check=True)
for server, query in (consul, b"first"), (kithd, b"second"):
    server.settimeout(10)
    server.sendto(*server.recvfrom(9))
    assert client.recv(9) == query
    client.send(b"second")
"""
# With glibc's default of two attempts, a short gap could go unnoticed.
RESOLV_CONF = f"nameserver {BRIDGE}\nsearch example.test service.consul\noptions ndots:5 attempts:1\n"
terminal.STAND_INS["pg_isready"] = "! test -e /lab/db-is-down"
terminal.STAND_INS["systemctl"] = """
    if [ "$*" = 'disable --now consul' ]; then
        kill "$(cat ~/consul.pid)" || exit
        while grep -qs '^State:.[^Z]' "/proc/$(cat ~/consul.pid)/status"; do sleep 0.02; done
        exit
    fi""" + terminal.STAND_INS["systemctl"]


def section(title):
    """Returns the commands of a subsection of the page, and its files by the path that precedes each."""
    text = re.search(rf"^\.Ss {title}.*\n((?:(?!\.S[sh] ).*\n)*)", PAGE.read_text("utf-8"), re.M)[1]
    return examples.commands(text), dict(FILE.findall(text))


class Host:
    def __init__(self, host, place):
        self.name, self.address = host.name, host.address()
        self.shell = terminal.Terminal(host, host.name, place)

    def succeeds(self, command):
        return self.shell.run(command)[0] == 0

    def run(self, command):
        status, output = self.shell.run(command)
        if status != 0:
            raise RuntimeError(f"{self.name}: '{command}' exited with {status}\n{output.read_text()}")
        return output.read_text()

    def start(self, command):
        """Returns the file that receives the output."""
        return self.shell.run(f"{command} &")[1]

    def write(self, path, text):
        self.run(f"mkdir -p {Path(path).parent} && printf %s {shlex.quote(text)} >{path}")

    def follow(self, title, without=""):
        """Does what a subsection says, except for the file that this host has no use for."""
        commands, files = section(title)
        for path, text in files.items():
            if Path(path).name != without:
                self.write(path, text.replace(PAGE_RECURSOR, RECURSOR))
        for command in commands:
            self.run(command)

    def answerer(self):
        """The program behind Consul's HTTP port."""
        return "kithd" if self.succeeds("curl 127.0.0.1:8500/kith/v1/ready") else "Consul"


class Site:
    def __init__(self, lab, stack):
        self.place = Path(lab.directory.name, "site")
        terminal.install(self.place)
        hosts = []
        for host in lab.hosts:
            hosts.append(Host(host, self.place))
            stack.callback(terminal.close_all, [hosts[-1].shell])
        self.servers, self.agents, self.name_server = hosts[:3], hosts[3:6], hosts[6]
        self.proxy, self.docker, self.jobs = self.agents
        self.instances = {"web": [host.address for host in self.agents], "db": [self.docker.address],
                          "jobs": [self.jobs.address], "www": [OUTSIDE]}
        self.logs, self.watches, self.counted = {}, {}, collections.Counter()

    def start_consul(self):
        self.name_server.start(f"dnsmasq -d -C /dev/null --no-resolv --no-hosts --local=/#/ "
                               f"--host-record=www.example.test,{OUTSIDE}")
        self.docker.run(BRIDGE_SETUP)
        self.docker.write("/etc/consul.d/db.hcl", DB)
        for host in self.servers + self.agents:
            settings = {"node_name": host.name, "data_dir": f"/lab/{host.name}/consul",
                        "bind_addr": host.address, "disable_update_check": True, "retry_interval": "1s",
                        "retry_join": [server.address for server in self.servers]}
            if host in self.servers:
                settings.update(server=True, bootstrap_expect=len(self.servers))
            else:
                host.write("/etc/consul.d/web.hcl", WEB)
                host.start(shlex.join([sys.executable, "-c", APPLICATION]))
            if host is self.docker:
                settings.update(client_addr=f"127.0.0.1 {BRIDGE}", recursors=[RECURSOR],
                                enable_local_script_checks=True)
            host.write("/etc/consul.d/consul.hcl",
                       "".join(f"{key} = {json.dumps(value)}\n" for key, value in settings.items()))
            host.start("consul agent -config-dir /etc/consul.d -pid-file consul.pid")
        require(lambda: self.jobs.succeeds("consul services register -name jobs -port 9000"), "Consul")
        for name in "web", "db", "jobs":
            require(lambda: self.proxy.succeeds(f"curl '127.0.0.1:8500/v1/health/service/{name}?passing' | "
                                                f"jq -e 'length == {len(self.instances[name])}'"), name)

    def start_clients(self):
        def clients(names):
            return shlex.join([sys.executable, str(CLIENTS), json.dumps(self.instances), *names])

        self.proxy.start("traefik --global.checknewversion=false --global.sendanonymoususage=false "
                         "--entrypoints.web.address=127.0.0.1:8000 --providers.consulcatalog.watch=true "
                         "--providers.consulcatalog.exposedbydefault=true")
        require(lambda: self.proxy.succeeds("curl 127.0.0.1:8000"), "Traefik")
        self.watches["consul watch"] = self.proxy.start(
            "consul watch -type=service -service=web -passingonly=true 'jq length' 2>watch.log")
        for host in self.agents:
            names = ON_HOSTS + ["proxy"] * (host is self.proxy)
            log = host.start(clients(names))
            self.logs.update({(host.name, name): log for name in names})
        self.docker.write("resolv.conf", RESOLV_CONF)
        log = self.docker.start("unshare --net --mount --propagation unchanged "
                                f"sh -ec {shlex.quote(CONTAINER)} sh $$ {clients(IN_CONTAINER)}")
        self.logs.update({(self.docker.name, name): log for name in IN_CONTAINER})

    def attempts(self):
        """Returns the results so far of each client."""
        lines = {log: log.read_text().split("\n")[:-1] for log in set(self.logs.values())}
        return {(host, name): [line.split(" ", 1)[1] for line in lines[log] if line.startswith(name + " ")]
                for (host, name), log in self.logs.items()}

    def failures(self):
        """Lets every client try some more. Returns the failures since the last call."""
        before = self.attempts()
        require(lambda: all(len(results) >= len(before[client]) + ATTEMPTS
                            for client, results in self.attempts().items()), "the clients' attempts")
        failures = {}
        for client, results in self.attempts().items():
            if failed := [result for result in results[self.counted[client]:] if result != "ok"]:
                failures[client] = failed
            self.counted[client] = len(results)
        return failures

    def judge(self, step):
        failures = self.failures()
        check(f"{step}: no lookup or request fails", not failures,
              "\n".join(f"{host}, {name}: {len(failed)} failed, first at {failed[0]}"
                        for (host, name), failed in failures.items()))

    def watched(self):
        """The numbers of instances that each watch has passed to its script."""
        return {name: log.read_text().split() for name, log in self.watches.items()}


def prepare_kith(site):
    first = site.agents[0]
    for host in site.agents:
        host.follow("1", without="" if host is site.docker else "containers.conf")
        first.run("kith init dc1" if host is first else
                  f"kith admit {host.name} | ssh root@{host.name} kith join -")
        host.run("systemctl start kithd && kith wait ready")
    for host in site.agents:
        host.follow("2", without="" if host is site.docker else "scripts.conf")
    define, compare = section("3")[0]
    for host in site.agents:
        host.run(define)
        wait_for(lambda: host.succeeds(compare), 30, f"{host.name}: both clusters list the same instances")
    check("that comparison covers all five instances", first.run("healthy 5485").count("\n") == 5)
    first.run("echo \"jq '.services | length'\" >update-proxy && chmod +x update-proxy")
    site.watches["kith services"] = first.start(*section("Watches")[0])
    site.judge("side by side")


def switch(site, host):
    host.follow("4")
    check(f"{host.name}: kithd has the port", host.answerer() == "kithd")
    site.judge(f"{host.name} has switched")


def go_back(site, host):
    host.follow("Going back")
    check(f"{host.name}: Consul has the port again", host.answerer() == "Consul")
    site.judge(f"{host.name} is back")


def remove_consul(site):
    for host in site.agents[::-1] + site.servers:
        host.follow("5")
        site.judge(f"Consul has stopped on {host.name}")
    say(f"{sum(site.counted.values())} attempts of {len(site.counted)} clients")
    check("no watch ever got an incomplete list",
          all(set(seen) == {"3"} for seen in site.watched().values()), site.watched())


def use_kith(site):
    """Nothing only seemed to work because it kept Consul's last answer."""
    for kind in "services", "nodes", "checks":
        check(f"consul watch -type={kind} works",
              re.search("web|h6", site.proxy.run(f"consul watch -type={kind}")))
    site.jobs.run("kith drain web")
    wait_for(lambda: all(seen[-1:] == ["2"] for seen in site.watched().values()), 30,
             "both watches follow a drain")
    for host in site.proxy, site.docker:
        host.run("kith drain web")
    wait_for(lambda: not site.proxy.succeeds("curl 127.0.0.1:8000"), 30, "Traefik follows kithd")
    (site.place / "db-is-down").touch()
    wait_for(lambda: site.proxy.succeeds("kith services db health=critical"), 30,
             "the script check runs, and its failure is critical")


def lose_the_rules(site):
    """Shows that the clients can fail: the drains have hit those of web, and this hits the others."""
    site.docker.run("nft delete table ip consul")
    wait_for(lambda: all(set(results[site.counted[client]:]) - {"ok"}
                         for client, results in site.attempts().items()),
             60, "after the drains and without the rules, every client counts failures")


def switch_during_a_query(host):
    host.write("./rules.nft", section("4")[1]["/etc/kith/consul.nft"])
    check("a socket that waits for Consul's answer moves to kithd with its next query",
          host.succeeds(shlex.join([sys.executable, "-c", IN_FLIGHT])))


def move(lab):
    with contextlib.ExitStack() as stack:
        site = Site(lab, stack)
        switch_during_a_query(site.name_server)
        site.start_consul()
        site.start_clients()
        site.judge("before the move")
        prepare_kith(site)
        switch(site, site.proxy)
        switch(site, site.docker)
        go_back(site, site.proxy)
        switch(site, site.proxy)
        switch(site, site.jobs)
        remove_consul(site)
        use_kith(site)
        lose_the_rules(site)


for program in "consul", "traefik", "nft", "ss", "dnsmasq", "curl", "jq":
    if shutil.which(program) is None:
        skip_all(f"{program} is missing")
run(scene([move], hosts=7, families="4", cluster=False))
