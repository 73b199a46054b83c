#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Real responses fit the OpenAPI document, which http_lib.py checks in each call."""

import json
import os
import re
import subprocess
from pathlib import Path

from harness import Process
import http_lib
from interop import BUILD, until

# These names explain themselves. Every other field or argument needs a row in http_meanings.c.
PLAIN = set("""
    addr addrs alive answers at attempts authorities body certificate_not_after changes
    checks config_path data delay_ms entries failed failovers health_since history id instances kithd left
    libkith member members message meta method name node_id not_after ok output port problems protocol_max
    protocol_min renewed restarting seeds service services since_unix_ms started state_age_ms state_dir
    stopping suspect tags timeout_ms tls ttl_s until_unix_ms uptime_s version vouched zone""".split())


class Daemon(http_lib.Daemon):
    options = [*http_lib.Daemon.options, "chaos.allow=yes"]


def the_document_is_whole(d):
    text = json.dumps(d.document)
    assert d.document["servers"][0]["url"] == "http://127.0.0.1:5485"
    references = re.findall(r'#/components/schemas/([^"]*)', text)
    assert set(references) <= set(d.document["components"]["schemas"])
    responses = json.dumps([d.document["components"], *(o["responses"] for _, _, o in d.operations())])
    assert '"properties": {}' not in responses, "a call or an object has no row in http_schema.c"
    assert text.count('"integer"') == text.count('"int64"')


def fields(node):
    """Yields the name and the definition of each property and parameter below a node of the document."""
    if isinstance(node, dict):
        yield from node.get("properties", {}).items()
        yield from ((parameter["name"], parameter) for parameter in node.get("parameters", []))
        node = list(node.values())
    if isinstance(node, list):
        for child in node:
            yield from fields(child)


def each_field_is_explained(d):
    calls = [o for _, _, o in d.operations() if "operationId" in o]
    found = list(fields([d.document["components"], calls]))
    bare = {name for name, field in found if not field.keys() & {"description", "$ref"}}
    assert bare <= PLAIN, f"describe {sorted(bare - PLAIN)} in http_meanings.c"
    assert PLAIN <= bare, f"remove {sorted(PLAIN - bare)} from PLAIN"
    assert all(len(field) == 1 for _, field in found if "$ref" in field), "a $ref hides its siblings"
    assert "\n- `slow`: it answers, but" in dict(found)["verdict"]["description"]


def no_description_has_lost_its_subject(d):
    source = Path(os.environ["top_srcdir"], "src/front/http/http_openapi.c").read_text()
    subjects = {re.sub(r":(\w+)", r"{\1}", subject).replace("*", "{key}")
                for subject in re.findall(r'^\t\{"([^"]+)",', source, re.M)}
    described = {path for _, path, operation in d.operations() if "description" in operation}
    described |= {name for name, field in fields(d.document["paths"]) if "description" in field}
    assert subjects and subjects <= described, subjects - described


def a_generated_client_can_send_everything(d):
    (name, scheme), = d.document["components"]["securitySchemes"].items()
    assert (scheme["type"], scheme["scheme"]) == ("http", "bearer")
    assert d.document["security"] == [{name: []}, {}]
    is_required = {}
    for method, path, operation in d.operations():
        in_path = [p["name"] for p in operation["parameters"] if p["in"] == "path"]
        assert "*" not in path and re.findall("{(.*?)}", path) == in_path, path
        if method in ("GET", "DELETE"):
            assert "requestBody" not in operation, path
        elif path.startswith(("/v1/catalog/", "/v1/agent/service/", "/v1/agent/check/")):
            response = d.request(method, re.sub("{.*}", "x", path)).getresponse()
            assert (b"decode failed" in response.read()) == ("requestBody" in operation), path
        for parameter in operation["parameters"]:
            is_required[operation.get("operationId"), parameter["name"]] = parameter.get("required")
    assert is_required["kith.pick", "key"] and not is_required["kith.forget", "everywhere"]


def read_everything(d):
    for path in ("version status ready members?all members?limit=1 members/a why/a dns/web.service stats "
                 "changes?from=1 history services?all services?limit=1 pick/web?key=k failover checks "
                 "authorities fleet counts").split():
        d.call("GET", path)


