#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Service definitions against real servers: the kinds of checks, unsupported fields, and limits."""

import contextlib
import http.server
import json
import os
import pathlib
import re
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import urllib.parse

from harness import Skip, finish, run_cases, skip_all
import definition_files
from interop import BUILD, PATIENCE_S, REGISTER, Daemon, until

GRPC_SERVER = pathlib.Path(__file__).resolve().parents[2] / "support/grpc_server.py"
NAME = "app.test"  # the only name in the servers' certificate
SEEN_HEADERS = "Host", "Authorization", "Content-Type", "X-Api-Key"


class Handler(http.server.BaseHTTPRequestHandler):
    """/CODE?to=URL redirects, /hops/N redirects N times, /pad/N has a text after N bytes, and all else
    describes the request. The header Cut truncates the body of a redirect."""

    def answer(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        path, _, query = self.path.partition("?to=")
        hops = int(path[6:]) if path.startswith("/hops/") else 0
        self.send_response(int(path[1:]) if query else 302 if hops else 200)
        self.send_header("Location", urllib.parse.unquote(query) or str(hops - 1))
        seen = json.dumps({"method": self.command, "path": path[:40], "body": body[:40], **{
            name: self.headers.get(name, "")[-40:] for name in SEEN_HEADERS}})
        if path.startswith("/pad/"):
            seen = "-" * int(path[5:]) + "é-marks-the-end"
        is_cut = "Cut" in self.headers and bool(query)
        self.send_header("Content-Length", str(len(seen.encode()) + is_cut))
        self.end_headers()
        self.wfile.write(seen.encode())

    do_GET = do_POST = do_PUT = answer

    def log_message(self, *args):
        pass


class World:
    def __init__(self, home, stack):
        self.home, self.stack = pathlib.Path(home), stack
        self.pair = [str(self.home / name) for name in ("key.pem", "cert.pem")]
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                        "-nodes", "-subj", f"/CN={NAME}", "-addext", f"subjectAltName=DNS:{NAME}",
                        "-keyout", self.pair[0], "-out", self.pair[1]], check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.pair[1], self.pair[0])
        self.server_names = set()
        tls.sni_callback = lambda _, name, __: self.server_names.add(name)
        self.plain, self.secure = self.serve(None), self.serve(tls)
        os.environ.update(KITH_CHECK=f"{BUILD}/kith-check", SSL_CERT_FILE=self.pair[1])
        # Loading a whole directory can take so long that kith-check skips a check as late.
        os.environ.pop("SSL_CERT_DIR", None)
        self.kithd = Daemon(home)
        stack.callback(self.kithd.end)
        self.kith = self.kithd.kith

    def serve(self, tls, address="127.0.0.1"):
        server = http.server.ThreadingHTTPServer((address, 0), Handler)
        server.handle_error = lambda *args: None
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        return f"{address}:{server.server_port}"

    def serve_grpc(self):
        for python in sys.executable, "/usr/bin/python3":
            server = subprocess.Popen([python, GRPC_SERVER, *self.pair], text=True, bufsize=1,
                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
            self.stack.callback(server.kill)
            if ports := server.stdout.readline().split():
                return server, *(f"127.0.0.1:{port}" for port in ports)
            assert "ModuleNotFoundError" in (error := server.stderr.read()), error
        raise Skip("gRPC is missing (Debian: python3-grpcio, python3-protobuf)")

    def put(self, path, body, status=200):
        return self.kithd.ask(path, method="PUT", body=json.dumps(body).encode(), status=status)

    def checks(self, service):
        return json.loads(self.kith("--json", "check", service))["checks"]

    def results(self, *checks):
        """Registers Consul's checks, and returns the health and output of each after its first run."""
        if not os.path.exists(os.environ["KITH_CHECK"]):
            raise Skip("by design: kith is built without libcurl")
        self.put(REGISTER, {"Name": "probe", "Checks": [{"Interval": "1h", **check} for check in checks]})
        try:
            until(lambda: all(check["output"] != "not checked yet" for check in self.checks("probe")))
            return [(check["health"], check["output"]) for check in self.checks("probe")]
        finally:
            self.put("/v1/agent/service/deregister/probe", None)

    def expect(self, *rows):
        """Each row is a check, its health, and a pattern for its output."""
        results = self.results(*(row[0] for row in rows))
        assert len(results) == len(rows), results
        for row, (health, output) in zip(rows, results):
            assert health == row[1] and re.search(row[2], output), (row, health, output)

    def notes(self):
        return [problem["message"] for problem in self.kithd.json("/kith/v1/status")["problems"]
                if problem["code"] == "fields_ignored"]


def grpc_checks_ask_a_real_server(w):
    server, plain, secure = w.serve_grpc()
    tls = {"GRPC": secure, "GRPCUseTLS": True}
    w.expect(({"GRPC": plain}, "passing", "^gRPC health: SERVING"),
             ({"GRPC": f"{plain}/shop.Cart"}, "passing", "SERVING"),
             ({"GRPC": f"{plain}/{'x' * 300}"}, "passing", "SERVING"),
             ({"GRPC": plain[9:]}, "passing", "SERVING"),
             ({"GRPC": f"{plain}/down"}, "critical", "NOT_SERVING"),
             ({"GRPC": f"{plain}/unset"}, "critical", "UNKNOWN"),
             ({"GRPC": f"{plain}/none"}, "critical", "gRPC error 5: unknown service"),
             ({"GRPC": f"{plain}/full"}, "critical", "^gRPC error 14: disk 100% full in Zürich$"),
             ({"GRPC": f"{plain}/mute"}, "critical", "^gRPC error 14: UNAVAILABLE$"),
             ({"GRPC": w.plain}, "critical", ""),
             ({"GRPC": secure}, "critical", ""),
             (tls, "critical", "127.0.0.1"),
             ({**tls, "TLSServerName": "other.test"}, "critical", "other.test"),
             ({**tls, "TLSServerName": NAME}, "passing", "SERVING"),
             ({**tls, "TLSSkipVerify": True}, "passing", "SERVING"),
             ({**tls, "GRPC": w.secure, "TLSSkipVerify": True}, "critical", ""))
    w.put(REGISTER, {"Name": "rpc", "Check": {"GRPC": plain, "Interval": "100ms"}})
    until(lambda: w.checks("rpc")[0]["health"] == "passing")
    server.stdin.write("\n")
    until(lambda: w.checks("rpc")[0]["health"] == "critical")
    w.kith("deregister", "rpc")


def tls_verifies_the_server_name(w):
    tcp, url = {"TCP": w.secure, "TCPUseTLS": True}, f"https://{w.secure}"
    w.expect((tcp, "critical", "127.0.0.1"),
             ({**tcp, "TLSServerName": NAME}, "passing", "TLS"),
             ({**tcp, "TLSSkipVerify": True}, "passing", "TLS"),
             ({**tcp, "TCP": w.plain, "TLSSkipVerify": True}, "critical", ""),
             ({"HTTP": url}, "critical", "127.0.0.1"),
             ({"HTTP": url, "TLSServerName": "other.test"}, "critical", "other.test"),
             ({"HTTP": url, "TLSServerName": NAME}, "passing", f'"Host": "{w.secure}"'),
             ({"HTTP": url, "TLSServerName": NAME, "Header": {"host": ["x"]}}, "passing", '"Host": "x"'),
             ({"HTTP": f"http://{w.plain}/302?to={url}/end", "TLSServerName": NAME}, "passing", "/end"))
    assert w.server_names == {None, NAME, "other.test"}, w.server_names


def http_sends_a_body_and_follows_redirects(w):
    url = f"http://{w.plain}"
    post, secret = {"Method": "POST", "Body": '{\n\n"a"}'}, {"Header": {"Authorization": ["key"]}}
    sent = re.escape(json.dumps(post["Body"]))
    w.expect(({**post, "HTTP": url}, "passing", f'"POST".*{sent}.*"Content-Type": ""'),
             ({**post, "HTTP": url, "Header": {"Content-Type": ["a/b"]}}, "passing", f'{sent}.*"a/b"'),
             ({"Body": "x", "HTTP": url}, "passing", '"GET".*"body": "x"'),
             ({**post, "HTTP": f"{url}/303?to=/end"}, "passing", '"GET", "path": "/end", "body": ""'),
             ({"Method": "PUT", "HTTP": f"{url}/303?to=/end"}, "passing", '"GET", "path": "/end"'),
             ({**post, "HTTP": f"{url}/307?to=/end"}, "passing", f'"POST", "path": "/end".*{sent}'),
             ({"HTTP": f"{url}/hops/10"}, "passing", "/hops/0"),
             ({"HTTP": f"{url}/hops/11"}, "critical", "more than 10 redirects"),
             ({"HTTP": f"{url}/hops/1", "DisableRedirects": True}, "critical", "302"),
             ({"HTTP": f"{url}/302?to=/a%2520b%20c"}, "passing", '"/a%20b%20c"'),
             ({"HTTP": f"{url}/302?to=ftp://{w.plain}/"}, "critical", "ftp|URL scheme"),
             ({"HTTP": f"http://u:p@{w.plain}/hops/1"}, "passing", "Basic dTpw"),
             ({**secret, "HTTP": f"{url}/hops/1"}, "passing", '"Authorization": "key"'),
             ({**secret, "HTTP": f"{url}/302?to=http://localhost{w.plain[9:]}/"}, "passing",
              '"Authorization": ""'))


def http_checks_name_their_codes_and_a_text(w):
    url, lack = f"http://{w.plain}", "^the response lacks the expected text\nHTTP/1.0 200"
    w.expect(({"HTTP": f"{url}/401?to=/", "Codes": "200-299, 401"}, "passing", "401"),
             ({"HTTP": url, "Codes": "204"}, "critical", "200"),
             ({"HTTP": f"{url}/429?to=/", "Codes": "204"}, "warning", "429"),
             ({"HTTP": f"{url}/429?to=/", "Codes": "429"}, "passing", "429"),
             ({"HTTP": f"{url}/302?to=/500%3Fto=/", "Codes": "302"}, "passing", "302"),
             ({"HTTP": url, "Contains": '"method": "GET"'}, "passing", "200"),
             ({"HTTP": url, "Contains": "get"}, "critical", lack),
             ({"HTTP": f"{url}/500?to=/", "Contains": "GET"}, "critical", "^HTTP/1.0 500"),
             ({"HTTP": f"{url}/429?to=/", "Contains": "none"}, "warning", "^HTTP/1.0 429"),
             ({"HTTP": f"{url}/302?to=/end", "Contains": "/302"}, "critical", lack),
             ({"HTTP": f"{url}/pad/16380", "Contains": "-é-marks-the-end"}, "passing", "200"),
             ({"HTTP": f"{url}/pad/1000000", "Contains": "the-end"}, "passing", "200"),
             ({"HTTP": f"{url}/pad/1048576", "Contains": "the-end"}, "critical", lack))
    for bad in ({"Codes": "2xx"}, {"Codes": "200,"}, {"Codes": "300-200"},
                {"Contains": "x", "Method": "HEAD"}):
        refusal = w.put(REGISTER, {"Name": "bad", "Check": {"HTTP": url, "Interval": "1h", **bad}}, 400)
        assert f"'{next(iter(bad)).lower()}' of a check" in refusal, refusal
    assert "--check-codes" in w.kith("register", "bad", "--check-http", url, "--check-codes", "99", code=2)
    for flag in "--check-codes", "--check-contains":
        assert f"{flag} is empty" in w.kith("register", "bad", "--check-http", url, flag, "", code=2)
    assert "bad" not in w.kithd.json("/v1/agent/services")


def a_role_check_follows_redirects_only_on_its_machine(w):
    if not os.path.exists(os.environ["KITH_CHECK"]):
        raise Skip("by design: kith is built without libcurl")
    # The kernel refuses TCP to a multicast address, so nothing leaves this host in any case.
    targets = {"path": "/end", "own": f"http://{w.serve(None, '127.0.0.2')}/", "other": "http://224.0.0.1/"}
    w.kith("register", "role", "--check-interval", "1h", *(
        f"--check-tag={tag}=http://{w.plain}/307?to={url}" for tag, url in targets.items()))
    until(lambda: all(check["output"] != "not checked yet" for check in w.checks("role")))
    assert w.checks("role")[2]["output"] == "redirected to another machine"
    until(lambda: json.loads(w.kith("--json", "services", "--all", "role"))["services"][0]["tags"]
          == ["path", "own"])
    w.expect(({"HTTP": f"http://{w.plain}/307?to={targets['other']}"}, "critical", "224.0.0.1|connect"))
    w.kith("deregister", "role")


def a_role_check_inherits_neither_codes_nor_a_text(w):
    url = f"http://{w.plain}/401?to=/"
    for flag in "--check-codes=401", "--check-contains=GET":
        role = "register", "role", f"--check-tag=primary={url}", flag
        assert "not a role check" in w.kith(*role, "--check-tcp=1", code=2)
        w.kith(*role, "--check-http", url)
        assert ["codes" in check or "contains" in check for check in w.checks("role")] == [True, False]
    w.kith("deregister", "role")


def targets_have_the_spellings_of_go(w):
    port = w.plain[10:]
    urls = [f"http://[127.0.0.1]:{port}/", f"HTTP://[localhost]:{port}", f"http://:{port}/a b",
            f"http://{w.plain}?a=b"]
    w.expect(*(({"HTTP": url}, "passing", "200") for url in urls),
             *(({"TCP": f"{host}:{port}"}, "passing", "connected") for host in ("", "[127.0.0.1]")),
             ({"TCP": "127.0.0.1:no-such-port"}, "critical", "not in /etc/services"))


def each_way_of_registering_takes_a_warm_up(w):
    (w.home / "warm.hcl").write_text('service { name = "warm" id = "file" weights { passing = 100 } '
                                     'warm_up = "1h" }')
    w.kith("register", "--file", str(w.home / "warm.hcl"))
    w.kith("register", "warm", "--id", "flag", "--warm-up", "1h")
    w.put(REGISTER, {"Name": "warm", "ID": "consul", "WarmUp": "1h"})
    w.put("/kith/v1/services/own", {"name": "warm", "warm_up_ms": 3600000})
    w.kithd.conf.write_text("[service.warm]\nwarm-up = 1h\n")
    w.kith("reload")
    w.kithd.kill_and_restart()
    until(lambda: {s["id"]: (s["weight"], s.get("weight_percent"))
                   for s in w.kithd.json("/kith/v1/services?name=warm")["services"]}
          == {"file": (1, 100), "flag": (1, 1), "consul": (1, 1), "own": (1, 1), "warm": (1, 1)})
    assert w.kith("services", "warm").count("warming up") == 5
    assert w.kithd.json("/v1/agent/service/file")["Weights"]["Passing"] == 100
    assert "WarmUp" in w.put(REGISTER, {"Name": "bad", "WarmUp": "soon"}, 400)
    assert "--warm-up" in w.kith("register", "bad", "--warm-up", "2d", code=2)
    (w.home / "warm.hcl").write_text('service { name = "bad" warm_up = 60 }')
    assert "needs a unit" in w.kith("register", "--file", str(w.home / "warm.hcl"), code=2)
    w.kithd.conf.write_text("")
    w.kith("reload")
    for instance in "file", "flag", "consul", "own":
        w.kith("deregister", instance)


def undrain_waits_for_a_warm_up_within_its_limit(w):
    def warming():
        return set(w.kithd.json("/kith/v1/checks")["warming"])

    w.kith("register", "slow", "--warm-up", "1h")
    w.kith("register", "fast", "--warm-up", "1s")
    for weight in range(1, 60):  # so that the last step waits for the rate limit
        w.put("/kith/v1/services/slow", {"name": "slow", "weight": weight, "warm_up_ms": 3600000})
    w.kith("drain", "fast")
    assert "fast is in use" in w.kith("undrain", "fast", "--wait", "--for", "1h")
    assert "warming up" not in w.kith("services", "fast") and warming() == {"slow"}
    assert "slow is in use" in w.kith("undrain", "slow", "--wait", "--for", "300ms")
    w.kith("drain", "slow")
    assert warming() == set()
    for instance in "slow", "fast":
        w.kith("deregister", instance)


def flags_and_settings_define_the_same(w):
    fields = {"warning-weight": "3", "check.tcp": "1", "check.http": "https://127.0.0.1:1/",
              "check.ttl": "30d", "check.grpc": "1/a.B", "check.body": "{}", "check.no-redirects": "",
              "check.tls": "", "check.tls-name": NAME, "check.initial": "warning", "check.failures": "9",
              "check.codes": "200,401", "check.contains": "up"}

    def read():
        until(lambda: w.kithd.json("/kith/v1/services?name=both")["services"])
        return (w.kithd.json("/kith/v1/services?name=both")["services"][0]["weight"],
                [{key: value for key, value in check.items() if key not in ("since", "output")}
                 for check in w.checks("both")])

    w.kith("register", "both", *(f"--{key.replace('.', '-')}={value}".rstrip("=")
                                 for key, value in fields.items()))
    weight, checks = by_flags = read()
    assert weight == 3 and (checks[1]["codes"], checks[1]["contains"]) == ("200,401", "up")
    assert [(c["kind"], c.get("tls"), c.get("body"), c.get("tls_name")) for c in checks] == [
        ("tcp", True, None, NAME), ("http", None, "{}", NAME), ("ttl", None, None, None),
        ("grpc", True, None, NAME)], by_flags
    w.kith("deregister", "both")
    lines = (f"{key} = {value or 'yes'}\n" for key, value in fields.items())
    w.kithd.conf.write_text("[service.both]\n" + "".join(lines))
    w.kith("reload")
    assert read() == by_flags
    w.kithd.conf.write_text("[service.both]\ncheck.tcp = 1\ncheck.body = x\n")
    assert "check.body needs a check of the kind http" in w.kith("reload", code=78)
    assert "kind tcp or grpc" in w.kith("register", "x", "--check-ttl=1m", "--check-tls", code=2)
    w.kithd.conf.write_text("")
    w.kith("reload")


def the_limits_survive_a_restart(w):
    big = {"HTTP": f"http://{w.plain}/".ljust(2048, "x"), "Method": "POST", "Body": "b" * 4096,
           "Header": {"Authorization": ["t" * 4093 + "end"]}}
    w.expect((big, "passing", 'tend"'))
    checks = [{**big, "Interval": "1h"}] * 3 + [{"TTL": "720h"}] * 13
    w.put(REGISTER, {"Name": "big", "ID": "i" * 127, "Checks": checks, "Meta": {"m": "m" * 8000}})
    before = w.checks("i" * 127)
    w.kithd.kill_and_restart()
    keys = ("id", "target", "headers", "body", "interval_ms")
    after = w.checks("i" * 127)
    assert len(after) == len(before), after
    for old, new in zip(before, after):
        assert [old.get(key) for key in keys] == [new.get(key) for key in keys]
    assert len(before) == 16 and before[15]["id"].endswith("i:16"), before
    w.kith("deregister", "i" * 127)
    assert "at most 16 checks" in w.put(REGISTER, {"Name": "big", "Checks": checks + checks[-1:]}, 400)
    assert "40 KiB" in w.put(REGISTER, {"Name": "big", "Checks": checks[:1] * 4}, 400)


def a_nul_in_an_output_keeps_the_report(w):
    w.put(REGISTER, {"Name": "job", "Check": {"TTL": "1h"}})
    w.put("/v1/agent/check/update/service:job", {"Status": "passing", "Output": "a\0b"})
    assert [(c["health"], c["output"]) for c in w.checks("job")] == [("passing", "a b")]
    w.put("/v1/agent/check/warn/service:job?note=c%00d", None)
    assert [(c["health"], c["output"]) for c in w.checks("job")] == [("warning", "c d")]
    w.kithd.json("/kith/v1/checks/job", {"health": "critical", "note": "e\0f"}, "POST")
    assert [(c["health"], c["output"]) for c in w.checks("job")] == [("critical", "e f")]
    w.kith("deregister", "job")


def a_warning_has_its_own_weight(w):
    weights = {"Passing": 10, "Warning": 2}
    w.put(REGISTER, {"Name": "web", "Port": 80, "Weights": weights, "Check": {"TTL": "1h"}})
    for word, weight in ("pass", 10), ("warn", 2):
        w.kith("check", "web", word)
        until(lambda: f" {weight} 80 " in " ".join(w.kith("dns", "web.service", "SRV").split()))
        service = w.kithd.json("/v1/health/service/web")[0]["Service"]
        assert (service["Weights"], service["Meta"]) == (weights, {}), service
    w.kith("deregister", "web")


def unsupported_fields_are_reported(w):
    quiet = {"Name": "mesh", "Kind": "", "Connect": {"Native": False}, "Namespace": "default",
             "enable_tag_override": True, "Meta": {"a": None}, "Check": {"TLSSkipVerify": False}}
    w.put(REGISTER, quiet)
    assert w.notes() == []
    loud = {**quiet, "Connect": {"sidecar_service": {}}, "Prot": 80,
            "Check": {"TTL": "1h", "Timeuot": "1s"}}
    w.put(REGISTER, loud)
    fields = "Connect, Prot, Timeuot"
    until(lambda: f'service.ignored id=mesh fields="{fields}"' in w.kithd.log())
    w.kithd.kill_and_restart()
    assert w.notes() == [f"unsupported fields of mesh are ignored: {fields}"]
    assert fields in subprocess.run([f"{BUILD}/kith", "-s", w.home / "kithd.sock", "status"],
                                    capture_output=True, text=True).stdout
    w.put(f"{REGISTER}?replace-existing-checks", quiet)
    assert w.notes() == []
    w.put("/v1/agent/check/register", {"Name": "disk", "TTL": "1h", "Colour": "red"})
    assert w.notes() == ["unsupported fields of this host's checks are ignored: Colour"]
    assert w.kithd.kith("check", "disk", "pass").startswith("disk is passing")
    w.put("/v1/agent/check/deregister/disk", None)
    w.kith("deregister", "mesh")


def write_files(w, folder, files):
    (w.home / folder).mkdir(exist_ok=True)
    for name, content in files.items():
        (w.home / folder / name).write_text(content if isinstance(content, str) else json.dumps(content))


def files_are_registered_in_each_style(w):
    ttl = {"ttl": "1h"}
    write_files(w, "consul.d", {
        "0.json": {"checks": [{"name": "early", "service_id": "b", **ttl}, {"name": "disk", **ttl}]},
        "a.json": {"service": {"name": "a", "port": 1, "enable_tag_override": True, "check": ttl}},
        "b.json": {"Services": [{"Name": "b", "Connect": {"SidecarService": {}}},
                                {"ID": "b2", "Name": "b"}]},
        "c.json": {"service": [{"name": "c", "meta": [{"k": "v"}], "check": [ttl, ttl]},
                               {"name": "d", "weights": [{"passing": 3}], "check": [ttl]}]},
        "e.json": {"Name": "e", "Check": {"TTL": "1h"}},
        "agent.json": {"data_dir": "/x"}, "consul.hcl": 'data_dir = "/x"\n', "notes.txt": "service {"})
    said = w.kith("register", "--file", "consul.d")
    for text in "b2: registered", "ignored: Connect", "no check: data_dir", "skipped consul.d/consul.hcl":
        assert text in said, said
    w.kithd.kill_and_restart()
    services = w.kithd.json("/v1/agent/services")
    assert list(services) == ["a", "b", "b2", "c", "d", "e"], services
    assert (services["c"]["Meta"], services["d"]["Weights"]["Passing"]) == ({"k": "v"}, 3)
    assert {key: check["ServiceID"] for key, check in w.kithd.json("/v1/agent/checks").items()} == {
        "disk": "", "early": "b", "service:a": "a", "service:c:1": "c", "service:c:2": "c",
        "service:d": "d", "service:e": "e"}
    again = json.loads(w.kith("register", "--json", "--file", "consul.d"))
    assert {row["change"] for row in again["imported"]} == {"none"}, again
    w.put("/v1/agent/check/deregister/disk", None)
    for name in services:
        w.put(f"/v1/agent/service/deregister/{name}", None)


def one_bad_file_changes_nothing(w):
    w.kithd.conf.write_text("[service.fixed]\nport = 1\n")
    w.kith("reload")
    until(lambda: "service.added service=fixed" in w.kithd.log())
    rows = [('{"service": {"name": "z",}}', 2, "bad/z.json: line 1"),
            ("[]", 2, "not a JSON object"),
            ({"service": {"name": "z", "port": "1"}}, 2, "z.json: line 1: z: Request decode failed: Port"),
            ({"service": {"name": "good"}}, 2, "defined twice"),
            ({"service": {"name": "z", "check": {"args": ["true"], "interval": "1s"}}}, 2, "check.exec"),
            ({"check": {"name": "c", "ttl": "1s", "service_id": "none"}}, 2, "no service does"),
            ({"service": {"name": "fixed"}}, 6, "defined in kith.conf"),
            ({"service": {"name": "z", "address": "192.0.2.1"}}, 4, "--external"),
            ({"service": {"name": "z", "tags": ["t" * 8300]}}, 6, "z: tags and meta must fit"),
            ({"services": [{"name": f"s{i}"} for i in range(511)]}, 6, "limit of services")]
    for content, code, text in rows:
        write_files(w, "bad", {"a.json": {"service": {"name": "good"}}, "z.json": content})
        assert text in (said := w.kith("register", "--file", "bad", code=code)), said
    assert list(w.kithd.json("/v1/agent/services")) == ["fixed"]
    assert "service=good" not in w.kithd.log()
    assert "cannot be used with --file" in w.kith("register", "--file", "bad", "--tag", "x", code=2)


def a_misplaced_file_is_pointed_to_the_flag(w):
    write_files(w, "conf.d", {"web.json": "{}"})
    for words in ["conf.d/web.json"], ["conf.d"], ["a.json", "b.json"], ["web.hcl"]:
        assert re.search(r"kith register --socket \S+ --file", w.kith("register", *words, code=2))
    assert "api.json is registered" in w.kith("register", "api.json:80")
    w.kith("reload")
    until(lambda: re.search("web.json.*kith register --file", w.kithd.log()))
    write_files(w, "conf.d", {"web.conf": '{"service": {}}'})
    assert re.search(r"kith register --socket \S+ --file", w.kith("reload", code=78))
    (w.home / "conf.d/web.conf").unlink()


def credentials_stay_with_their_origin(w):
    url, other, login = f"http://{w.plain}", f"http://localhost{w.plain[9:]}", f"http://u:p@{w.plain}"
    back, none = f"/302?to={other}/302?to={url}/end", '"Authorization": ""'
    w.expect(({"HTTP": f"{login}/302?to={url}/end"}, "passing", "Basic dTpw"),
             ({"HTTP": f"{login}/302?to=//{w.plain}/end"}, "passing", "Basic dTpw"),
             ({"HTTP": f"http://u:%40@{w.plain}/302?to={url}/end"}, "passing", "Basic dTpA"),
             ({"HTTP": f"{login}/302?to=http://v:q@{w.plain}/end"}, "passing", "Basic djpx"),
             ({"HTTP": f"{login}/302?to={other}/hops/1"}, "passing", none),
             ({"HTTP": f"{login}/302?to=https://{w.secure}/", "TLSSkipVerify": True}, "passing", none),
             ({"HTTP": login + back}, "passing", "Basic dTpw"),
             ({"HTTP": url + back, "Header": {"Authorization": ["key"], "Host": ["x"]}}, "passing",
              '"Host": "x", "Authorization": "key"'),
             ({"HTTP": f"{url}/302?to=/end", "Header": {"Cut": ["1"]}}, "passing", "/end"))


def headers_stay_with_their_host(w):
    url, other = f"http://{w.plain}", f"http://localhost{w.plain[9:]}"
    check = {"Header": {"X-Api-Key": ["key"]}, "TLSSkipVerify": True}
    home = "/end", f"{url}/end", f"https://{w.secure}/end", f"{other}/302?to={url}/end"
    away = f"{other}/end", f"{other[5:]}/end", f"{other}/hops/1"
    w.expect(*(({**check, "HTTP": f"{url}/302?to={to}"}, "passing", f'"X-Api-Key": "{key}"')
               for key, locations in (("key", home), ("", away)) for to in locations))


def a_body_stays_with_its_origin(w):
    post = {"Method": "POST", "Body": "secret"}
    w.expect(*(({**post, "HTTP": f"http://{w.plain}/{code}?to=http://{host}{w.plain[9:]}/end"}, "passing",
                f'"POST", "path": "/end", "body": "{body}"')
               for code in (301, 302, 307, 308)
               for host, body in (("127.0.0.1", "secret"), ("localhost", ""))))


def the_checker_frees_a_request_at_its_exit(w):
    """In a build with sanitizers, a leak changes the exit status."""
    if not os.path.exists(os.environ["KITH_CHECK"]):
        raise Skip("by design: kith is built without libcurl")
    ours, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)
    with ours, theirs, socket.create_server(("127.0.0.1", 0)) as silent:
        checker = subprocess.Popen([os.environ["KITH_CHECK"]], stdin=theirs)
        ours.send(f"1 60000 0 GET http://127.0.0.1:{silent.getsockname()[1]}/\n".encode())
        silent.settimeout(PATIENCE_S)
        with silent.accept()[0]:
            ours.close()
            assert checker.wait(PATIENCE_S) == 0


