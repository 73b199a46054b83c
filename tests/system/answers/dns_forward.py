#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Containers on the host: dns.forward, network.local and link-local listeners, in private namespaces."""

import contextlib
import http.client
import json
import os
import re
import resource
import shutil
import socket
import struct
import subprocess
import sys
import tempfile

from harness import Skip, finish, run_cases, skip_all
from forward_lib import (AA, AAAA, AD, AXFR, BROKEN, CD, CLOSED, CONTAINER, COOKIE, CUT_OFF, DATED, DO,
                         Dated, Denier, FORMERR, GUARDED, Host, KITHD, LOSSY, Lossy, NEIGHBOUR, NOTIMP,
                         NXDOMAIN, OFFLINE, PTR, PUBLIC, QR, RA, RD, REASON, REFUSED, RELAY, SERVFAIL,
                         SILENT, STRANGER, TC, TERSE, UNSHARE, UPSTREAM, Upstream, WEB, answer_to,
                         flags_of, framed, opt, query, rcode, receive, skip_reason, with_flags)
from interop import BUILD, PATIENCE_S, until

LOOKUP_C = """#include <netdb.h>
#include <stdio.h>
int main(int argc, char **argv) {
    struct addrinfo *a;
    char text[64];
    if (getaddrinfo(argv[argc - 1], 0, 0, &a)) return 2;
    if (getnameinfo(a->ai_addr, a->ai_addrlen, text, sizeof text, 0, 0, NI_NUMERICHOST)) return 1;
    return puts(text) < 0;
}
"""


def udp(source=CONTAINER):
    client = socket.socket(type=socket.SOCK_DGRAM)
    client.settimeout(PATIENCE_S)
    client.bind((source, 0))
    client.connect((KITHD, 53))
    return client


def tcp(source=CONTAINER):
    return socket.create_connection((KITHD, 53), PATIENCE_S, (source, 0))


def ask(message, source=CONTAINER):
    with udp(source) as client:
        client.send(message)
        return client.recv(65535)


def ask_tcp(message, source=CONTAINER):
    with tcp(source) as client:
        client.sendall(framed(message))
        return receive(client)


def fetch(path, source=CONTAINER, method="GET", **headers):
    with contextlib.closing(http.client.HTTPConnection(KITHD, 8500, PATIENCE_S, (source, 0))) as client:
        client.request(method, path, headers=headers)
        answer = client.getresponse()
        is_endless = "text/event-stream" in answer.getheader("Content-Type", "")
        return answer.status, (answer.readline() if is_endless else answer.read()).decode()


def a_listener_waits_for_its_address(h):
    assert f"listen.early addr={KITHD}:53" in h.log()
    subprocess.run(["ip", "address", "add", KITHD, "dev", "lo"], check=True)
    assert flags_of(ask(query(WEB))) == flags_of(ask_tcp(query(WEB))) == QR | AA | RD


def the_default_grants_nothing(h):
    assert flags_of(ask(query("host.example"), "127.0.0.1")) == QR | RD | REFUSED
    assert fetch("/v1/catalog/services")[0] == 401


def answers_pass_unchanged(h):
    h.configure(UPSTREAM)
    for name in ("HoSt.eXample", "rcode-2.example", "rcode-3.example", "rcode-5.example", "cut.example",
                 "Office Printer.example", "a+b.example", "café.example"):
        for flags, edns in (RD, b""), (RD | AD | CD, opt(1232, DO)):
            for send in ask, ask_tcp:
                message, before = query(name, flags=flags, edns=edns), len(h.upstream.seen)
                assert send(message) == answer_to(message), (name, flags, send)
                assert sum(message[12:20] in seen for seen, _ in h.upstream.seen[before:]) == 1
    assert ask(query("host.example", edns=opt(1232, 0, COOKIE))).endswith(opt(1400, 0, REASON))


