# SPDX-License-Identifier: ISC
"""Clusters with network.mesh = partial behind real NAT, and the stories of case_nat.py and long_nat.py.

The first story of a scene builds its network. Every member offers the service web.
"""

import contextlib
import re
import subprocess
from pathlib import Path

from agents import build, kith
from harness import check_none, skip
from internet import Computer, Internet
from lab import BOUND_S, BUILD, KITH, KITHD, becomes_true, check, say, scene, until, wait_for

HOME, HOME_6 = "192.168.1.", "fd00:1::"
SHORT_TIMEOUT_S = 20
STAR_HUBS = 3


class Member(Computer):
    program, settings, is_public = KITHD, ("network.mesh=partial",), False

    def start(self):
        self.launch(self.program, "-c", self.conf, "--state", self.state, "--socket", self.socket,
                    "--log", "text", *(word for setting in self.settings for word in ("-o", setting)))

    def launch(self, *command):
        with open(self.log, "ab") as log:
            self.process = self.spawn(*command, stdout=log, stderr=log)

    def command(self, *words):
        return kith("-s", self.socket, *words)

    def succeeds(self, claim, *words):
        done = self.command(*words)
        check(claim, done.returncode == 0, done.stdout + done.stderr)

    def named(self):
        """Returns the members in its DNS answer about web."""
        return set(re.findall(r"(h\d+)\.node", self.command("-p", "dns", "web.service", "SRV").stdout))


def nat_scene(stories, hosts):
    return scene(stories, hosts=hosts, cluster=False, network=Internet, host=Member,
                 conf="[service.web]\nport = 80\n")


def form(lab, hosts, hubs, seeds=None, zones=None):
    for hub in hubs:
        hub.is_public = True
    lab.admit(lab.hosts, seeds or [hub.seed() for hub in hubs], zones=zones)
    lab.start(hosts)
    lab.wait_all(BOUND_S, f"{len(hosts)} members see each other alive")


def wait_none(faults, claim):
    """Waits until faults() returns nothing."""
    if wait_for(lambda: not faults(), BOUND_S, claim) is None:
        say(faults())


def stays_whole(lab, seconds):
    took_s = becomes_true(lambda: not lab.all_see_all(), seconds, gap_s=1)
    if not check(f"all running members stay alive in every view for {seconds} s", took_s is None):
        lab.tell()


def reachable(lab, viewer):
    return {host.name for host in lab.running() if host.is_public or host.site is viewer.site}


def failures(lab):
    return {f"{host.name}: {line}" for host in lab.hosts if Path(host.log).exists()
            for line in Path(host.log).read_text().splitlines() if " member.failed " in line}


@contextlib.contextmanager
def no_failure(lab, *besides):
    before = failures(lab)
    yield
    check_none("no running member was declared failed",
               sorted(line for line in failures(lab) - before
                      if not any(f" node={host.name} " in line for host in besides)))


def restart_each(lab, hosts, program, settings):
    for host in hosts:
        host.stop()
        host.program, host.settings = program, settings
        host.start()
        host.succeeds(f"{host.name} is ready again", "wait", "ready")
        named = host.named()
        check("its first answer names all instances", named == reachable(lab, host), named)
        lab.wait_all(BOUND_S, "all see it")
        stays_whole(lab, 4)


# ---- networks


def star(lab, program):
    """The first hosts are the hubs, and every other host has a home of its own."""
    centre = lab.net.routed("192.0.2.")
    for host in lab.hosts:
        is_hub = host.index <= STAR_HUBS
        host.enter(centre if is_hub else lab.net.home(HOME, has_random_ports=True), host.index)
        host.program = program
    form(lab, lab.hosts, lab.hosts[:STAR_HUBS])
    stays_whole(lab, 20)


def homes_and_clouds(lab):
    """h1 and h2 are the hubs. h3 and h4 share a home, and h5 has h4's address in another. h7 is spare."""
    mapped, public, first, second, twin, forgetful, spare = lab.hosts
    mapped.enter(lab.net.cloud("10.0.0.", "198.51.100."), 1)
    mapped.allow_hairpin()
    public.enter(lab.net.routed("192.0.2."), 2)
    first.enter(lab.net.home(HOME), 3)
    second.enter(first.site, 4)
    twin.enter(lab.net.home(HOME, has_random_ports=True), 4)
    forgetful.enter(lab.net.home("192.168.2.", has_random_ports=True, timeout_s=SHORT_TIMEOUT_S), 6)
    spare.enter(twin.site, 7)
    zones = {**dict.fromkeys(lab.hosts, "home"), mapped: "east", public: "west"}
    for host, zone in zones.items():
        host.settings += (f"answers.private-zones={zone}",)
    form(lab, lab.hosts[:-1], [mapped, public], ["198.51.100.1", public.seed()], zones)


def one_hub_and_ipv6(lab):
    """h1 is the hub, with both families. The homes have IPv6, both families, and IPv4."""
    hub, first, second, dual, ipv4 = lab.hosts
    hub.enter(lab.net.routed("192.0.2.", "2001:db8:1::"), 1)
    first.enter(lab.net.home(HOME_6, has_random_ports=True), 2)
    second.enter(first.site, 3)
    dual.enter(lab.net.home(HOME, HOME_6), 3)
    ipv4.enter(lab.net.home(HOME, has_random_ports=True, timeout_s=SHORT_TIMEOUT_S), 5)
    form(lab, lab.hosts, [hub], [hub.seed("4"), hub.seed("6")])


