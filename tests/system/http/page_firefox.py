# SPDX-License-Identifier: ISC
"""Firefox without a window."""

import itertools
import json
import shutil
import socket
import subprocess
import tempfile
from pathlib import Path

from harness import Process, becomes_true
from page_browser import BOUND_S, Browser

KEYS = {"Tab": "\ue004", "Enter": "\ue006", "End": "\ue010", "ArrowDown": "\ue015"}
MASK = 1
# No name resolves, except those of loopback.
PREFERENCES = {"network.dns.disabled": True, "network.dns.localDomains": "news.example",
               "network.proxy.type": 0, "network.trr.mode": 5, "focusmanager.testmode": True}


class Firefox(Browser):
    """Speaks WebDriver BiDi: JSON in the frames of a WebSocket."""

    def __init__(self, runs_scripts=True):
        self.directory = Path(tempfile.mkdtemp(prefix="kith-firefox."))
        preferences = {**PREFERENCES, "javascript.enabled": runs_scripts}
        (self.directory / "user.js").write_text(
            "".join(f'user_pref("{name}", {json.dumps(value)});\n' for name, value in preferences.items()))
        self.process = Process(
            ["env", f"HOME={self.directory}", shutil.which("firefox-esr") or "firefox", "--headless",
             "--no-remote", "--profile", self.directory, "--remote-debugging-port", "0", "about:blank"],
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        server = self.directory / "WebDriverBiDiServer.json"
        assert becomes_true(lambda: server.exists() and "}" in server.read_text(), BOUND_S) is not None
        self._connect(json.loads(server.read_text())["ws_port"])
        self.ids, self.events = itertools.count(1), []
        self.call("session.new", capabilities={})
        self.context = self.call("browsingContext.create", type="tab")["context"]
        self.target = {"context": self.context, **({} if runs_scripts else {"sandbox": "test"})}
        self.call("session.subscribe", contexts=[self.context],
                  events=["log.entryAdded", "network.beforeRequestSent", "network.responseCompleted"])

    def _connect(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port), 2 * BOUND_S)
        self.socket.sendall(f"GET /session HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\nUpgrade: websocket\r\n"
                            "Connection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
                            f"Sec-WebSocket-Key: {'A' * 22}==\r\n\r\n".encode())
        self.answers = self.socket.makefile("rb")
        assert b" 101 " in self.answers.readline()
        while self.answers.readline().strip():
            continue

    def _send(self, text):
        size = bytes([128 | len(text)]) if len(text) < 126 else b"\xfe" + len(text).to_bytes(2, "big")
        self.socket.sendall(b"\x81" + size + bytes([MASK] * 4) + bytes(b ^ MASK for b in text))

    def _message(self):
        _, size = self.answers.read(2)
        if size >= 126:
            size = int.from_bytes(self.answers.read(2 if size == 126 else 8), "big")
        return json.loads(self.answers.read(size))

    def call(self, method, **params):
        number = next(self.ids)
        self._send(json.dumps({"id": number, "method": method, "params": params}).encode())
        while (answer := self._message()).get("id") != number:
            self.events.append(answer)
        if "error" in answer:
            raise RuntimeError(answer)
        return answer["result"]

    def look(self, script):
        """Returns the value of a JavaScript expression."""
        def plain(remote):
            value = remote.get("value")
            return ([plain(item) for item in value] if remote["type"] == "array" else
                    {} if remote["type"] in ("node", "object") else value)

        answer = self.call("script.evaluate", expression=script, target=self.target,
                           awaitPromise=True, serializationOptions={"maxObjectDepth": 3})
        return plain(answer["result"]) if answer["type"] == "success" else None

    def open(self, url):
        self.call("browsingContext.navigate", context=self.context, url=url, wait="interactive")

    def resize(self, width, height=700):
        self.call("browsingContext.setViewport", context=self.context,
                  viewport={"width": width, "height": height})

    def insert(self, text):
        actions = [{"type": kind, "value": key} for key in text for kind in ("keyDown", "keyUp")]
        self.call("input.performActions", context=self.context,
                  actions=[{"type": "key", "id": "keys", "actions": actions}])

    def press(self, key):
        self.insert(KEYS[key])

    def _reports(self, method):
        return [e["params"] for e in self.events if e.get("method") == method]

    def complaints(self):
        """Returns exceptions, console messages and refusals, except that of a wrong filter."""
        responses = [p["response"] for p in self._reports("network.responseCompleted")]
        return self._reports("log.entryAdded") + [r for r in responses if r["status"] > 400]

    def asked(self):
        return {p["request"]["url"] for p in self._reports("network.beforeRequestSent")}

    def close(self):
        self.call("browser.close")
        self.process.wait(BOUND_S)
        self.answers.close()
        self.socket.close()
        shutil.rmtree(self.directory, ignore_errors=True)