def a_long_answer_is_truncated_for_udp(h):
    for count, edns, fits in [(29, b"", True), (40, b"", False), (40, opt(1232), True),
                              (40, opt(600), False), (100, opt(4096), False)]:
        message = query(f"size-{count}.example", edns=edns)
        answer = ask(message)
        if fits:
            assert answer == answer_to(message)
        else:
            assert flags_of(answer) & TC and len(answer) == len(message)
    message = query("size-4000.example")
    assert ask_tcp(message) == answer_to(message)


def ids_and_ports_vary(h):
    h.upstream.seen.clear()
    with udp() as client:
        for i in range(30):
            client.send(query(f"host{i}.example"))
        assert all(flags_of(client.recv(512)) == QR | RD | RA for _ in range(30))  # above dns.rate, too
    ids = {struct.unpack_from("!H", message)[0] for message, _ in h.upstream.seen}
    assert len(ids) > 25 and max(ids) - min(ids) > 10000
    assert len({port for _, port in h.upstream.seen}) > 25


def only_local_clients_are_served(h):
    h.upstream.seen.clear()
    for send in ask, ask_tcp:
        assert flags_of(send(query("secret.example"), STRANGER)) == QR | RD | REFUSED
        assert flags_of(send(query(WEB), STRANGER)) == QR | AA | RD
        assert flags_of(send(query(WEB))) == QR | AA | RD | RA
        assert rcode(send(query("host.example"), "127.0.0.1")) == 0
    assert rcode(ask(query("secret.example", flags=0))) == REFUSED
    assert rcode(ask_tcp(query("secret.example", AXFR))) == REFUSED
    assert not h.upstream.saw(b"secret")
    until(lambda: flags_of(ask(query(WEB), STRANGER)) & TC)


def cluster_names_stay_here(h):
    h.configure(UPSTREAM, more="reverse = 10.7.0.0/16")
    h.upstream.seen.clear()
    for name in "no.service.kith.internal", "x.KITH.internal", f"{WEB}.example", "a.node.kith.internal.x":
        assert rcode(ask(query(name))) == NXDOMAIN
    assert rcode(ask(query("9.0.7.10.in-addr.arpa", PTR))) == NXDOMAIN
    assert not h.upstream.seen
    message = query("9.0.8.10.in-addr.arpa", PTR)
    assert ask(message) == answer_to(message)


def a_forwarded_query_delays_no_other(h):
    with tcp() as client:
        client.sendall(framed(query("held.example", number=1), query(WEB, number=2),
                              query("x.example", number=3)))
        client.shutdown(socket.SHUT_WR)
        assert [receive(client)[1], receive(client)[1]] == [2, 3]
        until(lambda: h.upstream.held)
        h.upstream.release()
        assert receive(client) == answer_to(query("held.example", number=1)) and receive(client) == b""
    with tcp() as client:
        client.sendall(framed(query("held.a.example"), query("held.b.example")))
        until(lambda: len(h.upstream.held) >= 2)
    h.upstream.release()
    until(lambda: h.counter("forward_pending") == h.counter("connections") == 0)


def a_slow_reader_gets_whole_answers(h):
    messages = [query("size-3000.example", number=i) for i in range(5)]
    with socket.socket() as client:
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2048)
        client.settimeout(PATIENCE_S)
        client.connect((KITHD, 53))
        before = h.counter("forwarded")
        client.sendall(framed(*messages))
        until(lambda: h.counter("forwarded") == before + 5 and h.counter("forward_pending") == 0)
        assert sorted(receive(client) for _ in messages) == [answer_to(message) for message in messages]


def identical_queries_are_merged(h):
    h.upstream.seen.clear()
    messages = [query("held.same.example", number=1), query("held.SAME.example", number=2),
                query("held.same.example", number=3, flags=RD | CD)]
    with udp() as client:
        for message in messages:
            client.send(message)
        until(lambda: h.counter("forward_pending") == 3)
        until(lambda: any(flags_of(seen) & CD for seen, _ in h.upstream.seen))
        h.upstream.release()
        assert sorted(client.recv(512) for _ in messages) == [answer_to(message) for message in messages]
    assert not any(b"SAME" in message for message, _ in h.upstream.seen)


