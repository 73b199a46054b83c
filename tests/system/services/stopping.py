#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A stopping kithd puts changes off, and its clients make them once the next kithd runs."""

import http.client
import json
import os
import re
import signal
import socket
import sys
from pathlib import Path

from harness import Skip, listen
from registration import BUILD, PATIENCE_S, SOURCE, kith, main, ports, until

sys.path.append(str(SOURCE / "tests/cli"))
from fake_kithd import Reader, pack  # noqa: E402

# Each of these leaves a trace of its own in effects().
LASTING = {
    "kith.register": {"name": "new", "port": 3}, "kith.deregister": {"id": "old"},
    "kith.maintenance": {"on": True}, "kith.tags": {"set": {"changed": "yes"}, "persist": True},
}
OTHERS = {
    "kith.override": {"id": "old", "weight": 2}, "kith.promote": {"id": "old"},
    "kith.import": {"files": {"a.json": '{"service": {"name": "new"}}'}},
    "kith.join": {"addrs": ["127.0.0.1:1"]}, "kith.leave": {}, "kith.release": {"name": "b"},
    "kith.forget": {"name": "b"}, "kith.renew": {"certificate": "x"}, "kith.revoke": {"revocation": "x"},
    "kith.vouch": {"vouching": "x"}, "kith.chaos": {"fault": "off"}, "kith.reload": {},
    "kith.event": {"name": "x"}, "kith.query": {"name": "x"}, "join": {}, "leave": {}, "tags": {},
    "kith.rotate": {"announcement": "x", "key": "x"}, "kith.hubs": {"list": "x"},
    "force-leave": {}, "event": {}, "query": {}, "install-key": {}, "use-key": {}, "remove-key": {},
}
ACCEPTED = {
    "kith.check": {"id": "ttl", "health": "passing"}, "kith.stop": {}, "kith.respond": {"id": 1},
    "kith.report": {"name": "old", "instance": "old", "outcome": "ok"}, "respond": {},
}
STOPPING = "kithd is stopping; nothing changed"


class Connection(Reader):
    def __init__(self, h):
        super().__init__(h.enter_context(socket.socket(socket.AF_UNIX)))
        self.conn.connect("kithd.sock")
        self.send("handshake", {"Version": 1})
        self.value()

    def send(self, call, body):
        self.conn.sendall(pack({"Command": call, "Seq": 1}) + pack(body))


def effects():
    services = {s["id"]: s for s in json.loads(kith("--json", "services", "--all").stdout)["services"]}
    return ["new" in services, "old" not in services, services["ttl"]["maintenance"],
            "changed" in kith("--json", "members").stdout]


def send_with_signal(h, number, calls):
    """Returns the errors. kithd finds the signal and all calls at once, and takes the signal first."""
    kith("register", "old:1").check_returncode()
    kith("register", "ttl:2", "--check-ttl", "1h").check_returncode()
    connections = {call: Connection(h) for call in calls}
    h.kithd.send_signal(signal.SIGSTOP)
    os.waitpid(h.kithd.pid, os.WUNTRACED)
    h.kithd.send_signal(number)
    for call, connection in connections.items():
        connection.send(call, calls[call])
    h.kithd.send_signal(signal.SIGCONT)
    errors = {call: connection.value()["Error"] for call, connection in connections.items()}
    for call, error in errors.items():
        if error == STOPPING and call.startswith("kith."):
            detail = connections[call].value()["error"]
            assert (detail["code"], detail["temporary"]) == ("refused", "stopping"), detail
    assert h.kithd.wait(PATIENCE_S) == 0
    h.start()
    return errors


def an_announced_restart_puts_off_every_change(h, number=signal.SIGTERM):
    calls = {**LASTING, **OTHERS, **ACCEPTED}
    tables = {"kith.": "src/api/calls/table.c", "": "src/front/serf/table.c"}
    assert set(calls) == {prefix + name for prefix, path in tables.items()
                          for name in re.findall(r'ROW\("(.*?)", CHANGE', (SOURCE / path).read_text())}
    errors = send_with_signal(h, number, calls)
    assert {call for call in calls if errors[call] != STOPPING} == set(ACCEPTED), errors
    assert not any(effects())
    assert ports() == [1, 2]  # the heartbeat counts


def so_does_a_silent_stop(h):
    an_announced_restart_puts_off_every_change(h, signal.SIGQUIT)


def so_does_a_leave(h):
    Path("kith.conf").write_text("[timing]\nrestart-grace = 0s\n")
    h.restart()
    an_announced_restart_puts_off_every_change(h)


def add_check(h):
    server = h.enter_context(socket.create_server(("127.0.0.1", 0)))
    kith("register", "checked:4", "--check-tcp", "%s:%d" % server.getsockname()).check_returncode()
    until(lambda: 4 in ports())


def changes_during_the_last_checks_take_effect(h):
    add_check(h)
    errors = send_with_signal(h, signal.SIGTERM, LASTING)
    assert not any(errors.values()) and all(effects()), errors


