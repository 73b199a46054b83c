#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""How daemons find each other: by which seeds, and over which family of addresses."""

import harness  # noqa: F401
from datacenter import start
from lab import KITHD, check, run, scene, wait_for


def dead_seeds(lab):
    """Of three seeds one has no kithd, one no host."""
    lab.admit(lab.hosts[:3], [lab.hosts[3].seed(), "10.77.0.99:5484", lab.hosts[0].seed()])
    start(lab.hosts[0])  # a daemon hangs up until it has signed its first record
    lab.start(lab.hosts[:3])
    lab.wait_all(60, "they join though two of three seeds are dead")
    wait_for(lambda: [seed["result"] == "joined" for seed in lab.hosts[1].kith("status")["seeds"]]
             == [False, False, True], 60, "kith status tells which one answered")
    check("a join that works warns of no seed", "seed.failed" not in lab.hosts[1].log_tail(1000),
          lab.hosts[1].log_tail())


def seeds_of_both_families(lab):
    """The hosts have only IPv4, and the seed's name would give both of these addresses."""
    first, second, orphan = lab.hosts
    lab.admit(lab.hosts, ["[fd77::1]:5484", first.seed()])
    start(first)
    lab.start([first, second])
    lab.wait_all(60, "they join by IPv4")
    check("neither warns of the IPv6 address",
          not any("seed.failed" in host.log_tail(1000) for host in (first, second)), second.log_tail())
    first.kill()
    second.kill()
    orphan.start()
    wait_for(lambda: "seed.failed" in orphan.log_tail(), 60, "a join that fails still warns")
    check("of the address that this host can use", "fd77" not in orphan.log_tail(), orphan.log_tail())


def low_ports(lab):
    host = lab.hosts[0]
    lab.admit([host])
    for setting, cure in ("dns", "kithd.socket"), ("network", "CAP_NET_BIND_SERVICE"):
        said = host.run("sh", "-c", '"$@" 2>&1; true', "sh", "setpriv", "--bounding-set=-net_bind_service",
                        KITHD, "--state", host.state, "--socket", host.socket,
                        f"-o{setting}.listen=127.0.0.1:53")
        check(f"the cure for a low port in {setting}.listen is {cure}", cure in said, said)


def crash(lab):
    victim = lab.hosts[2]
    victim.kill()
    lab.wait_seen(victim, "failed", 60, "a crash is known by the others")


def addresses(lab):
    view = lab.views([lab.hosts[0]])[lab.hosts[0]]
    check("each is known by an address of both families", all(
        {a[0] for a in member["addrs"]} == {"[", "1"} for member in view.values()), view)


run(scene([dead_seeds], hosts=4, cluster=False),
    scene([seeds_of_both_families], hosts=3, families="4", cluster=False),
    scene([low_ports], hosts=1, cluster=False),
    scene([addresses], hosts=3, families="46"),
    scene([crash], hosts=3, families="6"),
    scene([crash], hosts=3, families="4"))