def a_flood_harms_only_its_domain(h):
    def outlasts(pattern, count):
        """Returns False if the flood took so long that kithd gave up waiting for the server."""
        before, expired = h.counter("forward_limited"), h.counter("forward_failed")
        with udp() as patient, tcp() as greedy:
            patient.send(query("held.good.example"))
            until(lambda: h.counter("forward_pending") == 1)
            greedy.sendall(framed(*(query(pattern.format(i), number=i) for i in range(count))))
            until(lambda: h.counter("forward_limited") > before or h.counter("forward_failed") > expired)
            assert rcode(ask(query("host.example"))) == rcode(ask(query("host.example"), NEIGHBOUR)) == 0
            until(lambda: h.upstream.release() or h.counter("forward_pending") == 0)
            assert len({receive(greedy)[:2] for _ in range(count)}) == count
            is_answered = rcode(patient.recv(512)) == 0
            assert is_answered or h.counter("forward_failed") > expired
            return is_answered and h.counter("forward_limited") > before

    until(lambda: outlasts("held.{}.dead.example", 1100))
    until(lambda: outlasts("held.dead.example", 4200))


def clients_may_all_connect_before_they_ask(h):
    with contextlib.ExitStack() as stack:
        before = h.counter("connections_opened")
        clients = [stack.enter_context(tcp()) for _ in range(100)]
        until(lambda: h.counter("connections_opened") == before + 100)
        for message in query("host.example"), query("other.example"):
            for client in clients:
                client.sendall(framed(message))
            assert all(receive(client) == answer_to(message) for client in clients)


def every_connection_gets_an_answer(h):
    def is_in_time():
        """Returns False if the clients took so long that kithd gave up waiting for the server."""
        h.configure(UPSTREAM)
        with contextlib.ExitStack() as stack:
            clients, before, expired = [], h.counter("forwarded"), h.counter("forward_failed")
            for _ in range(1100):
                clients.append(stack.enter_context(tcp()))
                clients[-1].sendall(framed(query("held.many.example")))
            until(lambda: h.counter("forwarded") == before + 1100)
            assert rcode(ask_tcp(query(WEB))) == rcode(ask_tcp(query("host.example"))) == 0
            h.configure()  # a reload may remove the server of a pending query
            until(lambda: h.upstream.release() or h.counter("forward_pending") == 0)
            codes = {rcode(receive(client)) for client in clients}
        has_expired = h.counter("forward_failed") > expired
        assert codes == {0, SERVFAIL} or (codes == {SERVFAIL} and has_expired), codes
        return 0 in codes

    until(is_in_time)
    assert rcode(ask(query("host.example"))) == REFUSED


def a_dead_flow_fails_no_query(h):
    Lossy(LOSSY)
    h.configure(LOSSY)
    message = query("host.example")
    with tcp() as client:
        client.sendall(framed(message, message))
        assert ask(message) == receive(client) == receive(client) == answer_to(message)


def a_refusing_server_is_reported_and_returns(h):
    def refuse(message):
        return with_flags(message, QR | REFUSED)

    def serve_private(message):
        return answer_to(message) if b"private" in message else refuse(message)

    server = Upstream(GUARDED, answer=lambda message: refuse(message)[:4] + bytes(8))  # as unbound does
    h.configure(GUARDED)
    assert rcode(ask(query("host.example"))) == REFUSED
    until(lambda: h.problems() == ["dns_forward_refused"])
    until(lambda: f"{GUARDED}:53 in dns.forward refuses" in h.log())
    server.answer = serve_private
    assert rcode(ask(query("private.example"))) == 0 and h.problems() == []
    until(lambda: rcode(ask(query("host.example"))) == REFUSED
          and sum(b"private" in seen for seen, _ in server.seen) > 1)
    assert rcode(ask(query("host.example"))) == REFUSED and h.problems() == []
    server.answer = refuse
    until(lambda: rcode(ask(query("host.example"))) == REFUSED and h.problems() == ["dns_forward_refused"])
    server.answer = answer_to
    until(lambda: h.problems() == [])  # without a client's query


