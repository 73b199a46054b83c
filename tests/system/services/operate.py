#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Drains and overrides by name, shares, named ports, UDP checks and the tags of failover lists."""

import json
import re
import socket
import subprocess
import tempfile

from harness import finish, run_cases, skip_all
from interop import BUILD, Daemon, until


def instances(d, name):
    return {s["id"]: s for s in json.loads(d.kith("--json", "services", name, "--all"))["services"]}


def await_values(d, name, key, **wanted):
    until(lambda: {id: s.get(key) for id, s in instances(d, name).items()} == wanted)


def undo(d, output):
    line = re.search(r"^To undo: (.*)", output, re.M)[1]
    subprocess.run(["sh", "-c", f'kith() {{ {BUILD}/kith "$@"; }}; {line}'], cwd=d.home, check=True,
                   capture_output=True)


def replicas(d, name):
    for id, tag in ("a", "v1"), ("b", "v1"), ("c", "v2"):
        d.kith("register", name, "--id", name + id, "--tag", tag)


def a_name_selects_each_local_instance(d):
    replicas(d, "w")
    d.kith("register", "other")
    assert "To undo: kith undrain w --socket kithd.sock\n" in d.kith("drain", "w")
    await_values(d, "w", "maintenance", wa=True, wb=True, wc=True)
    assert not instances(d, "other")["other"]["maintenance"]
    assert json.loads(d.kith("--json", "drain", "w"))["unchanged"]
    d.kill()
    d.start()
    d.kith("undrain", "w", "--where", "tag=v1", "--wait")
    await_values(d, "w", "maintenance", wa=False, wb=False, wc=True)
    assert "matches none" in d.kith("drain", "w", "--where", "tag=v3", code=1)
    assert "--where is empty" in d.kith("drain", "w", "--where", "", code=2)
    assert "needs the name" in d.kith("drain", "--where", "tag=v1", code=2)
    assert "needs --everywhere" in d.kith("drain", "w", "--dry-run", code=2)
    assert "kith-filter(7)" in d.kith("drain", "w", "--where", "tag=(", code=2)
    history = d.kith("history", "w")
    assert "maintenance" in history and "tag=v" not in history, history


def an_id_goes_first(d):
    replicas(d, "i")
    d.kith("register", "i")
    for verb in ["override", "--weight", "2"], ["undrain"], ["drain", "--quiet"]:
        assert "3 other instances of that name" in d.kith(*verb, "i")
    await_values(d, "i", "maintenance", i=True, ia=False, ib=False, ic=False)
    d.kith("drain", "i", "--where", "id=*")
    await_values(d, "i", "maintenance", i=True, ia=True, ib=True, ic=True)


def the_id_of_an_ended_instance_selects_no_sibling(d):
    d.kith("register", "n")
    d.kith("register", "n", "--id", "n2")
    d.kith("deregister", "n")
    for verb in ["override", "--weight", "2"], ["drain"]:
        assert "--where 'id=*'" in d.kith(*verb, "n", code=1)
    await_values(d, "n", "maintenance", n2=False)
    d.kith("drain", "n", "--where", "id=*")
    await_values(d, "n", "maintenance", n2=True)


def the_undo_restores_what_each_instance_had(d):
    replicas(d, "u")
    d.kith("drain", "ua", "--reason", "it's bad")
    d.kith("drain", "ub", "--duration", "1h")
    undo(d, d.kith("drain", "u", "--reason", "all"))
    await_values(d, "u", "maintenance", ua=True, ub=True, uc=False)
    until(lambda: instances(d, "u")["ua"]["note"] == "it's bad"
          and "drained_until" in instances(d, "u")["ub"])
    d.kith("undrain", "u")
    undo(d, d.kith("drain", "u", "--where", "state=passing"))
    await_values(d, "u", "maintenance", ua=False, ub=False, uc=False)
    d.kith("override", "ua", "--weight", "7", "--meta", "k=a b", "--tag=-x")
    before = d.kith("--plain", "override")
    undo(d, d.kith("override", "u", "--where", "tag=v1", "--untag", "v1", "--share", "5%"))
    assert d.kith("--plain", "override") == before


