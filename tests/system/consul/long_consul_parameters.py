#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Sends each parameter to each Consul route of kithd, and generated filters; compares with Consul.

The routes and their parameters are those that kithd publishes in its OpenAPI document. Here an answer
is its status and the nodes, instances and checks in it; long_consul.py compares their contents.
LAB_SEED selects the filters, and FILTERS their number for each selector.
"""

import os
import random
import shutil
from urllib.parse import quote

import harness  # noqa: F401
import consul_filters as filters
from consul_differences import LISTED, objects
from consul_pair import CONSUL_PORT, KITH_CONF, KITH_PORT, PAGE, ask, start_consul
from lab import BOUND_S, becomes_true, check, run, say, scene, skip

FILTERS = int(os.environ.get("FILTERS", "3"))

# {id: (host, status, definition)}. With one check, an instance has the same checks in both programs.
INSTANCES = {
    "web-1": (0, "passing", {"Port": 80, "Tags": ["v1", "a b", "caf\u00e9"], "EnableTagOverride": True,
                             "Meta": {"env": "prod", "my-key": "a\\b"},
                             "TaggedAddresses": {"grpc": {"Port": 9100}}}),
    "web-2": (0, "critical", {"Port": 81, "Tags": ['a"b', "\U0001f600"], "Meta": {"env": ""},
                              "Weights": {"Passing": 3, "Warning": 0}}),
    "web-3": (1, "warning", {"Tags": ["v1"], "Meta": {"my-key": "a.b"}}),
    "web-4": (1, "passing", {"Port": 80, "Meta": {"env": "caf\u00e9"}}),
    "db-1": (0, "passing", {"Port": 5432, "Tags": ["v1"]}),
}

# {parameter: values}. None is the name alone, and a list repeats the parameter.
VALUES = {
    "dc": ["", "lab", "none"], "datacenter": ["lab", "none"], "token": ["", "any"], "pretty": [None],
    "stale": [None, ""], "consistent": [None], "leader": [None], "cached": [None],
    "max_stale": ["5s", "0", "soon"], "index": ["0", "x"], "wait": ["1s", "soon"], "hash": ["0123"],
    "near": ["_agent", "h1", "h2", "none", "_ip"], "tag": ["v1", "V1", "none", ["v1", "a b"]],
    "node-meta": ["rack:h2", "rack:none", "spare", "spare:", "rack", ["rack:h1", "spare:"]],
    "passing": [None, "1", "false", "maybe"], "filter": ["", "None == 1"], "merge-central-config": [None],
    "limit": ["0", "1", "9", "-1", "few"], "connect": ["true", "false", "maybe"],
    "format": ["text", "json", "other"], "recurse": [None], "raw": [None], "keys": [None],
    "separator": ["/"], "enable": ["false", "maybe"], "reason": ["why"], "note": ["", "ok"],
    "prune": [None], "replace-existing-checks": [None, "true", "false"], "unknown": ["1"],
    "ns": ["", "default", "other", ["", "other"]], "namespace": ["default", "other"],
    "partition": ["", "default", "other"], "ap": ["default", "other"], "peer": ["", "other"],
    "sameness-group": ["other"], "sg": ["other"], "segment": ["", "_all", "other"], "wan": ["1"],
}
SCOPES = ["ns", "namespace", "partition", "ap", "peer", "sameness-group", "sg", "segment"]
CONFLICTS = ["stale&consistent", "cached&consistent", "max_stale=1s&consistent", "max_stale=0&consistent"]

# What Consul's documentation gives each route, besides ns, partition, token and pretty.
READ = "dc index wait stale consistent max_stale "
LIST = READ + "filter near node-meta "
BY_SERVICE = LIST + "tag cached merge-central-config peer "
BY_HEALTH = BY_SERVICE + "passing sg"
# {route: (the end of a path, documented parameters, selectors)}
READS = {
    "catalog/datacenters": ("", "", None),
    "catalog/nodes": ("", LIST, filters.NODE),
    "catalog/node/{name}": ("h1", READ + "filter", filters.SERVICE),
    "catalog/node-services/{name}": ("h1", READ + "filter merge-central-config", filters.SERVICE),
    "catalog/services": ("", READ + "filter node-meta cached", filters.CATALOG),
    "catalog/service/{name}": ("web", BY_SERVICE, filters.CATALOG),
    "catalog/connect/{name}": ("web", BY_SERVICE, filters.CATALOG),
    "health/service/{name}": ("web", BY_HEALTH, filters.HEALTH),
    "health/connect/{name}": ("web", BY_HEALTH, filters.HEALTH),
    "health/ingress/{name}": ("web", BY_HEALTH, filters.HEALTH),
    "health/checks/{name}": ("web", LIST, filters.CHECK),
    "health/node/{name}": ("h1", READ + "filter", filters.CHECK),
    "health/state/{state}": ("any", LIST, filters.CHECK),
    "query/{name}/execute": ("shop", "dc near limit connect stale consistent cached", None),
    "coordinate/nodes": ("", READ + "segment", None),
    "status/leader": ("", "dc", None),
    "status/peers": ("", "dc", None),
    "kv/{key}": ("none", READ + "recurse raw keys separator", None),
    "agent/self": ("", "", None),
    "agent/members": ("", "wan segment filter", None),
    "agent/services": ("", "filter", filters.SERVICE),
    "agent/service/{id}": ("web-1", "hash wait", None),
    "agent/checks": ("", "filter", filters.CHECK),
    "agent/health/service/id/{id}": ("web-2", "format", None),
    "agent/health/service/name/{name}": ("web", "format", None),
}
# {route: (the end of a path, documented parameters, body)}. Each request finds SPARE registered.
SPARE = {"Name": "spare", "Check": {"TTL": "1h"}}
EXTERNAL = {"Node": "far", "Address": "127.0.0.1", "Service": {"Service": "far", "Port": 1}}
WRITES = {
    "agent/service/register": ("", "replace-existing-checks",
                               {"Name": "spare", "Check": {"CheckID": "second", "TTL": "1h"}}),
    "agent/service/deregister/{id}": ("spare", "", None),
    "agent/service/maintenance/{id}": ("spare", "enable reason", None),
    "agent/maintenance": ("", "enable reason", None),
    "agent/check/register": ("", "", {"Name": "second", "ServiceID": "spare", "TTL": "1h"}),
    "agent/check/deregister/{id}": ("service:spare", "", None),
    **{f"agent/check/{verb}/{{id}}": ("service:spare", "note", None) for verb in ("pass", "warn", "fail")},
    "agent/check/update/{id}": ("service:spare", "", {"Status": "warning", "Output": "slow"}),
    "catalog/register": ("", "dc", EXTERNAL),
    "catalog/deregister": ("", "dc", {"Node": "far"}),
    "agent/reload": ("", "", None),
    "agent/join/{address}": ("127.0.0.1:1", "wan", None),
    "agent/force-leave/{name}": ("none", "wan prune", None),
    "agent/leave": ("", "", None),
}
# Their outcome is not compared here, as they fail or end the agent; long_consul_clients.py runs them.
ONLY_REFUSED = ["agent/join/{address}", "agent/force-leave/{name}", "agent/leave"]


def query_of(name, value):
    return "&".join(name if each is None else f"{name}={quote(each)}"
                    for each in (value if isinstance(value, list) else [value]))


def path_of(route):
    end = {**READS, **WRITES}[route][0]
    return "/v1/" + "/".join(end if part[0] == "{" else part for part in route.split("/"))


def is_refused(name, value):
    return (name in SCOPES and "other" in value) or name == "wan" or value == "_ip"


def items(route, body):
    """Returns the (node, instance, check) of each item of an answer."""
    found = []
    if route == "catalog/services" and isinstance(body, dict):  # each instance has its id as a tag
        return sorted(("", tag, "") for tags in body.values() for tag in tags if tag in INSTANCES)
    entries = [item["Service"] for item in objects(body) if isinstance(item.get("Service"), dict)]
    for item in objects(entries or body):
        if "ServiceID" in item or "Weights" in item:
            sid = item.get("ServiceID", item.get("ID"))
            found.append((item.get("Node", ""), sid, item.get("CheckID", "")))
        elif isinstance(item.get("Node"), str) or "Addr" in item:
            found.append((item.get("Node") or item["Name"], "", ""))
    return sorted(item for item in found if item[1] != "consul")


class Comparison:
    def __init__(self, lab):
        self.lab, self.host, self.requests, self.differences = lab, lab.hosts[0], 0, []
        paths = ask(self.host, KITH_PORT, "GET", "/kith/v1/openapi.json").body["paths"]
        self.table = {path.removeprefix("/v1/"): [each["name"] for each in operation["parameters"]
                                                  if each["in"] == "query"]
                      for path, methods in paths.items() if path.startswith("/v1/")
                      for operation in methods.values()}

    def read(self, port, route, query="", headers=None):
        if port == CONSUL_PORT:
            route = route.replace("ingress", "connect")  # Consul 1.7 has no gateways
        answer = ask(self.host, port, "GET", f"{path_of(route)}?{query}", headers=headers)
        self.requests += port == KITH_PORT
        return answer.status, items(route, answer.body), answer.is_indented

    def same(self, request, wanted, got):
        if wanted != got:
            self.differences.append(f"{request}\n  Consul: {wanted}\n  kithd:  {got}")

    def conclude(self, claim):
        check(claim, not self.differences, "\n".join(self.differences[:12]))
        self.differences = []

    def selected(self, route, query):
        """Returns Consul's answer, had it applied the query to this route as it does to others."""
        source = "catalog/service" if query.startswith("filter=") else "health/service"
        answers = [ask(self.host, CONSUL_PORT, "GET", f"/v1/{path}?{query}") for path in (
            f"{source}/web", f"{source}/db", *(["catalog/nodes"] if source[0] == "h" else []))]
        if answers[0].status != 200:
            return answers[0].status, [], False
        chosen = {sid or node for answer in answers for node, sid, _ in items("", answer.body)}
        status, found, _ = self.read(CONSUL_PORT, route)
        return status, [item for item in found if (item[1] or item[0]) in chosen], False

    def unchecked(self, route, consul):
        """On three routes, Consul checks the syntax of parameters that have no effect there."""
        if consul[0] != 400 or route not in ("catalog/datacenters", "status/leader", "status/peers"):
            return consul
        LISTED["Parameters"] += 1
        return self.read(CONSUL_PORT, route)

    def expected(self, route, name, value):
        """Returns the answer that kithd must give, and counts the listed differences from Consul's."""
        query = query_of(name, value)
        consul = wanted = self.read(CONSUL_PORT, route, query)
        if name not in self.table[route]:
            return self.unchecked(route, consul)
        if name == "wan":  # kithd is no server, like Consul on the second host
            client = ask(self.lab.hosts[1], CONSUL_PORT, "GET", f"{path_of(route)}?{query}")
            return client.status, items(route, client.body), False
        if is_refused(name, value):
            wanted = 400, [], False
        elif name in SCOPES:
            wanted = self.read(CONSUL_PORT, route)
        elif name == "datacenter":  # newer than Consul 1.7
            return self.read(CONSUL_PORT, route, query_of("dc", value))
        elif name in ("tag", "passing", "node-meta", "filter") and value != "" and (
                name not in READS[route][1].split() or route in ("catalog/services", "agent/members")):
            wanted = self.selected(route, query)
        elif consul[0] == 500 and name in ("limit", "connect"):
            LISTED["Errors"] += 1
            return 400, [], False
        LISTED["Parameters"] += wanted != consul
        return wanted

    def compare_read(self, route):
        for name, values in VALUES.items():
            for value in values:
                wanted = self.expected(route, name, value)
                got = self.read(KITH_PORT, route, query_of(name, value))
                if name == "limit":  # Consul shuffles first
                    wanted, got = ((each[0], len(each[1])) for each in (wanted, got))
                self.same(query_of(name, value), wanted, got)
        for query in CONFLICTS:
            self.same(query, self.unchecked(route, self.read(CONSUL_PORT, route, query)),
                      self.read(KITH_PORT, route, query))
        for header in "X-Consul-Namespace", "X-Consul-Partition":
            self.same(header, (400, [], False), self.read(KITH_PORT, route, headers={header: "other"}))
            self.same(header, self.read(CONSUL_PORT, route),
                      self.read(KITH_PORT, route, headers={header: "default"}))
        self.conclude(f"GET {route}: each parameter has Consul's effect, or is refused")

    def write(self, port, route, query, body=None):
        """Returns the status, and the agent's services and checks after the request."""
        def put(path, body=None):
            return ask(self.host, port, "PUT", path, body).status

        put("/v1/agent/service/register", SPARE)
        put("/v1/agent/check/warn/service:spare?note=before")
        if "maintenance" in route:
            query += "&enable=true"  # the first one counts
        status = put(f"{path_of(route)}?{query}", body or WRITES[route][2])
        checks = ask(self.host, port, "GET", "/v1/agent/checks").body
        state = {cid: (row["Status"], row["Notes"], row["Output"].replace("not checked yet", ""))
                 for cid, row in checks.items() if cid.removeprefix("service:") not in INSTANCES}
        put("/v1/agent/service/deregister/spare")
        if route == "agent/maintenance":
            put("/v1/agent/maintenance?enable=false")
        self.requests += port == KITH_PORT
        return status, state

    def compare_write(self, route):
        untouched = {"service:spare": ("warning", "", "before")}
        for name in [*self.table[route], "unknown"]:
            for value in VALUES[name]:
                query = query_of(name, value)
                if is_refused(name, value) or (name in ("dc", "datacenter") and value == "none"):
                    wanted = 400 if value != "none" else 500, untouched
                elif route not in ONLY_REFUSED:
                    wanted = self.write(CONSUL_PORT, route, "" if name in SCOPES else query)
                else:
                    continue
                self.same(query, wanted, self.write(KITH_PORT, route, query))
        for field in ("Namespace", "Partition", "PeerName") if WRITES[route][2] else ():
            self.same(field, (400, untouched),
                      self.write(KITH_PORT, route, "", {**WRITES[route][2], field: "other"}))
        self.conclude(f"PUT {route}: each parameter has Consul's effect, or is refused")

    def compare_order(self):
        for route in "catalog/nodes", "catalog/service/{name}", "health/service/{name}", \
                "health/checks/{name}", "health/state/{state}", "query/{name}/execute":
            for near in "_agent", "h1", "h2":
                self.same(f"{route}?near={near}", *(
                    next(item["Node"] for item in objects(
                        ask(self.host, port, "GET", f"{path_of(route)}?near={near}").body)
                        if isinstance(item.get("Node"), str)) for port in (CONSUL_PORT, KITH_PORT)))
        self.conclude("near puts the same node first")

    def filtered(self, route, query):
        if route == "catalog/services":  # its filter is newer than Consul 1.7
            return self.selected(route, query)
        answer = self.read(CONSUL_PORT, route, query)
        if route == "agent/services" and answer[0] == 0:  # Consul hangs up at Connect and Proxy
            status, found, _ = self.read(CONSUL_PORT, "catalog/node/{name}", query)
            return status, [item for item in found if item[1]], False
        return answer

    def compare_filters(self, route, rng):
        generator, results = filters.Generator(rng, READS[route][2]), set()
        for selector in [*generator.kinds] * FILTERS:
            for consul, kith in generator.test(selector), generator.expression():
                query = query_of("filter", consul)
                wanted = self.filtered(route, query)
                self.same(repr(kith), (200, *wanted[1:]) if wanted[0] == 200 else f"refused: {consul!r}",
                          self.read(KITH_PORT, route, query_of("filter", kith)))
                results.add(repr(wanted))
        if route == "health/service/{name}":
            for text in filters.INVALID:
                self.same(text, [500, 500], [self.read(port, route, query_of("filter", text))[0]
                                             for port in (CONSUL_PORT, KITH_PORT)])
        self.conclude(f"GET {route}: filters select the same; {len(results)} different answers")


