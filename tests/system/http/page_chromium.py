# SPDX-License-Identifier: ISC
"""Chromium without a window."""

import itertools
import json
import os
import shutil
import subprocess
import tempfile

from page_browser import BOUND_S, Browser

KEY_CODES = {"Tab": 9, "Enter": 13, "End": 35, "ArrowDown": 40}


class Chromium(Browser):
    """Speaks Chromium's DevTools protocol over the pipes 3 and 4: JSON, each message ended by NUL."""

    def __init__(self, runs_scripts=True):
        program = shutil.which("chromium") or shutil.which("chromium-browser")
        sandbox = ["--no-sandbox"] if os.geteuid() == 0 else []  # root cannot use it
        self.directory = tempfile.mkdtemp(prefix="kith-chromium.")
        from_us, to_it = os.pipe()
        from_it, to_us = os.pipe()
        self.process = subprocess.Popen(
            ["sh", "-c", f'exec "$@" 3<&{from_us} 4>&{to_us}', "-", program, "--headless",
             "--remote-debugging-pipe", "--disable-gpu", *sandbox, "--disable-background-networking",
             "--disable-component-update", "--disable-sync", "--disable-quic", "--no-first-run",
             "--no-proxy-server",
             "--host-resolver-rules=MAP news.example 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE localhost, "
             "EXCLUDE 127.*",
             f"--user-data-dir={self.directory}", "about:blank"],
            pass_fds=(from_us, to_us), stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL)
        os.close(from_us)
        os.close(to_us)
        self.to, self.answers = to_it, os.fdopen(from_it, "rb")
        self.ids, self.events, self.session = itertools.count(1), [], {}
        pages = [t for t in self.call("Target.getTargets")["targetInfos"] if t["type"] == "page"]
        attached = self.call("Target.attachToTarget", targetId=pages[0]["targetId"], flatten=True)
        self.session = {"sessionId": attached["sessionId"]}
        for domain in ("Page", "Runtime", "Log", "Network"):
            self.call(domain + ".enable")
        self.call("Emulation.setScriptExecutionDisabled", value=not runs_scripts)

    def _message(self):
        text = bytearray()
        while (byte := self.answers.read(1)) != b"\0":
            if not byte:
                raise EOFError("Chromium ended")
            text += byte
        return json.loads(text)

    def call(self, method, **params):
        number = next(self.ids)
        os.write(self.to, json.dumps({"id": number, "method": method, "params": params,
                                      **self.session}).encode() + b"\0")
        while (answer := self._message()).get("id") != number:
            self.events.append(answer)
        if "error" in answer:
            raise RuntimeError(answer["error"])
        return answer["result"]

    def look(self, script):
        """Returns the value of a JavaScript expression."""
        return self.call("Runtime.evaluate", expression=script, returnByValue=True,
                         awaitPromise=True)["result"].get("value")

    def open(self, url):
        self.call("Page.navigate", url=url)

    def resize(self, width, height=700):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1,
                  mobile=width < 500)

    def insert(self, text):
        self.call("Input.insertText", text=text)

    def press(self, key):
        for kind in "keyDown", "keyUp":
            self.call("Input.dispatchKeyEvent", type=kind, key=key, code=key,
                      text="\r" if key == "Enter" else "", windowsVirtualKeyCode=KEY_CODES[key])

    def complaints(self):
        """Returns exceptions and console messages, except the refusal of a wrong filter."""
        kinds = "Log.entryAdded", "Runtime.exceptionThrown", "Runtime.consoleAPICalled"
        return [e["params"] for e in self.events
                if e.get("method") in kinds
                and "status of 400" not in e["params"].get("entry", {}).get("text", "")]

    def asked(self):
        return {e["params"]["request"]["url"] for e in self.events
                if e.get("method") == "Network.requestWillBeSent"}

    def close(self):
        self.call("Browser.close")
        self.process.wait(BOUND_S)
        os.close(self.to)
        self.answers.close()
        shutil.rmtree(self.directory, ignore_errors=True)