def a_refusal_changes_no_instance(d):
    replicas(d, "r")
    d.kith("override", "rb", *(f"--tag=t{i}" for i in range(32)))
    assert "exceeds the 32" in d.kith("override", "r", "--tag", "more", "--weight", "9", code=2)
    assert "ra " not in d.kith("override")


def http_has_one_reply_and_one_key(d):
    replicas(d, "h")
    body = json.dumps({"name": "h", "filter": ["tag=v1"], "on": True}).encode()

    def drain():
        return json.loads(d.ask("/kith/v1/maintenance", "Idempotency-Key: one", method="POST", body=body))

    assert drain()["instances"] == [{"id": "ha", "changed": True}, {"id": "hb", "changed": True}]
    d.kith("undrain", "h")
    assert len(drain()["instances"]) == 2
    await_values(d, "h", "maintenance", ha=False, hb=False, hc=False)
    d.ask("/kith/v1/maintenance", method="POST", body=b'{"id": "h", "on": true}', status=404)
    d.ask("/kith/v1/maintenance", method="POST", body=b'{"filter": ["tag=v1"], "on": true}', status=400)
    assert len(d.json("/kith/v1/override", {"name": "h", "weight": 3}, "POST")["overrides"]) == 3


def await_percent(d, name, id, percent):
    def attained():
        weights = {id: s["weight"] * s.get("weight_percent", 100) * s["usable"]
                   for id, s in instances(d, name).items()}
        return 100 * weights.get(id, 0) / max(1, sum(weights.values()))

    until(lambda: 0.9 * percent <= attained() <= 1.1 * percent)


def a_share_follows_the_others(d):
    replicas(d, "s")
    assert "Consul's clients" in d.kith("override", "s", "--where", "tag=v2", "--share", "5%")
    await_percent(d, "s", "sc", 5)
    assert "share 5%" in d.kith("services", "s") and "warming" not in d.kith("services", "s")
    d.kith("drain", "sa")
    await_percent(d, "s", "sc", 5)
    d.kith("override", "s", "--where", "tag=v1", "--weight", "500")
    await_percent(d, "s", "sc", 5)
    assert "share_unmet" not in d.kith("--json", "status")
    d.kill()
    d.start()
    await_percent(d, "s", "sc", 5)
    assert "add up to 104%" in d.kith("register", "s", "--id", "sd", "--share", "99%")
    until(lambda: "share_unmet" in d.kith("--json", "status"))
    d.kith("override", "sd", "--weight", "500")
    await_percent(d, "s", "sc", 5)
    assert "share_percent" not in instances(d, "s")["sd"]


def each_interface_takes_a_share(d):
    d.conf.write_text("[service.e]\nshare = 10%\n")
    d.kith("reload")
    d.json("/kith/v1/services/native", {"name": "e", "share": "20%"}, "PUT")
    for id, fields in ("field", {"Share": "30%"}), ("pair", {"Meta": {"kith-share": "15%"}}):
        d.ask("/v1/agent/service/register", method="PUT",
              body=json.dumps({"Name": "e", "ID": id, **fields}).encode())
    await_values(d, "e", "share_percent", e=10, native=20, field=30, pair=15)
    for value in "0%", "100%", "2.5%", "x":
        for verb in "register", "override":
            assert f"--share '{value}' must be" in d.kith(verb, "pair", "--share", value, code=2)
    assert "only one" in d.kith("override", "pair", "--share", "5%", "--weight", "1", code=2)
    d.conf.write_text("[service.e]\nshare = 200%\n")
    assert "share must be" in d.kith("reload", code=78)
    d.conf.write_text("")


def srv(d, name):
    reply = json.loads(d.kith("--json", "dns", name, "SRV", code=None))
    return reply["status"], sorted(int(r["data"].split()[2]) for r in reply["answers"])


