#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A dead server never passes, and no check disappears without a word."""

import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile

from harness import Process, Skip, finish, listen, run_cases, skip_all, until
from interop import BUILD, Daemon


def put(d, path, **body):
    d.ask("/v1/" + path, method="PUT", body=json.dumps(body).encode())


def checks(d, service, key="health"):
    return [check[key] for check in json.loads(d.kith("--json", "check", service))["checks"]]


def instances(d, name):
    return [(s["ID"], s["Port"], s["Tags"], s["Meta"]) for s in d.json("/v1/agent/services").values()
            if s["Service"] == name]


def configure(d, service, *lines, code=0):
    d.conf.write_text("\n".join(["[checks]", "exec = yes", f"[service.{service}]", *lines, ""]))
    return d.kith("reload", code=code)


def a_process_check_does_not_find_itself(d):
    if not shutil.which("pgrep"):
        raise Skip("pgrep is missing (Debian: procps)")
    mark = f"shop-{os.getpid()}.jar"
    program = Process([sys.executable, "-c", "import signal; signal.pause()", mark])
    try:
        configure(d, "shop", f"check.exec = pgrep -f {mark} || exit 2", "check.interval = 100ms")
        until(lambda: checks(d, "shop") == ["passing"])
    finally:
        program.kill()
        program.wait()
    until(lambda: checks(d, "shop") == ["critical"])


def a_command_keeps_its_quotes_and_environment(d):
    configure(d, "echo", """check.exec = echo '$a  "b"' "\\$c" $# ${KITH_EXEC-none} # comment""",
              "check.interval = 100ms")
    until(lambda: checks(d, "echo", "output")[0].strip() == '$a  "b" $c 0 none')


def a_shutdown_ends_the_initial_status_of_a_server(d):
    ttl = {"TTL": "1h", "Status": "passing"}
    servers = "leader", "warned", "silent"
    for name in servers:
        put(d, "agent/service/register", Name=name, Port=1, Check=ttl)
    put(d, "agent/service/register", Name="job", Check=ttl)
    configure(d, "fixed", "port = 1", "check.ttl = 1h", "check.initial = passing")
    for name, verb in ("leader", "pass"), ("warned", "warn"), ("job", "pass"):
        d.kith("check", name, verb)
    d.restart()
    assert [checks(d, name)[0] for name in servers] == ["passing", "warning", "passing"]
    d.process.send_signal(signal.SIGPWR)
    until(lambda: " daemon.shutdown" in d.log())
    d.restart()
    d.restart()
    d.kith("reload")
    put(d, "agent/service/register", Name="leader", Port=1, Tags=["keeps-its-check"])
    assert [checks(d, name)[0] for name in (*servers, "fixed", "job")] == 3 * ["critical"] + 2 * ["passing"]
    put(d, "agent/service/register", Name="silent", Port=1, Check=ttl)
    d.kith("check", "warned", "pass")
    d.restart()
    assert [checks(d, name)[0] for name in servers] == ["critical", "passing", "passing"]


def the_catalog_sets_the_tags_of_an_own_service(d):
    def tag(*tags, node="A", **fields):
        put(d, "catalog/register", Node=node, Address="127.0.0.1",
            Service={"Service": "db", "Tags": tags, **fields})

    def has_tags(*tags):
        published = [row["ServiceTags"] for row in d.json("/v1/catalog/service/db")]
        return instances(d, "db") == [("db", 1, list(tags), {"k": "v"})] and published == [list(tags)]

    def register(own="own"):
        put(d, "agent/service/register", Name="db", Port=1, Tags=own.split(), Meta={"k": "v"},
            Check={"TTL": "1h"})

    tag("early")
    register()
    d.kith("check", "db", "warn")
    until(lambda: has_tags("early"))
    for tags in ["primary", "x"], [], ["replica"]:
        tag(*tags, Port=1)
        until(lambda: has_tags(*tags or ["own"]))
    d.kill_and_restart()
    assert has_tags("replica") and checks(d, "db") == ["warning"]
    d.kith("deregister", "db")
    d.kill_and_restart()
    assert instances(d, "db") == d.json("/v1/catalog/service/db") == []
    register()
    until(lambda: has_tags("own"))
    tag("primary")
    for own, published in ("own", "primary"), ("standby", "standby"), ("own", "own"):
        register(own)
        until(lambda: has_tags(published))
    for first, second, published in ("a b", "b a", "primary"), ("a", "a b", "a b"), ("a own", "own", "own"):
        register(first)
        tag("primary")
        register(second)
        until(lambda: has_tags(*published.split()))
    tag("other", Port=2)
    assert sorted(row[:3] for row in instances(d, "db")) == [("@A:db", 2, ["other"]), ("db", 1, ["own"])]
    tag("primary")
    put(d, "catalog/deregister", Node="a", ServiceID="db")
    until(lambda: has_tags("own"))
    tag(node="b")
    tag(ID="second")
    assert sorted(row[0] for row in instances(d, "db")) == ["@A:second", "@b:db", "db"]
    for own, published in ("a", "a"), ("a", "primary"), ("b", "b"):  # the tags outlast a session
        with subprocess.Popen([f"{BUILD}/kith", "--socket", d.home / "kithd.sock", "run", "--service",
                               f"zone:{listen(21001)}", "--tag", own, "cat"],
                              stdin=subprocess.PIPE):
            until(lambda: instances(d, "zone"))
            assert instances(d, "zone")[0][2] == [published]
            tag("primary", Service="zone", Port=21001)
            until(lambda: instances(d, "zone")[0][2] == ["primary"])
        until(lambda: not instances(d, "zone"))
        d.restart()


