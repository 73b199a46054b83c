#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Containers on the host: dns.forward, network.local and link-local listeners, in private namespaces."""

import contextlib
import http.client
import json
import os
import re
import shutil
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import traceback

from interop import BUILD, PATIENCE_S, Daemon, until

UNSHARE = ["unshare", "--map-root-user", "--net", "--mount"]
KITHD, CONTAINER, NEIGHBOUR, STRANGER = "169.254.1.1", "10.88.0.2", "10.88.0.3", "10.89.0.2"
UPSTREAM, SILENT, CLOSED, RELAY, OFFLINE = (f"127.0.0.{i}" for i in range(2, 7))
A, PTR, TXT, AXFR = 1, 12, 16, 252
QR, AA, TC, RD, RA, AD, CD, DO = 0x8000, 0x400, 0x200, 0x100, 0x80, 0x20, 0x10, 0x8000
SERVFAIL, NXDOMAIN, REFUSED = 2, 3, 5
WEB = "web.service.kith.internal"
COOKIE, REASON = b"\0\x0a\0\x10" + bytes(16), b"\0\x0f\0\2\0\6"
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


class Missing(Exception):
    pass


def opt(size, flags=0, options=b""):
    return struct.pack("!BHHHHH", 0, 41, size, 0, flags, len(options)) + options


def query(name, kind=A, flags=RD, edns=b"", number=7):
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    header = struct.pack("!6H", number, flags, 1, 0, 0, bool(edns))
    return header + labels + struct.pack("!BHH", 0, kind, 1) + edns


def flags_of(message):
    return struct.unpack_from("!H", message, 2)[0]


def rcode(message):
    return message[3] & 15


def answer_to(message, options=REASON):
    """The first label chooses the answer: rcode-N, size-N, or a host. Names below corp do not exist."""
    end = message.index(0, 12) + 5
    kind, _, number = message[13:13 + message[12]].decode().lower().partition("-")
    code = int(number) if kind == "rcode" else NXDOMAIN if b"\4corp\0" in message else 0
    count = int(number) if kind == "size" else int(code == 0 and message[end - 3] == A)
    records = b"".join(struct.pack("!HHHIHI", 0xC00C, A, 1, 300, 4, 0xC0000201 + i) for i in range(count))
    edns = opt(1400, flags_of(message[end + 5:]), options) if message[11] else b""
    flags = QR | RA | code | flags_of(message) | (TC if kind == "cut" else 0)
    header = message[:2] + struct.pack("!5H", flags, 1, count, 0, bool(edns))
    return header + message[12:end] + records + edns


def framed(*messages):
    return b"".join(struct.pack("!H", len(message)) + message for message in messages)


def receive(client):
    head = client.recv(2, socket.MSG_WAITALL)
    message = b""
    while left := int.from_bytes(head, "big") - len(message):
        piece = client.recv(left)
        assert piece, "the connection ended inside a message"
        message += piece
    return message


class Upstream:
    """A name server. It holds back the answers for the name "held" until release(). If it is offline,
    it does so for all recursive queries outside the domain example."""

    def __init__(self, address=UPSTREAM, is_offline=False):
        family = socket.AF_INET6 if ":" in address else socket.AF_INET
        self.seen, self.held, self.is_offline = [], [], is_offline
        self.udp = socket.socket(family, socket.SOCK_DGRAM)
        self.udp.bind((address, 53))
        self.tcp = socket.create_server((address, 53), family=family)
        for loop in self.serve_udp, self.serve_tcp:
            threading.Thread(target=loop, daemon=True).start()

    def serve(self, message, port, send):
        self.seen.append((message, port))
        is_stuck = self.is_offline and flags_of(message) & RD and b"\7example\0" not in message
        if message[12:17] == b"\4held" or is_stuck:
            self.held.append(lambda: send(answer_to(message)))
        else:
            # Only newer c-ares sends a cookie, and it expects the same one back.
            cookie = COOKIE[:4] + message[-8:] + bytes(8) if message[-12:-8] == b"\0\x0a\0\x08" else COOKIE
            send(answer_to(message, cookie + REASON))

    def serve_udp(self):
        while True:
            message, peer = self.udp.recvfrom(512)
            self.serve(message, peer[1], lambda answer, peer=peer: self.udp.sendto(answer, peer))

    def serve_tcp(self):
        while True:
            client, peer = self.tcp.accept()
            with contextlib.suppress(OSError, ValueError):
                self.serve(receive(client), peer[1], lambda answer, to=client: to.sendall(framed(answer)))

    def release(self):
        while self.held:
            with contextlib.suppress(OSError):
                self.held.pop()()

    def saw(self, text):
        return any(text in message.lower() for message, _ in self.seen)