def json_is_not_taken_for_hcl(w):
    tags = ["service=web", "checks {"]
    write_files(w, "pretty", {"a.json": json.dumps({"service": {"name": "a", "tags": tags}}, indent=2)})
    w.kith("register", "--file", "pretty")
    assert sorted(w.kithd.json("/v1/agent/service/a")["Tags"]) == sorted(tags)
    w.kith("deregister", "a")


def an_import_refuses_a_repeated_check_id(w):
    check = {"id": "same", "name": "c", "ttl": "1h"}
    a, b = ({"service": {"name": name, "check": check}} for name in "ab")
    for first, second, owners in [(a, b, ("b", "a")), (a, {"check": check}, ("same", "a")),
                                  (a, {"check": {**check, "service_id": "a"}}, ("same", "a")),
                                  ({"check": check}, {"check": check}, ("same", "a top-level check"))]:
        write_files(w, "twice", {"1.json": first, "2.json": second})
        text = "twice/2.json: line 1: %s: check id 'same' is also used by %s in twice/1.json" % owners
        assert text in (said := w.kith("register", "--file", "twice", code=2)), said
    assert "same" not in w.kithd.json("/v1/agent/checks")


def a_field_without_effect_is_named(w):
    for kind, field, value in [("grpc", "header", "A: b"), ("grpc", "method", "PUT"),
                               ("tcp", "tls-name", NAME), ("grpc", "tls-name", NAME)]:
        said = w.kith("register", "x", f"--check-{kind}=1", f"--check-{field}={value}", code=2)
        assert f"--check-{field} needs a check of the kind http" in said, said
        w.kithd.conf.write_text(f"[service.x]\ncheck.{kind} = 1\ncheck.{field} = {value}\n")
        assert f"check.{field} needs a check of the kind http" in w.kith("reload", code=78)
    w.kithd.conf.write_text("")
    for key, value in ("headers", ["A: b"]), ("method", "PUT"), ("tls_name", NAME):
        body = {"name": "x", "checks": [{"kind": "grpc", "target": "1", key: value}]}
        assert key in w.put("/kith/v1/services/x", body, 400)
    w.kith("register", "x", "--check-tcp=1", "--check-header=A: b", "--check-method=PUT")  # as released
    w.kith("register", "x", "--check-grpc=1", "--check-http=http://127.0.0.1:1/", "--check-header=A: b",
           f"--check-tls-name={NAME}")
    assert [("headers" in c, "tls_name" in c) for c in w.checks("x")] == [(True, True), (False, False)]
    extra = {"Method": "PUT", "Header": {"A": ["b"]}, "Body": "b", "TLSServerName": NAME, "Interval": "1h"}
    for check, fields in [({"GRPC": ":1"}, "Method, Header, Body, TLSServerName"),
                          ({"TCP": ":1", "GRPCUseTLS": True},
                           "Method, Header, Body, GRPCUseTLS, TLSServerName"),
                          ({"TCP": ":1", "TCPUseTLS": True, "Method": "GET"}, "Header, Body")]:
        w.put(f"{REGISTER}?replace-existing-checks", {"Name": "x", "Check": {**extra, **check}})
        assert w.notes() == [f"unsupported fields of x are ignored: {fields}"], w.notes()
    w.kith("deregister", "x")


