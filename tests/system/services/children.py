#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""The programs of kith run, --on-change and kith handle: signals, the terminal, and leftover processes."""

import contextlib
import ctypes
import json
import os
import pathlib
import pty
import select
import signal
import socket
import subprocess
import sys
import time
from signal import SIGCONT, SIGHUP, SIGINT, SIGKILL, SIGQUIT, SIGTERM, SIGTSTP, SIGUSR1

from harness import Skip, listen, reserve_port
import http_lib
import interop
from interop import BUILD, PATIENCE_S, until

RUN = ["kith", "run", "--service", "web"]
FOLLOW = ["kith", "services", "--on-change"]
PR_SET_CHILD_SUBREAPER = 36
# ./probe NAME [stubborn] writes NAME.pid, notes each signal in NAME.log, and exits at SIGTERM.
PROBE = f"""#!{sys.executable} -S
import os, signal, sys
wanted = signal.valid_signals() - {{signal.SIGTSTP, signal.SIGCONT, signal.SIGCHLD}}
signal.pthread_sigmask(signal.SIG_BLOCK, wanted)
def note(kind, number):
    with open(sys.argv[1] + kind, "a") as file:
        print(int(number), file=file)
note(".pid", os.getpid())
while True:
    number = signal.sigwait(wanted)
    note(".log", number)
    if number == signal.SIGTERM and not sys.argv[2:]:
        sys.exit(7)
"""


def text(name):
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        return pathlib.Path(name).read_text()
    return ""


def pid_of(name):
    until(lambda: text(f"{name}.pid"))
    return int(text(f"{name}.pid").split()[0])


def signals_of(name):
    return [int(word) for word in text(f"{name}.log").split()]


def stat(pid):
    """Returns the state and the parent of a process."""
    fields = text(f"/proc/{pid}/stat").rpartition(")")[2].split()
    return (fields[0], int(fields[1])) if fields else ("Z", 0)


def lives(name):
    return stat(pid_of(name))[0] != "Z"


def children_of(parent):
    return [int(pid) for pid in os.listdir("/proc") if pid.isdigit() and stat(pid)[1] == parent]


def start(*words, detach=os.setpgrp):
    with open("err", "a") as err:
        return subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=err, stderr=err, preexec_fn=detach)


def stop(process, number=SIGTERM):
    process.send_signal(number)
    return process.wait(PATIENCE_S)


class Daemon(interop.Daemon):
    options = [*interop.Daemon.options[1:], "network.listen=127.0.0.9:0", "network.advertise=127.0.0.9"]

    def __init__(self, home):
        super().__init__(home)
        os.chdir(home)
        os.environ["KITH_SOCKET"] = f"{home}/kithd.sock"
        pathlib.Path("probe").write_text(PROBE)
        os.chmod("probe", 0o755)

    def end(self):
        """The test is a subreaper, so it inherits everything that a case leaves."""
        super().end()
        while left := children_of(os.getpid()):
            os.kill(left[0], SIGKILL)
            os.waitpid(left[0], 0)

    def shows(self, *states):
        until(lambda: list(states) == ["drained" if service["maintenance"] else service["health"]
                                       for service in self.json("/kith/v1/services?all=true")["services"]])


class Terminal:
    """An interactive shell with job control."""

    def __init__(self):
        self.pid, self.fd = pty.fork()
        if self.pid == 0:
            os.execvpe("sh", ["sh", "-i"], {**os.environ, "PS1": "prompt:", "ENV": ""})
        self.type("", "prompt:")

    def type(self, keys, expected=""):
        os.write(self.fd, keys.encode())
        seen = b""
        while expected.encode() not in seen:
            assert select.select([self.fd], [], [], PATIENCE_S)[0], (keys, seen)
            seen += os.read(self.fd, 1)


def every_signal_is_passed_on(d):
    run, sent = start(*RUN, "./probe", "a"), []
    program = pid_of("a")
    for name in "HUP USR1 USR2 WINCH ALRM PIPE ABRT PWR URG TTIN TTOU RTMAX".split():
        sent.append(getattr(signal, "SIG" + name))
        run.send_signal(sent[-1])
        until(lambda: signals_of("a") == sent)
    for number, state in (SIGTSTP, "T"), (SIGCONT, "S"):
        run.send_signal(number)
        until(lambda: stat(program)[0] == stat(run.pid)[0] == state)
    d.shows("passing")
    assert stop(run) == 7