def change_services(d):
    d.conf.write_text("[failover.shop]\ntry = web\n")
    d.call("POST", "reload")
    d.call("GET", "failover/shop")
    for name in "web", "web", "web2":
        d.call("PUT", f"services/{name}", {"name": "web", "port": 80, "ports": {"admin": 81},
                                           "tags": ["v2"], "meta": {"k": "v"}})
    d.call("PUT", "services/job", {"name": "job", "checks": [{"kind": "ttl"}]})
    port = re.search(r"http\.listen addr=127.0.0.1:(\d+)", d.log())[1]
    d.call("PUT", "services/db", {"name": "db", "external": True, "addrs": ["127.0.0.1"], "checks": [
        {"kind": "http", "target": f"http://127.0.0.1:{port}/", "headers": ["A: b"], "notes": "n"}]})
    d.call("PUT", "services/pg", {"name": "pg", "sole_tag": "rw",
                                  "checks": [{"kind": "tcp", "target": port, "tag": "rw"}]})
    until(lambda: d.call("GET", "services?filter=tag=rw")["services"])
    d.call("POST", "promote", {"id": "pg"})
    d.call("DELETE", "services/pg")
    d.call("POST", "import", {"files": {"mail.hcl": 'service { name = "mail" }'}})
    d.call("DELETE", "services/mail")
    d.call("DELETE", "services/unknown", status=404)
    for on in True, False:
        d.call("POST", "checks/job", {"health": "passing"})
        d.call("POST", "maintenance", {"on": on})
    d.call("POST", "maintenance", {"id": "job", "on": True, "duration_ms": 3600000})
    d.call("POST", "override", {"id": "job", "weight": 3, "tag": ["a"], "meta": {"k": "v"}})
    d.call("POST", "override", {"name": "job", "filter": ["tag=a"], "share": "5%"})
    d.call("POST", "maintenance", {"name": "job", "on": True})
    d.call("POST", "maintenance", {"id": "job", "on": False})
    failure = {"instance": "web2", "outcome": "fail"}
    until(lambda: "breaker" in d.call("POST", "report/web", failure)["reported"])
    d.call("GET", "failover/shop")


def read_a_proxy(d):
    """The proxy binds an address that the host does not have, so it takes no other test's port."""
    proxy = Process([f"{BUILD}/kith", "--socket", d.home / "kithd.sock", "proxy", "192.0.2.1:18081=web"],
                    stderr=subprocess.DEVNULL)
    try:
        until(lambda: d.call("GET", "proxy")["mappings"])
    finally:
        proxy.end()


def meet_a_member(d):
    def state():
        return [m["state"] for m in d.call("GET", "members?filter=b")["members"]]

    addr = d.call("GET", "members/a")["member"]["addrs"][0]
    (d.home / "b.join").touch(0o600)
    (d.home / "b.join").write_text(d.kith("-q", "admit", "b", "-a", "test.authority", "--seed", addr))
    b = Process([f"{BUILD}/kithd", "--dev", f"-ocluster.join-file={d.home}/b.join"],
                env={**os.environ, "TMPDIR": d.home}, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        until(lambda: state() == ["alive"])
        member = d.call("GET", "members/b")["member"]
        d.call("POST", "join", {"addrs": member["addrs"]})
        d.call("GET", "ping/b")
        d.call("POST", "members/b/release", status=409)
        d.call("POST", "renew", {"certificate": member["certificate"]})
        until(lambda: d.request("GET", "rtt/b").getresponse().status == 200)
        d.call("GET", "rtt/b")
    finally:
        b.end()
    until(lambda: state() == ["failed"])
    d.call("POST", "join", {"addrs": member["addrs"]}, status=409)
    assert d.call("GET", "why/b")["why"]
    read_everything(d)
    d.call("DELETE", "members/b?everywhere=false")


def responses_fit_their_schemas(d):
    alone = d.call("GET", "members")
    assert alone["age_ms"] is None and alone["index"] >= 2**31
    read_everything(d)
    change_services(d)
    read_a_proxy(d)
    d.kith("ticket", "-a", "test.authority")
    d.call("POST", "vouch", {"vouching": d.call("GET", "authorities")["authorities"][-1]["vouching"]})
    meet_a_member(d)
    d.call("POST", "tags", {"set": {"k": "v"}, "persist": True})
    d.call("POST", "chaos", {"fault": "off"})
    d.call("POST", "stop")
    d.kill_and_restart()
    d.call("POST", "leave")
    untried = {o["operationId"] for _, _, o in d.operations() if "operationId" in o} - d.validated
    # The first two need a quarantine and a raw revocation. http_watch.py validates the streams.
    assert untried <= {"kith.release", "kith.revoke", "kith.watch_services", "kith.watch_members"}, untried


def a_pick_takes_a_filter(d):
    def picked(*filters):
        path = "pick/web?key=k&count=16" + "".join(f"&filter={f}" for f in filters)
        return [s["port"] for s in d.call("GET", path)["picked"]]

    for port in range(1, 7):
        d.call("PUT", f"services/w{port}", {"name": "web", "port": port, "tags": [f"v{port % 2}"]})
    assert len(picked()) == 6 and picked("tag=v1") == [port for port in picked() if port % 2]
    assert picked("tag=v1", "port=2") == []
    assert d.kith("-q", "pick", "k", "--of", "web", "-n", "6", "-f", "port=4") == "127.0.0.1:4\n"
    assert "kith-filter" in d.kith("pick", "k", "--of", "web", "-f", "(", code=2)
    until(lambda: d.call("POST", "report/web", {"instance": "w1", "outcome": "fail"}) and 1 not in picked())
    assert picked("port=1") == [1], "the floor keeps the last matching instance"
    d.kith("drain", "w2")
    assert picked("drained=true") == []


if __name__ == "__main__":
    http_lib.main(Daemon, [the_document_is_whole, each_field_is_explained,
                           no_description_has_lost_its_subject,
                           a_generated_client_can_send_everything, responses_fit_their_schemas,
                           a_pick_takes_a_filter])
