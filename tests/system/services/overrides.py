#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""kith override and kith drain --duration, from the command and over HTTP."""

import json
import re
import subprocess
import tempfile

from harness import finish, run_cases, skip_all
from interop import BUILD, Daemon, until

SECRET = "hunter2"


def service(d, name):
    found = json.loads(d.kith("--json", "services", "--all"))["services"]
    return next((s for s in found if s["name"] == name), {})


def shows(d, name, **fields):
    until(lambda: fields.items() <= service(d, name).items())


def overrides(d):
    return json.loads(d.kith("--json", "override"))["overrides"]


def post(d, path, status, **body):
    return d.ask(f"/kith/v1/{path}", method="POST", body=json.dumps(body).encode(), status=status)


def an_override_outlasts_a_reload_and_a_crash(d):
    d.conf.write_text("[service.web]\nport = 80\ntag = canary\n")
    d.kith("reload")
    d.kith("override", "web", "--weight", "7", "--untag", "canary", "--meta", f"key={SECRET}")
    assert "nothing changed" in d.kith("override", "web", "--weight", "7")
    assert d.kith("-q", "override", "web", "--weight", "7") == "" and "canary" in d.kith("-q", "override")
    d.conf.write_text("[service.web]\nport = 81\ntag = canary\n")
    d.kith("reload")
    d.kill_and_restart()
    shows(d, "web", port=81, weight=7, tags=[], meta={"key": SECRET}, overridden=True)
    assert d.json("/v1/agent/service/web")["Weights"]["Passing"] == 7
    assert "web is overridden: weight 7, untag canary, meta key" in d.kith("status")
    post(d, "override", 200, id="web", reset=True)
    shows(d, "web", weight=1, tags=["canary"], meta={})
    assert "overridden" not in d.kith("status") + d.kith("services")


def the_history_has_the_change_without_the_values_of_the_meta(d):
    d.kith("override", "web", "--reset", "--weight", "8", "--meta", f"key={SECRET}")
    until(lambda: re.search(r"override.*weight=8 meta=key", d.kith("history", "web")))
    assert SECRET not in d.kith("history") + d.kith("status") + d.log()
    d.kith("override", "web", "--reset")


def an_override_waits_for_the_next_registration(d):
    d.register("job")
    d.kith("override", "job", "--weight", "9")
    d.kith("deregister", "job")
    assert re.search(r"^job +9 .*not registered now", d.kith("override"), re.M)
    assert "kith override" in d.kith("register", "job", "--weight", "4")
    shows(d, "job", weight=9)
    d.kith("deregister", "job")
    d.kith("override", "job", "--reset")
    assert overrides(d) == []


def bad_input_is_explained_and_changes_nothing(d):
    large = [f"--meta=k{i}={'x' * 512}" for i in range(17)]
    for code, problem, *words in [
        (2, "the ID of the service is missing", "override", "--weight", "2"),
        (2, "give a change", "override", "web"),
        (2, "not a number from 0 to 65535", "override", "web", "--weight", "65536"),
        (2, "not KEY=VALUE", "override", "web", "--meta", "key"),
        (2, "starts with kith-", "override", "web", "--weight", "2", "--meta", "kith-external=true"),
        (2, "the same request adds", "override", "web", "--tag", "a", "--untag", "a"),
        (6, "must fit 8 KiB", "override", "web", *large),
        (1, "no service or override with the id wbe", "override", "wbe", "--weight", "2"),
        (2, "one second to 30 days", "drain", "web", "--duration", "0s"),
        (2, "one second to 30 days", "drain", "--duration", "31d"),
        (2, "not a duration", "drain", "--duration", "soon"),
        (1, "no service with the id wbe", "drain", "wbe", "--duration", "1h"),
    ]:
        assert problem in d.kith(*words, code=code), words
    assert "wieght" in post(d, "override", 400, id="web", wieght=2)
    assert "'id'" in post(d, "override", 400, weight=2)
    assert "duration_ms" in post(d, "maintenance", 400, on=False, duration_ms=5000)
    assert "duration_ms" in post(d, "maintenance", 400, on=True, duration_ms=-1)
    assert overrides(d) == [] and service(d, "web")["usable"]


