#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Runs the example commands of every manual page and of the README against real daemons.

Each page gets new hosts. Its commands run in order, as root, on the host that the prompt names or
else on web-1. A command that is quoted in a sentence runs alone on a new host.

A new example needs no change here if it exits with 0 in a cluster of one host.
If the page shows its output, the real output must have the same headings and keys.
The tables below hold the exceptions; their patterns match the start of a command.

LAB_PAGE=kith-dns.7 in the environment selects one page.
"""

import functools
import os
import re
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from shutil import which

import harness  # noqa: F401
import examples
import terminal
from lab import BOUND_S, CRIES, KITHD, becomes_true, check, run, scene, skip

SOURCE = Path(os.environ.get("top_srcdir", Path(__file__).resolve().parents[3]))
# contrib/check.d/deb-operate.sh runs kith-operations(7), on hosts with packages and systemd,
# and case_deploy.py runs that page's releases behind proxies.
# case_networks_page.py runs kith-networks(7), behind NAT and firewalls.
ELSEWHERE = "kith-operations.7", "kith-networks.7"
PAGES = [SOURCE / "README.md", SOURCE / "tests/bench/RESULTS.md",
         *(page for page in sorted(SOURCE.glob("man/*.[1-8]")) if page.name not in ELSEWHERE)]
DEFAULT_HOST = "web-1"
# The seeds as printed; each replay has its own.
SEEDS = {"a": "10.77.0.2", "b": "10.77.0.3", "web-1": "192.0.2.1", "web-2": "192.0.2.2"}
PAGES_AT_ONCE = 6  # a page mostly waits for timers

# A step is a pair of a host and a command. Steps create the state that a page assumes.
CLUSTER = [("web-1", "kith init prod --zone a && systemctl start kithd")]
ADMIN = [("admin", "mv ../web-1/prod.* .")]
VIA = [("admin", "export KITH_VIA=root@web-1")]
RENEWER = [("web-1", "kith authority renewer web-1 | kith renew --install -")]
POOL = [("web-1", "kith authority pool app && kith renew --install app.pool"),
        ("web-1", "kith ticket -a app.pool | ssh root@app-1 kith join -"),
        ("app-1", "systemctl start kithd && kith wait ready")]
AGENT = [("web-1", "kith init prod && kith admit app >FILE")]
WEB = [("web-1", "kith register web:8080 --tag v2")]
WEB_2 = [("web-1", "kith register web:8081 --id second")]
WEBD = [("web-1", "touch health; printf '#!/bin/sh\\nexec python3 -m http.server -b :: 8080' >webd;"
                  "chmod +x webd")]
CRASH = [("db-3", "systemctl kill -s KILL kithd"), ("web-1", "kith wait 'member db-3 failed'")]
RECOVER = [("db-3", "systemctl start kithd"), ("web-1", "kith wait 'member db-3 alive'")]


def member(name, zone):
    return [("web-1", f"kith admit {name} --zone {zone} | ssh root@{name} kith join -"),
            (name, "printf '[node]\\ntag = role=db\\n' >/etc/kith/kith.conf && systemctl start kithd"),
            ("web-1", f"kith wait 'member {name} alive'")]


def until(command):
    return [("web-1", f"until {command}; do sleep 0.1; done")]


# The state at the top of a page; the default is CLUSTER.
SETUP = {
    "README.md": CLUSTER + member("web-3", "b") + WEB
    + [("web-3", "systemctl kill -s KILL kithd"), ("web-1", "kith wait 'member web-3 failed'")],
    "RESULTS.md": [],
    "kith-admission.7": CLUSTER + ADMIN,
    "kith-api.7": [("web-1", "printf '[http]\\nlisten = 127.0.0.1\\n' >/etc/kith/kith.conf")] + CLUSTER,
    "kith-delegation.7": CLUSTER + member("db-1", "b") + ADMIN + VIA,
    "kith-dns.7": CLUSTER + WEB,
    "kith-experiments.7": [],
    "kith-failover.7": [("web-1", "printf '[failover.payments]\\ntry = pay\\n' >/etc/kith/kith.conf")]
    + CLUSTER + ADMIN + VIA,
    "kith-filter.7": CLUSTER + member("db-3", "a") + WEB + WEB_2,
    "kith-intro.7": CLUSTER + member("db-1", "b") + WEBD + [("web-1", "./webd &")],
    "kith-peers.7": CLUSTER + [("web-1", "kith register api:8081 --check-ttl 1h")],
    "kith-quickstart.7": [],
    "kith-recovery.7": CLUSTER + member("web-2", "a") + member("db-2", "b") + RENEWER + POOL + ADMIN,
    "kith-scenario.5": [],
    "kith-serf.7": [],
    "kith-sim.1": [],
    "kith-troubleshooting.7": CLUSTER + member("db-1", "b") + member("db-3", "b") + WEB + CRASH,
    "kith.1": CLUSTER + member("db-1", "b") + member("db-3", "b") + WEBD + WEB_2,
    "kithd.8": [],
}
# The state for a command that is quoted in a sentence; the default is CLUSTER.
QUOTED_SETUP = {
    "kith init": [],
    "kithd |systemctl ": [("web-1", "kith init prod")],
    "kith join FILE --state": AGENT,
    "kith key add FILE --state": AGENT + [("web-1", "kith join FILE --state DIR && kith key new >FILE")],
    "kith services": CLUSTER + WEB,
    "kith renew --auto": CLUSTER + RENEWER,
}
# Events in the middle of a page.
BEFORE = {
    "kith check$": [("web-1", "kith register backup --check-ttl 2h")],
    "kith dns -v web": [("web-1", "kith register web:8080 && kith wait 'service web>=1'")],
    "kith members zone=b state=failed": until("kith rtt db-1 db-3") + CRASH,
    "kith watch members tag:role=db": RECOVER,
    "kith register ssh": [("b", "python3 -m http.server -b :: 22 &"),
                          ("b", "until : </dev/tcp/127.0.0.1/22; do sleep 0.1; done")],
    "kith services ssh": [("a", "kith wait 'service ssh>=1'")],
    "kith dns web.service$": [("a", "kith wait 'service web>=1'")],
    "kith promote redis": [
        ("web-1", "printf '[service.redis]\\ncheck.tag.primary = true\\n'"
                  " >>/etc/kith/kith.conf && kith reload"),
        ("web-1", "kith wait 'service redis>=1 where tag=primary'")],
    "kith query kernel": until("kith query kernel"),
}
# Commands that a page shows for web-1, and tells the reader to repeat for these hosts.
REPEAT = {
    "ssh root@web-1 .*conf.d/both.conf": ["web-2", "app-1"],
    "kith admit web-1 .*--reissue": ["web-2"],
}
SKIP = {
    "sh contrib/quickstart": "installs packages",
    "tar xzf .*kith/install": "contrib/check.d/archive.sh runs it on fresh hosts",
    "sh contrib/dist/|apt |autoreconf |.*(kithd?@|kithd.socket|command-checks)":
        "contrib/check.d/deb-*.sh and from-git.sh run these on fresh hosts",
    ".*(docker|podman)( |$)|systemctl enable .*(kith-containers|kithd-bridges)": "needs a container engine",
    "systemctl enable --now kith-proxy": "contrib/check.d/compose.sh runs it",
    "systemctl edit ": "opens an editor",
    "conntrack ": "needs a NAT; case_dead_flows.py runs it",
    r"(\w+=\S+ )*sh contrib/check|make check": "runs this test",
    "sh contrib/compare-consul": "needs Consul and about half an hour",
    "sh contrib/compare-nebula": "needs Nebula and 12 minutes; contrib/check.d/tunnels.sh runs it briefly",
    "sh contrib/compare-rates": "needs Consul, dnsperf, wrk and about 3 minutes",
    "sh contrib/compare-serf": "needs Serf and about 40 minutes",
    ".*/serf2kith |cp -r kith-config": "needs Serf's files; tests/system/events/serf2kith.sh runs it",
    r"curl .*/v1/agent/services |healthy\(|diff <\(healthy|nft |ss -K|systemctl (dis|en)able --now consul"
    r"|kith register --file (agent.json|/etc/consul.d)|kith services web --on-change":
        "needs a Consul cluster; contrib/check.d/consul-move.sh runs it",
    "make ": "builds or installs programs",
    "cc (pair|follow).c":
        "tests/api/pair.sh and tests/system/services/client.sh compile and run these programs",
    "cc router.c": "tests/system/services/views.sh compiles and runs this program",
    "cc -o member ": "tests/api/examples.sh compiles and runs this program",
    "python3 ../tests/bench/compare_events": "needs Serf and about 5 minutes",
    "kith-sim run .*/tests/scenario/": "tests/sim/scenarios.sh runs it",
    "tests/unit/": "make check runs it",
    r"(\w+=\S+ )*((python3|sh) ../)?tests/bench/": "make check does not build benchmarks",
    "resolvectl |ip .* kith0": "part of a recipe that needs systemd-resolved",
    r"kith key passphrase \S+$": "prompts on a terminal",
    "getent ": "needs libnss_kith in nsswitch.conf",
    "serf |consul-template |ssh -L": "needs a third-party client or server",
}
STATUS = {"kith ping db-3": 1, "kith members state=failed$": 1}
PAGE_STATUS = {("kith-troubleshooting.7", "kith status"): 1}
# Commands that run until interrupted. They pass once they print their OUTPUT.
ENDLESS = ("kith services --all .*--on-change|kith watch|kith run|kith stats.*--every|kithd --dev"
           "|python3 <<|curl -N ")
# Commands that wait for the effect of the next command, which the reader types on another host.
WAITS_FOR_NEXT = "kith wait 'member b failed'"
OUTPUT = {
    "kith members$": r"\A.*\nalive +a .*\nalive +b .*\n(?!alive)",
    "kith status --json . jq .*self": r"\Aa\n[0-9.]+:5484\n\Z",
    ".*kith why (b|db-3|web-3)": "refused",
    "kith ping db-3": "refused",
    "kith services api": "ejected .*:8081",
    "curl .*/report/": '"reported"',
    "curl .*/failover/": '"entry":"pay"',
    "kith watch members": "db-3 +failed",
    "kith services --all .*--on-change": "api is critical on web-1",
    "kith pick --of web": ":8080",
    "kith run": "Serving HTTP",
    "kith stats drops": "replay",
    "kithd --dev": "(?s)(?=.*node.started).*production",
    r"dig .*\+short \S+$": r"\A[0-9.]+\n\Z",
    "dig .* SRV": r"\A1 1 808[01] web-1.node.kith.internal.\n\Z",
    "kith services --all$": r"critical +api .*\npassing +backup .*\ndrained +web .*new disk",
    r"curl .*services\?|kith services web --json|python3 <<": "8080",
    "curl .*/metrics": "kith_members",
    "curl -N ": '"session":"active"',
}
# Options that are appended to long simulations; the last value of an option wins.
SMALL = {
    "kith-sim swarm": "--count 1 --hosts 4 --seconds 5",
    "kith-sim scorecard": "--list",
    "kith-sim experiment autoscale": "--hosts 3 --hours 1",
    "kith-sim experiment availability": "--hosts 12 --day 20m",
    "kith-sim experiment insiders": "--hosts 8 --runs 1 --insiders 1 --length 10s --way suspect",
    "kith-sim experiment laptops": "--hosts 60 --runs 1",
    "kith-sim experiment lifeguard": "--hosts 8 --runs 1 --blocked 1 --length 10s",
    "kith-sim experiment scale": "--hosts 24 --runs 1 --length 10s",
    "kith-sim experiment storm": "--hosts 24 --runs 1 --rate 10",
    "kith-sim experiment (churn|flipflop|lossy|partial|regions)": "--hosts 24 --runs 1 --length 30s",
    "kith-sim experiment .*--clear": "--hosts 24 --runs 1",
}


def look_up(table, command, default=None):
    return next((value for pattern, value in table.items() if re.match(pattern, command, re.S)), default)


def summary(command):
    """Returns one line without '#', for a TAP description."""
    return " ".join(re.split(r" #|\n", command.replace("\\\n", ""))[0].split())


class Replay:
    """Runs commands on hosts of their own. Collects the results, since replays run in parallel."""

    def __init__(self, title, setup, commands, labels):
        self.title, self.setup, self.labels = title, setup, labels
        self.commands = [(host or DEFAULT_HOST, command) for host, command in commands]
        self.names = sorted({name for host, command in setup + self.commands if not look_up(SKIP, command)
                             for name in (host, *re.findall(r"root@([a-z0-9-]+)", command))})
        self.shells, self.results = {}, []

    def report(self, function, claim, *details):
        self.results.append(functools.partial(function, f"{self.title}: {claim}", *details))

    def prepare(self, steps):
        for host, command in steps:
            status, output = self.shells[host].run(command)
            if status != 0:
                raise RuntimeError(f"{host}: '{command}' exited with {status}\n{output.read_text()}")

    def execute(self, host, command):
        status, output = self.shells[host].run(command)
        text, expected = output.read_text(), look_up(OUTPUT, command, "")
        expected_status = PAGE_STATUS.get((self.title, command), look_up(STATUS, command, 0))
        passed = status == expected_status and re.search(expected, text)
        self.report(check, summary(command), passed, f"exit status {status}, expected /{expected}/\n{text}")
        self.compare(command, text)

    def compare(self, command, text):
        if shown := self.labels.get(command):
            missing = examples.missing(shown, text)
            self.report(check, f"{summary(command)} prints what the page shows", not missing,
                        f"missing: {missing}\n{text}")

    def follow(self, host, command):
        _, output = self.shells[host].run(f'{{ {command}\necho "ended early: $?"; }} &')
        expected = look_up(OUTPUT, command)
        if expected is None:
            raise RuntimeError(f"'{command}' never ends: add its expected output to OUTPUT")

        def printed():
            # Repeated, because the watch may subscribe after the first crash.
            if command.startswith("kith watch members"):
                self.prepare(CRASH + RECOVER)
            return re.search(f"{expected}|ended early", output.read_text())

        passed = becomes_true(printed, BOUND_S) is not None and "ended early" not in output.read_text()
        self.report(check, summary(command), passed, f"expected /{expected}/\n{output.read_text()}")
        self.compare(command, output.read_text())

    def example(self, host, command):
        missing = [name for name in ("curl", "dig", "jq") if name in command.split() and not which(name)]
        self.prepare(look_up(BEFORE, command, []))
        if missing:
            self.report(skip, summary(command), f"{missing[0]} is missing")
        elif reason := look_up(SKIP, command):
            self.report(skip, summary(command), f"by design: {reason}")
        elif small := look_up(SMALL, command):
            self.report(skip, summary(command), "by design: too slow at full size; a small run follows")
            # The small run overrides values unread, so start the printed command briefly too.
            # It has read them too if it finds the machine too small.
            self.prepare([(host, f"said=$(timeout 0.05 {command} 2>&1) || test $? = 124 || "
                                 '{ echo "$said"; echo "$said" | grep -q "GB of memory"; }')])
            self.execute(host, f"{command} {small}")
        elif re.match(ENDLESS, command):
            self.follow(host, command)
        else:
            self.execute(host, command)
            for name in look_up(REPEAT, command, []):
                self.execute(host, command.replace(DEFAULT_HOST, name))

    def run(self, hosts, place):
        if not self.commands:
            self.report(check, "has examples", False)
        terminal.install(place)
        try:
            for name, host in zip(self.names, hosts):
                self.shells[name] = terminal.Terminal(host, name, place)
                if name in SEEDS:
                    self.commands = [(at, text.replace(f"--seed {SEEDS[name]}", f"--seed={host.address()}"))
                                     for at, text in self.commands]
            self.prepare(self.setup)
            with ThreadPoolExecutor(1) as second_terminal:
                steps = iter(self.commands)
                for host, command in steps:
                    if re.match(WAITS_FOR_NEXT, command):
                        waiting = second_terminal.submit(self.example, host, command)
                        self.example(*next(steps))
                        waiting.result()
                    else:
                        self.example(host, command)
        except (OSError, RuntimeError) as error:
            self.report(check, "runs to its end", False, error)
        finally:
            terminal.close_all(self.shells.values())
        crashes = [line for shell in self.shells.values() for log in shell.home.glob("*.log")
                   for line in log.read_text().splitlines() if any(word in line for word in CRIES)]
        if crashes:
            self.report(check, "no assertion or sanitizer report", False, "\n".join(crashes))
        return self.results


def replays():
    for page in PAGES:
        # case_user.py runs the commands of laptop, as an ordinary user.
        commands = [(host, command) for host, command in examples.displayed(page) if host != "laptop"]
        if commands or page.name in SETUP:
            yield Replay(page.name, SETUP.get(page.name, CLUSTER), commands, examples.labels(page))
        for number, command in enumerate(examples.quoted(page), 1):
            setup = [] if look_up(SKIP, command) else look_up(QUOTED_SETUP, command, CLUSTER)
            yield Replay(f"{page.name}, quote {number}", setup, [("", command)], {})


def manual(lab):
    hosts = iter(lab.hosts)
    # libtool may relink kithd on its first run, which must not happen in parallel.
    next(hosts).run(KITHD, "--version")
    with ThreadPoolExecutor(PAGES_AT_ONCE) as pool:
        runs = [pool.submit(replay.run, [next(hosts) for _ in replay.names],
                            Path(lab.directory.name, str(i))) for i, replay in enumerate(REPLAYS)]
        for future in runs:
            for report in future.result():
                report()


REPLAYS = [replay for replay in replays() if replay.title.startswith(os.environ.get("LAB_PAGE", ""))]
REPLAYS.sort(key=lambda replay: -len(replay.commands))  # start the slowest first
if not REPLAYS:
    sys.exit("LAB_PAGE names no page with examples")
run(scene([manual], hosts=1 + sum(len(replay.names) for replay in REPLAYS), families="4", cluster=False))
