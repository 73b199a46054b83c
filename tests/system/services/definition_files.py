# SPDX-License-Identifier: ISC
"""Cases of definitions.py: files in HCL, the lines in their errors, and Consul's newer fields."""

import json

from interop import REGISTER, until

WEB = '''data_dir = "/x" # a setting of the agent
acl { tokens { agent = "secret" } }
services {
  name  = "web"
  port  = 80
  token = "secret"
  tags  = ["a", "b",]
  meta  = { k = "v" }
  tagged_addresses "admin" { port = 81 }
  connect { sidecar_service {} }
  checks = [{ ttl = "1h" }]
  checks {
    http     = "http://127.0.0.1:1/"
    interval = "1h"
    method   = "POST"
    header { Accept = ["a/b"] }
    body = <<-EOT
      {"a": 1}
      EOT
  }
}
service { name = "db", checks { ttl = "1h" } }
service { name = "mail", check { ttl = "1h" }, check { ttl = "2h" }, check { ttl = "3h" } }
'''
WEB_AS_JSON = {"services": [
    {"name": "web", "port": 80, "tags": ["a", "b"], "meta": {"k": "v"}, "connect": {"sidecar_service": {}},
     "tagged_addresses": {"admin": {"port": 81}},
     "checks": [{"ttl": "1h"}, {"http": "http://127.0.0.1:1/", "interval": "1h", "method": "POST",
                                "header": {"Accept": ["a/b"]}, "body": '{"a": 1}\n'}]},
    {"name": "db", "check": {"ttl": "1h"}},
    {"name": "mail", "checks": [{"ttl": "1h"}, {"ttl": "2h"}, {"ttl": "3h"}]}]}


def register(w, name, text, code=0):
    (w.home / name).write_bytes(text if isinstance(text, bytes) else text.encode())
    return w.kith("register", "--file", name, code=code)


def hcl_means_the_same_as_json(w):
    assert register(w, "web.json", json.dumps(WEB_AS_JSON)).count(": registered") == 3
    for name, text in [("web.hcl", WEB), ("WEB.HCL", "\ufeff" + WEB.replace("\n", "\r\n")), ("web", WEB),
                       ("blanks.hcl", WEB.replace("\n", " \t\n").replace("1} \t", "1}")),
                       ("json.hcl", json.dumps(WEB_AS_JSON))]:
        assert (said := register(w, name, text)).count("nothing changed") == 3, said
    for name in "web", "db", "mail":
        w.kith("deregister", name)


def an_error_names_the_line_of_its_field(w):
    def refusal(name, text):
        answer = w.kithd.send(["POST /kith/v1/import HTTP/1.1", "Host: localhost",
                               f"Content-Length: {len(body := json.dumps({'files': {name: text}}))}"],
                              body.encode())
        return json.loads(answer[1])["error"]["message"]

    for good, bad in [("port  = 80", "port = 70000"), ("port  = 80", 'port = "80"'), ('"b",]', "2]"),
                      ('"v"', "1"), ("81", "-1"), ('ttl = "1h" }]', 'ttl = "1d" }]'), ('"POST"', '"post"'),
                      ('interval = "1h"', 'interval = "1ms"'), ('"http://', '"'), ('["a/b"]', '"a/b"'),
                      ('method   = "POST"', 'args = ["true"]'), ('method   = "POST"', 'status = "up"'),
                      ('token = "secret"', 'address = "0.0.0.0"'), ('token = "secret"', "id = 1"),
                      ('token = "secret"', "weights { passing = 0 }"), ('{ name = "db",', '"db" {'),
                      ('"mail"', '"db"'), ('"db",', '"db", address = "192.0.2.1",'), ("= 80", "= http")]:
        line = WEB[:WEB.index(good)].count("\n") + 1
        assert (said := refusal("a.hcl", WEB.replace(good, bad))).startswith(f"a.hcl: line {line}: "), said
    text = "\ufeff" + json.dumps({"a": [{}, [], '\\"\n,:é', -1.5, None], **WEB_AS_JSON}, indent=1)
    for good, bad in ('"POST"', '"post"'), ('"2h"', '"2 h"'), (": 80", ": true"):
        line = text[:text.index(good)].count("\n") + 1
        assert (said := refusal("a", text.replace(good, bad))).startswith(f"a: line {line}: "), said
    assert "a.hcl: line 2 is not UTF-8" in register(w, "a.hcl", b'service {\nname = "caf\xe9" }', 2)
    assert "address '$IP': use" in register(w, "a.hcl", 'service { name = "a", address = "$IP" }', 2)
    assert "named *.hcl" in register(w, "a.json", WEB, 2)