def a_copied_definition_leaves_the_override_out(d):
    def register(fields):
        d.ask("/v1/agent/service/register", method="PUT", body=json.dumps(fields).encode())

    stated = {"Name": "db", "Tags": ["old", "sql"], "Meta": {"a": "1", "b": "2", "c": "3"},
              "Weights": {"Passing": 10, "Warning": 5}}
    for read in (lambda: d.json("/v1/agent/services")["db"], lambda: d.json("/v1/agent/service/db"),
                 lambda: d.json("/v1/agent/health/service/id/db")["Service"]):
        register(stated)
        d.kith("override", "db", "--weight", "2", "--tag", "canary", "--untag", "old", "--unmeta", "b",
               "--meta", "a=x", "--meta", "c=x", "--meta", "d=x")
        copy = read()
        assert copy["Tags"] == ["sql", "canary"] and copy["Weights"] == {"Passing": 2, "Warning": 2}
        register({"Name": "db", "Tags": [*copy["Tags"], "primary"], "Meta": {**copy["Meta"], "c": "edited"},
                  "Weights": copy["Weights"]})
        d.kith("override", "db", "--reset")
        assert [read()[key] for key in ("Tags", "Meta", "Weights")] == [
            ["sql", "primary", "old"], {"a": "1", "b": "2", "c": "edited"}, stated["Weights"]]
    d.kith("override", "db", "--weight", "2", "--tag", "stable")
    register({"Name": "db", "Tags": ["stable"], "Weights": {"Passing": 2}})  # it is no copy
    d.kith("override", "db", "--reset")
    shows(d, "db", weight=2, tags=["stable"])
    d.kith("deregister", "db")


def a_timed_drain_outlasts_a_crash_until_an_undrain(d):
    d.register("job")
    d.kith("drain", "job", "--duration", "1h", "--reason", "disk")
    d.kill_and_restart()
    shows(d, "job", maintenance=True, note="disk")
    assert d.json("/v1/agent/checks")["_service_maintenance:job"]["Notes"] == "disk"
    assert re.search(r"^job .*drained until 2", d.kith("override"), re.M)
    d.kith("deregister", "job")
    d.kith("undrain", "job")
    assert overrides(d) == []


def a_plain_drain_or_undrain_replaces_a_timed_one(d):
    for replace in (lambda: d.kith("drain", "web"), lambda: d.kith("undrain"),
                    lambda: d.ask("/v1/agent/service/maintenance/web?enable=false", method="PUT")):
        d.kith("drain", "web", "--duration", "1h")
        replace()
        assert overrides(d) == []
    shows(d, "web", usable=True)


def a_timed_drain_leaves_a_lasting_one(d):
    consul = "/v1/agent/{}?enable=true&reason=disk"
    for drain, operands in ((lambda: d.kith("drain", "web", "--reason", "disk"), ["web"]),
                            (lambda: d.kith("drain", "--reason", "disk"), []),
                            (lambda: d.kith("drain", "--reason", "disk"), ["web"]),
                            (lambda: d.ask(consul.format("maintenance"), method="PUT"), [])):
        drain()
        answer = post(d, "maintenance", 200, on=True, duration_ms=3600000, **{"id": i for i in operands})
        assert json.loads(answer)["maintenance"]["prior_reason"] == "disk", answer
        said = d.kith("drain", *operands, "--duration", "1s")
        assert "without an end stays: disk" in said and not re.search("ends in|To undo", said), said
        d.kill_and_restart()
        until(lambda: overrides(d) == [])
        shows(d, "web", maintenance=True, note="disk")
        d.kith("undrain")
    d.kith("drain", "web")
    d.kith("drain", "web", "--duration", "1s")
    until(lambda: "only the drain without an end stays" in d.kith("history"))
    d.kith("undrain")
    for duration in "2h", "1h":
        assert f"The drain ends in {duration}" in d.kith("drain", "--duration", duration)
    d.kith("undrain")


def the_history_shows_the_end_of_a_drain(d):
    for count, operands in enumerate((["web"], []), 1):
        d.kith("drain", *operands, "--duration", "1s")
        until(lambda: d.kith("history").count("the drain has expired") == count)
        shows(d, "web", usable=True)


def main():
    if re.search("^no (HTTP|DNS)", subprocess.check_output([f"{BUILD}/kithd", "-VV"], text=True), re.M):
        skip_all("by design: this kithd is built without HTTP or DNS")
    with tempfile.TemporaryDirectory(prefix="kith-test.") as home:
        d = Daemon(home)
        run_cases([an_override_outlasts_a_reload_and_a_crash,
                   the_history_has_the_change_without_the_values_of_the_meta,
                   an_override_waits_for_the_next_registration, bad_input_is_explained_and_changes_nothing,
                   a_copied_definition_leaves_the_override_out,
                   a_timed_drain_outlasts_a_crash_until_an_undrain,
                   a_plain_drain_or_undrain_replaces_a_timed_one, the_history_shows_the_end_of_a_drain,
                   a_timed_drain_leaves_a_lasting_one], d)
        d.end()
    finish()


if __name__ == "__main__":
    main()