def meta_of(host):
    return {"rack": host.name, **({"spare": ""} if host.name == "h1" else {})}


def populate(lab):
    for host in lab.hosts:
        host.kith("tag", "set", *(f"{key}={value}" for key, value in meta_of(host).items()))
    for sid, (index, status, fields) in INSTANCES.items():
        host = lab.hosts[index]
        tagged = {name: {"Address": host.address(), **entry}
                  for name, entry in fields.get("TaggedAddresses", {}).items()}
        for port in CONSUL_PORT, KITH_PORT:
            ask(host, port, "PUT", "/v1/agent/service/register", {
                **fields, "ID": sid, "Name": sid.split("-")[0], "Tags": [*fields.get("Tags", []), sid],
                "TaggedAddresses": tagged, "Check": {"TTL": "1h", "Status": status}})
            ask(host, port, "PUT", f"/v1/agent/check/update/service:{sid}", {"Status": status})
    ask(lab.hosts[0], CONSUL_PORT, "POST", "/v1/query", {"Name": "shop", "Service": {"Service": "web"}})


def compare_all(lab):
    comparison = Comparison(lab)

    def both_list(count, route, query=""):
        def lists():
            return [comparison.read(port, route, query) for port in (CONSUL_PORT, KITH_PORT)]

        took = becomes_true(lambda: all(len(answer[1]) == count for answer in lists()), 2 * BOUND_S)
        return check(f"both list {count} in {route}", took is not None, str(lists()))

    check("every route is compared", set(comparison.table) == {*READS, *WRITES},
          str(set(comparison.table) ^ {*READS, *WRITES}))
    for route, names in comparison.table.items():
        documented = {**READS, **WRITES}[route][1].split() + ["ns", "partition", "token", "pretty"]
        comparison.same(route, [], [name for name in documented if name not in names])
        comparison.same(route, [], [name for name in names if name not in VALUES])
    comparison.conclude("each route has its documented parameters, and each of its parameters is compared")
    if not both_list(2, "catalog/nodes"):
        return
    populate(lab)
    if not (both_list(2, "health/service/{name}", "passing&filter=rack+in+Node.Meta")
            and both_list(3, "query/{name}/execute") and both_list(5, "catalog/services")
            and both_list(2, "coordinate/nodes")):
        return
    for route in READS:
        comparison.compare_read(route)
        if READS[route][2]:
            comparison.compare_filters(route, random.Random(f"{lab.seed}.{route}"))
    comparison.compare_order()
    for route in WRITES:
        comparison.compare_write(route)
    say(f"{comparison.requests} requests compared")
    for entry in "Errors", "Filters", "Parameters":
        check(f"kith-consul(7) lists the difference {entry}, seen {LISTED[entry]} times",
              f"\n.It {entry}\n" in PAGE.read_text())


def same_parameters(lab):
    if shutil.which("consul") is None:
        skip("kithd reads parameters as Consul does", "consul is not on the PATH (conda-forge: consul)")
        return
    agents = [start_consul(host, lab.hosts[0], node_meta=meta_of(host)) for host in lab.hosts]
    try:
        compare_all(lab)
    finally:
        for agent in agents:
            agent.kill()
            agent.wait()


run(scene([same_parameters], hosts=2, families="4",
          conf=KITH_CONF + "[failover.shop]\ntry = web\n"))
