#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Runs the commands of kith-networks(7) as printed, each section in the network that it describes.

A command must print the lines that the page shows, apart from times. The log has its real output.
"""

import contextlib
import re
from pathlib import Path

import examples
import terminal
from agents import SOURCE
from internet import Computer, Internet
from lab import BOUND_S, becomes_true, check, run, say, scene

PAGE = SOURCE / "man/kith-networks.7"
LOOKUP = "dig |kith (members|services|status|ping)"  # repeated, because a reader types more slowly
STATUS = {"kith ping rome": 1, "kith status": 1}
ELSEWHERE = "A LAN WITH DHCP", "SEEDS FROM AN INVENTORY"  # contrib/check.d/seeds.sh runs these


def steady(text):
    """Returns the lines without the times, versions, column widths and choices that vary."""
    text = re.sub(r"\b[\d.]+ ?(us|ms|s)\b|\d\d:\d\d:[\d.]+|(?<= )(\d\.\d+\.\d+|-)(?= )", "~", text)
    return [" ".join(line.split()) for line in re.sub(r"via hq-\d", "via hq", text).splitlines()]


def is_shown(printed, shown):
    """In the page, "..." stands for the rest of a line, or for the remaining lines."""
    pattern = re.escape("\n".join(steady(shown or "...")))
    pattern = pattern.replace(re.escape(" ..."), " .*").replace(re.escape("..."), "(?s:.*)")
    return re.fullmatch(pattern, "\n".join(steady(printed))) is not None


class Reader:
    """Has a shell on each host of a section."""

    def __init__(self, section):
        self.steps, self.shells = examples.transcript(PAGE, section), {}

    def prepare(self, host, command):
        status, output = self.shells[host].run(command)
        assert status == 0, f"{host}: {command}\n{output.read_text()}"

    def form(self, names, mesh="partial"):
        """Creates the cluster that a section assumes. Its hubs come first."""
        self.prepare(names[0], f"kith init prod --no-member --seed 10.0.0.1 --seed 10.0.0.2 --mesh {mesh}")
        for name in names:
            self.prepare(names[0], f"kith admit {name} --ssh root@{name}")

    def type(self, host, command, shown):
        printed = []

        def agrees():
            status, output = self.shells[host].run(command)
            printed.append(output.read_text())
            return status == STATUS.get(command, 0) and is_shown(printed[-1], shown)

        patience_s = BOUND_S if re.match(LOOKUP, command) else 0
        check(f"{host}: {command.splitlines()[0]}", becomes_true(agrees, patience_s, 0.3) is not None)
        say(printed[-1])

    def read(self, before=None):
        """Types the remaining commands, or those before the first match of a pattern. Returns them."""
        typed = []
        while self.steps and not (before and re.match(before, self.steps[0][1])):
            typed.append(self.steps.pop(0))
            self.type(*typed[-1])
        return typed


@contextlib.contextmanager
def reading(lab, section, places):
    """`places` maps each host to its site and number. The number None means the site's router."""
    reader, place = Reader(section), Path(lab.directory.name, "shells")
    terminal.install(place)
    try:
        for host, (name, (site, number)) in zip(lab.hosts, places.items()):
            host.name = name
            if number is not None:
                host.enter(site, number)
            reader.shells[name] = terminal.Terminal(site if number is None else host, name, place)
            reader.prepare(name, "mkdir /etc/kith/conf.d")  # as the package does
        yield reader
        assert not reader.steps
    finally:
        terminal.close_all(reader.shells.values())


def laptops_and_cloud_hosts(lab):
    cloud = lab.net.cloud("10.0.0.", "192.0.2.")
    places = {**{f"cloud-{number}": (cloud, number) for number in range(1, 5)}, "admin": (cloud, 9),
              "ann": (lab.net.home("192.168.1."), 20), "bob": (lab.net.home("192.168.1."), 31)}
    with reading(lab, "LAPTOPS AND CLOUD HOSTS", places) as reader:
        for host, command, shown in reader.read(before="kith wait"):
            if host == "ann":
                reader.type("bob", command.replace("ann", "bob"), shown)
        reader.read()
        for laptop in "ann", "bob":
            reader.type(laptop, "kith status -v | grep -o '192.0.2.[1-4]:5484' | sort -u",
                        "192.0.2.3:5484\n192.0.2.4:5484")
            reader.type(laptop, "kith status --all", "healthy: 4 of 4 members are healthy\n...")


def hub_without_its_address(lab):
    """The reader has skipped the first step."""
    cloud = lab.net.cloud("10.0.0.", "192.0.2.")
    places = {"cloud-1": (cloud, 1), "cloud-2": (lab.net.cloud("10.1.0.", "198.51.100."), 2)}
    with reading(lab, "DESCRIPTION", places) as reader:
        reader.prepare("cloud-1", "kith init prod --no-member --mesh partial "
                                  "--seed 192.0.2.1 --seed 198.51.100.2")
        for name, cure in ("cloud-1", "to its public address"), ("cloud-2", "= 198.51.100.2:5484"):
            admit = f"kith admit {name} --ssh root@{name} -t 3s"
            for host, command in ("cloud-1", admit), (name, "kith status"):
                printed = reader.shells[host].run(command)[1].read_text()
                check(f"{command} names the cure for {name}", "set network.advertise " + cure in printed,
                      printed)


def hub_and_spoke(lab):
    centre = lab.net.routed("10.0.0.")
    places = {"hq-1": (centre, 1), "hq-2": (centre, 2), "oslo": (lab.net.branch("10.1.0.", "10.0.0."), 1),
              "rome": (lab.net.branch("10.2.0.", "10.0.0."), 1)}
    with reading(lab, "HUB AND SPOKE", places) as reader:
        reader.form(list(places))
        reader.read(before="kith status$")
        places["oslo"][0].filter("drop")
        reader.read()


def a_dmz(lab):
    inner = lab.net.routed("10.0.0.")
    places = {"hq-1": (inner, 1), "hq-2": (inner, 2), "app": (inner, 3), "db": (inner, 4),
              "proxy": (lab.net.routed("192.0.2."), 1)}
    with reading(lab, "A DMZ", {**places, "firewall": (inner, None)}) as reader:
        reader.read(before="kith ")
        reader.form(list(places))
        reader.read()


def an_existing_cluster(lab):
    centre = lab.net.routed("10.0.0.")
    places = {"hq-1": (centre, 1), "hq-2": (centre, 2)}
    with reading(lab, "AN EXISTING CLUSTER", places) as reader:
        reader.form(list(places), mesh="full")
        for _, command, shown in reader.read(before="kith authority"):
            reader.type("hq-2", command, shown)
        reader.read()
        reader.type("hq-1", "kith config show | grep 'mesh.*partial'", "")
        reader.type("hq-2", "kith status --all", "")


STORIES = [laptops_and_cloud_hosts, hub_without_its_address, hub_and_spoke, a_dmz, an_existing_cluster]
for heading in set(re.findall(r"^\.Sh (.*)", PAGE.read_text(), re.M)).difference(ELSEWHERE):
    has_story = heading.lower().replace(" ", "_") in (story.__name__ for story in STORIES)
    assert has_story or not examples.transcript(PAGE, heading), f"{heading} has commands: add its story"
run(*(scene([story], hosts=7, cluster=False, network=Internet, host=Computer) for story in STORIES))