def a_config_entry_is_not_a_service(w):
    entry = 'Kind = "terminating-gateway"\nName = "out"\n'
    assert "skipped a.hcl" in register(w, "a.hcl", entry, 2)
    entry += 'Services = [{ Name = "a" }]'
    assert "line 1: out: this is a config entry" in register(w, "a.hcl", entry, 2)
    assert "config entry" in register(w, "a.json", '{"Kind": "service-defaults", "Name": "web"}', 2)


def no_part_of_a_file_is_lost(w):
    register(w, "a.hcl", 'name = "bare", port = 80')
    assert w.kithd.json("/v1/agent/service/bare")["Port"] == 80
    register(w, "a.hcl", '''service { name = "bare", check { http = "http://127.0.0.1:1", interval = "1h"
             header { Check = ["a", "b"] } } }''')
    assert w.checks("bare")[0]["headers"] == ["Check: a", "Check: b"]
    both = {"name": "bare", "check": [{"ttl": "1m"}, {"ttl": "2m"}], "checks": None}
    assert "line 1: " in register(w, "a.json", json.dumps({"service": both}), 2)
    w.kith("deregister", "bare")


def ports_become_the_main_and_named_ports(w):
    def ports():
        service = w.kithd.json("/v1/agent/service/api")
        return service["Port"], {name: at["Port"] for name, at in service["TaggedAddresses"].items()}

    a, b = {"Name": "a", "Port": 1}, {"Name": "b", "Port": 2, "Default": True}
    w.put(REGISTER, {"Name": "api", "Ports": [a, b]})
    assert (ports(), w.notes()) == ((2, {"a": 1, "b": 2}), [])
    w.put(REGISTER, {"Name": "api", "Port": 3, "Ports": [b], "TaggedAddresses": {"c": {"Port": 4}}})
    assert ports() == (3, {"b": 2, "c": 4})
    register(w, "a.hcl", 'service { name = "api", ports { name = "a", port = 5, default = true } }')
    assert ports() == (5, {"a": 5})
    for bad in [a], [{**a, "Default": True}, b], [a, b, a], [b, {"Name": "a"}], [b, {"Port": 1}], [1], b:
        assert "Ports" in w.put(REGISTER, {"Name": "api", "Ports": bad}, 400)
    w.kith("deregister", "api")


def failures_before_warning_survive_a_restart(w):
    def state():
        return [(check["warn_after"], check["health"]) for check in w.checks("slow")]

    register(w, "a.hcl", """service { name = "slow", check { tcp = "127.0.0.1:1", interval = "100ms"
             status = "passing", failures_before_warning = 2, failures_before_critical = 1000 } }""")
    for _ in range(2):
        until(lambda: state() == [(2, "warning")])
        until(lambda: w.kithd.json("/v1/health/service/slow?passing") == [])  # its record is signed later
        assert w.notes() == []
        w.kithd.kill_and_restart()
    w.kith("register", "slow", "--check-tcp=1", "--check-warn-after=3")
    assert state()[0][0] == 3
    w.kith("deregister", "slow")


def a_file_has_the_defaults_of_consuls_files(w):
    body = {"name": "both", "weights": {"passing": 5}, "check": {"name": "single", "ttl": "1h"},
            "checks": [{"name": "listed", "ttl": "1h"}]}
    for content, warning, first in ({"service": body}, 1, "listed"), (body, 0, "single"):
        register(w, "a.json", json.dumps(content))
        assert w.kithd.json("/v1/agent/service/both")["Weights"] == {"Passing": 5, "Warning": warning}
        assert w.kithd.json("/v1/agent/checks")["service:both:1"]["Name"] == first
        w.kith("deregister", "both")


CASES = [hcl_means_the_same_as_json, an_error_names_the_line_of_its_field, a_config_entry_is_not_a_service,
         no_part_of_a_file_is_lost, ports_become_the_main_and_named_ports,
         failures_before_warning_survive_a_restart, a_file_has_the_defaults_of_consuls_files]
