#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Stock clients with their defaults read the event stream, directly and behind nginx."""

import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys

from harness import NO_NODE, Skip, has_node, reserve_port, skip_all
import http_lib
from interop import BUILD, until

HERE = pathlib.Path(__file__).resolve().parent
EVENT_SOURCE = ["node", "--no-warnings", "--experimental-eventsource"]
SITE = "\xc5rhus\x85\u2028\u2029\U0001f30d."  # Python can end a line in four places here
WATCH = "/kith/v1/watch/services?name=web*&heartbeat_ms=600000"
TOKEN = "0123456789abcdef" * 2


class Daemon(http_lib.Daemon):
    def __init__(self, home):
        super().__init__(home)
        self.stack = contextlib.ExitStack()
        self.environment = {"PATH": os.environ["PATH"], "HOME": home, "TMPDIR": home}

    def end(self):
        self.stack.close()
        super().end()

    def spawn(self, *command, **how):
        process = self.stack.enter_context(subprocess.Popen(command, env=self.environment, **how))
        self.stack.callback(process.kill)
        return process

    def admit(self, name, configuration):
        """Returns the command that starts the member."""
        home = self.home / name
        home.mkdir()
        seed = self.call("GET", "members/a")["member"]["addrs"][0]
        (home / "join").touch(0o600)
        (home / "join").write_text(self.kith("-q", "admit", name, "-a", "test.authority", "--seed", seed))
        (home / "conf").write_text(configuration)
        return [f"{BUILD}/kithd", "-c", home / "conf", "--state", home / "state", "--socket",
                home / "kithd.sock", f"-ocluster.join-file={home}/join", "-onetwork.listen=127.0.0.1:0",
                "-odns.listen=127.0.0.1:0", "-olog.level=error"]

    def start_nginx(self, locations):
        port = reserve_port()
        paths = "".join(f"{kind}_temp_path {kind};"
                        for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (self.home / "nginx.conf").write_text(f"""daemon off; master_process off; pid pid; events {{}}
            error_log stderr; user root;
            http {{ access_log off; {paths} server {{ listen 127.0.0.1:{port}; {locations} }} }}""")
        self.spawn("nginx", "-p", self.home, "-c", "nginx.conf", "-e", "stderr")
        until((self.home / "pid").exists)
        return port


class Reader:
    def __init__(self, d, name, command, port, path=WATCH):
        self.name, self.rows, self.is_whole, self.connections, self.rest = name, {}, False, 0, b""
        self.process = d.spawn(*command, f"http://127.0.0.1:{port}{path}", stdout=subprocess.PIPE)
        os.set_blocking(self.process.stdout.fileno(), False)

    def read(self):
        assert self.process.poll() is None, f"{self.name} has given up"
        *lines, self.rest = (self.rest + (self.process.stdout.read() or b"")).split(b"\n")
        self.connections += lines.count(b"")
        for batch in map(json.loads, filter(None, lines)):
            kept = {} if batch["snapshot"] else self.rows
            self.rows = {key: row for key, row in kept.items() if key not in batch["removed"]}
            self.rows.update(batch["services"])
            self.is_whole = not batch["more"]
        return self

    def reach(self, count):
        until(lambda: self.read().is_whole and len(self.rows) == count)


def works(*command):
    return shutil.which(command[0]) and subprocess.run(command, capture_output=True).returncode == 0


def four_clients_follow_2000_instances(d):
    pythons = [p for p in (sys.executable, "/usr/bin/python3") if works(p, "-c", "import requests")]
    if not pythons or not works("go", "version"):
        raise Skip("it needs Go and requests (Debian: golang-go, python3-requests)")
    for name in "bcde":
        d.spawn(*d.admit(name, "".join(f"[service.web{i}]\nport = 80\n" for i in range(500))))
    subprocess.run(["go", "build", "-o", d.home / "read", HERE / "sse/read.go"], check=True, timeout=300,
                   env=d.environment)
    d.call("PUT", "services/odd", {"name": "web", "port": 80, "meta": {"site": SITE}})
    until(lambda: d.call("GET", "services?limit=1")["total"] == 2001)
    direct = re.search(r"http\.listen addr=127.0.0.1:(\d+)", d.log())[1]
    proxy = d.start_nginx(f"location / {{ proxy_pass http://127.0.0.1:{direct}; }}")
    commands = {"EventSource": [*EVENT_SOURCE, HERE / "sse/read.js"], "Scanner": [d.home / "read"],
                **{name: [pythons[0], HERE / "sse/read.py", name] for name in ("asyncio", "requests")}}
    readers = [Reader(d, name, commands[name], port) for name in commands for port in (direct, proxy)]
    for reader in readers:
        reader.reach(2001)
        assert [row["meta"] for row in reader.rows.values() if row["id"] == "odd"] == [{"site": SITE}]
    d.call("DELETE", "services/odd")
    for reader in readers:
        reader.reach(2000)
        assert reader.connections <= 1


def event_source_waits_for_a_kithd_that_is_down_or_not_ready(d):
    direct = reserve_port()
    page = (HERE / "../../../man/kith-api.7").read_text().replace(r"\e", "\\")
    recipe = re.search(r"^(location .*?)^\.Ed", page, re.M | re.S)[1]
    proxy = d.start_nginx(recipe.replace("5485", str(direct)))
    command = [*EVENT_SOURCE, HERE / "sse/read.js"]
    early = Reader(d, "the client of nginx", command, proxy, f"{WATCH}&token={TOKEN}")
    until(lambda: early.read().connections)

    d.kith("register", "web:80")
    (d.home / "token").touch(0o600)
    (d.home / "token").write_text(TOKEN)
    member = d.admit("b", f"[http]\nlisten = 127.0.0.1:{direct}\ntoken-file = {d.home}/token\n")
    d.process.send_signal(signal.SIGSTOP)
    d.spawn(*member)
    d.kith("--socket", "b/kithd.sock", "wait", "members>=1")
    d.socket_name = "b/http.sock"
    assert d.call("GET", "watch/services", status=503)["error"]["code"] == "not_ready"
    beats = d.request("GET", "watch/members?heartbeat_ms=100", headers={"Accept": "text/event-stream"})
    with beats.getresponse() as response:
        assert [response.readline()[:1] for _ in range(4)] == [b":", b"\n"] * 2
    late = Reader(d, "the direct client", command, direct)
    until(lambda: late.read().connections)
    assert not late.is_whole

    d.process.send_signal(signal.SIGCONT)
    for reader in early, late:
        reader.reach(1)
    assert late.connections == 1


if not has_node():
    skip_all(NO_NODE)
elif not works("nginx", "-v"):
    skip_all("nginx is missing")
else:
    http_lib.main(Daemon, [four_clients_follow_2000_instances,
                           event_source_waits_for_a_kithd_that_is_down_or_not_ready])
