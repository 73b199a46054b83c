#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Each listener refuses other web sites and serves programs. page.py tries the same in Chromium."""

import http.client
import os
import pathlib
import re
import socket

import harness  # noqa: F401
import http_lib
from interop import PATIENCE_S

SECRET, TOKEN = "marmalade", "a-token-for-this-test"
LISTENERS = "page.sock", "http.sock", "http-app.sock", "http"
OWN, REBOUND = "localhost:5485", "news.example:5485"
CHECKS, DRAIN, HISTORY = "/kith/v1/checks", "/kith/v1/maintenance", "/kith/v1/history"
# kithd does not log its RPC port, so this process takes a loopback address of its own.
RPC = socket.inet_ntoa((0x7f010000 + os.getpid()).to_bytes(4, "big")), 7373

SAME_ORIGIN = {"Sec-Fetch-Site": "same-origin", "Sec-Fetch-Mode": "cors"}
LINK = {"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Mode": "navigate"}
# Under a name other than localhost, a browser's GET has neither Origin nor Sec-Fetch-Site.
UNMARKED = {"User-Agent": "Mozilla/5.0"}, {"User-Agent": "curl/8", "Accept-Language": ""}
PROGRAMS = ({}, {"User-Agent": "Go-http-client/1.1", "Accept-Encoding": "gzip"},
            {"User-Agent": "python-requests/2", "Accept-Encoding": "gzip, deflate"},
            {"User-Agent": "node", "Accept-Language": "*", "Sec-Fetch-Mode": "cors"})


class Daemon(http_lib.Daemon):
    """Has the most permissive settings, and a service with secrets."""

    def __init__(self, home):
        token = pathlib.Path(home, "token")
        token.touch(0o600)
        token.write_text(TOKEN)
        self.options = [*self.options, "control.app-group=*", "http.local-changes=yes",
                        "rpc.listen=%s:%d" % RPC, f"http.token-file={token}"]
        super().__init__(home)
        self.ask("/v1/agent/service/register", method="PUT",
                 body=b'{"Name":"db","Check":{"TTL":"1h","Notes":"%s"}}' % SECRET.encode())
        self.ask(f"/v1/agent/check/fail/service:db?note=down%0a{SECRET}", method="PUT")

    def dial(self, listener):
        if listener == "rpc":
            return socket.create_connection(RPC, PATIENCE_S)
        if listener == "http":
            return self.connect()
        client = socket.socket(socket.AF_UNIX)
        client.settimeout(PATIENCE_S)
        client.connect(str(self.home / listener))
        return client

    def fetch(self, listener, host, path, headers, method="GET", body=None):
        c = http.client.HTTPConnection("kith")
        with self.dial(listener) as c.sock:
            c.request(method, path, body, {"Host": host, **headers})
            response = c.getresponse()
            return response.status, (response.readline() if response.chunked else response.read()).decode()

    def drain(self, listener, host, headers):
        return self.fetch(listener, host, DRAIN, headers, "POST", '{"on":true}')[0]

    def is_undrained(self):
        return "_maintenance" not in self.ask("/v1/agent/checks")


def another_origin_is_refused(d):
    for listener in reversed(LISTENERS):
        for headers in ({"Origin": "http://news.example"}, {"Origin": "null"},
                        {"Origin": "http://localhost:81"},
                        {"Sec-Fetch-Site": "cross-site"}, {"Sec-Fetch-Site": "same-site"}):
            assert d.fetch(listener, OWN, CHECKS, headers)[0] == 403, (listener, headers)
            assert d.drain(listener, OWN, headers) == 403, (listener, headers)
    assert d.is_undrained()


def a_rebound_name_is_refused(d):
    for listener in reversed(LISTENERS):
        for headers in *UNMARKED, SAME_ORIGIN:
            for method in "GET", "HEAD":
                assert d.fetch(listener, REBOUND, CHECKS, headers, method)[0] == 403, (listener, headers)
        for host in REBOUND, "news.example":
            assert d.drain(listener, host, {"Origin": f"http://{host}"}) == 403, (listener, host)
    assert d.fetch("page.sock", "news.example", CHECKS, {})[0] == 403


def an_unverified_browser_sees_no_secret(d):
    """A proxy may replace the rebound name with localhost, and a tunnel on port 80 names no port."""
    for listener, host in ("http", OWN), ("http.sock", OWN), ("http.sock", "news.example"):
        assert (SECRET in d.fetch(listener, host, CHECKS, {})[1]) == (listener == "http.sock")
        assert d.fetch(listener, host, HISTORY, {})[0] == 200
        for headers in *UNMARKED, LINK:
            status, text = d.fetch(listener, host, CHECKS, headers)
            assert status == 200 and SECRET not in text, (listener, host, headers)
            assert d.fetch(listener, host, HISTORY, headers)[0] == 403, (listener, host, headers)
    assert d.fetch("http", OWN, HISTORY, SAME_ORIGIN)[0] == 200


def only_reads(d, listener, headers):
    for method, path, _ in d.operations():
        for name in "db", "a":
            status, text = d.fetch(listener, OWN, re.sub("{.*?}", name, path), headers, method)
            assert SECRET not in text and TOKEN not in text, (listener, path, text)
            assert method == "GET" or status == 403, (listener, method, path, status)
    assert d.fetch(listener, OWN, CHECKS, headers)[0] == 200


def a_browser_only_reads_on_a_unix_socket(d):
    for listener in "http.sock", "http-app.sock":
        only_reads(d, listener, {"Origin": f"http://{OWN}", **SAME_ORIGIN})


def the_documented_socket_only_reads(d):
    manual = (pathlib.Path(__file__).parents[3] / "man/kith-api.7").read_text()
    listener, = re.findall(r"ssh -L \d+:/run/kith/(\S+)", manual)
    for headers in {}, {"Authorization": f"Bearer {TOKEN}"}:
        only_reads(d, listener, headers)
    assert d.fetch(listener, OWN, "/", LINK)[0] == 200
    assert os.stat(d.home / listener).st_mode & 0o777 == 0o660


def programs_send_any_host(d):
    for host in "kith", "consul.example:8500", "%2Frun%2Fkith%2Fhttp.sock", "":
        for headers in PROGRAMS:
            assert SECRET in d.fetch("http.sock", host, CHECKS, headers)[1], (host, headers)
            assert d.fetch("http-app.sock", host, CHECKS, headers)[0] == 200, (host, headers)
        for headers in *PROGRAMS, *UNMARKED:
            assert d.drain("http.sock", host, headers) == 200, (host, headers)
    assert not d.is_undrained()


def the_button_works_everywhere(d):
    for listener in "http", "http.sock", "page.sock":
        for headers in SAME_ORIGIN, *UNMARKED:
            assert d.fetch(listener, OWN, "/kith/v1/fleet", headers)[0] == 200, listener


def rpc_ignores_the_body_of_a_post(d):
    handshake = b"\x82\xa7Command\xa9handshake\xa3Seq\1\x81\xa7Version\1"
    for listener in "rpc", "kithd.sock", "kithd-app.sock":
        for head in b"", b"POST / HTTP/1.1\r\nHost: localhost\r\n\r\n":
            with d.dial(listener) as client:
                client.sendall(head + handshake)
                assert bool(client.recv(100)) == (not head), listener


if __name__ == "__main__":
    http_lib.main(Daemon, [another_origin_is_refused, a_rebound_name_is_refused,
                           an_unverified_browser_sees_no_secret, a_browser_only_reads_on_a_unix_socket,
                           the_documented_socket_only_reads, programs_send_any_host,
                           the_button_works_everywhere, rpc_ignores_the_body_of_a_post])
