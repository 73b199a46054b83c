#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Containers on any bridge are local DNS clients, and a link-local listener ignores other machines."""

import os
import subprocess
import sys
import tempfile

from harness import Process, finish, run_cases, skip_all, until
from forward_lib import KITHD, UNSHARE, UPSTREAM, WEB, Denier, Upstream, skip_reason
from interop import BUILD, Daemon

# As kithd-bridges.socket does: opens the sockets, and passes them to the program.
ACTIVATE = f"""import os, socket, sys
udp, tcp = socket.socket(type=socket.SOCK_DGRAM), socket.create_server(("{KITHD}", 53))
udp.bind(("{KITHD}", 53))
udp.set_inheritable(True), tcp.set_inheritable(True)
os.execve(sys.argv[1], sys.argv[1:], os.environ | dict(
    LISTEN_PID=str(os.getpid()), LISTEN_FDS="2", LISTEN_FDNAMES="kith-bridges:kith-bridges"))"""


class Host(Daemon):
    options = ["network.listen=127.0.0.1:0", "dns.listen=[::]:5486", "http.listen=127.0.0.1:0",
               "http.local-changes=yes"]

    def launch(self):
        with open(self.home / "log", "w") as log:
            self.process = Process(
                [sys.executable, "-c", ACTIVATE, f"{BUILD}/kithd", "-c", self.conf, "--log", "text",
                 "--state", self.home / "state", "--socket", self.home / "kithd.sock",
                 *(f"-o{option}" for option in self.options)], stdout=log, stderr=log)
        until(lambda: " http.listen " in self.log())


def plug(interface, net):
    """Returns the command that runs a program on a new machine behind this interface."""
    machine = Process(["unshare", "--net", "sleep", "600"])
    until(lambda: os.readlink(f"/proc/{machine.pid}/ns/net") != os.readlink("/proc/self/ns/net"))
    enter = f"nsenter -n -t {machine.pid}"
    subprocess.run(f"""set -e; ip link add {interface} up type veth peer name eth0 netns {machine.pid}
        ip address add 10.{net}.0.1/24 dev {interface}; ip address add fd{net}::1/64 dev {interface} nodad
        {enter} sh -ec 'ip link set eth0 up; ip address add 10.{net}.0.2/24 dev eth0
            ip address add fd{net}::2/64 dev eth0 nodad; ip route add default via 10.{net}.0.1'""",
                   shell=True, check=True)
    return enter.split()


def dig(machine, name, *flags, server=KITHD):
    return subprocess.run([*machine, "dig", f"@{server}", "+tries=1", "+time=10", name, *flags],
                          capture_output=True, text=True).stdout


def containers_on_new_bridges_resolve_all_names(d):
    for machine in [], plug("docker0", 17), plug("br-0123456789ab", 18):
        for how in "+notcp", "+tcp":
            assert "ANSWER: 1" in dig(machine, WEB, how)
            assert dig(machine, "www.example", "+short", how) == "192.0.2.1\n"
    assert dig(machine, "www.example", "+short", "-p5486", server="fd18::1") == "192.0.2.1\n"


def another_machine_is_not_local(d):
    neighbour = plug("br-lan", 19)
    assert "ANSWER: 1" in dig(neighbour, WEB, "-p5486", server="10.19.0.1")
    assert "status: REFUSED" in dig(neighbour, "www.example", "-p5486", server="10.19.0.1")
    for how in "+notcp", "+tcp":
        assert "status:" not in dig(neighbour, WEB, how, "+time=1")
    d.conf.write_text("[network]\nlocal = 10.19.0.0/24\n")
    assert "restart" not in d.kith("reload")
    assert "ANSWER: 1" in dig(neighbour, WEB)


def system_follows_resolv_conf_and_skips_kithd(d):
    Denier("127.0.0.3")
    resolv_conf = d.home / "resolv.conf"
    resolv_conf.write_text(f"nameserver {KITHD}\nnameserver\t127.0.0.3 # new\n")
    until(lambda: "status: NXDOMAIN" in dig([], "www.example"))
    resolv_conf.write_text(f"nameserver {KITHD}\n#nameserver {UPSTREAM}\n")
    until(lambda: "status: REFUSED" in dig([], "www.example"))
    assert "names no server but kithd" in d.ask("/kith/v1/status")
    assert "kith_dns_forward_looped_total 0" in d.ask("/metrics")


def main():
    if sys.argv[1:] == ["--inside"]:
        with tempfile.TemporaryDirectory(prefix="kith-test.") as home:
            subprocess.run(f"""set -e; ip link set lo up; ip address add {KITHD}/32 dev lo scope host
                echo nameserver {UPSTREAM} >{home}/resolv.conf
                mount --bind {home}/resolv.conf /etc/resolv.conf""", shell=True, check=True)
            Upstream()
            d = Host(home)
            d.register("web")
            run_cases([containers_on_new_bridges_resolve_all_names, another_machine_is_not_local,
                       system_follows_resolv_conf_and_skips_kithd], d)
            d.end()
        finish()
    elif reason := skip_reason():
        skip_all(reason)
    else:
        os.execvp(UNSHARE[0], [*UNSHARE, sys.executable, __file__, "--inside"])


if __name__ == "__main__":
    main()
