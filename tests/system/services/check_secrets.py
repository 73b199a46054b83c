#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A local user without a credential finds no secret of a check: not over HTTP, in the log or with ps."""

import json
import os
import pathlib
import re
import subprocess

from harness import PATIENCE_S
import http_lib
from interop import BUILD, until

SECRET, TOKEN = "marmalade", "a-token-for-this-test"
BEARER = f"Authorization: Bearer {TOKEN}"
URL = f"http://{SECRET}:{SECRET}@127.0.0.1:1/up?key={SECRET}"
CHECKS = "/kith/v1/checks"
CONF = f"""[checks]
exec = yes
[service.db]
check.exec = echo '{URL}: ERROR 503.'; echo {SECRET}; exit 2 ; {SECRET}
check.http = {URL}
check.header = X-Api-Key: {SECRET} # causes a warning
check.body = {SECRET}
check.interval = 500ms
"""


class Daemon(http_lib.Daemon):
    def __init__(self, home):
        token = pathlib.Path(home, "token")
        token.touch(0o600)
        token.write_text(TOKEN)
        self.strict = [*self.options, f"http.token-file={token}"]
        self.options = self.strict
        super().__init__(home)

    def configure(self, *options):
        self.conf.write_text(CONF)
        self.options = [*self.strict, *options]
        self.restart()
        job = {"name": "job", "checks": [{"kind": "ttl", "interval_ms": 3600000, "notes": SECRET},
                                         {"kind": "tcp", "target": "127.0.0.1:1", "passes": 3}]}
        self.ask("/kith/v1/services/job", BEARER, method="PUT", body=json.dumps(job).encode())
        self.kith("check", "job", "pass", "--note", SECRET)
        until(lambda: any(check["output"].endswith(f"\n{SECRET}\n")
                          for check in json.loads(self.ask(CHECKS, BEARER))["checks"]))

    def first_line(self, path):
        """Reads as much as a stream has ready."""
        with self.connect() as client:
            client.sendall(f"GET {path} HTTP/1.0\r\n\r\n".encode())
            with client.makefile(errors="replace") as answer:
                head = "".join(iter(answer.readline, "\n"))
                return head + (answer.readline() if "/watch/" in path else answer.read())


def no_route_shows_a_secret_without_the_token(d):
    guesses = [f"/v1/agent/checks?filter={field}+matches+{SECRET}" for field in ("Notes", "Output")]
    for options in [], ["http.local-changes=yes"]:
        d.configure(*options)
        paths = {re.sub("{.*?}", name, path) for method, path, _ in d.operations() if method == "GET"
                 for name in ("db", "job", "a", "any")}
        assert len(paths) > 100 and "/kith/v1/history" in paths
        for path in sorted(paths):
            assert SECRET not in d.first_line(path), (options, path)
        assert [d.json(guess) for guess in guesses] == [{}, {}]
        for path in CHECKS, "/v1/agent/checks", "/v1/agent/health/service/name/job", *guesses:
            assert SECRET in d.send([f"GET {path} HTTP/1.0", BEARER])[1], (options, path)
        assert d.kith("--json", "check", "db").count(SECRET) >= 10


def all_else_needs_no_token(d):
    d.configure()
    d.ask("/kith/v1/history")
    # A check gains keys with its first result.
    until(lambda: all(check["output"] != "not checked yet" for check in d.json(CHECKS)["checks"]
                      if check["kind"] != "ttl"))
    for shown, whole in zip(d.json(CHECKS)["checks"], json.loads(d.ask(CHECKS, BEARER))["checks"]):
        hidden = {"headers", "body", "notes", *(["target"] if whole["kind"] in ("http", "exec") else [])}
        assert set(shown) == set(whole) - hidden, (shown, whole)
    for path in CHECKS, "/v1/agent/checks":
        assert "ERROR 503" in (text := d.ask(path)), text


