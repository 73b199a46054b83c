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


def answers_no(d, name, tag):
    """Until its first run after a restart, a check shows "TAG: not checked"."""
    return re.search(rf"{tag}: no\b", d.kith("check", name))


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


def two_servers(d, *more):
    """Each of the instances one and two has the role while the file names it."""
    (d.home / "role").write_text("one")
    configure(d, "[checks]", "exec = yes",
              *(line for name in ("one", "two") for line in (
                  "[service.db]", f"id = {name}", "check.interval = 100ms", *more,
                  f"check.tag.primary = grep -q {name} {d.home}/role")))
    names_primary(d, "one")
    until(lambda: answers_no(d, "two", "primary"))


def names_primary(d, *ids):
    path = "/kith/v1/services?filter=tag=primary"
    until(lambda: [s["id"] for s in d.json(path)["services"]] == list(ids))


def entries(d, name):
    return [(e["id"], e["event"], e["reason"]) for e in d.json(f"/kith/v1/history?name={name}")["history"]]


def a_stale_primary_is_reported_and_can_be_promoted(d):
    two_servers(d, "sole-tag = primary")
    (d.home / "role").write_text("one two")
    names_primary(d, "two")
    until(lambda: "primary: superseded" in d.kith("check", "one"))
    assert "superseded as primary" in d.kith("services", "db")
    status = json.loads(d.kith("--json", "status", code=1))
    problem, = (p for p in status["problems"] if p["code"] == "role_superseded")
    assert problem["message"] == "one on a still runs as primary, but two on a has superseded it", problem
    moves = [("one", "superseded", "it has lost the role primary to two on a"),
             ("two", "promoted", "it takes the role primary from one on a")]
    assert sorted(e for e in entries(d, "db") if e[1] in ("promoted", "superseded")) == moves
    assert d.log().count(" role.moved ") == d.log().count(" role.superseded ") == 1, d.log()
    d.kill_and_restart()
    names_primary(d, "two")
    until(lambda: "primary: superseded" in d.kith("check", "one"))
    suggested = re.search(r"kith (promote \S+)$", problem["hint"])[1].split()
    assert "supersedes every earlier holder" in d.kith(*suggested)
    d.kill_and_restart()
    names_primary(d, "one")
    (d.home / "role").write_text("one")
    until(lambda: answers_no(d, "two", "primary"))
    until(lambda: "role_" not in d.ask("/kith/v1/status"))
    assert "does not pass" in d.kith("promote", "two", code=6)
    (d.home / "role").unlink()
    until(lambda: "primary: error: grep:" in d.kith("check", "one"))
    configure(d)


def an_undeclared_switchover_names_the_former_holder(d):
    two_servers(d)
    (d.home / "role").write_text("two")
    move = ("two", "promoted", "it alone has the role primary, which one on a has given up")
    until(lambda: move in entries(d, "db") or "takes the role primary from one" in entries(d, "two")[-1][2])
    configure(d)


def an_override_keeps_a_server_out_of_the_role(d):
    two_servers(d, "sole-tag = primary")
    d.kith("override", "two", "--untag", "primary")
    (d.home / "role").write_text("one two")
    until(lambda: not answers_no(d, "two", "primary"))
    names_primary(d, "one")
    d.kith("override", "two", "--reset")
    until(lambda: "primary: superseded" in d.kith("check", "two"))
    names_primary(d, "one")
    configure(d)


def a_sole_tag_needs_its_check(d):
    assert "--sole-tag" in (said := d.kith("register", "db", "--sole-tag", "rw", code=2)), said
    d.json("/kith/v1/services/rw", {"name": "rw", "sole_tag": "rw", "checks": [
        {"kind": "tcp", "target": "1", "tag": "rw", "interval_ms": 100}]}, "PUT")
    until(lambda: "gives neither yes nor no" in d.ask("/kith/v1/status"))
    copy = {"Name": "rw", "Meta": d.json("/v1/agent/service/rw")["Meta"]}
    d.ask("/v1/agent/service/register", method="PUT", body=json.dumps(copy).encode())
    d.kith("deregister", "rw")
    d.register("plain")
    assert "has no role with one holder" in d.kith("promote", "plain", code=6)
    assert "no service with the id" in d.kith("promote", "unknown", code=1)


def the_history_names_what_changed(d):
    def changes():
        return [reason.removeprefix("in the answers: passing") for _, event, reason in entries(d, "warm")
                if event == "changed" and "passing" in reason]

    d.kith("register", "warm", "--warm-up", "1s")
    until(lambda: changes() == ["; warm-up ended"])
    d.kith("override", "warm", "--weight", "5", "--tag", f"key={SECRET}")
    until(lambda: changes()[1:] == ["; tag key=... added, weight from 1 to 5"])
    assert d.log().count("service.changed service=warm") == 2 and SECRET not in d.log(), d.log()
    d.restart()
    d.kith("drain", "warm")
    d.kith("undrain", "warm")
    until(lambda: changes()[2:] == ["; warm-up begun", "; warm-up ended"])


class Patroni(http.server.BaseHTTPRequestHandler):
    role = "/replica"

    def do_GET(self):
        self.send_response(200 if self.path == self.role else 503)
        self.end_headers()

    def log_message(self, *args):
        pass


def a_defeated_holder_checks_its_role_at_once(d):
    def answers():
        return {c["service"]: c.get("answer") for c in d.json("/kith/v1/checks")["checks"]}

    role = d.home / "role"
    role.write_text("old")
    configure(d, "[checks]", "exec = yes",
              *(line for name, interval in [("old", "1h"), ("new", "100ms")] for line in [
                  "[service.quick]", f"id = {name}", "sole-tag = primary", f"check.interval = {interval}",
                  f"check.tag.primary = grep -q {name} {role}"]))
    until(lambda: answers() == {"old": "yes", "new": "no"})
    role.write_text("new")
    until(lambda: answers() == {"old": "no", "new": "yes"})
    configure(d)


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
        until(lambda: answers_no(d, "flag", "standby"))
        server.shutdown()


def main():
    if re.search("^no (HTTP|DNS)", subprocess.check_output([f"{BUILD}/kithd", "-VV"], text=True), re.M):
        skip_all("by design: this kithd is built without HTTP or DNS")
    os.environ["KITH_CHECK"] = f"{BUILD}/kith-check"
    with tempfile.TemporaryDirectory(prefix="kith-test.") as home:
        d = Daemon(home)
        run_cases([a_command_decides_a_tag, bad_settings_are_refused_without_their_value,
                   a_stale_primary_is_reported_and_can_be_promoted,
                   an_undeclared_switchover_names_the_former_holder,
                   an_override_keeps_a_server_out_of_the_role, a_sole_tag_needs_its_check,
                   the_history_names_what_changed, a_defeated_holder_checks_its_role_at_once,
                   a_url_decides_a_tag], d)
        d.end()
    finish()


if __name__ == "__main__":
    main()