def dual_stack_homes(lab):
    """Pings between these homes would open their IPv6 firewalls, although no application gets through."""
    hub, *laptops = lab.hosts
    hub.enter(lab.net.routed("192.0.2.", "2001:db8:1::"), 1)
    for laptop in laptops:
        laptop.enter(lab.net.home(HOME, f"2001:db8:{laptop.index}::"), laptop.index)
    form(lab, lab.hosts, [hub])


# ---- stories; h3 is a laptop in each network


def answers(lab):
    until(lambda: not any("pending" in host.command("members").stdout for host in lab.running()))
    wait_none(lambda: {host.name: named for host in lab.running()
                       if (named := host.named()) != reachable(lab, host)},
              "each host names exactly the instances that it can reach")


def hubs_know_their_role(lab):
    def is_own_seed(host):
        results = [seed["result"] for seed in host.kith("status")["seeds"]]
        return "self" in results or not results  # the host that ran kith init has no seeds

    wait_none(lambda: [host.name for host in lab.running() if is_own_seed(host) != host.is_public],
              "each hub, and no other host, finds itself among its seeds")


def public_address(lab):
    answer = lab.hosts[2].command("-p", "dns", "web.service", "A").stdout
    check("a laptop gets the public address of a hub that also has a private one",
          "198.51.100.1" in answer and "10.0.0.1" not in answer, answer)


def status(lab):
    def complaints():
        outputs = (host.command("status", "--all").stdout for host in (lab.running()[0], lab.hosts[2]))
        return "".join(text for text in outputs if not text.startswith(f"healthy: {count} of {count} "))

    count = len(lab.running())
    wait_none(complaints, "status --all finds all members healthy, from a hub and from a laptop")


def events_and_queries(lab):
    hosts = lab.running()
    with contextlib.ExitStack() as stack:
        for host in hosts:
            Path(host.state + ".events").write_text("")
            handler = host.spawn(KITH, "-s", host.socket, "handle", f"user=cat >>{host.state}.events",
                                 "query=echo pong", stdout=subprocess.DEVNULL,
                                 stderr=stack.enter_context(open(host.state + ".handle", "wb")))
            stack.callback(handler.wait)
            stack.callback(handler.terminate)
        until(lambda: all(Path(h.state + ".handle").read_text().count("listening") == 2 for h in hosts))
        for sender in hosts[0], lab.hosts[2]:
            sender.command("event", "hello", sender.name)
            wait_none(lambda: [h.name for h in hosts
                               if sender.name not in Path(h.state + ".events").read_text()],
                      f"an event of {sender.name} reaches all")
            done = sender.command("-p", "query", "ping")
            check("and all answer its query", done.stdout.count("pong") == len(hosts),
                  done.stdout + done.stderr)


def renewal(lab):
    lab.hosts[2].succeeds("a laptop renews every certificate",
                          "renew", "--all", "--days", "3650", "-a", lab.authority)


def key_rotation(lab):
    def keys():
        return {host.command("-p", "key", "list", "--state", host.state).stdout.split()[0]
                for host in lab.running()}

    before = keys()
    lab.hosts[2].succeeds("a laptop rotates the cluster key", "key", "rotate", "-a", lab.authority)
    check("and all members have the new key", len(keys()) == 1 and keys() != before, (before, keys()))


def revocation(lab):
    *others, victim = lab.running()
    lab.hosts[2].succeeds("a laptop revokes a distant one", "revoke", victim.name, "-a", lab.authority)
    wait_for(lambda: victim.process.poll() is not None, BOUND_S, "the revoked daemon stops")
    victim.end()
    lab.members = others
    lab.wait_all(BOUND_S, "and no host lists it as alive")


def embedded_member(lab):
    def picks():
        lines = re.findall(r"^picks(.*)\n", Path(agent.log).read_text(), re.M)
        return [set(line.split()) for line in lines]

    if not Path(BUILD, ".libs/libkith.so").exists():
        skip("an embedded member", "by design: no shared library was built")
        return
    agent = lab.hosts[-1]
    expected = reachable(lab, agent) | {agent.name}
    agent.launch(build(lab, "tests/support/nat_member.c"), agent.state)
    lab.wait_seen(agent, "alive", BOUND_S, "an embedded member joins from behind NAT")
    wait_for(lambda: picks()[-1:] == [expected], BOUND_S, "it picks the hubs and its own home")
    wait_none(lambda: [h.name for h in lab.running()
                       if (agent.name in h.named()) != (h.site is agent.site)],
              "only its own home finds its service")
    key_rotation(lab)
    check_none("it never picked an instance in another home", set().union(*picks()) - expected)
    check_none("no member was declared failed so far", failures(lab))
    agent.disconnect()
    agent.kill()
    lab.wait_seen(agent, "failed", BOUND_S, "all notice its death")
    lab.hosts[2].succeeds("a laptop has it forgotten", "forget", agent.name, "--everywhere")


def laptop_moves(lab):
    laptop = lab.hosts[2]
    with no_failure(lab):
        laptop.enter(lab.hosts[5].site, 33)
        answers(lab)
        status(lab)


def hub_restarts(lab):
    with no_failure(lab):
        lab.hosts[0].stop()
        lab.hosts[0].start()
        status(lab)
        answers(lab)


def only_hub_crashes(lab):
    hub, *laptops = lab.running()
    with no_failure(lab, hub):
        hub.kill()
        wait_none(lambda: [h.name for h in laptops
                           if not h.command("status").stdout.startswith("isolated")],
                  "without the hub, each laptop reports that it is isolated")
        answers(lab)
        hub.start()
        lab.wait_all(BOUND_S, "all find the hub again")
        answers(lab)
        status(lab)