def the_catalogs_tags_end_with_an_edit_while_kithd_is_down(d):
    def restart_with(own, published):
        d.conf.write_text(f"[service.pg]\nport = 1\ntag = {own}\n" if own else "")
        d.restart()
        assert [row[2] for row in instances(d, "pg")] == published

    def promote():
        put(d, "catalog/register", Node="a", Address="127.0.0.1",
            Service={"Service": "pg", "Tags": ["primary"]})

    restart_with("main", [["main"]])
    promote()
    restart_with("main", [["primary"]])
    restart_with("replica", [["replica"]])
    restart_with("main", [["main"]])
    promote()
    restart_with(None, [])
    restart_with("replica", [["replica"]])
    restart_with(None, [])


def a_registration_names_what_it_drops(d):
    whole = "register api:1 --port admin=2 --addr 127.0.0.1 --check-tcp 1 --check-ttl 1h".split()
    dropped = ("api: dropped port 1, port admin, address 127.0.0.1, the tcp check of 127.0.0.1:1, "
               "the former ttl check service:api:2;")
    (d.home / "api.json").write_text('{"service": {"name": "api"}}')
    for words in ["api", "--tag", "x"], ["api", "--json"], ["--file", "api.json"]:
        assert "dropped" not in d.kith(*whole) + d.kith(*whole, "--tag", "y", "--check-interval", "1m")
        assert dropped in d.kith("register", *words)


def a_long_list_of_losses_is_cut_between_characters(d):
    for name in "cut", "cuts":
        d.kith("register", name, *(f"--port={30 * 'é'}{n}={n}" for n in range(1, 6)))
        assert "é...; " in d.kith("register", name)


def a_reload_names_what_it_drops(d):
    d.kith("register", "web:1", "--check-tcp", "1")
    assert configure(d, "web", "port = 1", "check.exec = true secret") == \
        "reloaded; web: dropped the tcp check of 127.0.0.1:1\n"
    put(d, "agent/check/register", Name="added", ServiceID="web", TTL="1h")
    assert d.kith("reload") == "reloaded\n"
    said = "reloaded; web: dropped port 1, the former exec check service:web"
    assert configure(d, "web", "tag = x") == said + "\n"
    until(lambda: said in d.log())


def a_file_has_several_checks_of_one_kind(d):
    lines = ["check.exec = true", "check.exec = exit 2", "check.ttl = 1h", "check.interval = 100ms",
             "check.initial = warning"]
    assert "at most 16" in configure(d, "many", *17 * ["check.tcp = 1"], code=78)
    assert "at most 16" in configure(d, "many", *9 * ["check.tcp = 1", "check.ttl = 1h"], code=78)
    assert "indentation" in configure(d, "many", "check.exec = true", "  false", code=78)
    configure(d, "many", *lines)
    until(lambda: checks(d, "many") == ["passing", "warning", "critical"])
    (d.home / "conf.d").mkdir()
    (d.home / "conf.d/later.conf").write_text("[service.many]\ncheck.exec = false\n")
    d.kith("reload")
    assert checks(d, "many", "target") == ["false", ""]


CASES = [
    a_process_check_does_not_find_itself,
    a_command_keeps_its_quotes_and_environment,
    a_shutdown_ends_the_initial_status_of_a_server,
    the_catalog_sets_the_tags_of_an_own_service,
    the_catalogs_tags_end_with_an_edit_while_kithd_is_down,
    a_registration_names_what_it_drops,
    a_long_list_of_losses_is_cut_between_characters,
    a_reload_names_what_it_drops,
    a_file_has_several_checks_of_one_kind,
]


def main():
    if re.search("^no (HTTP|DNS)", subprocess.check_output([f"{BUILD}/kithd", "-VV"], text=True), re.M):
        skip_all("by design: this kithd is built without HTTP or DNS")
    with tempfile.TemporaryDirectory(prefix="kith-test.") as home:
        daemon = Daemon(home)
        run_cases(CASES, daemon)
        daemon.end()
    finish()


if __name__ == "__main__":
    main()
