#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Sends the same generated requests to Consul and to kithd, and compares their answers.

Both run on h1 and h2. Writes go to h1, and both hosts are read after each write. The differences
that consul_differences.py explains must stand in kith-consul(7); any other fails the test.
LAB_SEED selects the requests, and EPISODES their number.
"""

import collections
import copy
import difflib
import json
import os
import random
import shutil
import subprocess
from urllib.parse import quote, unquote

import harness  # noqa: F401
from consul_differences import LISTED, MAINTENANCE, expected, normalised
from consul_pair import CONSUL_PORT, KITH_CONF, KITH_PORT, PAGE, ask, start_consul
from consul_steps import FOREIGN, SECOND_INTERFACE, Episode
from lab import BOUND_S, KITH, becomes_true, check, run, say, scene, skip, wait_for

EPISODES = int(os.environ.get("EPISODES", "20"))
WRITES = 15  # of an episode
SETTLE_S = int(os.environ.get("SETTLE_S", "90"))  # kith may hold back better health for a minute

Agent = collections.namedtuple("Agent", "services checks")


class Difference(Exception):
    pass


def diff(path, wanted, got):
    lines = (json.dumps(value, indent=1, sort_keys=True).splitlines() for value in (wanted, got))
    return "\n".join(difflib.unified_diff(*lines, f"Consul {path}", f"kithd {path}", lineterm="", n=6))


def is_listed_status(path, consul, kith):
    """Consul 1.7 answers an unknown id, and some invalid bodies, otherwise than 1.12."""
    is_listed = consul != kith and (consul, kith) in (
        [(200, 404), (500, 404)] if "/none" in path else [(500, 400)])
    LISTED["Errors"] += is_listed
    return is_listed


class Pair:
    def __init__(self, lab):
        self.lab, self.writer, self.is_external = lab, lab.hosts[0], False
        self.writes = self.reads = self.wakes = 0

    def consul(self, path, host=None):
        return ask(host or self.writer, CONSUL_PORT, "GET", "/v1/" + path)

    def kith(self, path, host=None):
        return ask(host or self.writer, KITH_PORT, "GET", "/v1/" + path)

    def agent(self):
        """Returns the state of Consul's agent, once its catalogue has that too."""
        def is_synced():
            rows = self.consul(f"health/node/{self.writer.name}").body
            return ({row["CheckID"]: (row["Status"], row["Output"]) for row in rows
                     if row["CheckID"] != "serfHealth"} ==
                    {cid: (row["Status"], row["Output"])
                     for cid, row in self.consul("agent/checks").body.items()})

        if becomes_true(is_synced, BOUND_S) is None:
            raise Difference("Consul's catalogue does not follow its agent")
        return Agent(self.consul("agent/services").body, self.consul("agent/checks").body)

    def write(self, path, body, agent):
        kith = ask(self.writer, KITH_PORT, "PUT", "/v1/agent/" + path, body)
        self.writes += 1
        if FOREIGN in ((body or {}).get("Address"), (body or {}).get("address")) and not self.is_external:
            LISTED["Addresses"] += 1
            if kith.status != 403 or f"kith renew {self.writer.name} " not in kith.body:
                raise Difference(f"a foreign address gets {kith}")
            return
        self.follow_kinds(agent)
        consul = ask(self.writer, CONSUL_PORT, "PUT", "/v1/agent/" + path, body)
        if consul.status != kith.status and not is_listed_status(path, consul.status, kith.status):
            raise Difference(f"Consul: {consul}\nkithd: {kith}")
        self.follow_drains(path, agent)
        if path.endswith("enable=false"):
            self.repeat_reports(agent)

    def repeat_reports(self, before):
        """Sends kithd the reports that the end of a drain has discarded."""
        for cid, row in self.kith("agent/checks").body.items():
            old = before.checks[cid]
            is_unreported = row["Type"] == "ttl" and row["Output"] == "not checked yet"
            if is_unreported and row["Status"] != old["Status"]:
                LISTED["Maintenance"] += 1
                ask(self.writer, KITH_PORT, "PUT", "/v1/agent/check/update/" + quote(cid),
                    {"Status": old["Status"], "Output": old["Output"]})

    def follow_kinds(self, before):
        """Makes Consul forget the status of a check that is about to change its kind."""
        for cid, row in self.kith("agent/checks").body.items():
            if before.checks.get(cid, row)["Type"] != row["Type"]:
                LISTED["Status"] += 1
                ask(self.writer, CONSUL_PORT, "PUT", "/v1/agent/check/deregister/" + quote(cid))

    def follow_drains(self, path, before):
        """Makes Consul keep a drain and take a new reason, as kithd does."""
        target, _, query = path.partition("?")
        sid = unquote(target.split("/")[-1])
        drain = "_node_maintenance" if target == "maintenance" else MAINTENANCE + sid
        again = []
        if query.startswith("enable=true") and drain in before.checks:
            again = [f"{target}?enable=false", path]
        elif "replace-existing-checks" in path:
            now = self.consul("agent/checks").body
            again = [f"service/maintenance/{row['ServiceID']}?enable=true&reason=" +
                     ("new+disk" if row["Notes"] == "new disk" else "")
                     for cid, row in before.checks.items()
                     if cid.startswith(MAINTENANCE) and cid not in now]
        for step in again:
            LISTED["Maintenance"] += 1
            ask(self.writer, CONSUL_PORT, "PUT", "/v1/agent/" + step)

    def compare(self, path, host, agent):
        consul = self.consul(path, host)
        has_index = consul.index is not None and consul.status < 500
        wanted = [consul.status, has_index, expected(
            consul.body, path, self.writer, copy.deepcopy(agent), host is self.writer, self.is_external)]
        got = []

        def is_same():
            kith = self.kith(path, host)
            got[:] = [kith.status, has_index and kith.index is not None, normalised(kith.body, path)]
            return got == wanted

        self.reads += 1
        if becomes_true(is_same, SETTLE_S) is None:
            raise Difference(diff(f"{path} at {host.name}", wanted, got))
        return wanted

    def observe(self, episode, agent):
        """Compares all reads. Returns {(host, watch): (Consul's index, kithd's index, the answer)}."""
        for path in episode.agent_reads():
            self.compare(path, self.writer, agent)
        paths = episode.reads()
        answers = {(host, path): self.compare(path, host, agent)
                   for host in self.lab.hosts for path in paths}
        return {(host, path): (self.consul(path, host).index, self.kith(path, host).index,
                               answers[host, path])
                for host in self.lab.hosts for path in episode.watches()}

    def compare_wakes(self, before, after, changes_service):
        for (host, path), (consul_index, kith_index, answer) in before.items():
            if after[host, path][0] == consul_index:
                continue
            if answer == after[host, path][2] and not (path == "catalog/services" and changes_service):
                LISTED["Watches"] += after[host, path][1] == kith_index
                continue
            self.wakes += 1
            if self.kith(f"{path}?index={kith_index}&wait=1s", host).index == kith_index:
                raise Difference(f"Consul wakes a watch of {path} at {host.name}, and kithd does not")

    def published(self):
        node = self.consul(f"catalog/node/{self.writer.name}").body
        return expected(node, "catalog/node", self.writer, None, True, self.is_external)

    def play(self, episode, log):
        agent = self.agent()
        seen = self.observe(episode, agent)
        for _ in range(WRITES):
            services = self.published()
            log.append(episode.write(*agent))
            self.write(*log[-1], agent)
            agent = self.agent()
            before, seen = seen, self.observe(episode, agent)
            self.compare_wakes(before, seen, services != self.published())

    def clear(self, episode):
        for path in [*(f"service/deregister/{sid}" for sid in episode.instances),
                     f"check/deregister/{episode.host_check}", "maintenance?enable=false"]:
            for port in CONSUL_PORT, KITH_PORT:
                ask(self.writer, port, "PUT", "/v1/agent/" + path)

    def allow_external(self):
        subprocess.run([KITH, "--socket", self.writer.socket, "renew", self.writer.name, "--external",
                        "--authority", self.lab.authority], check=True, capture_output=True)
        self.is_external = True