def an_ignored_signal_stays_ignored(d):
    assert start("nohup", *RUN, "sh", "-c", "kill -HUP 0; exit 3").wait(PATIENCE_S) == 3


def a_stop_drains_first(d):
    for number in SIGTERM, SIGINT, SIGQUIT, signal.SIGWINCH:
        run = start(*RUN, "--grace=1h", "--stop-signal=WINCH", "./probe", number.name)
        pid_of(number.name)
        d.shows("passing")
        run.send_signal(number)
        d.shows("drained")
        assert stop(run) == 7 and signals_of(number.name) == [SIGTERM]
        d.shows()


def another_stop_signal_arrives_unchanged(d):
    for name, number in ("SIGUSR1", SIGUSR1), ("hup", SIGHUP), ("1", SIGHUP), ("40", 40):
        run = start(*RUN, f"--stop-signal={name}", "./probe", name)
        pid_of(name)
        d.shows("passing")
        run.send_signal(number)
        until(lambda: signals_of(name) == [number])
        d.shows("drained")
        assert stop(run) == 7
    for name in "KILL", "9", "0", "1x", "999":
        assert f"'{name}' is not a stop signal" in d.kith(*RUN[1:], f"--stop-signal={name}", "true", code=2)


def a_program_that_outlives_sigquit_returns(d):
    with socket.create_server(("127.0.0.1", 0)) as listener:
        closed = start("kith", "run", f"--service=closed:{listen(21001)}", "./probe", "closed")
        serving = start("kith", "run", f"--service=open:{listener.getsockname()[1]}", "--check-ttl=1h",
                        "./probe", "open")
        held = start("kith", "run", "--service=held", "./probe", "held")
        assert lives("closed") and lives("held") and lives("open")
        d.shows("passing", "passing", "critical")
        d.kith("check", "open", "pass")
        d.shows("passing", "passing", "passing")
        d.kith("drain", "held")
        for name, run in ("closed", closed), ("held", held), ("open", serving):
            run.send_signal(SIGQUIT)
            until(lambda: signals_of(name) == [SIGQUIT])
        d.shows("drained", "drained", "drained")
        d.shows("drained", "drained", "passing")
        d.kith("undrain", "held")
        d.shows("drained", "passing", "passing")


def so_does_a_udp_server(d):
    with socket.socket(type=socket.SOCK_DGRAM) as server:
        server.bind(("127.0.0.1", 0))
        run = start("kith", "run", f"--service=dns:{server.getsockname()[1]}", "./probe", "a")
        pid_of("a")
        d.shows("passing")
        run.send_signal(SIGQUIT)
        d.shows("drained")
        d.shows("passing")


def a_process_that_survives_sigkill_is_reported(d):
    without_kill, as_nobody = "setpriv --bounding-set=-kill --inh-caps=-kill", "setpriv --reuid=65534"
    if subprocess.run(f"{without_kill} {as_nobody} true", shell=True, capture_output=True).returncode:
        raise Skip("needs root and setpriv")
    script = f"{as_nobody} sleep 99 & echo $! >a.pid; while kill -0 $!; do sleep 0.01; done; exit 3"
    assert start(*without_kill.split(), *RUN, "--kill-after=10ms", "sh", "-c", script).wait(PATIENCE_S) == 3
    assert lives("a") and f"process {pid_of('a')} still runs after SIGKILL; it belongs to" in text("err")


def a_drain_waits_for_a_restart_of_kithd(d):
    run = start(*RUN, "--grace=1h", "./probe", "a")
    pid_of("a")
    d.shows("passing")
    stop(d.process)
    run.terminate()
    until(lambda: "cannot reach kithd" in text("err"))
    d.start()
    d.shows("drained")
    assert not signals_of("a") and stop(run) == 7


def a_kithd_that_left_delays_a_stop_less_than_an_engine_waits(d):
    run = start(*RUN, "./probe", "a")
    pid_of("a")
    d.shows("passing")
    d.kith("leave")
    run.terminate()
    assert run.wait(8) == 7


