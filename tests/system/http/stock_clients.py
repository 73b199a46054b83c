#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""One kithd on loopback, used as browsers, scrapers, scripts and Consul's clients use it."""

import contextlib
import glob
import json
import os
import pathlib
import re
import resource
import select
import signal
import socket
import subprocess
import tempfile
import urllib.parse

from harness import PATIENCE_S, Skip, finish, run_cases, skip_all, until
from interop import BUILD, REGISTER, Daemon

PING = b"GET /kith/v1/version HTTP/1.1\r\nHost: localhost\r\n\r\n"
QUERY = b"\0\x22\0\0\0\0\0\1\0\0\0\0\0\0\2ns\4kith\x08internal\0\0\1\0\1"


def is_served(client, request):
    try:
        client.sendall(request)
        return client.recv(4096)[:12] not in (b"", b"HTTP/1.1 503")
    except ConnectionError:
        return False


def large_headers_and_cookies_fit(d):
    for count in 1, 50:
        cookies = "Cookie: " + "; ".join(f"c{i}=".ljust(8192 // count, "x") for i in range(count))
        headers = [f"X-{i}: ".ljust(5120 // count, "x") for i in range(count)]
        for path in "/", "/page.js", "/kith/v1/status", "/v1/catalog/nodes", "/metrics":
            d.ask(path, *headers)
            d.ask(path, cookies, *(f"X-{i}: ".ljust(64, "x") for i in range(16)))


def request_heads_follow_rfc_9112(d):
    host = "Host: localhost"
    for status, version, *headers in [
        (400, "1.1"),
        (200, "1.0"),
        (400, "1.1", host, "host: localhost"),
        (400, "1.1", host, "Content-Length: 0", "Content-Length: 5"),
        (400, "1.1", host, "Content-Length: 0", "Transfer-Encoding: chunked"),
        (400, "1.1", host, "Content-Length : 0"),
        (200, "1.1", "Host: LocalHost:80", "Origin: http://localhost:80"),
        (403, "1.1", host, "Origin: null"),
    ]:
        assert d.send([f"GET /kith/v1/version HTTP/{version}", *headers])[0] == status, headers
    # libmicrohttpd 1.0.10 answers 501 itself, as section 6.1 suggests for an unknown coding.
    assert d.send(["GET /kith/v1/version HTTP/1.1", host, "Transfer-Encoding: gzip"])[0] in (400, 501)


def own_and_listed_names_are_accepted(d):
    def status(host):
        return d.send(["GET /v1/agent/self HTTP/1.1", f"Host: {host}:8500"])[0]

    for name in "A", "a.node.kith.internal", "a.node.test.kith.internal.", socket.gethostname().upper():
        assert status(name) == (200 if name == socket.gethostname().upper() else 403), name
        d.ask(REGISTER, method="PUT", body=json.dumps({"Name": "own", "Address": name}).encode())
        assert d.json("/v1/agent/service/own")["Address"] == name
        until(lambda: [s["ServiceAddress"] for s in d.json("/v1/catalog/service/own")] == ["127.0.0.1"])
    for name in "consul", "b.node.kith.internal", "a.example.org", socket.gethostname() + ".invalid":
        assert status(name) == 403, name
        body = json.dumps({"Name": "own", "Address": name}).encode()
        refusal = d.ask(REGISTER, method="PUT", body=body, status=403)
        assert "kith renew a --service 'own' --external" in refusal
    d.conf.write_text("[http]\nhost-name = consul\n[service.named]\naddress = A.node.kith.internal\n")
    d.ask("/v1/agent/reload", method="PUT")
    assert [status(name) for name in ("Consul", "consul.", "consul.example.org")] == [200, 200, 403]
    until(lambda: d.json("/v1/catalog/service/named"))
    (d.home / "own.json").write_text('{"service": {"name": "filed", "address": "a.node.kith.internal"}}')
    d.kith("register", "--file", "own.json")


def accept_selects_the_format(d):
    for is_open, accept in [
        (True, "{0};version=1.0.0,{0};version=0.0.1;q=0.75,text/plain;version=0.0.4;q=0.5,*/*;q=0.1"),
        (True, "*/*, Application/OpenMetrics-Text"),
        (True, "text/plain;q=0.45, {0}; Q=0.5"),
        (False, "{0};q=0"),
        (False, "{0};q=0.5, text/*"),
        (False, "{0}-2"),
        (False, "application/*,;,"),
    ]:
        text = d.ask("/metrics", "Accept: " + accept.format("application/openmetrics-text"))
        assert text.endswith("# EOF\n") == is_open, accept
    d.register("up")
    for path in "/v1/agent/health/service/id/", "/v1/agent/health/service/name/":
        assert d.ask(path + "up", "Accept: text/plain") == "passing"
        assert "AggregatedStatus" in d.ask(path + "up", "Accept: application/json, text/plain, */*")
        assert "none not found" in d.ask(path + "none", "Accept: text/plain", status=404)


def documented_selectors_filter(d):
    def count(path, text):
        return len(d.json(f"/v1/{path}?filter={urllib.parse.quote(text)}"))

    d.register("api", tags=["a", "b"], ports={"ad-min": 81, "rpc": 82})
    for path, prefix in ("health/service/api", "Service."), ("catalog/service/api", "Service"), \
            ("agent/services", ""):
        for wanted, text in [
            (1, "@Connect.Native == false and @EnableTagOverride == false"),
            (0, "@Connect.Native == true"),
            (1, '@Proxy.DestinationServiceName == "" and @Proxy.LocalServicePort == 0'),
            (1, "@Proxy.Upstreams is empty and @Proxy.TransparentProxy.OutboundListenerPort != 1"),
            (0, "@Proxy.Upstreams.LocalBindPort == 0"),
            (1, "rpc in @TaggedAddresses and @TaggedAddresses is not empty"),
            (1, '@TaggedAddresses.rpc.Port == 82 and @TaggedAddresses["ad-min"].Port==81'),
            (0, "@TaggedAddresses.rpc.Port == 81"),
            (1, '@TaggedAddresses.rpc.Address == "127.0.0.1"'),
        ]:
            assert count(path, f"@ID == api and {text}".replace("@", prefix)) == wanted, (path, text)
    for wanted, text in [(1, "Checks is not empty"), (0, "Checks is empty"),
                         (1, "b in Checks.ServiceTags"), (0, "c in Checks.ServiceTags"),
                         (1, "Checks.ServiceTags is empty")]:  # serfHealth has no tags
        assert count("health/service/api", text) == wanted, text
    assert d.ask("/v1/health/service/api?filter=Foo==1", status=500).endswith(", Checks")


def keys_and_tags_stay_distinct(d):
    d.register("sd", tags=["a,b", "a%2Cb", "5%"],
               meta={"a-v": "1", "a.v": "2", "b_v": "3", "b~v": "4", "c-v": "5"})
    labels = d.json("/kith/v1/prometheus/services?service=sd")[0]["labels"]
    names = ["escaped_meta_a_2dv", "meta_a_v", "meta_b_v", "escaped_meta_b_7ev", "meta_c_v"]
    assert [labels["__meta_kith_" + name] for name in names] == list("12345"), labels
    assert set(labels["__meta_kith_tags"].split(",")) == {"", "a%2Cb", "a%252Cb", "5%"}, labels
    tags = {"a=b": "c", "a-b": "d", "a": "b=c"}
    d.tags(set=tags)
    until(lambda: "a`=b=c" in d.kith("dns", "a.node", "TXT"))
    assert set(tags.values()) < set(d.json("/kith/v1/prometheus/members?port=1")[0]["labels"].values())
    d.tags(unset=list(tags))


def json_files_are_read_or_explained(d):
    clean = '{\r\n\t"name": "win",\r\n\t"port": 8080\r\n}\r\n'
    for path in REGISTER, "/kith/v1/services/win":
        d.ask(path, method="PUT", body=clean.encode("utf-8-sig"))
        assert d.json("/v1/agent/service/win")["Port"] == 8080
        d.ask("/kith/v1/services/win", method="DELETE")
        for body, cause in [
            *((clean.encode(code), "UTF-16") for code in ("utf-16", "utf-16-le", "utf-16-be")),
            (clean.replace("win", "caf\xe9").encode("cp1252"), "as UTF-8"),
            (clean.replace("8080", '"8080"').encode(), "without quotes"),
            (clean.replace("8080", "8080,").encode(), "last comma"),
            (clean.replace("8080", "8080 // main").encode(), "no comments"),
            (clean.replace('"', "\u201c").encode(), "double quotes"),
            (clean.replace('"', "'").encode(), "double quotes"),
        ]:
            assert cause in d.ask(path, method="PUT", body=body, status=400), body
    for body, cause in [
        (b'{"service": {"name": "x"}}', "top level"),
        (b'{"name": "x", "check": "System.Collections.Hashtable"}', "Check is not an object"),
        (b'{"name": "x", "checks": {"ttl": "5s"}}', "Checks is not a list"),
        (b'{"name": "x", "check": {"ttl": "5s", "header": {"a": "b"}}}', "Header is not a list"),
    ]:
        assert cause in d.ask(REGISTER, method="PUT", body=body, status=400), body


def a_reload_applies_dns_reverse(d):
    path = "/kith/v1/dns/9.0.0.10.in-addr.arpa?type=PTR"
    assert d.json(path)["dns"]["status"] == "REFUSED"
    d.conf.write_text("[dns]\nreverse = 10.0.0.1/8\n")
    assert "not a network" in d.ask("/kith/v1/reload", method="POST", status=422)
    d.conf.write_text("[dns]\nreverse = 10.0.0.0/8\n")
    d.kith("reload")
    assert d.json(path)["dns"]["status"] == "NXDOMAIN"


def wait_ends_with_for_when_kithd_is_stopped(d):
    d.process.send_signal(signal.SIGSTOP)
    try:
        assert "--for" in d.kith("--timeout", "1h", "wait", "members>=1", "--for", "100ms", code=5)
    finally:
        d.process.send_signal(signal.SIGCONT)


def connections_leave_descriptors_free(d):
    limits = resource.prlimit(d.process.pid, resource.RLIMIT_NOFILE)
    resource.prlimit(d.process.pid, resource.RLIMIT_NOFILE, (192, limits[1]))
    with contextlib.ExitStack() as stack:
        stack.callback(resource.prlimit, d.process.pid, resource.RLIMIT_NOFILE, limits)
        assert sum(is_served(stack.enter_context(d.connect()), PING) for _ in range(100)) == 84
        local = [stack.enter_context(socket.socket(socket.AF_UNIX)) for _ in range(20)]
        for client in local:
            client.connect(str(d.home / "http.sock"))
        assert sum(is_served(client, PING) for client in local) == 12
        dns = [stack.enter_context(d.connect("dns")) for _ in range(50)]
        until(lambda: len(select.select(dns, [], [], 0)[0]) == 50 - 12)
        assert is_served(dns[-1], QUERY)
        assert d.connect().recv(4096).startswith(b"HTTP/1.1 503")
        assert d.kith("--plain", "stats", "limits.http_connections").split()[1] == str(16 + 8 + 1)
        assert "HTTP connections are refused" in d.kith("status")
        until(lambda: "limit.reached counter=limits.http_connections" in d.log())
        assert d.log().count("limit.reached") == 1


def only_persistent_tags_survive_an_edit(d):
    d.tags(set={"transient": "1"})
    assert "unset --persist role" in d.kith("tag", "set", "--persist", "role=db", "old=1")
    assert d.json("/kith/v1/tags", {"unset": ["old"], "persist": True}, "POST")["kept"]
    d.kill_and_restart()
    assert d.tags() == {"role": "db", "transient": "1"}
    d.conf.write_text("[node]\ntag = role=web\ntag = rack=7\n")
    d.kith("reload")
    assert d.tags() == {"role": "db", "rack": "7"}
    d.tags(set={"long": "x" * 450}, persist=True)
    d.conf.write_text("[node]\ntag = rack=" + "7" * 100)
    d.kill_and_restart()
    assert list(d.tags()) == ["rack"] and "exceed 512 bytes" in d.log()


def idle_timers_ignore_wall_clock_steps(d):
    """Takes the 10 s after which an idle DNS connection is closed."""
    def step(offset):
        (d.home / "next").write_text(offset)
        (d.home / "next").rename(d.home / "clock")

    library = glob.glob("/usr/lib/*/faketime/libfaketime.so.1")
    if os.environ.get("SANITIZER") or "musl" in os.environ.get("CC", ""):
        raise Skip("by design: libfaketime needs a build for glibc without sanitizers")
    if not library:
        raise Skip("libfaketime is missing")
    step("+20m")
    d.restart(LD_PRELOAD=library[0], FAKETIME_TIMESTAMP_FILE=str(d.home / "clock"), FAKETIME_NO_CACHE="1",
              FAKETIME_DONT_FAKE_MONOTONIC="1")
    with contextlib.ExitStack() as stack:
        for name in "faketime_shm_", "sem.faketime_sem_":
            stack.callback(pathlib.Path(f"/dev/shm/{name}{d.process.pid}").unlink, missing_ok=True)
        dns = stack.enter_context(d.connect("dns"))
        assert is_served(dns, QUERY)
        step("+0")
        d.kith("wait", "members>1", "--for", "600ms", code=1)  # libev reads the wall clock twice a second
        web = stack.enter_context(d.connect())
        assert is_served(web, PING)
        step("+10m")  # back for the DNS connection, forward for the HTTP one
        assert select.select([dns], [], [], PATIENCE_S)[0], "the idle DNS connection stayed open"
        assert is_served(web, PING)


def an_emptied_cache_returns_its_memory(d):
    def private_kb():
        return int(re.search(r"RssAnon:\s+(\d+)", status.read_text())[1])

    d.restart()
    status = pathlib.Path(f"/proc/{d.process.pid}/status")
    # kithd is not dumpable, so only root may follow /proc/PID/exe.
    program = next(filter(os.path.exists, [f"{BUILD}/.libs/kithd", f"{BUILD}/kithd"]))
    if os.environ.get("SANITIZER") or b"GLIBC_" not in pathlib.Path(program).read_bytes():
        raise Skip("by design: only glibc's allocator is trimmed")
    for i in range(120):  # each registration outdates the answer, and outlives it on the heap
        d.json(f"/kith/v1/services/cached{i}", {"name": "cached", "port": 80}, "PUT")
        d.ask("/v1/health/service/cached")
    full_kb = private_kb()
    until(lambda: private_kb() < full_kb - 6000)


CASES = [
    connections_leave_descriptors_free,
    large_headers_and_cookies_fit,
    request_heads_follow_rfc_9112,
    own_and_listed_names_are_accepted,
    accept_selects_the_format,
    documented_selectors_filter,
    keys_and_tags_stay_distinct,
    json_files_are_read_or_explained,
    a_reload_applies_dns_reverse,
    wait_ends_with_for_when_kithd_is_stopped,
    only_persistent_tags_survive_an_edit,
    idle_timers_ignore_wall_clock_steps,
    an_emptied_cache_returns_its_memory,
]


def main():
    if re.search("^no (HTTP|DNS)", subprocess.check_output([f"{BUILD}/kithd", "-VV"], text=True), re.M):
        skip_all("by design: this kithd is built without HTTP or DNS")
    with tempfile.TemporaryDirectory(prefix="kith-test.") as home:
        daemon = Daemon(home)
        run_cases(CASES, daemon)
        daemon.end()
    finish()


if __name__ == "__main__":
    main()
