# SPDX-License-Identifier: ISC
"""Makes lab hosts look like real ones: more cards, a name server, and an operator's commands."""

import os
import pathlib
import signal
import subprocess

from lab import BOUND_S, KITH, becomes_true

SEED_NAME = "peers.test"


def ip(host, *lines):
    host.run("ip", "-batch", "-", input="\n".join(lines))


def kith(*words, **more):
    return subprocess.run([KITH, *words], check=True, text=True, capture_output=True,
                          timeout=BOUND_S, **more).stdout


def add_other_cards(host):
    """Adds a container bridge, and a card with the default routes. Neither leads to any peer."""
    ip(host, "link add docker0 up type bridge", "addr add 172.17.0.1/16 dev docker0",
       "link add out0 up type bridge", f"addr add 192.168.0.{host.index}/24 dev out0",
       f"addr add fd99::{host.index}/64 dev out0 nodad",
       "route add default via 192.168.0.254", "route add default via fd99::fe")


def unplug(host):
    ip(host, "addr flush dev kith0")


def plug(host):
    ip(host, *host._addresses("add"))


def start(host, *options):
    """Starts kithd and waits until it has signed its record."""
    host.start(*options)
    assert host.kith("wait", "members>=1", "--for", f"{BOUND_S}s")["ok"]


def advertised(viewer, host):
    return set(viewer.kith("why", host.name).get("member", {}).get("addrs", []))


def reaches(host, peer):
    ping = host.kith("ping", peer.name).get("rounds", [None])[0]
    return ping and ping["direct"]["result"] == ping["tcp"]["result"] == "answered"


def problems(host):
    return {problem["code"]: problem for problem in host.kith("status").get("problems", [])}


class NameServer:
    """dnsmasq on one host, and a resolv.conf for the kithd of all hosts. SEED_NAME starts empty."""

    def __init__(self, lab, host):
        self.host = host
        self.records = pathlib.Path(lab.directory.name, "records")
        self.resolv_conf = pathlib.Path(lab.directory.name, "resolv.conf")
        self.records.write_text("")
        self.use(host.address())
        for each in lab.hosts:
            each.wrapper = ["unshare", "--mount", "sh", "-c",
                            'mount --bind "$0" /etc/resolv.conf && exec "$@"', str(self.resolv_conf)]
        self.process = host.spawn(
            "dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts",
            "--local=/test/", f"--addn-hosts={self.records}", stderr=subprocess.DEVNULL,
            env={**os.environ, "PATH": os.environ["PATH"] + ":/usr/sbin"})
        self._await(set())

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def _await(self, addresses):
        def answers():
            command = f"dig +short +tries=1 @127.0.0.1 {SEED_NAME} || echo down"
            return set(self.host.run("sh", "-c", command).split()) == addresses

        assert becomes_true(answers, BOUND_S) is not None, "dnsmasq does not answer"

    def use(self, address):
        self.resolv_conf.write_text(f"nameserver {address}\n")

    def publish(self, hosts):
        self.records.write_text("".join(f"{host.address()} {SEED_NAME}\n" for host in hosts))
        self.process.send_signal(signal.SIGHUP)
        self._await({host.address() for host in hosts})
