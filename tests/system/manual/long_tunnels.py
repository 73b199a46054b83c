#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Runs the tunnels of contrib/networks/README.md as printed, with the real Nebula and wireguard-go.

Both homes use the same addresses, and their NATs choose random ports, so no tunnel finds a direct path.
"""

import json
import os
import sys
from shutil import which

import harness  # noqa: F401
import examples
from internet import Computer, Internet
from lab import BOUND_S, check, run, scene, wait_for
from networks.wiring import inside, sysctl
from networks_page import LAPTOPS, PAGE, display, reading

CLOUD = {"east-1": "192.0.2.1", "west-1": "198.51.100.1"}
TUNNEL = {"east-1": "10.99.0.1", "west-1": "10.99.0.2", "ann": "10.99.0.11", "bob": "10.99.0.12"}
NEBULA_PORT, WIREGUARD_PORT = 4242, 51820
LEAVES_WITHIN_S = 30  # the page's half a minute
FETCH = """address=$(kith -p dns preview.service A | cut -f 4) && test -n "$address" &&
    curl -m 2 "http://$address:3000/name" | grep -x bob"""


def places(lab):
    east, west = lab.net.cloud("10.0.0.", "192.0.2."), lab.net.cloud("10.1.0.", "198.51.100.")
    homes = {name: (lab.net.home("192.168.1.", has_random_ports=True), 20) for name in ("ann", "bob")}
    return {"east-1": (east, 1), "west-1": (west, 1), "admin": (east, 9), **homes}


def succeeds(reader, host, command):
    return reader.shells[host].run(command)[0] == 0


def comes_true(reader, claim, host, command, within_s=BOUND_S):
    wait_for(lambda: succeeds(reader, host, command), within_s, claim)


def stop_tunnel(reader, host):
    reader.prepare(host, "kill $tunnel; wait $tunnel || true")


def set_up_cluster(reader, omit=()):
    """Types the page's recipe up to the start of the laptops, for the hubs and without `omit`."""
    recipe, omit = reader.steps, (*omit, "kith admit east-2", "kith admit west-2")
    reader.steps = [step for step in examples.transcript(PAGE, LAPTOPS) if not step[1].startswith(omit)]
    reader.read_for_both_laptops(before="kith register")
    reader.steps = recipe
    reader.prepare("bob", "mkdir www; echo bob >www/name; python3 -m http.server -d www 3000 &")


def configure_nebula(reader):
    reader.prepare("admin", "nebula-cert ca -name lab")
    lighthouses = [TUNNEL[name] for name in CLOUD]
    for host, address in TUNNEL.items():
        reader.prepare("admin", f"nebula-cert sign -name {host} -ip {address}/24")
        is_cloud = host in CLOUD
        settings = {
            "pki": {"ca": "../admin/ca.crt", "cert": f"../admin/{host}.crt", "key": f"../admin/{host}.key"},
            "static_host_map": {TUNNEL[name]: [f"{public}:{NEBULA_PORT}"]
                                for name, public in CLOUD.items() if name != host},
            "lighthouse": {"am_lighthouse": is_cloud, "hosts": [] if is_cloud else lighthouses},
            "relay": {"am_relay": is_cloud, "relays": [] if is_cloud else lighthouses},
            "listen": {"host": "0.0.0.0", "port": NEBULA_PORT},
            "punchy": {"punch": True}}
        text = "".join(f"{key}: {json.dumps(value)}\n" for key, value in settings.items())
        (reader.shells[host].home / "nebula.yml").write_text(text + display("firewall:"))


def start_nebula(reader, host):
    reader.prepare(host, "nebula -config nebula.yml & tunnel=$!")
    comes_true(reader, f"{host} has its tunnel", host, f"ip address show up | grep -F {TUNNEL[host]}/")


def inside_nebula(lab):
    with reading(lab, "kith inside Nebula", places(lab)) as reader:
        configure_nebula(reader)
        for host in TUNNEL:
            start_nebula(reader, host)
        reader.read(before="kith register")
        set_up_cluster(reader, omit=("printf", "kith init"))
        reader.read()
        comes_true(reader, "ann uses bob's service", "ann", FETCH)
        reader.type("east-1", "kith status --all", "healthy: 4 of 4 members are healthy\n...")

        stop_tunnel(reader, "bob")
        reader.type("ann", "kith wait 'member bob failed' --for 1m", "")
        start_nebula(reader, "bob")
        comes_true(reader, "bob's service returns with its Nebula", "ann", FETCH)


def start_wireguard(reader, host):
    """east-1 routes the subnet, and is the only peer of the other hosts."""
    def peer(name):
        return f"wg set wg0 peer $(wg pubkey <../admin/{name}.key)"

    reader.prepare(host, "wireguard-go -f wg0 & tunnel=$!")
    comes_true(reader, f"{host} has its tunnel", host, "wg show wg0")
    reader.prepare(host, f"wg set wg0 private-key ../admin/{host}.key listen-port {WIREGUARD_PORT} && "
                         f"ip address add {TUNNEL[host]}/24 dev wg0 && ip link set wg0 up")
    if host == "east-1":
        for name in TUNNEL.keys() - {host}:
            reader.prepare(host, f"{peer(name)} allowed-ips {TUNNEL[name]}")
    else:
        reader.prepare(host, f"{peer('east-1')} allowed-ips 10.99.0.0/24 persistent-keepalive 25 "
                             f"endpoint {CLOUD['east-1']}:{WIREGUARD_PORT}")


def beside_wireguard(lab):
    with reading(lab, "kith beside WireGuard", places(lab)) as reader:
        reader.prepare("admin", f"umask 077; for h in {' '.join(TUNNEL)}; do wg genkey >$h.key; done")
        with inside(lab.hosts[0].namespace):
            sysctl("ipv4/ip_forward", 1)
        for host in TUNNEL:
            start_wireguard(reader, host)
        set_up_cluster(reader)
        for _, command, shown in reader.read(before="kith dns"):
            own = command.replace(TUNNEL["bob"], TUNNEL["ann"]).split(" && kith register")[0]
            reader.type("ann", own, shown)
        reader.read()
        comes_true(reader, "ann uses bob's service", "ann", FETCH)

        stop_tunnel(reader, "bob")
        comes_true(reader, "a broken tunnel takes the service out of the answers", "ann",
                   "kith services preview --all | grep ^unreachable", LEAVES_WITHIN_S)
        reader.type("west-1", "kith status --all", "healthy: 4 of 4 members are healthy\n...")
        start_wireguard(reader, "bob")
        comes_true(reader, "the service returns with the tunnel", "ann", FETCH)
        for host in TUNNEL:
            check(f"{host} has declared no member failed",
                  "member.failed" not in (reader.shells[host].home / "kithd.log").read_text())


for program in "nebula", "nebula-cert", "wireguard-go", "wg", "curl":
    if not which(program):
        sys.exit(f"{program} is missing: run sh contrib/dist/packages.sh full")
if not os.access("/dev/net/tun", os.R_OK | os.W_OK):
    sys.exit("/dev/net/tun is not usable: load the module tun, or give this container the device")
run(*(scene([story], hosts=5, cluster=False, network=Internet, host=Computer)
      for story in (inside_nebula, beside_wireguard)))