def a_signal_to_the_group_arrives_once_and_after_the_drain(d):
    run = start(*RUN, "--grace=1h", "--kill-after=10ms", "./probe", "a", "stubborn", detach=os.setsid)
    pid_of("a")
    d.shows("passing")
    os.killpg(run.pid, SIGTERM)
    d.shows("drained")
    os.killpg(run.pid, signal.SIGRTMAX - 1)  # two of these are never merged
    run.send_signal(signal.SIGRTMAX)
    until(lambda: signal.SIGRTMAX in signals_of("a"))
    assert signals_of("a") == [signal.SIGRTMAX - 1, signal.SIGRTMAX]
    os.killpg(run.pid, SIGKILL)
    until(lambda: not lives("a"))


def the_two_signals_of_timeout_are_one_stop(d):
    script = "./probe worker & exec ./probe a stubborn"
    run = start(*RUN, "--grace=1h", "sh", "-c", script, detach=os.setsid)
    assert lives("a") and lives("worker")
    d.shows("passing")
    d.process.send_signal(signal.SIGSTOP)  # holds kith in its drain, so the kernel cannot merge the two
    run.terminate()
    until(lambda: f"ShdPnd:\t{0:016}" in text(f"/proc/{run.pid}/status"))
    os.killpg(run.pid, SIGTERM)
    d.process.send_signal(SIGCONT)
    d.shows("drained")
    for count in 1, 2:
        run.send_signal(signal.SIGRTMAX)
        until(lambda: signals_of("a") == [signal.SIGRTMAX] * count)
    run.terminate()
    until(lambda: signals_of("worker") == [SIGTERM])


def a_slow_server_gets_no_second_sigterm_as_a_leftover(d):
    run = start(*RUN, "--kill-after=300ms", "sh", "-c", "./probe a stubborn; :", detach=os.setsid)
    pid_of("a")
    os.killpg(run.pid, SIGTERM)
    assert run.wait(PATIENCE_S) == 143 and signals_of("a") == [SIGTERM] and not lives("a")


def a_killed_group_leaves_no_daemon(d):
    script = "setsid ./probe daemon & ./probe a; :"
    run = start(*RUN, "--kill-after=1h", "sh", "-c", script, detach=os.setsid)
    assert lives("a") and lives("daemon")
    os.killpg(run.pid, SIGKILL)
    until(lambda: not lives("a") and not lives("daemon"))
    assert signals_of("a") == [] and signals_of("daemon") == [SIGTERM]


def sigcont_to_kith_resumes_a_stopped_group(d):
    run = start(*RUN, "sh", "-c", "./probe a; :", detach=os.setsid)
    server = pid_of("a")
    os.killpg(run.pid, signal.SIGSTOP)
    until(lambda: stat(server)[0] == "T")
    run.send_signal(SIGCONT)
    until(lambda: stat(server)[0] == "S")


def a_program_may_leave_the_group(d):
    run = start(*RUN, "setsid", "./probe", "a", detach=os.setsid)
    pid_of("a")
    os.killpg(run.pid, SIGTERM)
    assert run.wait(PATIENCE_S) == 7


def a_killed_witness_spares_the_program(d):
    run = start(*RUN, "./probe", "a", detach=os.setsid)
    witness, = set(children_of(stat(pid_of("a"))[1])) - {pid_of("a")}
    os.kill(witness, SIGKILL)
    assert stop(run) == 7


def an_exit_sends_no_sighup_to_a_group_with_a_stopped_process(d):
    script = 'sleep 99 & kill -STOP $!; "$@"; exit 3'
    assert start("sh", "-c", script, "-", *RUN, "true", detach=os.setsid).wait(PATIENCE_S) == 3


def the_program_gets_what_systemd_gave_to_kith(d):
    for pid in "$$", "1":
        manager = f'LISTEN_PID={pid} WATCHDOG_PID={pid} NOTIFY_SOCKET=n exec "$@" 3<probe'
        program = f'test "$LISTEN_PID $WATCHDOG_PID $NOTIFY_SOCKET" = "{pid} {pid} n" && cmp probe <&3'
        assert start("sh", "-c", manager, "-", *RUN, "sh", "-c", program).wait(PATIENCE_S) == 0