def a_leave_during_the_last_checks_is_a_leave(h):
    add_check(h)
    h.add_peer()
    assert send_with_signal(h, signal.SIGTERM, {"kith.leave": {}}) == {"kith.leave": ""}
    until(lambda: '"left"' in kith("-s", "./b.sock", "--json", "history").stdout)


def begin_slow_stop(h):
    """The stop takes three seconds, because the only peer does not confirm it."""
    h.add_peer().send_signal(signal.SIGSTOP)
    h.kithd.terminate()
    until(lambda: '"restarting"' in kith("--json", "members").stdout)


def http_changes_are_put_off_too(h):
    if not Path("http.sock").exists():
        raise Skip("by design: kithd was built without HTTP")
    sources = "".join(path.read_text() for path in SOURCE.glob("src/front/consul/*.c"))
    paths = re.findall(r'PUT\("(.*?)"', sources)
    assert paths
    kith("register", "ttl:2", "--check-ttl", "1h").check_returncode()
    begin_slow_stop(h)

    def ask(method, path, body):
        c = http.client.HTTPConnection("kith")
        c.sock = h.enter_context(socket.socket(socket.AF_UNIX))
        c.sock.connect("http.sock")
        c.request(method, path, json.dumps(body))
        return c.getresponse()

    for path in paths:
        response = ask("PUT", path.replace(":id", "service:ttl"), {"Status": "passing"})
        assert response.status == (200 if re.search("/(pass|warn|fail|update)/", path) else 500), path
    assert ask("POST", "/kith/v1/checks/ttl", {"health": "passing"}).status == 200
    response = ask("POST", "/kith/v1/maintenance", {"on": True})
    error = json.load(response)["error"]
    assert (response.status, error["exit"], error["temporary"]) == (409, 6, "stopping")


def a_refusal_stands_if_no_kithd_returns(h):
    programs = {"drain 1": h.program(1), "keyed-drain 1": h.program(0, verb="look")}
    assert all(program("timeout", 5000) == "ok" for program in programs.values())
    begin_slow_stop(h)
    for line, program in programs.items():
        print(line, file=program.stdin, flush=True)
    session = Connection(h)
    session.send("kith.register", {"name": "new", "session": True})
    assert session.value()["Error"] == STOPPING and session.value()["error"]["code"] == "not_ready"
    assert kith("query", "x").returncode == 6
    drain = kith("--json", "--timeout", "5s", "drain")
    assert (drain.returncode, json.loads(drain.stdout)["outcome"]) == (6, "refused"), drain
    answers = [program.stdout.readline() for program in programs.values()]
    assert all("stopping" in answer for answer in answers), answers


def an_undrain_waits_beyond_its_timeout(h):
    begin_slow_stop(h)
    undrain = h.spawn(BUILD / "kith", "--timeout", "300ms", "undrain", "--wait")
    h.kithd.wait(PATIENCE_S)
    h.start()
    assert undrain.wait(PATIENCE_S) == 0


def commands_outlast_a_restart(h):
    kith("register", "old:1").check_returncode()
    kith("register", "ttl:2").check_returncode()
    begin_slow_stop(h)
    h.spawn(BUILD / "kith", "run", "--service", f"run:{listen(21005)}", "sleep", "600")
    commands = [h.spawn(BUILD / "kith", "--json", *line.split()) for line in
                ("drain --idempotency-key k", "deregister old", "tag set changed=yes")]
    assert kith("--timeout", "300ms", "register", "late:6").returncode in (5, 6)
    h.kithd.wait(PATIENCE_S)
    commands.append(h.spawn(BUILD / "kith", "--json", "register", "new:3"))
    h.start()
    assert all(json.load(command.stdout)["ok"] and command.wait() == 0 for command in commands)
    assert all(effects())
    until(lambda: sorted(ports("--all")) == [2, 3, 21005])


def library_calls_outlast_a_restart(h):
    leaving, draining, coming = h.program(1), h.program(2, "gets the id"), h.program(0, verb="look")
    begin_slow_stop(h)
    calls = {leaving: "deregister 0", draining: "drain 1", coming: "register 3"}
    for program, line in calls.items():
        print(line, file=program.stdin, flush=True)
    h.kithd.wait(PATIENCE_S)
    h.start()
    assert leaving.stdout.readline() == draining.stdout.readline() == "ok\n"
    until(lambda: ports() == [3])


def a_cancelled_shutdown_keeps_running_programs(h):
    old, _ = h.program(1), h.program(2, "gets the id")
    h.kithd.send_signal(signal.SIGPWR)
    until(lambda: ports() == [])
    h.restart()
    assert ports() == [1]
    old.kill_group()
    until(lambda: ports() == [2])


main([
    an_announced_restart_puts_off_every_change, so_does_a_silent_stop, so_does_a_leave,
    changes_during_the_last_checks_take_effect, a_leave_during_the_last_checks_is_a_leave,
    http_changes_are_put_off_too, commands_outlast_a_restart, library_calls_outlast_a_restart,
    a_refusal_stands_if_no_kithd_returns, an_undrain_waits_beyond_its_timeout,
    a_cancelled_shutdown_keeps_running_programs,
])