def several_blocks_of_one_map_are_refused(w):
    """Consul 1.7.3 refuses them too, and accepts an empty list."""
    check = {"http": "http://127.0.0.1:1/", "interval": "1h", "header": [{"A": ["1"]}, {"B": ["2"]}]}
    for key, fields in ("Meta", {"meta": [{"a": "1"}, {"b": "2"}]}), ("Header", {"check": check}):
        write_files(w, "blocks", {"a.json": {"service": {"name": "a", **fields}}})
        said = w.kith("register", "--file", "blocks", code=2)
        assert f"{key} is not an object: write it as {{...}}" in said, said
    write_files(w, "blocks", {"a.json": {"service": {"name": "a", "meta": [], "weights": []}}})
    w.kith("register", "--file", "blocks")
    w.kith("deregister", "a")


def only_the_operator_reads_a_body(w):
    w.kith("register", "x", f"--check-http=http://{w.plain}/", "--check-body=b", "--check-header=A: b")
    w.kithd.kill_and_restart()
    seen, = w.kithd.json("/kith/v1/checks?id=x")["checks"]
    assert not {"body", "headers", "target"} & set(seen), seen
    seen, = w.checks("x")
    assert (seen["body"], seen["headers"], seen["target"]) == ("b", ["A: b"], f"http://{w.plain}/"), seen
    w.kith("deregister", "x")


