# SPDX-License-Identifier: ISC
"""TAP, waits and processes for the Python tests. Each folder of tests has a link to this file.
Import it before the other modules of tests/support, because it adds that folder to the path.

    daemon = Process([kithd, "--dev"], stderr=log)
    with case("kithd starts"):
        until(lambda: " node.started " in path.read_text())
    daemon.end()
    finish()

A test that imports this module fails at its exit if a Process has crashed, or if a sanitizer has
reported any program that the test started. faults.sh does the same for the shell tests.
"""

import atexit
import contextlib
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import traceback
from pathlib import Path

# In the tarball, each link is a copy.
TESTS = next(folder for folder in Path(__file__).resolve().parents if folder.name == "tests")
sys.path.append(str(TESTS / "support"))

PATIENCE_S = 20  # a bound for slow machines, not a claim
EXIT_PATIENCE_S = 60
NODE_RELEASE = 26
NO_NODE = f"Node.js {NODE_RELEASE} is missing"
CRASHES = {signal.SIGABRT, signal.SIGBUS, signal.SIGFPE, signal.SIGILL, signal.SIGSEGV}

# The sanitizers and forked workers report faults in files, whose names are this prefix and a pid.
_FAULTS = Path(tempfile.gettempdir(), f"kith-fault.{os.urandom(8).hex()}")
_results = []
_running = set()
_listeners = {}


# ---- TAP


def _reopen_stdout():
    """A pool forks in a thread. During a print of another thread, the child inherits a locked stdout."""
    sys.stdout = open(1, "w", encoding=sys.stdout.encoding, errors=sys.stdout.errors, closefd=False)


os.register_at_fork(after_in_child=_reopen_stdout)


class Skip(Exception):
    """Skips the current case; the text is the reason."""


def say(text):
    print("\n".join("# " + line for line in str(text).splitlines()), flush=True)


def check(claim, holds, why=""):
    _results.append(bool(holds))
    print(f"{'ok' if holds else 'not ok'} {len(_results)} - {claim}", flush=True)
    if not holds and why:
        say(why)
    return bool(holds)


def check_none(claim, faults):
    return check(claim, not faults, "\n".join(map(str, faults or [])))


def skip(claim, reason):
    check(f"{claim} # SKIP {reason}", True)


def skip_all(reason):
    """Skips the whole test and exits."""
    print(f"1..0 # SKIP {reason}")
    sys.exit(0)


def has_node():
    """Returns whether the PATH has the Node.js that the tests require. Debian has only older ones."""
    return bool(shutil.which("node")) and \
        int(subprocess.check_output(["node", "--version"], text=True)[1:].split(".")[0]) >= NODE_RELEASE


@contextlib.contextmanager
def case(claim):
    """Claims that the block raises nothing. A function stands for its name."""
    claim = claim.__name__.replace("_", " ") if callable(claim) else claim
    try:
        yield
    except Skip as reason:
        skip(claim, reason)
    except Exception:
        check(claim, False, traceback.format_exc())
    else:
        check(claim, True)


def run_cases(functions, *arguments):
    for function in functions:
        with case(function):
            function(*arguments)


def finish():
    """Prints the plan and exits. A test without a claim fails."""
    print(f"1..{len(_results)}")
    sys.exit(not _results or not all(_results))


# ---- waits


def becomes_true(condition, within_s, gap_s=0.05):
    """Returns the seconds until condition() holds, or None. The caller must use that result."""
    began = time.monotonic()
    while not condition():
        if time.monotonic() - began > within_s:
            return None
        time.sleep(gap_s)
    return time.monotonic() - began


def until(condition, within_s=PATIENCE_S, gap_s=0.01):
    """Returns True once condition() holds, or raises AssertionError."""
    assert becomes_true(condition, within_s, gap_s) is not None, f"no such state within {within_s} s"
    return True


# ---- processes