def a_slow_name_keeps_the_order(h):
    public = Denier(PUBLIC)
    h.configure(UPSTREAM, PUBLIC)
    with udp() as client:
        client.send(query("held.example"))
        until(lambda: public.saw(b"\4held"))
        assert rcode(ask(query("private.example"))) == 0 and not public.saw(b"private")
        h.upstream.release()
        assert client.recv(512) == answer_to(query("held.example"))


def an_error_leads_to_the_next_server(h):
    broken, message = Upstream(BROKEN), query("host.example")
    h.configure(BROKEN, UPSTREAM)
    for broken.answer in (lambda m: with_flags(m, QR | REFUSED), lambda m: with_flags(m, QR | SERVFAIL),
                          lambda m: with_flags(m, QR), lambda m: with_flags(m, QR | 1)[:4] + bytes(8)):
        assert ask(message) == ask_tcp(message) == answer_to(message)
    for broken.answer in lambda m: b"", lambda m: b"x", lambda m: answer_to(m[:2] + query("other")[2:]):
        assert ask_tcp(message) == answer_to(message)


def a_service_at_a_host_name_uses_the_servers(h):
    h.configure(CLOSED, UPSTREAM)
    h.register("hosted", addrs=["size-2.example"])
    conf = h.home / "resolv.conf"
    original = conf.read_text()
    conf.write_text(f"nameserver {PUBLIC}\n")
    assert ask(query("hosted.service.kith.internal")).count(b"\0\4\xc0\0\2") == 2
    conf.write_text(original)


def an_error_without_a_question_reaches_the_client(h):
    server, plain, message = Upstream(TERSE), query("host.example"), query("host.example", edns=opt(1232))
    h.configure(TERSE)
    for sent, wanted, body in [(FORMERR, FORMERR, plain), (NOTIMP, NOTIMP, plain), (0, SERVFAIL, message),
                               (REFUSED, REFUSED, message), (NXDOMAIN, SERVFAIL, message)]:
        server.answer = lambda m: with_flags(m, QR | sent)[:4] + bytes(8)
        assert ask(message) == ask_tcp(message) == with_flags(body, QR | RD | RA | wanted), sent


def a_host_name_resolves_through_a_dated_server(h):
    def service_at(faults):
        h.register("dated", addrs=[f"{faults}.example"])
        until(lambda: f'"{faults}.example"' in h.ask("/v1/catalog/service/dated"))
        return "dated.service.kith.internal"

    server, conf, address = Dated(DATED), h.home / "resolv.conf", b"\0\4\xc0\0\2\1"
    h.configure(DATED)
    with contextlib.ExitStack() as stack:
        stack.callback(conf.write_text, conf.read_text())
        conf.write_text(f"nameserver {PUBLIC}\n")
        for faults in "noedns", "tcponly", "noedns.tcponly":
            assert address in ask(query(service_at(faults))), faults
        assert rcode(ask(query(service_at("noedns.hopeless")))) == SERVFAIL
        assert sum(b"hopeless" in seen for seen, _ in server.seen) < 20  # six, plus repeats and tests
        name, client = service_at("late6"), stack.enter_context(udp())
        assert address in ask(query(name))
        client.send(query(name, AAAA))
        until(lambda: ask(query(WEB)) and server.held)
        server.release()
        assert b"\x20\x01\x0d\xb8" in client.recv(512)


def a_dead_server_is_reported_and_returns(h):
    with socket.socket(type=socket.SOCK_DGRAM) as silent:
        silent.bind((SILENT, 53))
        h.configure(SILENT, PUBLIC)
        assert rcode(ask(query("first.example"))) == NXDOMAIN
        until(lambda: h.problems() == ["dns_forward_silent"])
        with udp() as client:
            client.settimeout(3)  # kithd waits longer for a working server
            client.send(query("second.example"))
            assert rcode(client.recv(512)) == NXDOMAIN
    Upstream(SILENT)
    until(lambda: h.problems() == [])
    assert rcode(ask(query("third.example"))) == 0
    h.configure(CLOSED)
    for send in ask, ask_tcp:
        assert flags_of(send(query("host.example"))) == QR | RD | RA | SERVFAIL
    until(lambda: h.problems() == ["dns_forward_silent"])
    h.configure(UPSTREAM)
    assert h.problems() == []