def a_large_import_replays_as_done(w):
    files = {"a.json": json.dumps({"services": [{"name": f"s{i}".ljust(63, "x")} for i in range(400)]})}
    write_files(w, "large", files)
    words = "register", "--file", "large", "--idempotency-key", "one"
    body = json.dumps({"files": files}).encode()

    def post():
        return json.loads(w.kithd.ask("/kith/v1/import", "Idempotency-Key: two", method="POST", body=body))

    assert w.kith(*words).count("registered") == len(post()["imported"]) == 400
    w.kithd.kill_and_restart()
    assert "the files were registered" in w.kith(*words)
    for again in post(), json.loads(w.kith(*words, "--json")):
        assert again["ok"] and again["abridged"], again


CASES = [grpc_checks_ask_a_real_server, tls_verifies_the_server_name,
         http_sends_a_body_and_follows_redirects, a_role_check_follows_redirects_only_on_its_machine,
         a_role_check_inherits_neither_codes_nor_a_text,
         each_way_of_registering_takes_a_warm_up, undrain_waits_for_a_warm_up_within_its_limit,
         http_checks_name_their_codes_and_a_text, targets_have_the_spellings_of_go,
         flags_and_settings_define_the_same, the_limits_survive_a_restart,
         a_nul_in_an_output_keeps_the_report, a_warning_has_its_own_weight, unsupported_fields_are_reported,
         files_are_registered_in_each_style, one_bad_file_changes_nothing,
         a_misplaced_file_is_pointed_to_the_flag,
         credentials_stay_with_their_origin,
         headers_stay_with_their_host,
         a_body_stays_with_its_origin,
         the_checker_frees_a_request_at_its_exit,
         json_is_not_taken_for_hcl,
         an_import_refuses_a_repeated_check_id,
         a_field_without_effect_is_named,
         several_blocks_of_one_map_are_refused,
         only_the_operator_reads_a_body,
         *definition_files.CASES,
         a_large_import_replays_as_done]


def main():
    if re.search("^no (HTTP|DNS)", subprocess.check_output([f"{BUILD}/kithd", "-VV"], text=True), re.M):
        skip_all("by design: this kithd is built without HTTP or DNS")
    if not shutil.which("openssl"):
        skip_all("openssl is missing")
    with tempfile.TemporaryDirectory(prefix="kith-test.") as home, contextlib.ExitStack() as stack:
        run_cases(CASES, World(home, stack))
    finish()


if __name__ == "__main__":
    main()
