#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A check decides a tag of its service: from kith.conf, from a flag and over HTTP."""

import http.server
import json
import os
import re
import subprocess
import tempfile
import threading

from harness import Skip, finish, run_cases, skip_all
from interop import BUILD, Daemon, until

SECRET = "hunter2"


def service(d, name):
    found = json.loads(d.kith("--json", "services", "--all"))["services"]
    return next((s for s in found if s["name"] == name), {"tags": None})


def has_tags(d, name, *tags):
    until(lambda: service(d, name)["tags"] == list(tags))


def configure(d, *lines, code=0):
    d.conf.write_text("\n".join(lines) + "\n")
    return d.kith("reload", code=code)


def a_command_decides_a_tag(d):
    role = d.home / "role"
    role.write_text("standby")
    section = ["[service.db]", "check.interval = 100ms", "check.failures = 9", "check.initial = passing",
               *(f"check.tag.{tag} = grep -q '{tag}' {role} # {SECRET}" for tag in ("primary", "standby"))]
    configure(d, "[checks]", "exec = yes", *section)
    has_tags(d, "db", "standby")
    assert service(d, "db")["health"] == "passing" and service(d, "db")["meta"] == {}
    assert "check_failing" not in d.kith("--json", "status")
    assert d.json("/v1/agent/checks") == {}
    assert re.search(r"^untagged .* primary", d.kith("check"), re.M), d.kith("check")
    d.kith("drain")
    d.kith("undrain", "--wait")
    role.write_text("primary")
    has_tags(d, "db", "primary")
    d.kill()
    role.write_text("standby")
    d.start()
    has_tags(d, "db", "standby")
    assert SECRET not in d.log() + d.kith("history") + d.ask("/kith/v1/checks")
    configure(d)


def bad_settings_are_refused_without_their_value(d):
    for line, problem in [(f"a = true {SECRET}", "exec = yes"),
                          (f"a,b = http://127.0.0.1:1/{SECRET}", "check.tag.* must name a tag"),
                          (f"{'a' * 64} = true {SECRET}", "at most 63 bytes"),
                          (f"a = http://127.0.0.1:1/{SECRET * 400}", "check.tag.* is too long")]:
        d.conf.write_text(f"[service.db]\ncheck.tag.{line}\n")
        done = subprocess.run([f"{BUILD}/kithd", "--check", "-c", d.conf, "--state", d.home / "state"],
                              capture_output=True, text=True)
        assert done.returncode == 78 and SECRET not in done.stderr, done
        assert problem in done.stderr, done
    configure(d)
    assert "must be a URL" in d.kith("register", "db", "--check-tag", "a=true", code=2)
    for value in "a", "a=":
        assert "TAG=URL" in d.kith("register", "db", "--check-tag", value, code=2)
    assert "only one check" in d.kith("register", "db", *["--check-tag=a=http://127.0.0.1:1/"] * 2, code=2)


class Patroni(http.server.BaseHTTPRequestHandler):
    role = "/replica"

    def do_GET(self):
        self.send_response(200 if self.path == self.role else 503)
        self.end_headers()

    def log_message(self, *args):
        pass


def a_url_decides_a_tag(d):
    if not os.path.exists(os.environ["KITH_CHECK"]):
        raise Skip("by design: kith is built without libcurl")
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Patroni) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}"
        said = d.kith("register", "flag", "--check-interval", "200ms", f"--check-tag=primary={url}/primary",
                      f"--check-tag=standby={url}/replica")
        assert "dropped" not in said, said
        d.register("api", checks=[{"kind": "http", "target": f"{url}/primary", "tag": "primary",
                                   "interval_ms": 200}])
        has_tags(d, "flag", "standby")
        d.restart()
        Patroni.role = "/primary"
        has_tags(d, "flag", "primary")
        has_tags(d, "api", "primary")
        server.shutdown()


def main():
    if re.search("^no (HTTP|DNS)", subprocess.check_output([f"{BUILD}/kithd", "-VV"], text=True), re.M):
        skip_all("by design: this kithd is built without HTTP or DNS")
    os.environ["KITH_CHECK"] = f"{BUILD}/kith-check"
    with tempfile.TemporaryDirectory(prefix="kith-test.") as home:
        d = Daemon(home)
        run_cases([a_command_decides_a_tag, bad_settings_are_refused_without_their_value,
                   a_url_decides_a_tag], d)
        d.end()
    finish()


if __name__ == "__main__":
    main()
