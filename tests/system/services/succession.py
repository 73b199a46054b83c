#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A program's drain and its circuit breakers do not pass to the next program with the same id."""

import json
import signal
import time

from harness import listen
from registration import BUILD, QUEUED, kith, main, ports, until

SOCKETS = ("./kithd.sock", "./b.sock")


def a_successor_drains_only_itself(h, verb="drain"):
    old, new = h.program(1), h.program(2, QUEUED)
    assert new(verb, 1) == "ok" and ports() == [1]
    old.kill_group()
    until(lambda: ports("--all") == [])
    h.restart()
    assert new("look") == "ok" and ports("--all") == []
    assert new(verb, 0) == "ok"
    until(lambda: ports() == [2])


def so_it_does_over_another_connection(h):
    a_successor_drains_only_itself(h, "keyed-drain")


def a_drain_hands_the_id_over(h):
    old, new = h.program(60000, verb="ttl"), h.program(60001, QUEUED, verb="ttl")
    assert old("drain", 1) == "ok"
    until(lambda: ports() == [60001])
    for _ in range(2):
        assert old("drain", 1) == "ok" and old("beat", 1) != "ok" and ports() == [60001]
        h.restart()
    assert old("drain", 0) == new("drain", 1) == "ok"
    until(lambda: ports() == [60000])
    assert new("deregister") == "ok" and ports() == [60000]


def a_later_successor_gets_a_drained_id(h):
    old = h.program(1)
    assert old("drain", 1) == old("register", 1) == "ok" and ports() == []
    h.restart()
    assert ports() == []
    h.spawn(BUILD / "kith", "run", "--service", f"web:{listen(21002)}", "sleep", "600")
    until(lambda: ports() == [21002])
    assert old("deregister") == "ok" and ports() == [21002]


def the_drain_of_an_operator_moves_no_id(h):
    old = h.program(1)
    assert old("drain", 1) == "ok" and kith("drain", "web").returncode == 0
    h.program(2, QUEUED)
    assert old("drain", 1) == "ok" and ports() == [] and ports("--all") == [1]
    kith("undrain", "web").check_returncode()
    until(lambda: ports() == [1])


def run(h, port):
    process = h.spawn(BUILD / "kith", "run", "--service", f"web:{listen(port)}", "--grace=1h",
                      "sleep", "600")
    until(lambda: ports("--all") == [port])
    return process


def is_stopping():
    """Asks by repeating the operator's drain."""
    return "stopping" in json.loads(kith("--json", "drain", "-r", "new disk", "web").stdout)["maintenance"]


def a_stopping_run_passes_on_its_id_and_the_drain_of_an_operator(h):
    holder = run(h, 21001)
    for port, number in (21002, signal.SIGTERM), (21003, signal.SIGQUIT):
        assert not is_stopping()
        holder.send_signal(number)
        until(is_stopping)
        h.restart()
        old, holder = holder, run(h, port)
        old.kill_group()
        assert ports() == [] and "new disk" in kith("services", "--all").stdout
    kith("undrain", "web").check_returncode()
    until(lambda: ports() == [21003])


def no_undrain_returns_a_stopping_run(h):
    run(h, 21001).terminate()
    until(lambda: ports() == [])
    for words in [], ["web"]:
        kith("drain", *words).check_returncode()
        assert "web stays drained" in kith("undrain", *words).stderr and ports() == []
        h.restart()
        assert ports() == []
    run(h, 21002)
    assert ports() == [21002]


def no_reason_turns_the_drain_of_an_operator_into_a_stop(h):
    h.program(1)
    kith("drain", "-r", "it is being stopped", "web").check_returncode()
    h.restart()
    h.program(2, QUEUED)
    assert ports() == []
    kith("undrain", "web").check_returncode()
    until(lambda: ports() == [1])


def a_report_outlasts_the_drain_of_its_own_program(h):
    program = h.program(60000, verb="ttl")
    assert program("beat", 0) == program("drain", 1) == program("drain", 0) == "ok"
    assert ports() == [60000]


def instances():
    return [s for path in SOCKETS
            for s in json.loads(kith("-s", path, "--json", "services", "--all").stdout)["services"]]


def closed_breakers():
    return ["breaker" not in s for s in instances()]


def open_breakers():
    until(lambda: closed_breakers() == [True, True])
    for path in 5 * SOCKETS:
        kith("-s", path, "report", "web", "web", "fail").check_returncode()
    assert closed_breakers() == [False, False]
    time.sleep(1)  # a record's time has whole seconds, and those of kithd begin slightly after the system's


def a_new_process_has_closed_breakers(h):
    peer = h.add_peer()
    old, same, moved = h.program(1), h.program(1, QUEUED), h.program(2, QUEUED)
    for program in (old, same):
        open_breakers()
        program.kill_group()
    open_breakers()
    peer.send_signal(signal.SIGSTOP)
    assert moved("deregister") == "ok"
    h.program(2)
    peer.send_signal(signal.SIGCONT)
    until(lambda: closed_breakers() == [True, True])


def only_a_new_run_closes_breakers(h):
    h.add_peer()
    kith("register", "web:1").check_returncode()
    open_breakers()
    kith("register", "web:1").check_returncode()
    kith("register", "web:1", "--tag", "x").check_returncode()
    until(lambda: all(s["tags"] for s in instances()))
    assert closed_breakers() == [False, False]
    h.restart()
    kith("drain", "web").check_returncode()
    until(lambda: all(s["maintenance"] for s in instances()))
    assert closed_breakers() == [True, False]
    kith("undrain", "web").check_returncode()
    until(lambda: closed_breakers() == [True, True])


signal.signal(signal.SIGQUIT, signal.SIG_DFL)  # a shell ignores it in a background job
main([
    a_successor_drains_only_itself, so_it_does_over_another_connection, a_drain_hands_the_id_over,
    a_later_successor_gets_a_drained_id, the_drain_of_an_operator_moves_no_id,
    a_stopping_run_passes_on_its_id_and_the_drain_of_an_operator, no_undrain_returns_a_stopping_run,
    a_report_outlasts_the_drain_of_its_own_program, no_reason_turns_the_drain_of_an_operator_into_a_stop,
    a_new_process_has_closed_breakers, only_a_new_run_closes_breakers,
])