class Host(Daemon):
    options = ["network.listen=127.0.0.1:0", "dns.listen=127.0.0.1:53", f"dns.listen={KITHD}:53",
               "http.listen=127.0.0.1:0", f"http.listen={KITHD}:8500", "http.local-changes=yes",
               "dns.rate=20"]

    def __init__(self, home):
        self.upstream = Upstream()
        self.options = [*self.options, f"http.token-file={home}/token"]
        with open(os.open(f"{home}/token", os.O_WRONLY | os.O_CREAT, 0o600), "w") as token:
            token.write("sesame\n")
        super().__init__(home)
        self.register("web")

    def configure(self, *servers, local="10.88.0.0/24", more=""):
        self.conf.write_text(f"[network]\nlocal = {local}\nlocal = {KITHD}/32\n[dns]\n{more}\n"
                             + "".join(f"forward = {server}\n" for server in servers))
        self.kith("reload")

    def counter(self, name):
        return int(re.search(rf"^kith_dns_{name}(?:_total)? (\d+)", self.ask("/metrics"), re.M)[1])

    def problems(self):
        return re.findall(r"dns_forward_\w+", self.ask("/kith/v1/status"))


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
        return answer.status, answer.read().decode()


def a_listener_waits_for_its_address(h):
    assert f"listen.early addr={KITHD}:53" in h.log()
    subprocess.run(["ip", "address", "add", KITHD, "dev", "lo"], check=True)
    assert flags_of(ask(query(WEB))) == flags_of(ask_tcp(query(WEB))) == QR | AA | RD


def the_default_grants_nothing(h):
    assert flags_of(ask(query("host.example"), "127.0.0.1")) == QR | RD | REFUSED
    assert fetch("/v1/catalog/services")[0] == 401


def answers_pass_unchanged(h):
    h.configure(UPSTREAM)
    for name in "HoSt.eXample", "rcode-2.example", "rcode-3.example", "rcode-5.example", "cut.example":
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
        for _ in range(30):
            client.send(query("host.example"))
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
        client.sendall(framed(query("held.example"), query("held.example")))
        until(lambda: len(h.upstream.held) == 2)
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


def one_client_cannot_starve_another(h):
    with udp() as greedy:
        for _ in range(140):
            greedy.send(query("held.example"))
        assert rcode(greedy.recv(512)) == SERVFAIL
        assert rcode(ask(query("host.example"), NEIGHBOUR)) == rcode(ask(query(WEB))) == 0
        assert h.counter("forward_pending") <= 128 and h.counter("forward_limited") >= 12
        h.configure()  # a reload may remove the server of a pending query
        until(lambda: h.upstream.release() or h.counter("forward_pending") == 0)
    assert rcode(ask(query("host.example"))) == REFUSED


def a_dead_server_is_skipped_and_reported(h):
    with socket.socket(type=socket.SOCK_DGRAM) as silent:
        silent.bind((SILENT, 53))
        h.configure(SILENT, UPSTREAM)
        assert rcode(ask(query("first.example"))) == rcode(ask(query("second.example"))) == 0
        silent.setblocking(False)
        with contextlib.suppress(BlockingIOError):
            while True:
                assert b"second" not in silent.recv(512)
    h.configure(CLOSED)
    for send in ask, ask_tcp:
        assert flags_of(send(query("host.example"))) == QR | RD | RA | SERVFAIL
    until(lambda: h.problems() == ["dns_forward_silent"])
    h.configure(UPSTREAM)
    assert h.problems() == []


