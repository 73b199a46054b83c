#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Calls every route of kith-consul(7) through Consul's Go package, against Consul and kithd.

CONSUL_CALLER names the program built from consul_caller.go. The test compares the values that the
package returns, less the differences that consul_differences.py explains.
"""

import collections
import copy
import json
import os
import re
import subprocess

import harness  # noqa: F401
from consul_differences import expected, normalised
from consul_pair import CONSUL_PORT, KITH_CONF, KITH_PORT, PAGE, TOKEN, ask, start_consul
from lab import BOUND_S, KITH, becomes_true, check, run, say, scene, wait_for

SECOND_NS = 10**9
REQUESTS = set()  # that kithd answered without an error

Agent = collections.namedtuple("Agent", "services checks")
Reply = collections.namedtuple("Reply", "Results Error Request")


class Caller:
    """The Go package on one host, as a client of one of the two programs."""

    def __init__(self, host, port):
        self.port = port
        self.process = host.spawn(os.environ["CONSUL_CALLER"], f"127.0.0.1:{port}", text=True,
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                  env={**os.environ, "CONSUL_HTTP_TOKEN": TOKEN})

    def begin(self, method, *args):
        print(json.dumps({"Method": method, "Args": args}), file=self.process.stdin, flush=True)

    def end(self):
        reply = Reply(**json.loads(self.process.stdout.readline()))
        if self.port == KITH_PORT and not reply.Error:
            REQUESTS.add(reply.Request)
        return reply

    def call(self, method, *args):
        self.begin(method, *args)
        return self.end()

    def get(self, method, *args):
        reply = self.call(method, *args)
        return reply.Error or reply.Results[0]


class Pair:
    def __init__(self, host):
        self.host = host
        self.both = self.consul, self.kith = Caller(host, CONSUL_PORT), Caller(host, KITH_PORT)

    def write(self, method, *args):
        errors = [caller.call(method, *args).Error for caller in self.both]
        check(f"{method} succeeds in both", not any(errors), errors)

    def refused(self, method, *args):
        errors = [caller.call(method, *args).Error for caller in self.both]
        check(f"{method} fails in both", all(errors), errors)

    def until_same(self, method, args, view):
        """view(caller, reply) returns the part to compare."""
        views = []

        def is_same():
            replies = [caller.call(method, *args) for caller in self.both]
            views[:] = [reply.Error or view(caller, reply) for caller, reply in zip(self.both, replies)]
            return views[0] == views[1] and not replies[0].Error

        check(f"{method}{json.dumps(args)} returns the same", becomes_true(is_same, BOUND_S) is not None,
              "Consul: {}\nkithd:  {}".format(*(json.dumps(value, sort_keys=True) for value in views)))

    def same(self, method, *args):
        def view(caller, reply):
            path = reply.Request.removeprefix("GET /v1/")
            body = reply.Results[1 if method.startswith("Agent.AgentHealth") else 0]
            if caller is self.kith or method == "Agent.Checks":  # its type lacks ServiceTags
                return normalised(body, path)
            agent = Agent(*(ask(self.host, CONSUL_PORT, "GET", "/v1/agent/" + part).body
                            for part in Agent._fields))
            try:
                return expected(body, path, self.host, copy.deepcopy(agent), True, True)
            except KeyError as missing:
                return f"the catalogue still has {missing}, which the agent has removed"

        self.until_same(method, args, view)

    def same_part(self, part, method, *args):
        self.until_same(method, args, lambda _, reply: part(reply.Results[0]))

    def gives(self, wanted, part, method, *args):
        """Claims a known value, so that two empty answers cannot pass."""
        for name, caller in ("Consul", self.consul), ("kithd", self.kith):
            def holds(caller=caller):
                reply = caller.call(method, *args)
                return not reply.Error and part(reply.Results[0]) == wanted

            check(f"{method}{json.dumps(args)} gives {wanted} in {name}",
                  becomes_true(holds, BOUND_S) is not None, caller.call(method, *args))


def ids(entries):
    return sorted(entry["Service"]["ID"] for entry in entries)


def read_all(pair):
    name = pair.host.name
    for call in [
            ("Agent.Services",), ("Agent.ServicesWithFilter", "v1 in Tags"), ("Agent.Service", "web-a"),
            ("Agent.Checks",), ("Agent.AgentHealthServiceByID", "web-a"),
            ("Agent.AgentHealthServiceByName", "web"), ("Catalog.Services",), ("Catalog.Node", name),
            ("Catalog.NodeServiceList", name), ("Catalog.Service", "web"),
            ("Catalog.ServiceMultipleTags", "web", ["v1", "primary"]),
            ("Health.Service", "web"), ("Health.Service", "web", "v1", True, {"AllowStale": True}),
            ("Health.Service", "web", "", False, {"Filter": "Service.Meta.env == prod"}),
            ("Health.Checks", "web"), ("Health.Node", name), ("Health.State", "any"),
            ("Health.State", "critical")]:
        pair.same(*call)


def cluster(pair, other):
    names = [pair.host.name, other.name]
    pair.gives(names, lambda nodes: [node["Node"] for node in nodes], "Catalog.Nodes")
    pair.gives(["lab"], list, "Catalog.Datacenters")
    pair.gives(names, lambda entries: sorted(entry["Node"] for entry in entries), "Coordinate.Nodes")
    pair.gives(True, lambda address: address.startswith("10.77."), "Status.Leader")
    pair.gives(True, lambda peers: any(peer.startswith(f"{pair.host.address()}:") for peer in peers),
               "Status.Peers")
    pair.gives(names[0], str, "Agent.NodeName")
    pair.gives(None, lambda pair: pair, "KV.Get", "none")
    pair.same("Catalog.Nodes")
    pair.same("Catalog.Node", "none")
    pair.same_part(lambda self: [self["Config"]["Datacenter"], self["Member"]["Addr"]], "Agent.Self")
    pair.same_part(lambda rows: sorted((row["Name"], row["Addr"], row["Status"]) for row in rows),
                   "Agent.Members")
    pair.refused("Catalog.Nodes", {"Datacenter": "none"})


def services(pair):
    pair.write("Agent.ServiceRegister", {
        "Name": "web", "ID": "web-a", "Port": 80, "Tags": ["v1", "primary"], "Meta": {"env": "prod"},
        "Weights": {"Passing": 5, "Warning": 2}, "Check": {"TTL": "1h"}})
    pair.write("Agent.ServiceRegisterOpts", {"Name": "web", "ID": "web-b", "Port": 81, "Tags": ["v1"]},
               {"ReplaceExistingChecks": True})
    pair.refused("Agent.ServiceRegister", {"Name": "bad", "Weights": {"Passing": 0}})
    pair.gives(["web-b"], ids, "Health.Service", "web", "", True)
    for write in [("Agent.WarnTTL", "service:web-a", "slow"), ("Agent.FailTTL", "service:web-a", "down"),
                  ("Agent.UpdateTTL", "service:web-a", "starting", "warn"),
                  ("Agent.PassTTL", "service:web-a", "up"),
                  ("Agent.CheckRegister", {"Name": "disk", "ServiceID": "web-b", "TTL": "1h"}),
                  ("Agent.CheckDeregister", "disk"),
                  ("Agent.EnableServiceMaintenance", "web-a", "new disk"),
                  ("Agent.DisableServiceMaintenance", "web-a"),
                  ("Agent.EnableNodeMaintenance", "new disk"), ("Agent.DisableNodeMaintenance",)]:
        pair.write(*write)
        if write[0].startswith("Agent.Disable"):
            status = pair.kith.get("Agent.Checks")["service:web-a"]["Status"]
            check("unlike Consul, kithd needs a new report after maintenance", status == "critical", status)
            pair.write("Agent.PassTTL", "service:web-a", "up")
        read_all(pair)
    pair.gives(["web-a", "web-b"], ids, "Health.Service", "web", "", True)
    pair.gives([], list, "Catalog.Connect", "web")
    pair.gives([], list, "Health.Connect", "web")
    check("Health.Ingress, which Consul 1.7 lacks, is empty", pair.kith.get("Health.Ingress", "web") == [])
    pair.consul.call("PreparedQuery.Create", {"Name": "shop", "Service": {"Service": "web"}})
    pair.gives(["web-a", "web-b"], lambda result: ids(result["Nodes"]), "PreparedQuery.Execute", "shop")


def blocking(pair):
    """The wait exceeds the test's patience, so only the change can end it."""
    watchers = Pair(pair.host).both
    for watcher in watchers:
        index = watcher.call("Health.Service", "web").Results[1]["LastIndex"]
        watcher.begin("Health.Service", "web", "", False,
                      {"WaitIndex": index, "WaitTime": BOUND_S * SECOND_NS})
    pair.write("Agent.ServiceDeregister", "web-b")
    for watcher in watchers:
        entries, meta = watcher.end().Results
        check("a blocking query returns the change",
              ids(entries) == ["web-a"] and meta["RequestTime"] < BOUND_S * SECOND_NS, [entries, meta])
        digest = watcher.call("Agent.Service", "web-a").Results[1]["LastContentHash"]
        watcher.begin("Agent.Service", "web-a", {"WaitHash": digest, "WaitTime": BOUND_S * SECOND_NS})
    pair.write("Agent.ServiceRegister", {"Name": "web", "ID": "web-a", "Port": 82})
    for watcher in watchers:
        service, meta = watcher.end().Results
        check("and so does a wait for a hash",
              service["Port"] == 82 and meta["RequestTime"] < BOUND_S * SECOND_NS, [service, meta])