def a_server_without_the_internet_is_not_silent(h):
    server = Upstream(OFFLINE, is_offline=True)
    h.configure(OFFLINE)
    message = query("late.org")
    assert rcode(ask(message)) == SERVFAIL
    with udp() as client:  # the retry gets the answer to the first query
        client.send(message)
        until(lambda: h.counter("forward_pending") == 1)
        until(lambda: sum(seen[2:] == message[2:] for seen, _ in server.seen) > 4)  # outlasts the probe
        first, port = next(entry for entry in server.seen if entry[0][2:] == message[2:])
        server.udp.sendto(answer_to(first), ("127.0.0.1", port))
        assert client.recv(512) == answer_to(message)
    assert h.problems() == [] and rcode(ask(query("host.example"))) == 0
    assert OFFLINE not in h.log()


def a_server_without_its_uplink_is_reported_beside_a_working_one(h):
    server = Upstream(CUT_OFF, is_offline=True)
    h.configure(CUT_OFF, UPSTREAM)
    assert rcode(ask(query("public.org"))) == 0
    until(lambda: h.problems() == ["dns_forward_silent"])
    assert f"{CUT_OFF}:53 in dns.forward does not answer for outside names" in h.ask("/kith/v1/status")
    with udp() as client:
        client.settimeout(3)  # kithd waits longer for a working server
        client.send(query("searched.corp"))
        assert rcode(client.recv(512)) == NXDOMAIN
        message = query("private.corp")
        client.send(message)
        until(lambda: h.upstream.saw(b"\7private\4corp"))
        sent, port = next(entry for entry in server.seen if entry[0][2:] == message[2:])
        server.udp.sendto(with_flags(sent, QR | RA), ("127.0.0.1", port))
        assert rcode(client.recv(512)) == 0
    server.is_offline = False
    until(lambda: h.problems() == [])


def a_server_may_have_an_ipv6_address(h):
    if not os.path.exists("/proc/net/if_inet6"):
        raise Skip("IPv6 is missing")
    Upstream("::1")
    h.configure("::1")
    for send in ask, ask_tcp:
        assert send(query("host.example")) == answer_to(query("host.example"))


@contextlib.contextmanager
def dnsmasq(*options):
    if not shutil.which("dnsmasq"):
        raise Skip("dnsmasq is missing")
    with subprocess.Popen(["dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts",
                           "--bind-interfaces", f"--listen-address={RELAY}", *options],
                          stderr=subprocess.PIPE) as process:
        try:
            assert b"started" in process.stderr.readline()
            yield
        finally:
            process.kill()


def a_loop_is_reported_and_cut(h):
    with dnsmasq(f"--server={KITHD}"):
        h.configure(RELAY)
        until(lambda: h.problems() == ["dns_forward_loop"])
        before = h.counter("forwarded")
        assert rcode(ask(query("host.example"))) == SERVFAIL
        assert h.counter("forwarded") - before < 10 and h.counter("forward_looped") > 0
        h.configure(RELAY, UPSTREAM)
        assert rcode(ask(query("host.example"))) == 0


def a_loop_for_one_domain_is_reported(h):
    h.configure()
    with dnsmasq(f"--server={UPSTREAM}", f"--rev-server=10.0.0.0/8,{KITHD}"):
        h.configure(RELAY, PUBLIC)
        with udp() as client:
            client.send(query("9.0.8.10.in-addr.arpa", PTR))
            until(lambda: h.problems() == ["dns_forward_loop"])
        assert rcode(ask(query("host.example"))) == 0


