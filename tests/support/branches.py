# SPDX-License-Identifier: ISC
"""A head office with laptops that sleep, and shops that join by ticket; for case_branches.py and
long_branches.py.

All homes and shops are behind NAT and use the same addresses. Only the shops run the service printer.
"""

import json
import re
import subprocess

import nat
from internet import Internet
from lab import BOUND_S, KITH, check, scene, wait_for

HTTP_PORT = 5485


class Member(nat.Member):
    settings = ("network.mesh=partial", "http.listen=0.0.0.0", "http.monitor=192.0.2.0/24")

    def get(self, path, port=HTTP_PORT):
        program = "import sys, urllib.request as u; " \
            "print(u.build_opener(u.ProxyHandler({})).open(sys.argv[1], timeout=30).read().decode())"
        return self.run("python3", "-c", program, f"http://127.0.0.1:{port}{path}")

    def member(self, other):
        return next((m for m in self.kith("members", "--all")["members"] if m["name"] == other.name), {})

    def problems(self):
        """Returns its status lines as (code, member, is_note), but for a rotation's stray packets,
        and for the note that each shop has about its NAT."""
        return {(p["code"], p.get("member"), p["note"]) for p in self.kith("status")["problems"]
                if p["code"] not in ("unknown_key", "behind_nat")}

    def verdict(self, *words):
        return self.kith("status", *words)["state"]

    def close_lid(self):
        self.pause()
        self.disconnect()

    def open_lid(self):
        self.reconnect()
        self.resume()

    def lose_power(self):
        self.disconnect()
        self.kill()

    def regain_power(self):
        self.reconnect()
        self.start()


def branches_scene(stories):
    return scene(stories, hosts=10, cluster=False, network=Internet, host=Member)


def kith(*words, **more):
    return subprocess.run([KITH, *words], check=True, text=True, capture_output=True, timeout=BOUND_S,
                          **more).stdout


def company(lab):
    """h1 and h2 are the hubs, and h3 to h6 laptops. h7 and h8 share a shop, and h9 and h10 another."""
    lab.hubs, lab.laptops, lab.boxes = lab.hosts[:2], lab.hosts[2:6], lab.hosts[6:]
    office = lab.net.routed("192.0.2.")
    for hub in lab.hubs:
        hub.enter(office, hub.index)
    for laptop in lab.laptops:
        laptop.enter(lab.net.home(nat.HOME), 20)
    for boxes in lab.boxes[:2], lab.boxes[2:]:
        shop = lab.net.home(nat.HOME, has_random_ports=True)
        for number, box in enumerate(boxes, 10):
            box.enter(shop, number)
    lab.admit(lab.hubs, [hub.seed() for hub in lab.hubs])
    for laptop in lab.laptops:
        kith("join", "-", "--state", laptop.state,
             input=kith("admit", laptop.name, "--absence", "sleep", "-a", lab.authority))
    ticket = kith("ticket", "--ttl", "365d", "--name", "h*", "--absence", "failure", "--queries",
                  "-a", lab.authority)
    for box in lab.boxes:
        kith("join", "--ticket", "-", "--name", box.name, "--state", box.state, input=ticket)
    lab.start(lab.hosts)
    lab.wait_all(BOUND_S, "hubs, laptops and shops see each other alive")
    for box in lab.boxes:
        box.kith("register", "printer:631", "--check-ttl", "1h")
        box.kith("check", "printer", "pass")
    wait_healthy(lab)


def wait_healthy(lab):
    wait_for(lambda: lab.hubs[0].verdict("--all") == "healthy", BOUND_S, "status --all is healthy")


def sample(host, series):
    """Returns the value of a series of its metrics, or None."""
    found = re.search(f"^{re.escape(series)} (.*)$", host.get("/metrics"), re.M)
    return found and int(found[1])


def targets(host):
    """Returns the reach of each member that the host lists for Prometheus."""
    return {t["labels"]["__meta_kith_node"]: t["labels"].get("__meta_kith_reach")
            for t in json.loads(host.get("/kith/v1/prometheus/members?port=1"))}


def expect(claim, got, wanted):
    check(claim, got == wanted, f"{got} instead of {wanted}")