def a_definition_without_its_secrets_is_not_written_back(d):
    def write_back(name, status, *headers):
        fields = "kind", "target", "interval_ms", "passes", "headers"
        checks = [{field: check[field] for field in fields if field in check}
                  for check in json.loads(d.ask(f"{CHECKS}?id={name}", *headers))["checks"]]
        d.ask(f"/kith/v1/services/{name}", method="PUT", status=status,
              body=json.dumps({"name": name, "checks": checks}).encode())

    d.configure("http.local-changes=yes")
    d.kith("register", "web", "--check-http", URL, "--check-header", f"X-Api-Key: {SECRET}")
    for status, *headers in (400,), (200, BEARER):
        write_back("web", status, *headers)
        check, = json.loads(d.ask(CHECKS + "?id=web", BEARER))["checks"]
        assert (check["target"], check["headers"]) == (URL, [f"X-Api-Key: {SECRET}"])
    write_back("job", 200)
    ttl, tcp = d.json(CHECKS + "?id=job")["checks"]
    assert (ttl["interval_ms"], tcp["target"], tcp["passes"]) == (3600000, "127.0.0.1:1", 3)
    d.kith("deregister", "web")


def a_note_has_no_secret_of_a_url(d):
    def note():
        return d.json("/kith/v1/services?name=cron&all=true")["services"][0]["note"]

    d.kith("register", "cron", "--check-ttl", "1h")
    d.kith("check", "cron", "fail", "--note", f"{URL}: ERROR 503.")
    until(lambda: "ERROR" in note())
    assert note() == "http://127.0.0.1:1/up: ERROR 503."
    for verb in ["status", "-v"], ["history"], ["check", "cron"]:
        text = subprocess.run([f"{BUILD}/kith", "-s", d.home / "kithd.sock", *verb], capture_output=True,
                              text=True, timeout=PATIENCE_S).stdout
        assert "cron" in text and SECRET not in text, text
    d.kith("deregister", "cron")


def the_log_quotes_no_secret(d):
    """Serf's monitor shows the log to a client without the key."""
    d.configure()
    d.conf.write_text(CONF + f"check.exec = 'echo {SECRET}'\n")
    assert SECRET not in d.kith("reload")
    d.conf.write_text(CONF.replace("/up?", f"/{SECRET * 300}?"))
    assert SECRET not in d.kith("reload", code=78)
    for text in "kith.conf:4: warn", "kith.conf:6: warn", "kith.conf:9: warn", "the value is too long":
        until(lambda: text in d.log())
    assert SECRET not in d.log(), d.log()


def command_lines_below(pid):
    children = " ".join(path.read_text() for path in pathlib.Path(f"/proc/{pid}").glob("task/*/children"))
    return [pathlib.Path(f"/proc/{pid}/cmdline").read_text(),
            *(line for child in children.split() for line in command_lines_below(child))]


def run_blanks_its_secrets(d):
    def definition():
        text = d.send([f"GET {CHECKS}?id=app HTTP/1.0", BEARER])[1]
        return [(c["target"], c["headers"], c["body"]) for c in json.loads(text).get("checks", [])]

    d.configure()
    wanted = [(URL, [f"A: {SECRET}", f"B: {SECRET}"], SECRET)]
    with subprocess.Popen([f"{BUILD}/kith", "-q", "-s", d.home / "kithd.sock", "run", "--service", "app",
                           "--check-http", URL, f"--check-header=A: {SECRET}", "--check-header",
                           f"B: {SECRET}", "--check-body", SECRET, "--", "sleep", "3600"]) as run:
        try:
            until(lambda: definition() == wanted)
            lines = command_lines_below(run.pid)
            assert "sleep\0003600\0" in lines and "--service\0app" in lines[0], lines
            assert SECRET not in "".join(lines), lines
            d.kill()
            os.remove(d.home / "state/services")
            d.start()
            until(lambda: definition() == wanted)
        finally:
            run.terminate()


if __name__ == "__main__":
    http_lib.main(Daemon, [no_route_shows_a_secret_without_the_token, all_else_needs_no_token,
                           a_definition_without_its_secrets_is_not_written_back,
                           a_note_has_no_secret_of_a_url, the_log_quotes_no_secret, run_blanks_its_secrets])