def replicas(d):
    """Returns a function that starts a replica with its own kithd."""
    user = ["unshare", "--map-user=1000", "env", "-u", "KITH_SOCKET"]
    if subprocess.run([*user, "true"], capture_output=True).returncode != 0:
        raise Skip("no user namespace can be made")
    seed = json.loads(d.kith("--json", "members"))["members"][0]["addrs"][0]
    pathlib.Path("ticket").touch(0o600)
    pathlib.Path("ticket").write_text(d.kith("-q", "ticket", "-a", "test.authority"))

    def replica(name, ticket="ticket", seed=seed, program=("./probe",)):
        places = [f"XDG_{kind}={d.home}/{name}" for kind in ("RUNTIME_DIR", "STATE_HOME", "CONFIG_HOME")]
        return start(*user, *places, f"KITHD_NODE_NAME={name}", f"KITHD_CLUSTER_SEED={seed}",
                     "KITHD_NETWORK_LISTEN=127.0.0.9:0", "KITHD_DNS_LISTEN=127.0.0.9:0",
                     *RUN, "--start", ticket, *program, name)

    return replica


def start_waits_for_answers_but_not_after_a_stop(d):
    replica = replicas(d)
    d.kith("register", "db:5432")
    assert replica("eager", program=("sh", "-c", "kith services db >found")).wait(PATIENCE_S) == 0
    assert ":5432" in text("found")
    run = replica("lonely", seed="127.0.0.9:1")
    until(lambda: os.path.exists("lonely/kith/kithd.sock"))
    assert stop(run) == 143 and not text("lonely.pid")
    run = replica("reloaded", seed="127.0.0.9:1", program=("sh", "-c", "kith wait 'service web>=1'"))
    until(lambda: os.path.exists("reloaded/kith/kithd.sock"))
    run.send_signal(SIGUSR1)
    d.kith("-s", "reloaded/kith/kithd.sock", "wait", "members>=1")
    seed = json.loads(d.kith("--json", "members", "a"))["members"][0]["addrs"][0]
    d.kith("-s", "reloaded/kith/kithd.sock", "join", seed)
    assert run.wait(PATIENCE_S) == 0


def start_runs_kithd_as_long_as_the_program(d):
    replica = replicas(d)
    for name, status, end in (("stopped", 7, lambda: run.terminate()),
                              ("killed", -SIGKILL, lambda: run.kill()),
                              ("alone", 3, lambda: d.kith("-s", "alone/kith/kithd.sock", "leave"))):
        run = replica(name)
        pid_of(name)
        d.kith("wait", f"service web==1 where node={name}")
        end()
        assert run.wait(PATIENCE_S) == status
        d.kith("wait", f"member {name} left")
        assert signals_of(name) == [SIGTERM]
    assert "cannot reach" not in text("err") and "left processes" not in text("err")
    assert replica("refused", "missing").wait(PATIENCE_S) == 3 and not text("refused.pid")


def leftovers_end_however_the_run_ends(d):
    for way, status in ("stop", 143), ("crash", 137), ("kill", -SIGKILL):
        names = [way + kind for kind in ("-server", "-daemon", "-stubborn")]
        script = 'echo $$ >$0.pid; setsid ./probe $2 & ./probe $3 stubborn & sh -c "./probe $1; :"; :'
        run = start(*RUN, "--kill-after=1s", "sh", "-c", script, way, *names)
        assert all(map(lives, names))
        os.kill(pid_of(way) if way == "crash" else run.pid, SIGTERM if way == "stop" else SIGKILL)
        assert run.wait(PATIENCE_S) == status
        assert way == "kill" or not any(map(lives, names))
        until(lambda: not any(map(lives, names)))
        assert all(signals_of(name) == [SIGTERM] for name in names)
    until(lambda: text("err").count("keep a server in the foreground") == 3)


def a_slow_log_filter_and_a_brief_job_finish(d):
    script = "(sleep 0.4; echo job >job) & echo FATAL | (sleep 2; cat >filtered) & "
    script += "echo | (sleep 0.1 & exec sleep 2) & exit 1"  # leaves a zombie, which has no input
    assert start(*RUN, "--kill-after=1h", "sh", "-c", script).wait(PATIENCE_S) == 1
    assert text("filtered") == "FATAL\n" and text("job") and "left processes" not in text("err")