def catalogue(pair):
    def targets(entries):
        return [[entry["Service"]["Address"] or entry["Node"]["Address"], entry["Service"]["Port"],
                 entry["Service"]["Weights"]["Passing"]] for entry in entries]

    def passes(wanted):
        pair.gives(wanted, targets, "Health.Service", "db", "", True)

    far = {"Node": "far", "Address": "192.0.2.7"}
    db = {**far, "Service": {"Service": "db", "Port": 5432}}
    pair.write("Catalog.Register", db)
    passes([["192.0.2.7", 5432, 1]])
    pair.write("Catalog.Register", {**far, "Check": {"CheckID": "ping"}})
    pair.write("Catalog.Register", {**db, "Checks": [{"CheckID": "sql", "ServiceID": "db",
                                                      "Status": "passing"}]})
    passes([])
    problems = json.dumps(pair.host.kith("status"))
    check("kithd takes none of the package's defaults for an unsupported field",
          "unsupported" not in problems, problems)
    pair.write("Catalog.Deregister", {"Node": "far", "CheckID": "ping"})
    passes([["192.0.2.7", 5432, 1]])
    for caller in pair.both:
        listed = caller.get("Catalog.Service", "db")[0]
        reply = caller.call("Catalog.Deregister", {key: listed[key] for key in ("Node", "ServiceID")})
        check("Catalog.Deregister takes a service as it is listed", not reply.Error, reply)
    pair.gives([], list, "Catalog.Service", "db")
    pair.refused("Catalog.Register", {"Address": "192.0.2.7"})


