# SPDX-License-Identifier: ISC
"""One kithd on loopback, with its HTTP and DNS listeners."""

import http.client
import json
import os
import pathlib
import re
import socket
import subprocess

from harness import PATIENCE_S, Process, until

BUILD = os.path.abspath(os.environ["top_builddir"])
REGISTER = "/v1/agent/service/register"


def unique(pairs):
    assert len(dict(pairs)) == len(pairs), pairs
    return dict(pairs)


class Daemon:
    options = ["network.listen=127.0.0.1:0", "dns.listen=127.0.0.1:0", "http.listen=127.0.0.1:0",
               "http.local-changes=yes"]
    init_flags = []

    def __init__(self, home):
        self.home = pathlib.Path(home)
        self.conf = self.home / "kith.conf"
        self.conf.write_text("")
        self.kith("init", "test", "--name", "a", "--state", "state", "--config", "etc",
                  "--seed", "127.0.0.1:1", "--authority", "test.authority", *self.init_flags)
        self.start()

    def launch(self, **environment):
        with open(self.home / "log", "w") as log:
            self.process = Process(
                [f"{BUILD}/kithd", "-c", self.conf, "--state", self.home / "state", "--log", "text",
                 "--socket", self.home / "kithd.sock", *(f"-o{option}" for option in self.options)],
                stdout=log, stderr=log, env={**os.environ, **environment})
        until(lambda: " daemon.start " in self.log() and " http.listen " in self.log())

    def start(self, **environment):
        self.launch(**environment)
        self.kith("wait", "members>=1")

    def end(self):
        self.process.end()

    def kill(self):
        self.process.kill()
        self.process.wait()

    def restart(self, **environment):
        self.process.end()
        self.start(**environment)

    def kill_and_restart(self):
        self.kill()
        self.start()

    def log(self):
        return (self.home / "log").read_text()

    def kith(self, *words, code=0):
        done = subprocess.run([f"{BUILD}/kith", "--socket", "kithd.sock", *words], cwd=self.home,
                              capture_output=True, text=True, timeout=PATIENCE_S)
        assert code is None or done.returncode == code, done
        return done.stdout + done.stderr

    def connect(self, kind="http"):
        port = re.search(kind + r"\.listen addr=127.0.0.1:(\d+)", self.log())[1]
        return socket.create_connection(("127.0.0.1", port), PATIENCE_S)

    def send(self, lines, body=b""):
        with self.connect() as client:
            client.sendall("\r\n".join([*lines, "", ""]).encode() + body)
            with http.client.HTTPResponse(client) as answer:
                answer.begin()
                return answer.status, answer.read().decode()

    def ask(self, path, *headers, method="GET", body=b"", status=200):
        got, text = self.send([f"{method} {path} HTTP/1.1", "Host: localhost",
                               f"Content-Length: {len(body)}", *headers], body)
        assert got == status, (path, got, text)
        return text

    def json(self, path, body=None, method="GET"):
        text = self.ask(path, method=method, body=json.dumps(body).encode() if body else b"")
        return json.loads(text, object_pairs_hook=unique)

    def register(self, name, **fields):
        self.json(f"/kith/v1/services/{name}", {"name": name, "port": 80, **fields}, "PUT")
        until(lambda: self.json(f"/v1/catalog/service/{name}"))

    def tags(self, **change):
        return self.json("/kith/v1/tags", change, "POST")["tags"]