def the_service_ends_before_its_leftovers_and_a_server_keeps_its_workers(d):
    run = start(*RUN, "--kill-after=1h", "sh", "-c", "(./probe worker & exec ./probe master stubborn); :")
    assert lives("worker") and lives("master")
    d.shows("passing")
    run.terminate()
    until(lambda: signals_of("master"))
    d.shows()
    assert run.poll() is None and not signals_of("worker")
    os.kill(pid_of("master"), SIGKILL)
    assert run.wait(PATIENCE_S) == 143 and signals_of("worker") == [SIGTERM]


def a_repeated_signal_passes_a_shell_that_waits(d):
    run = start(*RUN, "sh", "-c", "trap ': >trapped' TERM; ./probe a & wait; wait")
    pid_of("a")
    run.terminate()
    until(lambda: os.path.exists("trapped"))
    stop(run)
    assert signals_of("a") == [SIGTERM]


def the_terminal_works(d):
    terminal = Terminal()
    pathlib.Path("ask").write_text('echo $$ >$1-reader.pid\n'
                                   'for i in 1 2; do read -r x; echo "got-$x"; done; exec ./probe "$1"')
    for name, form in ("alone", "{}"), ("pipeline", "{} | cat"), ("script", "sh -c 'trap : INT; {}; :'"):
        terminal.type(form.format(f"kith run -S web sh ask {name}") + "\n", "is registered")
        terminal.type("one\n", "got-one")
        job = os.tcgetpgrp(terminal.fd)
        kith = children_of(job)[0] if name == "script" else job
        terminal.type("\x1a", "prompt:")
        until(lambda: stat(kith)[0] == stat(pid_of(name + "-reader"))[0] == "T")
        terminal.type("fg\n")
        until(lambda: os.tcgetpgrp(terminal.fd) == job)
        terminal.type("two\n", "got-two")
        pid_of(name)
        terminal.type("\x03")
        until(lambda: signals_of(name))
        d.shows("drained")
        os.kill(kith, SIGTERM)
        terminal.type("", "prompt:")
        assert signals_of(name) == [SIGINT, SIGTERM]


def the_terminal_serves_a_pager_and_a_background_job(d):
    terminal = Terminal()
    terminal.type("kith run -S web yes | (read x; read x </dev/tty; echo got-$x)\n", "is registered")
    terminal.type("one\n", "got-one")
    terminal.type("", "prompt:")
    terminal.type("kith run -S web sh -c 'read x; echo got-$x' & echo $! >job.pid\n")
    until(lambda: stat(pid_of("job"))[0] == "T")
    terminal.type("fg\n")
    until(lambda: os.tcgetpgrp(terminal.fd) == pid_of("job"))
    terminal.type("two\n", "got-two")
    terminal.type("", "prompt:")
    terminal.type("kith services --on-change 'read x </dev/tty; ./probe $x'\n")
    until(lambda: os.tcgetpgrp(terminal.fd) != terminal.pid)
    terminal.type("a\n")
    pid_of("a")
    terminal.type("\x03", "prompt:")
    assert signals_of("a") == [SIGINT, SIGTERM]


def kith_can_be_the_first_process(d):
    container = ["unshare", "-rpf", "--mount-proc"]
    if subprocess.run([*container, "true"], capture_output=True).returncode != 0:
        raise Skip("no pid namespace can be made")
    no_zombie = "p=$(sh -c 'true & echo $!'); while kill -0 $p; do sleep 0.01; done"
    for name, words in (("a", [*RUN, "sh", "-c", f"{no_zombie}; ./probe a; :"]),
                        ("b", [*FOLLOW, "./probe b &"])):
        outer = start(*container, *words)
        pid_of(name)
        os.kill(children_of(outer.pid)[0], SIGTERM)
        assert outer.wait(PATIENCE_S) == 143
    assert signals_of("a") == [SIGTERM]


def ready_tcp_tries_the_published_address_and_reports_a_long_wait(d):
    port = reserve_port()  # another test's server at 127.0.0.1 would end the wait too
    start("kith", "run", f"--service=web:{port}", "--ready-tcp", "./probe", "a")
    until(lambda: text("err").endswith("\n"))
    assert f"127.0.0.9:{port}" in text("err"), text("err")
    d.shows()
    with socket.create_server(("127.0.0.9", port)):
        d.shows("passing")


