# SPDX-License-Identifier: ISC
"""Generates the writes and reads of long_consul.py."""

import socket
import urllib.parse

from consul_pair import KITH_PORT

SECOND_INTERFACE, FOREIGN = "10.78.0.1", "192.0.2.7"
STATES = ["passing", "warning", "critical"]
TAGS = ["v1", "v2", "primary", "a b", "caf\u00e9", "urlprefix-/x", "traefik.enable=true"]
INVALID = [
    {}, {"Name": 7}, {"Name": "bad", "Port": "80"}, {"Name": "bad", "Tags": "v1"},
    {"Name": "bad", "Address": "0.0.0.0"}, {"Name": "bad", "Address": "::"},
    {"Name": "bad", "Weights": {"Passing": 0, "Warning": 1}}, {"Name": "bad", "Meta": ["a"]},
    {"Name": "bad", "Check": {"TTL": "soon"}}, {"Name": "bad", "Check": {"TCP": "localhost:1"}},
    {"Name": "bad", "Check": {"TTL": "1m", "Status": "fine"}},
    {"Name": "bad", "Check": {"TTL": "1m", "TCP": "localhost:1", "Interval": "1s"}},
    {"Name": "bad", "Check": {"Args": ["true"], "Interval": "1m"}},
    {"Name": "bad", "TaggedAddresses": {"a": {"Address": 1, "Port": 1}}},
]
UNKNOWN = ["service/deregister/none", "service/maintenance/none?enable=true", "check/pass/none",
           "check/deregister/none", "maintenance", "maintenance?enable=maybe"]


def own_names(host):
    return [host.name, host.name.upper(), "localhost", "127.0.0.1", socket.gethostname(),
            f"{host.name}.node.kith.internal", SECOND_INTERFACE]