def a_server_without_the_internet_is_not_silent(h):
    server = Upstream(OFFLINE, is_offline=True)
    h.configure(OFFLINE)
    until(lambda: server.saw(b"localhost") or h.problems())
    assert h.problems() == [] and rcode(ask(query("host.example"))) == 0
    assert OFFLINE not in h.log()


def a_server_may_have_an_ipv6_address(h):
    if not os.path.exists("/proc/net/if_inet6"):
        raise Missing("IPv6")
    Upstream("::1")
    h.configure("::1")
    for send in ask, ask_tcp:
        assert send(query("host.example")) == answer_to(query("host.example"))


@contextlib.contextmanager
def dnsmasq(*options):
    if not shutil.which("dnsmasq"):
        raise Missing("dnsmasq")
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
        h.configure(RELAY, CLOSED)
        until(lambda: ask(query("9.0.8.10.in-addr.arpa", PTR)) and h.problems() == ["dns_forward_loop"])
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
        raise Missing("getent")
    resolves_with_a_search_list(h, "getent", "-s", "dns", "hosts")


def musl_resolves_both_kinds_of_name(h):
    if not shutil.which("musl-gcc"):
        raise Missing("musl-gcc")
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
        assert "hunter2" in fetch(route, "127.0.0.1")[1]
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
    with udp() as client, tcp() as other:
        client.send(query("held.example"))
        other.sendall(framed(query("held.example")))
        until(lambda: h.counter("forward_pending") == 2)
        h.process.terminate()
        assert rcode(client.recv(512)) == SERVFAIL and h.process.wait() == 0


def run(cases):
    with tempfile.TemporaryDirectory() as home:
        with open(f"{home}/resolv.conf", "w") as conf:
            conf.write(f"nameserver {KITHD}\nsearch corp service.kith.internal\noptions ndots:5\n")
        subprocess.run(["mount", "--bind", conf.name, "/etc/resolv.conf"], check=True)
        subprocess.run(["ip", "-batch", "-"], check=True, text=True, input="link set lo up\n" + "".join(
            f"address add {address} dev lo\n" for address in (CONTAINER, NEIGHBOUR, STRANGER)))
        host = Host(home)
        try:
            for number, case in enumerate(cases, 1):
                try:
                    case(host)
                    print(f"ok {number} - {case.__name__}")
                except Missing as tool:
                    print(f"ok {number} - {case.__name__} # SKIP {tool} is missing")
                except AssertionError:
                    traceback.print_exc()
                    print(f"not ok {number} - {case.__name__}")
        finally:
            host.kill()
    print(f"1..{len(cases)}")


def main():
    if sys.argv[1:] == ["--inside"]:
        run([a_listener_waits_for_its_address, the_default_grants_nothing, answers_pass_unchanged,
             a_long_answer_is_truncated_for_udp, ids_and_ports_vary, only_local_clients_are_served,
             cluster_names_stay_here, a_forwarded_query_delays_no_other, a_slow_reader_gets_whole_answers,
             one_client_cannot_starve_another, a_dead_server_is_skipped_and_reported,
             a_server_without_the_internet_is_not_silent, a_server_may_have_an_ipv6_address,
             a_loop_is_reported_and_cut, a_loop_for_one_domain_is_reported,
             glibc_resolves_both_kinds_of_name, musl_resolves_both_kinds_of_name,
             a_local_network_reads_no_secret_and_changes_nothing, unsafe_settings_are_refused,
             a_stop_answers_pending_queries])
    elif re.search(b"no (DNS|HTTP|resolver)", subprocess.check_output([f"{BUILD}/kithd", "-VV"])):
        print("1..0 # SKIP by design: kithd is built without DNS, HTTP or c-ares")
    elif not all(map(shutil.which, ["ip", "unshare"])):
        print("1..0 # SKIP ip or unshare is missing")
    elif subprocess.call([*UNSHARE, "true"]):
        print("1..0 # SKIP no network namespace can be made")
    else:
        os.execvp(UNSHARE[0], [*UNSHARE, sys.executable, __file__, "--inside"])


if __name__ == "__main__":
    main()
