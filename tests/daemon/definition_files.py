# SPDX-License-Identifier: ISC
"""Cases of definitions.py: files in HCL, and the lines in their errors."""

import json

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
    assert "named *.hcl" in register(w, "a.json", WEB, 2)


def a_config_entry_is_not_a_service(w):
    entry = 'Kind = "terminating-gateway"\nName = "out"\n'
    assert "skipped a.hcl" in register(w, "a.hcl", entry, 2)
    entry += 'Services = [{ Name = "a" }]'
    assert "line 1: out: this is a config entry" in register(w, "a.hcl", entry, 2)
    assert "config entry" in register(w, "a.json", '{"Kind": "service-defaults", "Name": "web"}', 2)


CASES = [hcl_means_the_same_as_json, an_error_names_the_line_of_its_field, a_config_entry_is_not_a_service]
