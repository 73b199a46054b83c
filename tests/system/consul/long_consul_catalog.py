#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Sends the same generated catalog/register and catalog/deregister to Consul and to kithd.

Writes go to h1, whose kithd also crashes, and both hosts are read after each write. kithd lists
such a service under h1 with the id @NODE:ID, so the test compares what a client takes from an
instance. LAB_SEED selects the requests, and EPISODES their number.
"""

import collections
import json
import os
import random
import shutil
import subprocess

import harness  # noqa: F401
from consul_pair import CONSUL_PORT, KITH_PORT, ask, start_consul
from lab import BOUND_S, KITH, becomes_true, check, run, say, scene, skip, wait_for

EPISODES = int(os.environ.get("EPISODES", "20"))
WRITES = 20  # of an episode
STATES = ["passing", "warning", "critical"]
CHECK_IDS = ["ping", "PING", "disk", "service:a"]
SEEN = collections.Counter()


class Difference(Exception):
    pass


class Episode:
    """Two nodes with up to three instances each. Each episode has new names."""

    def __init__(self, rng, number):
        self.rng = rng
        self.nodes = [f"far-{number}", f"far-{number}.example.org"]
        self.names = [f"web-{number}", f"db-{number}"]
        self.instances = {self.names[0]: self.names[0], "web:b": self.names[0], "db": self.names[1]}

    def maybe(self, **fields):
        return {key: value for key, value in fields.items() if self.rng.random() < .6}

    def address(self):
        return self.rng.choice(["192.0.2.7", "192.0.2.7", "2001:db8::7", "db.example.org"])

    def service(self, sid):
        rng = self.rng
        return {"Service": self.instances[sid], "ID": "" if sid in self.names else sid, **self.maybe(
            Port=rng.choice([0, 80, 65535]), Address=rng.choice(["", self.address()]),
            Tags=rng.choice([None, ["v1"], ["v2", "a b"]]), Meta=self.maybe(env="prod"),
            Weights={"Passing": rng.randint(0, 2), "Warning": rng.randint(0, 2)})}

    def check(self, node, sid):
        rng = self.rng
        return {rng.choice(["CheckID", "CheckID", "Name"]): rng.choice(CHECK_IDS),
                "ServiceID": rng.choice(["", sid, sid, sid, rng.choice(list(self.instances))]),
                **rng.choice([{}, {"Status": ""}, *({"Status": state} for state in STATES * 2)]),
                **self.maybe(Node=node if rng.random() < .9 else "near", Output="seen")}

    def register(self, node, sid):
        rng = self.rng
        body = {"Node": node, "Address": self.address(), **self.maybe(Datacenter="lab"),
                "Service": self.service(sid) if rng.random() < .75 else None,
                "Check": self.check(node, sid) if rng.random() < .4 else None,
                "Checks": [self.check(node, sid) for _ in range(rng.choice([0, 0, 1, 2]))]}
        if rng.random() < .2:
            body["SkipNodeUpdate"] = True
        if rng.random() < .1:
            body.update(rng.choice([{"Node": ""}, {"Address": "", "SkipNodeUpdate": False},
                                    {"Datacenter": "none"}, {"Checks": {"Status": 1}}]))
        return "register", body

    def write(self):
        rng = self.rng
        node, sid = rng.choice(self.nodes), rng.choice(list(self.instances))
        if rng.random() < .7:
            return self.register(node, sid)
        cid = rng.choice(CHECK_IDS)
        return "deregister", {"Node": rng.choice([node, node, node.upper()]), **rng.choice([
            {"ServiceID": sid}, {"ServiceID": sid, "CheckID": cid}, {"CheckID": cid},
            {"ServiceID": "", "CheckID": cid}, {"ServiceID": "none"}, {}, {"Node": ""}])}


def instances(host, port, names):
    """Returns {"@NODE:ID": what a client takes from the instance}."""
    found = {}
    for name in names:
        for query in "", "?passing":
            for entry in ask(host, port, "GET", f"/v1/health/service/{name}{query}").body:
                node, service = entry["Node"], entry["Service"]
                key = service["ID"] if port == KITH_PORT else f"@{node['Node']}:{service['ID']}"
                found[key] = {
                    "name": service["Service"], "address": service["Address"] or node["Address"],
                    "port": service["Port"], "tags": service["Tags"] or [], "meta": service["Meta"] or {},
                    "weights": service["Weights"], "passes": bool(query),
                    "health": max((row["Status"] for row in entry["Checks"]), key=STATES.index,
                                  default="passing")}
    return found


def put(host, port, route, body):
    return ask(host, port, "PUT", "/v1/catalog/" + route, body)


def has_node(listed, node):
    return any(key.startswith(f"@{node}:") for key in listed)


def write(lab, episode, route, body, listed):
    """Returns Consul's instances afterwards. The exceptions are "External nodes" in kith-consul(7)."""
    writer, peer = lab.hosts
    own = body
    key = f"@{body['Node']}:{body.get('ServiceID')}"
    if key in listed:
        refusal = put(peer, KITH_PORT, route, body)
        if refusal.status != 400 or f"through {writer.name}" not in refusal.body:
            raise Difference(f"{peer.name} cannot remove the service, and answers {refusal}")
        if episode.rng.random() < .5:
            own = {**body, "Node": writer.name, "ServiceID": key}
            SEEN["removals by the listed id"] += 1
    kith = put(writer, KITH_PORT, route, own)
    if kith.status == 400 and "Missing service name" in kith.body and body["Service"] is None \
            and not has_node(listed, body["Node"]):
        SEEN["nodes without a service"] += 1
        return listed
    consul = put(writer, CONSUL_PORT, route, body)
    SEEN[f"{route} {consul.status}"] += 1
    if consul.status != kith.status or (consul.status == 200 and consul.body != kith.body):
        raise Difference(f"Consul: {consul}\nkithd: {kith}")
    listed = instances(writer, CONSUL_PORT, episode.names)
    for node in episode.nodes:
        if not has_node(listed, node):
            put(writer, CONSUL_PORT, "deregister", {"Node": node})
    return listed


