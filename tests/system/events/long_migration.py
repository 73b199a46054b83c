#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Three hosts move from Serf to kith and back, by the steps of kith-serf(7).

They use the default ports, so contrib/check.d/migration.sh gives them a network namespace.
"""

import json
import shutil
import signal
import subprocess
from pathlib import Path

import harness  # noqa: F401
from agents import Cluster, Kith, kith
from lab import BOUND_S, check, finish, until

SERF2KITH = Path(__file__).resolve().parents[3] / "contrib/serf2kith"
RPC_KEY = "the-key-of-the-rpc-clients"
HANDLERS = ['user:deploy=echo "$(cat) $SERF_TAG_ROLE" >>deployed', "query:up=echo up-$SERF_SELF_NAME"]
MEMBER_HANDLER = "member-leave,member-failed=cat >>gone"


class Host(Kith):
    def __init__(self, number, top):
        super().__init__(f"web-{number}", Path(top, str(number)))
        self.ip = f"127.0.0.{number}"

    def configure_serf(self, *handlers):
        (self.directory / "serf.json").write_text(json.dumps({
            "node_name": self.name, "bind": self.ip, "tags": {"role": "web"}, "event_handlers": handlers,
            "rpc_addr": f"{self.ip}:7373", "rpc_auth": RPC_KEY, "encrypt_key": "cg8StVXbQJ0gPvMd9o7yrg==",
            "retry_join": ["127.0.0.1", "127.0.0.2", "127.0.0.3"], "retry_interval": "1s",
            "snapshot_path": str(self.directory / "serf.snapshot")}))

    def start_serf(self):
        self.configure_serf(*HANDLERS, MEMBER_HANDLER)
        self.spawn("serf", "serf", "agent", "-config-file=serf.json")
        until(self.alive)

    def serf(self, verb, *words):
        return subprocess.run(["serf", verb, f"-rpc-addr={self.ip}:7373", f"-rpc-auth={RPC_KEY}", *words],
                              text=True, capture_output=True, timeout=BOUND_S).stdout

    def alive(self):
        return self.serf("members", "-status=alive").count("role=web")

    def convert(self, first):
        authority = ("--authority", first.directory / "t.authority")
        places = ("--state", self.directory, "--config", self.directory)
        subprocess.run([SERF2KITH, "serf.json", "-o", "converted", "--destination", self.directory],
                       cwd=self.directory, check=True, stdout=subprocess.DEVNULL)
        shutil.copytree(self.directory / "converted", self.directory, dirs_exist_ok=True)
        self.directory.chmod(0o700)
        if self is first:
            kith("init", "t", "--name", self.name, "--seed", self.ip, *places, *authority, check=True)
        else:
            kith("join", "-", *places, input=kith("admit", self.name, *authority).stdout, check=True)
        (self.directory / "conf.d/dns.conf").write_text("[dns]\nlisten =\n")

    def stop(self, role, number=signal.SIGTERM):
        process = self.processes.pop(role)
        process.send_signal(number)
        process.wait()

    def move_rpc(self, source, target):
        (self.directory / source / "serf-rpc.conf").rename(self.directory / target / "serf-rpc.conf")
        self.stop("daemon")
        self.start_daemon()
        self.kith("wait", "members>=3", check=True)


def deploy(stage, sender):
    deployed.append(f"{stage} web")
    until(lambda: sender.alive() == 3)
    sender.serf("event", "-coalesce=false", "deploy", stage)
    until(lambda: all(stage in host.read("deployed") for host in hosts))
    seen = [host.read("deployed").splitlines() for host in hosts]
    check(f"{stage}: every event has run once on every host", seen == 3 * [deployed], seen)
    check(f"{stage}: every host answers a query",
          until(lambda: sender.serf("query", "-timeout=1s", "up").count("up-web") == 3))


def move():
    for host in hosts:
        host.convert(hosts[0])
        host.start_daemon()
        host.start_handlers()
    for host in hosts:
        host.kith("wait", "members>=3", check=True)
        until(host.is_ready)
        host.configure_serf(*HANDLERS)
        host.processes["serf"].send_signal(signal.SIGHUP)
        until(lambda: "Reloading" in host.read("serf.log"))
    deploy("side by side", hosts[0])
    for host in hosts:
        host.stop("serf", signal.SIGINT)
        host.move_rpc(".", "conf.d")
        deploy(f"{host.name} has moved", hosts[0])


def go_back():
    for host in reversed(hosts):
        host.move_rpc("conf.d", ".")
        host.start_serf()
        deploy(f"{host.name} is back", hosts[0])
    for role in "handle", "daemon":
        for host in hosts:
            host.stop(role)


with Cluster(Host) as hosts:
    deployed = []
    hosts.extend(Host(number, hosts.top.name) for number in (1, 2, 3))
    for each in hosts:
        each.start_serf()
    deploy("before the move", hosts[0])
    move()
    go_back()
    deploy("without kith", hosts[1])
    gone = "".join(host.read("gone") for host in hosts)
    check("no handler reported a live host as gone", gone == "", gone)
finish()