def a_named_port_has_an_srv_name(d):
    d.kith("register", "p", "--port", "80", "--port", "Admin=81", "--port", "log=514", "--tag", "v1")
    d.kith("register", "p", "--id", "p2", "--port", "90", "--port", "admin=91")
    d.kith("register", "p", "--id", "p3", "--port", "70")
    until(lambda: srv(d, "p.service") == ("NOERROR", [70, 80, 90]))
    expected = {"_admin._tcp": [81, 91], "_log._udp": [514], "_admin._tcp.v1": [81], "_tcp": []}
    for name, ports in expected.items():
        assert srv(d, f"{name}.p.service") == ("NOERROR", ports), name
    assert srv(d, "_none._tcp.p.service") == ("NXDOMAIN", [])
    d.kith("override", "p3", "--tag", "_admin._tcp")
    until(lambda: srv(d, "_admin._tcp.p.service") == ("NOERROR", [70]))


def a_failover_entry_requires_and_excludes_tags(d):
    for port, tags in {1: "primary prod", 2: "primary qa", 3: "standby qa"}.items():
        d.kith("register", f"db:{port}", "--id", f"db{port}", "--port", f"admin={port}0",
               *(f"--tag={tag}" for tag in tags.split()))
    d.conf.write_text("[failover.both]\ntry = db tag=primary tag=QA\n"
                      "[failover.not]\ntry = db tag=!standby\n")
    d.kith("reload")
    for name, ports in {"both": [2], "not": [1, 2]}.items():
        until(lambda: srv(d, f"{name}.query") == ("NOERROR", ports))
        assert [s["port"] for s in d.json(f"/kith/v1/failover/{name}")["services"]] == ports
        assert sorted(n["Service"]["Port"] for n in d.json(f"/v1/query/{name}/execute")["Nodes"]) == ports
    assert srv(d, "_admin._tcp.both.query") == ("NOERROR", [20])
    assert "db tag=primary tag=QA" in d.kith("failover", "both")


def a_udp_check_fails_only_on_a_refusal(d):
    def await_output(name, health, text):
        until(lambda: any(c["health"] == health and text in c["output"]
                          for c in json.loads(d.kith("--json", "check", name, code=None))["checks"]))

    with socket.socket(type=socket.SOCK_DGRAM) as server:
        server.bind(("127.0.0.1", 0))
        server.settimeout(30)
        port = server.getsockname()[1]
        d.kith("register", "slow", "--check-udp", str(port), "--check-timeout", "1m")
        data, client = server.recvfrom(9)
        assert data == b""
        server.sendto(b"yes", client)
        await_output("slow", "passing", "answered")
        (d.home / "udp.hcl").write_text(f'service {{ name = "file" check {{ udp = "localhost:{port}" '
                                        'interval = "100ms" timeout = "200ms" } }')
        d.kith("register", "--file", "udp.hcl")
        await_output("file", "passing", "no answer, and no refusal")
        d.restart()
        assert d.json("/v1/agent/checks")["service:file"]["Type"] == "udp"
    await_output("file", "critical", "refused")
    assert "must be HOST:PORT" in d.kith("register", "bad", "--check-udp", "a b", code=2)


def main():
    if re.search("^no (HTTP|DNS)", subprocess.check_output([f"{BUILD}/kithd", "-VV"], text=True), re.M):
        skip_all("by design: this kithd is built without HTTP or DNS")
    with tempfile.TemporaryDirectory(prefix="kith-test.") as home:
        d = Daemon(home)
        run_cases([a_name_selects_each_local_instance, an_id_goes_first,
                   the_id_of_an_ended_instance_selects_no_sibling,
                   the_undo_restores_what_each_instance_had, a_refusal_changes_no_instance,
                   http_has_one_reply_and_one_key, a_share_follows_the_others, each_interface_takes_a_share,
                   a_named_port_has_an_srv_name, a_failover_entry_requires_and_excludes_tags,
                   a_udp_check_fails_only_on_a_refusal], d)
        d.end()
    finish()


if __name__ == "__main__":
    main()