def resolves_with_a_search_list(h, *program):
    h.configure(UPSTREAM)
    h.upstream.seen.clear()
    for name, address in (WEB, "127.0.0.1"), ("web", "127.0.0.1"), ("www.example", "192.0.2.1"):
        assert subprocess.check_output([*program, name], text=True).split()[0] == address
    assert subprocess.call([*program, "rcode-3.example"]) == 2
    assert h.upstream.saw(b"\3www\7example\4corp\0") and not h.upstream.saw(b"kith")


def glibc_resolves_both_kinds_of_name(h):
    if not shutil.which("getent"):
        raise Skip("getent is missing")
    resolves_with_a_search_list(h, "getent", "-s", "dns", "hosts")


def musl_resolves_both_kinds_of_name(h):
    if not shutil.which("musl-gcc"):
        raise Skip("musl-gcc is missing")
    subprocess.run(["musl-gcc", "-static", "-xc", "-", "-o", h.home / "lookup"], input=LOOKUP_C.encode(),
                   check=True)
    resolves_with_a_search_list(h, h.home / "lookup")


def a_local_network_reads_no_secret_and_changes_nothing(h):
    h.ask("/v1/agent/service/register", method="PUT", body=json.dumps({"name": "db", "checks": [
        {"checkid": "beat", "ttl": "1h", "notes": "hunter2"}, {"checkid": "disk", "ttl": "1h"},
        {"http": "http://user:hunter2@127.0.0.1:1/?key=hunter2", "header": {"X-Key": ["hunter2"]},
         "interval": "1h"}]}).encode())
    h.ask("/v1/agent/check/pass/beat?note=hunter2", method="PUT")
    h.ask("/v1/agent/check/warn/disk?note=full%0Ahunter2", method="PUT")
    routes = h.json("/kith/v1/openapi.json")["paths"]
    private = set()
    for route in (route for route in routes if "get" in routes[route]):
        for name in "db", "a", "any":
            status, text = fetch(re.sub(r"\{\w+\}", name, route))
            assert "hunter2" not in text, route
            private |= {route} if status in (401, 403) else set()
    assert private == {"/kith/v1/history", "/kith/v1/authorities", "/kith/v1/ping/{name}"}
    checks = json.loads(fetch("/v1/agent/checks")[1])
    assert [(checks[name]["Status"], checks[name]["Output"]) for name in ("beat", "disk")] == [
        ("passing", ""), ("warning", "full")]
    status, text = fetch("/v1/agent/health/service/id/db")
    assert status == 503 and checks["disk"] in json.loads(text)["Checks"]
    guesses = [f"/v1/agent/checks?filter={field}+matches+hunter2" for field in ("Notes", "Output")]
    assert [fetch(guess) for guess in guesses] == [(200, "{}")] * 2
    for route in "/kith/v1/checks", "/v1/agent/health/service/name/db", *guesses:
        assert "hunter2" in fetch(route, Authorization="Bearer sesame")[1]
        assert "hunter2" not in fetch(route, "127.0.0.1")[1]
    assert fetch("/v1/catalog/services")[0] == 200
    assert fetch("/v1/catalog/services", STRANGER)[0] == 401
    assert fetch("/v1/catalog/services", Host="evil.example")[0] == 403
    for route in routes:
        for method in set(routes[route]) & {"put", "post", "delete"}:
            assert fetch(re.sub(r"\{\w+\}", "db", route), method=method.upper())[0] == 403, route
    h.configure(local="10.89.0.0/24")
    assert [fetch("/v1/catalog/services", source)[0] for source in (CONTAINER, STRANGER)] == [401, 200]


def unsafe_settings_are_refused(h):
    def check(text, code):
        h.conf.write_text(text)
        return h.kith("config", "check", "--config", "kith.conf", "--state", "state", code=code)

    for network in "0.0.0.0/0", "::/0", "10.0.0.0/7", "192.0.0.0/16", "2001:db8::/48":
        assert f"'{network}' would admit" in check(f"[network]\nlocal = {network}\n", 78)
    for listen in "127.0.0.1", "0.0.0.0", "[::]":
        assert "own dns.listen" in check(f"[dns]\nlisten = {listen}:53\nforward = 127.0.0.1\n", 78)
    for server in "0.0.0.0", "ns.example", "10.0.0.1:0":
        assert "not the address of a server" in check(f"[dns]\nforward = {server}\n", 78)
    assert "not an address to listen on" in check(f"[network]\nlisten = {KITHD}\n", 78)
    check(f"[network]\nlocal = 172.16.0.0/12\nlocal = 2001:db8::/64\n[http]\nlisten = {KITHD}\n", 0)


