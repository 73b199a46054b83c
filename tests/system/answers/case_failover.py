#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Circuit breakers, external services and failover lists, as every front end shows them.

h1 and h2 are in zone a, h3 and h4 in zone b. h5 is a provider that runs no kithd.
h4 uses none of the features. KITHD_OLD in the environment names an older kithd to run there.
"""

import http.client
import json
import os
import shutil
import socket
import subprocess
import sys
from pathlib import Path

from harness import skip_all
from clients import dig
from incidents import entries
from lab import BOUND_S, BUILD, KITH, KITHD, becomes_true, check, run, scene, skip, wait_for

LIST = "\ufeff[failover.Shop]\r\ntry = web SAME-ZONE  \r\n    web\r\ntry = pay\r\n"
EXTERNAL = ("[service.pay]\nexternal = yes\naddress = {0}\nport = 443\n"
            "check.tcp = {0}:443\ncheck.interval = 200ms\ncheck.timeout = 1s\n")
PROVIDER = "import socket\ns = socket.create_server(('', 443))\nwhile True: s.accept()[0].close()"
HAS_NSS = os.path.exists(f"{BUILD}/.libs/libnss_kith.so.2") and not os.environ.get("SANITIZER")


def send(host, path, method="GET", body=None):
    connection = http.client.HTTPConnection("kith")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.settimeout(BOUND_S)
    connection.sock.connect(host.socket + ".http")
    connection.request(method, path, body and json.dumps(body))
    return connection


def get(host, path, *more):
    return json.load(send(host, path, *more).getresponse())


def block(host, native, consul):
    """Starts a blocking query on each API. Returns a function that reads their answers."""
    index = send(host, consul).getresponse().headers["X-Consul-Index"]
    pending = [send(host, f"{native}wait_ms=600000&index={get(host, native)['index']}"),
               send(host, f"{consul}index={index}")]
    wait_for(lambda: host.stats("http.waiting") == 2, BOUND_S, "two queries block")
    return lambda: [json.load(each.getresponse()) for each in pending]


def answers(host, name):
    """Returns the addresses that each front end gives for web.service or shop.query."""
    label, kind = name.split(".")
    name += ".kith.internal"
    if kind == "service":
        rpc, native = host.kith("services", label), get(host, f"/kith/v1/services?name={label}")
        consul = get(host, f"/v1/health/service/{label}?passing")
    else:
        rpc, native = host.kith("failover", label), get(host, f"/kith/v1/failover/{label}")
        consul = get(host, f"/v1/query/{label}/execute")["Nodes"]
    found = {"rpc": [s["addrs"][0] for s in rpc["services"]],
             "http": [s["addrs"][0] for s in native["services"]],
             "consul": [s["Service"]["Address"] or s["Node"]["Address"] for s in consul],
             "dns": dig(host, 5486, name, "A", "+short").split()}
    if HAS_NSS:
        env = {**os.environ, "LD_LIBRARY_PATH": f"{BUILD}/.libs", "KITH_DNS_SOCKET": host.socket + ".dns"}
        found["nss"] = host.run("sh", "-c", f"getent -s hosts:kith hosts {name}; :", env=env).split()[::2]
    return found


def expect(host, name, instances, claim):
    wanted = [each.address() for each in instances]
    took = becomes_true(lambda: all(sorted(a) == wanted for a in answers(host, name).values()), BOUND_S)
    check(claim, took is not None, took is None and answers(host, name))


def refused(answer, code, text):
    error = answer.get("error", {})
    check(f"refused: {text}", error.get("code") == code and text in error["message"], answer)


def recorded(host, name, owner, reason):
    """Checks the start of the history's latest reason for one member's record."""
    def latest():
        return entries(host, name, kind="service", node=owner.name)[-1]["reason"]

    took = becomes_true(lambda: latest().startswith(reason), BOUND_S)
    check(f"history: {reason}", took is not None, latest())


def fail(host, name, instance):
    body = {"instance": instance, "outcome": "fail"}
    reports = [get(host, f"/kith/v1/report/{name}", "POST", body)["reported"] for _ in range(5)]
    return [each.get("breaker", {}).get("state") for each in reports]


def set_up(lab):
    if lab.members:
        return lab.hosts
    h1, h2, h3, h4, provider = lab.hosts
    lab.admit([h4], zones={h4: "b"})
    for host, zone in ((h1, "a"), (h2, "a"), (h3, "b")):
        admit = host.run(KITH, "admit", host.name, "--zone", zone, "--external",
                         "--authority", lab.authority)
        host.run(KITH, "join", "-", "--state", host.state, input=admit)
        host.conf = host.state + ".conf"
        Path(host.conf).write_text(LIST + EXTERNAL.format(provider.address()), encoding="utf-8")
    if "KITHD_OLD" in os.environ:
        h4.wrapper = ["sh", "-c", 'exec "$KITHD_OLD" "$@"']
    provider.spawn(sys.executable, "-c", PROVIDER)
    lab.start([h4, h1, h2, h3])
    lab.wait_all(BOUND_S, "four hosts form a cluster")
    for host in (h2, h3, h4):
        host.kith("register", "web:80")
    expect(h1, "web.service", [h2, h3, h4], "web has three instances")
    if not HAS_NSS:
        skip("NSS agrees", "by design: getent cannot load this build's libnss_kith")
    return lab.hosts


def breakers(lab):
    h1, h2, h3, h4, _ = set_up(lab)
    index = h1.kith("status")["index"]
    wake = block(h1, "/kith/v1/services?name=web&", "/v1/health/service/web?passing&")
    check("the fifth failure opens a breaker", fail(h1, "web", h4.address()) == [None] * 4 + ["open"])
    native, consul = wake()
    check("blocking queries wake", len(native["services"]) == len(consul) == 2)
    changes = get(h1, f"/kith/v1/changes?from={index}")["changes"]
    check("watchers see it", ("h4", "open") in [(c["node"], c.get("breaker")) for c in changes], changes)
    check("a second of three is held", fail(h1, "web", "h3")[-1] == "held")
    expect(h1, "web.service", [h2, h3], "the reporting host omits the first")
    expect(h2, "web.service", [h2, h3, h4], "other hosts do not")
    recorded(h1, "web", h4, "out of the answers: breaker open")
    recorded(h1, "web", h3, "in the answers: breaker held")
    index = h1.kith("status")["index"]
    h2.kith("register", "web:82", "--id", "fourth")
    recorded(h1, "web", h3, "out of the answers: breaker open")
    h2.kith("deregister", "fourth")
    recorded(h1, "web", h3, "in the answers: breaker held")
    changes = get(h1, f"/kith/v1/changes?from={index}")["changes"]
    check("watchers see the limit of half move",
          [c["breaker"] for c in changes if "breaker" in c] == ["open", "held"], changes)
    h4.kith("register", "web:80", "--meta", "version=2")
    recorded(h1, "web", h4, "out of the answers: breaker open; passing")
    check("pick omits it", len(h1.kith("pick", "k", "--of", "web", "-n", "3")["picked"]) == 2)
    check("services shows it", "ejected\tweb\th4" in h1.run(KITH, "--socket", h1.socket, "services", "-ap"))
    check("status shows it", "breaker_open" in [p["code"] for p in h1.kith("status")["problems"]])
    metrics = send(h1, "/metrics").getresponse().read()
    check("the metrics show it", b'kith_breakers_open{service="web"} 2' in metrics)
    refused(h1.kith("report", "web", "h2", "bad"), "usage", "'bad' is not an outcome")
    refused(h1.kith("report", "web", h2.address() + ":81", "ok"), "not_found", "matches no instance")
    refused(h1.kith("report", "web", "web", "ok"), "ambiguous", "matches several")
    check("refused reports do not count", h1.stats("breaker.reports") == 10)
    for host in (h3, h4):
        h1.kith("report", "web", host.address() + ":80", "reset")
    expect(h1, "web.service", [h2, h3, h4], "a reset restores the answers")
    recorded(h1, "web", h4, "in the answers: breaker closed")
    replies = [h1.kith("report", "web", "h2", "ok", "--idempotency-key", "once") for _ in range(2)]
    check("a keyed report counts once", replies[1].get("replayed") and h1.stats("breaker.reports") == 11)
    check("the history omits reports", not entries(h1, event="report"))
    log = h1.log_tail(100)
    check("the log has each change", log.count("breaker.opened") == log.count("breaker.closed") == 2, log)


def failover(lab):
    h1, h2, h3, h4, provider = set_up(lab)
    expect(h1, "pay.service", [provider], "the provider is up")
    wait_for(lambda: votes(h1) == (3, 3), BOUND_S, "for all checkers")
    expect(h1, "shop.query", [h2], "a list answers with the local zone")
    wake = block(h1, "/kith/v1/failover/shop?", "/v1/query/shop/execute?")
    fail(h1, "shop", h2.address())
    native, consul = wake()
    check("blocking queries name the next entry", native["failover"]["entry"] == consul["Entry"] == "web")
    expect(h1, "shop.query", [h3, h4], "then it answers with any zone")
    h3.kith("drain", "web")
    h4.kith("drain", "web")
    expect(h1, "shop.query", [provider], "then with the provider")
    check("SRV has its port", " 443 " in dig(h1, 5486, "_shop._tcp.query.kith.internal", "SRV", "+short"))
    h1.kith("report", "shop", h2.address(), "reset")
    conf = Path(h1.conf)
    text = conf.read_text(encoding="utf-8")
    conf.write_text(text.replace("SAME-ZONE", "zone"), encoding="utf-8")
    refused(h1.kith("reload"), "config", "'web zone' is not SERVICE")
    expect(h1, "shop.query", [h2], "it fails back, and a bad reload changes nothing")
    wake = block(h1, "/kith/v1/failover/shop?", "/v1/query/shop/execute?")
    conf.write_text(text + "[failover.shop]\ntry =\ntry = db\n", encoding="utf-8")
    h1.kith("reload")
    check("a reload wakes blocking queries", wake()[0]["failover"]["entry"] is None)
    expect(h1, "shop.query", [], "a list without instances has no addresses")
    refused(get(h1, "/kith/v1/failover/x?index=1&wait_ms=600000"), "not_found", "no failover list 'x'")


def votes(host):
    pay, = get(host, "/kith/v1/services?name=pay&all")["services"]
    return pay["external"]["healthy"], pay["external"]["checkers"]


def external(lab):
    h1, h2, h3, h4, provider = set_up(lab)
    address = provider.address()
    expect(h3, "pay.service", [provider], "three checkers give one instance")
    wait_for(lambda: votes(h3) == (3, 3), BOUND_S, "all three vote for it")
    check("--checkers lists each", h3.kith("services", "--checkers")["total"] == 3)
    check("h4 resolves it", dig(h4, 5486, "pay.service.kith.internal", "A", "+short").split() == [address])
    register = ["register", "db:1", "--external", "--addr", address]
    refused(h1.kith(*register[:3]), "usage", "needs the address")
    refused(h1.kith(*register), "usage", "needs a health check")
    refused(h1.kith(*register, "--check-tcp", "1"), "usage", "needs HOST:PORT")
    refused(h4.kith("register", "pay:443", "--addr", address, "--meta", "kith-external=true"),
            "not_allowed", "certificate")
    lab.net.split(h2, provider)
    wait_for(lambda: votes(h2) == (2, 3), BOUND_S, "one checker loses its route")
    expect(h2, "pay.service", [provider], "the others outvote it")
    changes = get(h2, "/kith/v1/changes?from=1&kinds=service")["changes"]
    check("for watchers too", (changes[-1]["node"], changes[-1]["health"]) == ("h2", "passing"), changes)
    recorded(h2, "pay", h2, "in the answers: healthy for 2 of 3 checkers; this one: critical")
    lab.net.split(h3, provider)
    wait_for(lambda: votes(h1) == (1, 3), BOUND_S, "a second one does")
    expect(h1, "pay.service", [], "the majority takes it out of the answers")
    recorded(h2, "pay", h3, "out of the answers: healthy for 1 of 3 checkers")
    lab.net.heal()
    wait_for(lambda: votes(h2) == (3, 3), BOUND_S, "the routes return")
    h1.kill()
    gaps = []

    def is_noticed():
        gaps.append(get(h2, "/kith/v1/services?name=pay")["total"] != 1)
        return votes(h2) == (2, 2)

    wait_for(is_noticed, BOUND_S, "the listed checker crashes")
    check("every answer meanwhile had the instance once", not any(gaps))
    expect(h2, "pay.service", [provider], "it outlives that checker")
    recorded(h2, "pay", h1, "in the answers: healthy for 2 of 2 checkers; this one: member failed")
    Path(h3.conf).write_text(LIST, encoding="utf-8")
    h3.kith("reload")
    recorded(h2, "pay", h3, "in the answers: healthy for 1 of 1 checkers; this one: withdrawn")
    check("h4 never ran the check", lab.net.count(h4, provider)["tcp"] == 0)


FEATURES = subprocess.run([KITHD, "-VV"], capture_output=True, text=True, check=True).stdout
if "no DNS" in FEATURES or "no HTTP" in FEATURES:
    skip_all("by design: this kithd is built without DNS or HTTP")
elif shutil.which("dig") is None:
    skip_all("dig is missing (Debian: bind9-dnsutils)")
else:
    run(scene([breakers, failover, external], hosts=5, families="4", cluster=False))