def compare_all(lab):
    pair = Pair(lab)

    def is_ready(host):
        nodes = pair.consul("catalog/nodes", host)
        return nodes.status == 200 and sum(bool(node["TaggedAddresses"]) for node in nodes.body) == 2

    if wait_for(lambda: all(map(is_ready, lab.hosts)), 2 * BOUND_S, "Consul has two nodes") is None:
        return
    for number in range(EPISODES):
        if number == EPISODES // 2:
            pair.allow_external()
        episode, log, why = Episode(random.Random(f"{lab.seed}.{number}"), pair.writer, number), [], ""
        try:
            pair.play(episode, log)
        except Difference as difference:
            why = "".join(f"PUT {path} {json.dumps(body)}\n" for path, body in log) + str(difference)
        check(f"episode {number}: kithd answers as Consul does", not why, why)
        pair.clear(episode)
    say(f"{pair.writes} writes, {pair.reads} reads, {pair.wakes} woken watches")
    differences = PAGE.read_text().split(".Ss Differences from Consul")[1].split("\n.El\n")[0]
    for entry, count in sorted(LISTED.items()):
        check(f"kith-consul(7) lists the difference {entry}, seen {count} times",
              any(f"\n{macro} {entry}\n" in differences for macro in (".It", ".Sx")))


def same_requests(lab):
    if shutil.which("consul") is None:
        skip("kithd answers as Consul does", "consul is not on the PATH (conda-forge: consul)")
        return
    say(lab.hosts[0].run("consul", "version").splitlines()[0])
    lab.hosts[0].run("ip", "addr", "add", f"{SECOND_INTERFACE}/24", "dev", "kith0")
    agents = [start_consul(host, lab.hosts[0]) for host in lab.hosts]
    try:
        compare_all(lab)
    finally:
        for agent in agents:
            agent.kill()
            agent.wait()


run(scene([same_requests], hosts=2, families="4", conf=KITH_CONF))