def a_stop_answers_pending_queries(h):
    h.configure(UPSTREAM)
    h.restart()
    h.register("late", addrs=["held.host.example"])
    with udp() as client, tcp() as other:
        for name in "held.example", "late.service.kith.internal":
            client.send(query(name))
            other.sendall(framed(query(name)))
        until(lambda: h.counter("forward_pending") == 4)
        h.process.terminate()
        for _ in range(2):
            assert rcode(client.recv(512)) == rcode(receive(other)) == SERVFAIL
        assert h.process.wait() == 0


def an_unready_host_forwards_outside_names(h):
    (h.home / "ticket").write_text(subprocess.check_output(
        [f"{BUILD}/kith", "-q", "admit", "-a", h.home / "test.authority", "b"], text=True))
    shutil.rmtree(h.home / "state")
    h.kith("join", "ticket", "--state", "state", "--config", "etc")
    h.restart()
    h.configure(UPSTREAM, more="reverse = 10.7.0.0/16")
    assert rcode(ask(query("host.example"))) == rcode(ask(query("9.0.8.10.in-addr.arpa", PTR))) == 0
    assert rcode(ask(query(WEB))) == rcode(ask(query("9.0.7.10.in-addr.arpa", PTR))) == SERVFAIL


def run(cases):
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with tempfile.TemporaryDirectory() as home:
        with open(f"{home}/resolv.conf", "w") as conf:
            conf.write(f"nameserver {KITHD}\nsearch corp service.kith.internal\noptions ndots:5\n")
        subprocess.run(["mount", "--bind", conf.name, "/etc/resolv.conf"], check=True)
        subprocess.run(["ip", "-batch", "-"], check=True, text=True, input="link set lo up\n" + "".join(
            f"address add {address} dev lo\n" for address in (CONTAINER, NEIGHBOUR, STRANGER)))
        host = Host(home)
        run_cases(cases, host)
        host.end()
    finish()


def main():
    if sys.argv[1:] == ["--inside"]:
        run([a_listener_waits_for_its_address, the_default_grants_nothing, answers_pass_unchanged,
             a_long_answer_is_truncated_for_udp, ids_and_ports_vary, only_local_clients_are_served,
             cluster_names_stay_here, a_forwarded_query_delays_no_other, a_slow_reader_gets_whole_answers,
             identical_queries_are_merged, a_flood_harms_only_its_domain,
             clients_may_all_connect_before_they_ask, every_connection_gets_an_answer,
             a_dead_flow_fails_no_query, a_refusing_server_is_reported_and_returns,
             a_slow_name_keeps_the_order, an_error_leads_to_the_next_server,
             an_error_without_a_question_reaches_the_client, a_host_name_resolves_through_a_dated_server,
             a_service_at_a_host_name_uses_the_servers, a_dead_server_is_reported_and_returns,
             a_server_without_the_internet_is_not_silent, a_server_may_have_an_ipv6_address,
             a_server_without_its_uplink_is_reported_beside_a_working_one,
             a_loop_is_reported_and_cut, a_loop_for_one_domain_is_reported,
             glibc_resolves_both_kinds_of_name, musl_resolves_both_kinds_of_name,
             a_local_network_reads_no_secret_and_changes_nothing, unsafe_settings_are_refused,
             a_stop_answers_pending_queries, an_unready_host_forwards_outside_names])
    elif reason := skip_reason():
        skip_all(f"{reason}")
    else:
        os.execvp(UNSHARE[0], [*UNSHARE, sys.executable, __file__, "--inside"])


if __name__ == "__main__":
    main()