def play(lab, episode, log):
    listed, crash_at = {}, episode.rng.randrange(4 * WRITES)
    for step in range(WRITES):
        log.append(episode.write())
        listed = write(lab, episode, *log[-1], listed)
        if step == crash_at:
            SEEN["crashes"] += 1
            lab.hosts[0].kill()
            assert lab.recover()
        for host in lab.hosts:
            if becomes_true(lambda h=host: instances(h, KITH_PORT, episode.names) == listed,
                            BOUND_S) is None:
                raise Difference(f"Consul: {listed}\n"
                                 f"{host.name}: {instances(host, KITH_PORT, episode.names)}")


def allow_external(lab, host):
    subprocess.run([KITH, "--socket", host.socket, "renew", host.name, "--external",
                    "--authority", lab.authority], check=True, capture_output=True)


def node_on_two_hosts(lab):
    first, second = lab.hosts

    def register(host, name, address="192.0.2.7"):
        service = {"Service": name, "Port": 80, "Meta": {"kith-external": "true"}}
        return put(host, KITH_PORT, "register", {"Node": "twin", "Address": address, "Service": service})

    def wait_for_count(name, count):
        path = f"/v1/catalog/service/{name}"
        wait_for(lambda: all(len(ask(h, KITH_PORT, "GET", path).body) == count for h in lab.hosts),
                 BOUND_S, f"both hosts list {name} {count} times")

    for host in lab.hosts:
        allow_external(lab, host)
    register(first, "twin-db")
    wait_for_count("twin-db", 1)
    answers = [register(second, "twin-web", "192.0.2.8"), register(second, "twin-web"),
               put(second, KITH_PORT, "deregister", {"Node": "twin"})]
    check("a request that must change another host's service is refused",
          [a.status for a in answers] == [400, 200, 400], str(answers))
    wait_for_count("twin-web", 1)
    copy = register(second, "twin-db")
    check("a second host registers a copy", copy.status == 200, str(copy))
    second.kill()
    assert lab.recover()
    put(second, KITH_PORT, "deregister", {"Node": "twin", "ServiceID": "twin-web"})
    wait_for_count("twin-web", 0)
    answers = [put(host, KITH_PORT, "deregister", {"Node": "twin"}) for host in (second, first)]
    check("each host removes its copy", [a.status for a in answers] == [200, 200], str(answers))
    wait_for_count("twin-db", 0)


def same_catalogue(lab):
    if shutil.which("consul") is None:
        skip("kithd's catalogue changes as Consul's", "consul is not on the PATH (conda-forge: consul)")
        return
    writer = lab.hosts[0]
    allow_external(lab, writer)
    agent = start_consul(writer, writer)
    try:
        wait_for(lambda: ask(writer, CONSUL_PORT, "GET", "/v1/status/leader").body, BOUND_S,
                 "Consul has a leader")
        for number in range(EPISODES):
            log, why = [], ""
            try:
                play(lab, Episode(random.Random(f"{lab.seed}.{number}"), number), log)
            except Difference as difference:
                why = "".join(f"PUT {route} {json.dumps(body)}\n" for route, body in log) + str(difference)
            check(f"episode {number}: kithd's catalogue changes as Consul's", not why, why)
        say(", ".join(f"{what}: {count}" for what, count in sorted(SEEN.items())))
    finally:
        agent.kill()
        agent.wait()


run(scene([node_on_two_hosts, same_catalogue], hosts=2, families="4",
          conf=f"[http]\nlisten = 127.0.0.1:{KITH_PORT}\nlocal-changes = yes\n"))