def membership(pair, other):
    pair.write("Agent.Reload")
    pair.write("Agent.Join", other.address())
    Pair(other).write("Agent.Leave")
    check("kithd ends", other.end() == 0)
    pair.gives([3], lambda rows: [row["Status"] for row in rows if row["Name"] == other.name],
               "Agent.Members")
    pair.write("Agent.ForceLeavePrune", other.name)
    pair.gives([pair.host.name], lambda rows: [row["Name"] for row in rows], "Agent.Members")


def check_coverage():
    routes = sorted(set(re.findall(r"^\.It Ic ((?:GET|PUT) /v1/\S+)$", PAGE.read_text(), re.M)))
    missed = [route for route in routes
              if not any(re.fullmatch(re.sub(r":\w+|\*", ".+", route), made) for made in REQUESTS)]
    check(f"kithd has answered all {len(routes)} routes of the manual", routes and not missed, missed)


def go_package(lab):
    first, other = lab.hosts
    say(first.run("consul", "version").splitlines()[0])
    subprocess.run([KITH, "--socket", first.socket, "renew", first.name, "--external",
                    "--authority", lab.authority], check=True, capture_output=True)
    agents = [start_consul(host, first) for host in lab.hosts]
    try:
        pair = Pair(first)
        wait_for(lambda: not pair.consul.call("Catalog.Nodes").Error, BOUND_S, "Consul has a leader")
        cluster(pair, other)
        services(pair)
        blocking(pair)
        catalogue(pair)
        membership(pair, other)
        check_coverage()
    finally:
        for agent in agents:
            agent.kill()
            agent.wait()


run(scene([go_package], hosts=2, families="4", conf=KITH_CONF + "[failover.shop]\ntry = web\n"))