def listen(port):
    """Holds a listener until the exit, so that kith run does not wait for one. Returns the port."""
    if port not in _listeners:  # at the address of listening.py
        _listeners[port] = socket.create_server(("127.0.0.77", port), reuse_port=True)
    return port


def reserve_port():
    """Returns a port that the kernel gives to no other test, at any address, until the exit.

    The port refuses connections until a server binds it, which needs SO_REUSEADDR.
    """
    has_ipv6 = socket.has_dualstack_ipv6()
    holder = socket.socket(socket.AF_INET6 if has_ipv6 else socket.AF_INET)
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    if has_ipv6:
        holder.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 0)
    holder.bind(("", 0))
    atexit.register(holder.close)
    return holder.getsockname()[1]


def report_fault(text):
    """Fails the test at its exit, from any thread or forked worker."""
    with open(f"{_FAULTS}.{os.getpid()}", "a") as file:
        print("FAULT:", text, file=file)


def judge_exit(name, status, log=None):
    """Reports a crash. As in subprocess, a negative status is a signal."""
    if -status in CRASHES:
        tail = log.read_text(errors="replace")[-3000:] if log and log.is_file() else ""
        report_fault(f"{name} crashed with {signal.Signals(-status).name}\n{tail}")


def end_signal(pid):
    """SIGQUIT ends a started kithd at once but in order, so that the sanitizers look for leaks."""
    with contextlib.suppress(OSError):
        status = Path(f"/proc/{pid}/status").read_text()
        caught = int(re.search(r"SigCgt:\s(\w+)", status)[1], 16)
        if re.match(r"Name:.*kithd\n", status) and caught >> (signal.SIGQUIT - 1) & 1:
            return signal.SIGQUIT
    return signal.SIGKILL


class Process(subprocess.Popen):
    """A process whose crash fails the test. Call kill() only where the kill is a part of the test."""

    def __init__(self, command, **options):
        super().__init__(command, **options)
        name = getattr(options.get("stderr"), "name", None)
        self._log = Path(name).absolute() if isinstance(name, str) else None
        _running.add(self)

    def _judged(self, status):
        if status is not None and self in _running:
            _running.discard(self)
            judge_exit(self.args, status, self._log)
        return status

    def poll(self):
        return self._judged(super().poll())

    def wait(self, timeout=None):
        return self._judged(super().wait(timeout))

    def end(self):
        end_all([self])


def end_all(processes=_running):
    """Ends these processes, or all, together: each kithd in order, and any other program by SIGKILL."""
    processes = [process for process in list(processes) if process.poll() is None]
    for process in processes:
        if (number := end_signal(process.pid)) == signal.SIGQUIT:
            process.send_signal(signal.SIGCONT)
        process.send_signal(number)
    for process in processes:
        try:
            process.wait(EXIT_PATIENCE_S)
        except subprocess.TimeoutExpired:
            report_fault(f"{process.args} did not end")
            process.kill()
            process.wait()


def _fail_on_faults():
    end_all()
    faults = ""
    for path in _FAULTS.parent.glob(_FAULTS.name + ".*"):
        faults += path.read_text(errors="replace")
        path.unlink()
    # A process that is killed during its leak check leaves only a warning.
    if re.search("FAULT: |ERROR: |runtime error|WARNING: ThreadSanitizer", faults):
        say(faults)
        os._exit(1)  # Python ignores sys.exit() here


def _add_options(variable, options):
    os.environ[variable] = f"{os.environ.get(variable, '')}:abort_on_error=1:log_path={_FAULTS}:{options}"


# faults.sh explains these options.
_add_options("ASAN_OPTIONS", "handle_abort=1:verify_asan_link_order=0")
_add_options("TSAN_OPTIONS", "halt_on_error=1")
_add_options("UBSAN_OPTIONS", "print_stacktrace=1")
os.register_at_fork(after_in_child=_running.clear)
atexit.register(_fail_on_faults)