def a_command_ends_with_on_change(d):
    for number in SIGINT, SIGKILL, SIGUSR1:
        follower = start(*FOLLOW, f"./probe {number.name}; :")
        pid_of(number.name)
        assert stop(follower, number) == -number
        assert number != SIGINT or not lives(number.name)
        until(lambda: not lives(number.name))


def a_finished_command_may_leave_a_proxy(d):
    follower = start(*FOLLOW, "if mkdir once; then setsid ./probe a & ./probe b & else echo $$ >c.pid; fi")
    assert lives("a") and lives("b")
    d.kith("register", "web")
    pid_of("c")
    assert stop(follower, SIGHUP) == -SIGHUP and lives("a") and lives("b")


def a_timeout_spares_only_daemons(d):
    start(*FOLLOW, "setsid sleep 99 & echo $! >a.pid; sleep 99 & echo $! >b.pid; wait",
          "--command-timeout=1s")
    until(lambda: "timed out after 1s" in text("err"))
    assert lives("a") and not lives("b")


def a_quiet_period_merges_changes_but_ends(d):
    def ports():
        lines = text("lists").split("\n")[:-1]
        return [[service["port"] for service in json.loads(line)["services"]] for line in lines]

    def change():
        changes.append(len(changes) + 1)
        d.kith("register", f"web:{changes[-1]}")
        time.sleep(0.05)  # the rate of changes

    changes = []
    start(*FOLLOW, "echo >>patient", "--quiet-period=1h")
    start(*FOLLOW, "cat >>lists", "--quiet-period=500ms")
    until(lambda: ports() and text("patient"))
    until(lambda: change() or len(ports()) > 1)
    change()
    until(lambda: ports()[-1] == changes[-1:])
    assert text("patient") == "\n"


def a_script_ends_with_a_killed_handler(d):
    handle = start("kith", "handle", "user=./probe a; :")
    until(lambda: "listening" in text("err"))
    d.kith("event", "deploy")
    pid_of("a")
    os.kill(children_of(handle.pid)[0], SIGKILL)
    until(lambda: signals_of("a") == [SIGTERM])


CASES = [every_signal_is_passed_on, an_ignored_signal_stays_ignored, a_stop_drains_first,
         a_drain_waits_for_a_restart_of_kithd, a_slow_log_filter_and_a_brief_job_finish,
         a_kithd_that_left_delays_a_stop_less_than_an_engine_waits, start_runs_kithd_as_long_as_the_program,
         a_signal_to_the_group_arrives_once_and_after_the_drain, the_program_gets_what_systemd_gave_to_kith,
         the_two_signals_of_timeout_are_one_stop, a_slow_server_gets_no_second_sigterm_as_a_leftover,
         a_killed_group_leaves_no_daemon, a_program_may_leave_the_group,
         sigcont_to_kith_resumes_a_stopped_group,
         an_exit_sends_no_sighup_to_a_group_with_a_stopped_process, another_stop_signal_arrives_unchanged,
         start_waits_for_answers_but_not_after_a_stop, a_killed_witness_spares_the_program,
         a_program_that_outlives_sigquit_returns, so_does_a_udp_server,
         a_process_that_survives_sigkill_is_reported, leftovers_end_however_the_run_ends,
         the_service_ends_before_its_leftovers_and_a_server_keeps_its_workers,
         a_repeated_signal_passes_a_shell_that_waits, the_terminal_works,
         the_terminal_serves_a_pager_and_a_background_job, kith_can_be_the_first_process,
         ready_tcp_tries_the_published_address_and_reports_a_long_wait, a_command_ends_with_on_change,
         a_finished_command_may_leave_a_proxy, a_timeout_spares_only_daemons,
         a_quiet_period_merges_changes_but_ends, a_script_ends_with_a_killed_handler]

if __name__ == "__main__":
    os.environ["PATH"] = BUILD + os.pathsep + os.environ["PATH"]
    for inherited in SIGHUP, SIGINT, SIGQUIT, SIGTSTP, signal.SIGTTIN, signal.SIGTTOU:
        signal.signal(inherited, signal.SIG_DFL)  # a shell ignores some of these in a background job
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    http_lib.main(Daemon, CASES)