class Episode:
    """Two services with three instances. Each episode has new names, so that kith's limits on the
    changes of one service delay little."""

    def __init__(self, rng, host, number):
        self.rng, self.host = rng, host
        self.names = [f"web-{number}", f"db-{number}"]
        self.instances = {self.names[0]: self.names[0], f"web-{number}:b": self.names[0],
                          f"db.{number}": self.names[1]}
        self.host_check = f"disk-{number}"

    def maybe(self, **fields):
        return {key: value for key, value in fields.items() if self.rng.random() < .6}

    def check(self):
        kind = self.rng.choice([
            {"TTL": "1h"}, {"TTL": "90m", "Status": self.rng.choice(STATES)},
            {"TCP": f"127.0.0.1:{KITH_PORT}", "Interval": "1h", "Status": "passing"},
            {"HTTP": f"http://localhost:{KITH_PORT}/v1/status/leader", "Interval": "1h", "Timeout": "5s",
             "Status": "passing"}])
        return {**kind, **self.maybe(Name="probe", Notes="see the runbook")}

    def address(self):
        return self.rng.choice([self.host.address()] * 3 + own_names(self.host) + [FOREIGN])

    def tagged(self, address):
        host = self.rng.choice([address, address, self.address()])
        forms = {"grpc": f"grpc://{host}:9100", "http": f"https://{host}:8443/api?a=b", "admin": host,
                 "wan": host}
        return {name: {"Address": forms[name], "Port": self.rng.randint(1, 65535)}
                for name in self.rng.sample(sorted(forms), self.rng.randint(1, 3))}

    def register(self):
        rng, address = self.rng, self.address()
        sid = rng.choice(list(self.instances))
        body = {"Name": self.instances[sid], **({} if sid in self.names else {"ID": sid}), **self.maybe(
            Port=rng.choice([0, 80, 8080, 65535]), Address=address, TaggedAddresses=self.tagged(address),
            Tags=rng.sample(TAGS, rng.randint(0, 3)), Meta=self.maybe(env=rng.choice(["prod", ""]), v="1"),
            Weights={"Passing": rng.randint(1, 9), "Warning": rng.randint(0, 3)},
            EnableTagOverride=rng.random() < .3)}
        body.update(rng.choice([{}, {"Check": self.check()}, {"Checks": [self.check(), self.check()]},
                                {"Check": None, "Checks": None}]))
        if rng.random() < .2:
            body = {key.lower(): value for key, value in body.items()}
        return "service/register" + rng.choice(["", "?replace-existing-checks=true"]), body

    def write(self, services, checks):
        """Returns a path below /v1/agent/ and a body, given the agent's services and checks."""
        rng = self.rng
        sid = urllib.parse.quote(rng.choice(sorted(services))) if services else None
        ttl = sorted(cid for cid, check in checks.items() if check["Type"] == "ttl")
        real = sorted(cid for cid, check in checks.items() if check["Type"] != "maintenance")
        enable = rng.choice(["true", "true&reason=new+disk", "false"])
        steps = [self.register(), self.register(), self.register(),
                 ("service/register", rng.choice(INVALID)), (rng.choice(UNKNOWN), None),
                 (f"maintenance?enable={rng.choice([enable, 'false'])}", None)]
        if rng.random() < .3:
            steps.append(("check/register", {"Name": self.host_check, "TTL": "1h",
                                             "Status": rng.choice(STATES)}))
        if sid is not None:
            steps += [(f"service/maintenance/{sid}?enable={enable}", None),
                      rng.choice([(f"service/deregister/{sid}", None),
                                  ("check/register", {**self.check(), "Name": "extra", "ID": f"extra-{sid}",
                                                      "ServiceID": urllib.parse.unquote(sid)})])]
        if ttl:
            cid = urllib.parse.quote(rng.choice(ttl))
            steps += [(f"check/{rng.choice(['pass', 'warn', 'fail'])}/{cid}?note=a+note", None),
                      (f"check/update/{cid}", {"Status": rng.choice(STATES), "Output": "two\nlines"})]
        if real:
            steps.append((f"check/deregister/{urllib.parse.quote(rng.choice(real))}", None))
        return rng.choice(steps)

    def watches(self):
        """The paths below /v1/ that can block."""
        return ["catalog/services", "catalog/nodes", "health/state/any",
                *(f"{route}/{self.host.name}" for route in ("catalog/node", "health/node")),
                *(f"{route}/{name}" for name in self.names
                  for route in ("catalog/service", "health/service", "health/checks"))]

    def reads(self):
        """Those, and some with parameters."""
        rng, name = self.rng, self.rng.choice(self.names)
        tag = urllib.parse.quote(rng.choice(TAGS))
        expression = rng.choice(['Service.Meta.env == "prod"', "v1 in Service.Tags", "Service.Port != 80",
                                 "Service.Tags is empty", 'Service.ID matches ":b$"',
                                 "Service.Weights.Passing == 1 or not v in Service.Meta"])
        return self.watches() + [
            f"health/service/{name}?passing", f"health/service/{name}?tag={tag}&stale",
            f"health/service/{name}?filter={urllib.parse.quote(expression)}",
            f"catalog/service/{name}?tag={tag}&dc=lab", f"catalog/node-services/{self.host.name}",
            f"health/state/{rng.choice(STATES)}",
            rng.choice(["catalog/datacenters", "catalog/node/none", "health/node/none", "kv/none",
                        "catalog/service/", "catalog/nodes?dc=none", "catalog/nodes?index=x",
                        "health/service/none",
                        f"health/service/{name}?passing=maybe", f"health/connect/{name}",
                        "catalog/nodes?stale&consistent"])]

    def agent_reads(self):
        sid = urllib.parse.quote(self.rng.choice(list(self.instances)))
        return ["agent/services", "agent/checks", f"agent/service/{sid}", f"agent/health/service/id/{sid}",
                f"agent/health/service/name/{self.rng.choice(self.names)}",
                f"agent/health/service/id/{sid}?format=text"]
