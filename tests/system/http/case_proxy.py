#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""The TLS proxy of kith-api(7), in HAProxy: its clients need the token, and their sessions end."""

import os
import shutil
import subprocess
import tempfile

import harness  # noqa: F401
from clients import recipe
from lab import BOUND_S, Unavailable, check, run, scene, skip, wait_for

TOKEN = "the-token-of-this-test"
REGISTER = ("-X", "PUT", "-d", '{"Name": "db", "Port": 6000}')
HEARTBEAT_S = 15  # a write to a dead client would end its session too
FILES = tempfile.TemporaryDirectory(prefix="kith-proxy.")


def write(name, text):
    path = os.path.join(FILES.name, name)
    with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600), "w", encoding="utf-8") as file:
        file.write(text)
    return path


def start_proxy(host):
    """Returns the process and its certificate."""
    for program in ("haproxy", "openssl", "curl"):
        if shutil.which(program) is None:
            raise Unavailable(f"{program} is missing (Debian: {program})")
    pem = write("kith.pem", host.run(
        "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
        "-subj", "/CN=kith", "-addext", f"subjectAltName=IP:{host.address()}", "-keyout", "-"))
    conf = recipe("kith-api.7", "TLS proxy").replace("/etc/haproxy/kith.pem", pem)
    return host.spawn("haproxy", "-f", write("haproxy.cfg", "global\n    maxconn 16\n" + conf)), pem


def tls_proxy(lab):
    server, client = lab.hosts
    try:
        proxy, pem = start_proxy(server)
    except Unavailable as reason:
        skip("the TLS proxy of the manual", reason)
        return

    def status(path, *options, host=client, url=f"https://{server.address()}:5487"):
        try:
            return int(host.run("curl", "-s", "--noproxy", "*", "--cacert", pem, "-o", os.devnull,
                                "-w", "%{http_code}", *options, url + path))
        except subprocess.CalledProcessError:
            return None

    bearer = ("-H", f"Authorization: Bearer {TOKEN}")
    wait_for(lambda: status("/kith/v1/members", *bearer) == 200, BOUND_S, "a client with the token reads")
    for path in ("/kith/v1/checks", "/v1/agent/checks", "/metrics", "/"):
        check(f"{path} needs the token", (status(path), status(path, *bearer)) == (403, 200))
    for options in (("-H", "Authorization: Bearer wrong"), ("-H", "Host: localhost"),
                    ("--http1.1", "-H", "Host: 127.0.0.1"), ("--http1.0", "--no-alpn", "-H", "Host:"),
                    ("--http1.1", "-H", "Connection: Host")):
        got = status("/kith/v1/checks", *options)
        check(f"{' '.join(options)} is refused", got == 403, got)
    check("a change needs the token, despite http.local-changes",
          status("/v1/agent/service/register", *REGISTER) == 403
          and server.kith("services", "db")["total"] == 0)
    check("Consul's header carries the token too",
          status("/v1/agent/service/register", *REGISTER, "-H", f"X-Consul-Token: {TOKEN}") == 200)
    check("local clients still need no token",
          status("/kith/v1/members", host=server, url="http://127.0.0.1:5485") == 200)
    program = client.spawn("curl", "-sN", "--noproxy", "*", "--cacert", pem, "-o", os.devnull, *bearer,
                           "-X", "PUT", "-d", '{"name": "job", "session": true}',
                           f"https://{server.address()}:5487/kith/v1/services/job")
    wait_for(lambda: server.kith("services", "job")["total"] == 1, BOUND_S, "a session begins")
    program.kill()
    program.wait(BOUND_S)
    wait_for(lambda: server.kith("services", "job")["total"] == 0, HEARTBEAT_S / 2,
             "the session ends with its program")
    proxy.terminate()
    proxy.wait(BOUND_S)


run(scene([tls_proxy], hosts=2, families="4",
          conf=f"[http]\nlisten = 127.0.0.1\nlocal-changes = yes\ntoken-file = {write('token', TOKEN)}\n"))
