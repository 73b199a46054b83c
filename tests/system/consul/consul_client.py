#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Clients of Consul as they really ask: consul_client.py PORT PORT, TAP on standard output.

Each function repeats the requests of one program, with its exact paths, arguments and bodies, and looks at
what that program reads of the answer. The ports are those of the two members of a cluster.
"""

import http.client
import json
import sys
import threading
import traceback

PATIENCE_S = 60  # a bound for slow machines, no claim


def ask(method, target, body=None, port=None):
    """Status, headers, body: parsed if it is JSON."""
    c = http.client.HTTPConnection("127.0.0.1", port or PORT, timeout=PATIENCE_S)
    c.request(method, target, json.dumps(body) if body is not None else None)
    answer = c.getresponse()
    text = answer.read()
    if answer.headers.get("Content-Type") == "application/json":
        text = json.loads(text)
    return answer.status, answer.headers, text


def get(target, status=200):
    """Body and index."""
    got, headers, body = ask("GET", target)
    assert got == status, (target, got, body)
    return body, int(headers.get("X-Consul-Index", 0))


def put(target, body=None, status=200):
    got, _, text = ask("PUT", target, body)
    assert got == status, (target, got, text)
    return text


def wait_while(target, index, change):
    """A long poll that a change ends: the answer, whose index is a higher one."""
    answers = []
    poll = threading.Thread(target=lambda: answers.append(get(f"{target}&index={index}")))
    poll.start()
    change()
    poll.join()
    assert answers and answers[0][1] > index, (target, index, answers)
    return answers[0]


def until(target, holds):
    """Asks again, each time with the index of the answer before, as all that watch do."""
    body, index = get(target)
    while not holds(body):
        body, index = get(f"{target}&index={index}")
    return body, index


def prometheus():
    config = get("/v1/agent/self")[0]["Config"]
    assert isinstance(config["Datacenter"], str) and config["Datacenter"]
    put("/v1/agent/service/register", {
        "Name": "prom", "Port": 9100, "Tags": ["a"], "Meta": {"env": "prod"}})
    names, index = until("/v1/catalog/services?stale=&wait=120000ms", lambda names: "prom" in names)
    assert index > 0 and names["prom"] == ["a"]
    entries, index = get("/v1/health/service/prom?stale=&wait=120000ms")
    node, service = entries[0]["Node"], entries[0]["Service"]
    assert isinstance(node["Node"], str) and node["Address"] and isinstance(node["Meta"], dict)
    assert all(isinstance(text, str) for text in node["TaggedAddresses"].values())
    assert (service["ID"], service["Port"], service["Tags"]) == ("prom", 9100, ["a"])
    assert service["Meta"] == {"env": "prod"} and isinstance(service["Address"], str)
    assert {check["Status"] for check in entries[0]["Checks"]} == {"passing"}
    names, _ = wait_while("/v1/catalog/services?stale=&wait=120000ms", get(
        "/v1/catalog/services?stale=")[1], lambda: put("/v1/agent/service/deregister/prom"))
    assert "prom" not in names


def traefik():
    for port in PORTS:
        status, _, text = ask("PUT", "/v1/agent/service/register", {"Name": "tr", "Port": port}, port)
        assert status == 200, text
    entries, _ = until("/v1/health/service/tr?wait=60000ms", lambda entries: len(entries) == len(PORTS))
    assert len({entry["Node"]["ID"] + entry["Service"]["ID"] for entry in entries}) == len(PORTS)
    assert all(entry["Service"]["Address"] or entry["Node"]["Address"] for entry in entries)
    assert get("/v1/health/connect/tr")[0] == []
    _, index = get("/v1/health/state/any")
    checks, _ = wait_while("/v1/health/state/any?wait=300000ms", index,
                           lambda: put("/v1/agent/service/maintenance/tr?enable=true&reason=disk"))
    assert "_service_maintenance:tr" in {check["CheckID"] for check in checks}


def fabio():
    assert get("/v1/kv/fabio/config?consistent=&recurse=", 404) == (b"", 1)
    assert get("/v1/kv/fabio/noroute.html?consistent=&index=1&wait=100ms", 404)[1] == 1
    put("/v1/agent/service/register", {
        "ID": "fabio-host-9998", "Name": "fabio", "Port": 9998, "Address": "127.0.0.1",
        "Check": None, "Checks": [{
            "CheckID": "fabio-ttl", "TTL": "15s", "DeregisterCriticalServiceAfter": "1m0s"}]})
    assert "fabio-host-9998" in get("/v1/agent/services")[0]
    _, index = get("/v1/health/state/any?consistent=")
    wait_while("/v1/health/state/any?consistent=", index, lambda: put(
        "/v1/agent/check/update/fabio-ttl", {"Status": "passing", "Output": "I am"}))
    checks, _ = until("/v1/health/state/any?consistent=", lambda checks: any(
        check["ServiceID"] == "fabio-host-9998" and check["Status"] == "passing" for check in checks))
    assert {check["Status"] for check in checks if check["CheckID"] == "serfHealth"} == {"passing"}
    service = get("/v1/catalog/service/fabio?consistent=")[0][0]
    assert (service["ServiceName"], service["ServicePort"], service["ServiceTags"]) == ("fabio", 9998, [])
    put("/v1/agent/service/deregister/fabio-host-9998")


def consul_template():
    datacenters, _ = get("/v1/catalog/datacenters")
    assert get(f"/v1/catalog/nodes?dc={datacenters[0]}&stale=&wait=60000ms")[1] > 0
    name = get("/v1/agent/self")[0]["Config"]["NodeName"]
    node, index = get(f"/v1/catalog/node/{name}?stale=&wait=60000ms")
    assert node["Node"]["Node"] == name and isinstance(node["Services"], dict) and index > 0
    assert get("/v1/catalog/node/nobody?stale=&wait=60000ms")[0] is None
    entries, index = get("/v1/health/service/ct?passing=1&stale=&wait=60000ms")
    assert entries == []
    put("/v1/agent/service/register", {"Name": "ct"})
    until("/v1/health/service/ct?passing=1&stale=&wait=60000ms&near=_agent", lambda entries: entries)
    assert get("/v1/kv/app?recurse=&stale=&wait=60000ms", 404)[1] == 1


def registrator():
    leader, _ = get("/v1/status/leader")
    assert ":" in leader
    put("/v1/agent/service/register", {
        "ID": "host:nginx:80", "Name": "nginx", "Port": 32768, "Tags": [], "Address": "127.0.0.1"})
    assert get("/v1/agent/services")[0]["host:nginx:80"]["Service"] == "nginx"
    put("/v1/agent/service/deregister/host%3Anginx%3A80")
    assert "host:nginx:80" not in get("/v1/agent/services")[0]


def spring():
    put("/v1/agent/check/pass/service:app-1", status=404)  # so it registers
    put("/v1/agent/service/register?token=", {
        "ID": "app-1", "Name": "app", "Tags": [], "Address": "localhost", "Port": 8080,
        "Meta": {"secure": "false"}, "Check": {"TTL": "30s"}})
    put("/v1/agent/check/pass/service:app-1")
    entries, _ = until("/v1/health/service/app?passing=true&token=", lambda entries: entries)
    assert entries[0]["Service"]["Meta"] == {"secure": "false"}
    checks, _ = get("/v1/health/checks/app")
    assert {check["Name"] for check in checks} == {"Service 'app' check"}
    put("/v1/agent/service/maintenance/app-1?enable=true")
    checks, _ = until("/v1/health/checks/app?wait=55s", lambda checks: len(checks) == 2)
    assert checks[1]["Name"] == "Service Maintenance Mode"
    put("/v1/agent/service/deregister/app-1")


def nomad():
    version = get("/v1/agent/self")[0]["Config"]["Version"]
    assert [int(part) for part in version.split(".")] >= [1, 8, 0]  # or it places no job with a service
    put("/v1/agent/service/register", {
        "ID": "_nomad-task-1-api-http", "Name": "api", "Port": PORT, "Address": "127.0.0.1",
        "Meta": {"external-source": "nomad"}, "Check": None, "Checks": None})
    put("/v1/agent/check/register", {
        "ID": "_nomad-check-1", "Name": "service: \"api\" check", "ServiceID": "_nomad-task-1-api-http",
        "Interval": "10s", "Timeout": "3s", "TCP": f"127.0.0.1:{PORT}"})
    known = get("/v1/agent/services")[0]["_nomad-task-1-api-http"]
    assert known["Address"] == "127.0.0.1"  # or it registers all anew, twice a minute
    until("/v1/health/service/api?passing=1", lambda entries: entries)
    assert get("/v1/agent/checks")[0]["_nomad-check-1"]["Status"] == "passing"
    put("/v1/agent/check/deregister/_nomad-check-1")
    put("/v1/agent/service/deregister/_nomad-task-1-api-http")


PORTS = [int(port) for port in sys.argv[1:]]
PORT = PORTS[0]
CLIENTS = prometheus, traefik, fabio, consul_template, registrator, spring, nomad
for count, client in enumerate(CLIENTS, 1):
    try:
        client()
        print(f"ok {count} - {client.__name__} is served")
    except Exception:
        print(f"not ok {count} - {client.__name__} is served\n{traceback.format_exc()}")
