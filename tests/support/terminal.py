# SPDX-License-Identifier: ISC
"""Root shells on lab hosts that look as if kith were installed.

Each shell has its own host name and root directory. That root links to the machine's files, except:

    kith's directories   private, under both the build's paths and the manual's
    /run                 private, so the machine's services are out of reach
    /etc, /usr, /var     read-only
    /lab                 shared by the hosts: their homes, and stand-ins for ssh, scp and systemctl
"""

import contextlib
import os
import re
import signal
import subprocess
import time
from pathlib import Path

import lab
from harness import end_signal, judge_exit

BUILD = Path(lab.BUILD).resolve()
BOUND_S = 120  # for one command; longer than the waits in the examples
STAND_INS = {
    "ssh": """
        while case $1 in -G) exit ;; -*) ;; *) false ;; esac; do shift; done
        HOME=/lab/${1#root@}
        shift
        unset KITH_SOCKET KITH_VIA
        exec nsenter -t "$(cat ~/shell.pid)" --net --uts --mount --root --wd sh -c "$*"
        """,
    "scp": r"""
        case $2 in *:/*/) exec ssh "${2%%:*}" cp "$PWD/$1" "${2#*:}" ;; esac
        exec cp -p $(echo "$@" | sed -E 's|(root@)?([a-z0-9-]+):|/lab/\2/|g')
        """,
    "systemctl": """
        # Starts kithd after a command. Its parent stays, to record the exit status.
        start_after() {
            echo $({
                exec 2>>~/kithd.log
                (exec >&2; eval "$1"; exec kithd) &
                echo $!
                exec >&2
                wait $!
                echo $! $? >>~/kithd.exits
            } &) >~/kithd.pid
        }
        case $* in
        'is-active --quiet kithd') exec test -e ~/kithd.pid ;;
        'try-restart --no-block kithd')
            pid=$(cat ~/kithd.pid) && kill "$pid" || exit 0
            start_after 'while grep -qs "^State:.[^Z]" "/proc/$pid/status"; do sleep 0.02; done'
            exec touch ~/restarting ;;
        'start kithd' | 'enable --now kithd')
            ! rm ~/restarting 2>/dev/null || exec kith -q wait 'members>=1'
            # With the file "late", the unit is active before kithd listens, as after an expiry.
            start_after 'test ! -e ~/late || sleep 1'
            test ! -e ~/late || exit 0
            exec kith -q wait 'members>=1' ;;
        'restart kithd') systemctl stop kithd && exec systemctl start kithd; exit ;;
        'stop kithd') signal=TERM ;;
        'kill -s KILL kithd') signal=KILL ;;
        *) echo "the lab's systemctl does not support '$*'"; exit 2 ;;
        esac
        pid=$(cat ~/kithd.pid) && rm ~/kithd.pid || exit
        kill -s $signal "$pid" || test $signal = TERM || exit # kithd may have left by itself
        while grep -qs '^State:.[^Z]' "/proc/$pid/status"; do sleep 0.02; done
        """,
}
ENTER = """
    echo "$2" >/proc/sys/kernel/hostname
    test -n "$(ip route show default)" || ip route add default dev kith0
    root=$1/$2.root
    mount -n --rbind / "$root/machine"
    for directory in etc run usr var; do
        mount -n --rbind /$directory "$root/machine/$directory"
        mount -n -o remount,bind,ro "$root/machine/$directory"
    done
    mount -n --bind "$1" "$root/lab"
    exec unshare --root "$root" --wd "$HOME" bash --norc -o pipefail
    """


def _directories(release):
    """Maps each of kith's directories in the manual to its path in this build, or below `release`."""
    variables = dict(re.findall(r"^(\w+) = (.*)", (BUILD / "Makefile").read_text("utf-8"), re.M))
    if release:
        variables = {"sysconfdir": f"{release}/etc", "runstatedir": f"{release}/var/run",
                     "localstatedir": f"{release}/var"}

    def expand(text):
        return re.sub(r"\$[{(](\w+)[})]", lambda match: expand(variables[match[1]]), text)

    return {Path(manual).resolve(): Path(expand(built)).resolve()
            for manual, built in (("/etc/kith", "${sysconfdir}/kith"),
                                  ("/run/kith", "${runstatedir}/kith"),
                                  ("/var/lib/kith", "${localstatedir}/lib/kith"))}


def _make_root(root, release):
    def inside(path):
        return root / path.relative_to("/")

    directories = _directories(release)
    private = {*directories, *directories.values(), Path("/lab"), Path("/machine"), Path("/run")}
    # Create every directory before any link, so that no mkdir can follow a link.
    for path in private:
        inside(path).mkdir(0o755, parents=True, exist_ok=True)
    for manual, built in directories.items():
        if manual != built:
            inside(manual).rmdir()
            inside(manual).symlink_to(built)
    for parent in {parent for path in private for parent in path.parents} - private:
        for entry in parent.glob("*"):
            if not os.path.lexists(inside(entry)):
                inside(entry).symlink_to(f"/machine{entry}")
    if release:
        (root / "run/release").symlink_to(release)


def install(place):
    """Writes the programs of all hosts into place, which the hosts see as /lab."""
    built = {name: f'exec "{BUILD / name}" "$@"' for name in ("kith", "kithd", "kith-sim")}
    (place / "bin").mkdir(parents=True)
    for name, script in {**built, **STAND_INS}.items():
        (place / "bin" / name).write_text(f"#!/bin/sh\n{script}\n")
        (place / "bin" / name).chmod(0o755)


class Terminal:
    """One shell. All processes that it starts end with it, and it ends with the test.

    `release` is the prefix of an installed release, which the host runs instead of this build."""

    def __init__(self, host, name, place, release=None):
        self.home, self.count = place / name, 0
        self.home.mkdir()
        (self.home / "kithd.exits").touch()
        (self.home / ".curlrc").write_text("fail\nsilent\nshow-error\n")
        _make_root(place / f"{name}.root", release)
        environment = {key: value for key, value in os.environ.items()
                       if key.endswith("SAN_OPTIONS") or key == "LD_LIBRARY_PATH"}
        environment.update(PATH="/run/release/bin:/run/release/sbin:/lab/bin:" + os.environ["PATH"],
                           HOME=f"/lab/{name}", TMPDIR="/lab",
                           KITH_CHECK=str(BUILD / "kith-check"), PYTHONUNBUFFERED="1")
        self.shell = subprocess.Popen(
            ["setpriv", "--pdeathsig", "TERM", "nsenter", f"--net={host.namespace}",
             "unshare", "--mount", "--propagation", "private", "--uts",
             "sh", "-ec", ENTER, "sh", place, name],
            stdin=subprocess.PIPE, bufsize=0, env=environment, start_new_session=True)
        self.run("trap 'kill -9 -$$' EXIT; echo $$ >shell.pid; exec 2>shell.log")

    def run(self, command):
        """Returns the exit status, and the file that receives the output."""
        self.count += 1
        script, output, status = (self.home / f"{self.count}.{end}" for end in ("sh", "log", "status"))
        script.write_text(command + "\n", encoding="utf-8")
        status.touch()
        line = f". ~/{script.name} </dev/null >~/{output.name} 2>&1; echo $? >~/{status.name}\n"
        self.shell.stdin.write(line.encode())
        deadline = time.monotonic() + BOUND_S
        while not status.read_text():
            if self.shell.poll() is not None or time.monotonic() > deadline:
                printed = output.read_text() if output.exists() else ""
                raise RuntimeError(f"'{command}' timed out or ended the shell\n{printed}")
            time.sleep(0.005)
        return int(status.read_text()), output

    def _exits(self):
        """Maps the pid of each kithd that systemctl has started, and that has ended, to its status."""
        return dict(map(int, line.split()) for line in (self.home / "kithd.exits").read_text().splitlines())

    def end_kithd(self):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            pid = int((self.home / "kithd.pid").read_text())
            if pid not in self._exits() and self.shell.poll() is None:
                os.kill(pid, end_signal(pid))
                lab.until(lambda: pid in self._exits())
        for status in self._exits().values():
            judge_exit(f"kithd on {self.home.name}", 128 - status, self.home / "kithd.log")

    def close(self):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.shell.pid, signal.SIGKILL)
        self.shell.communicate()


def close_all(terminals):
    """Ends every kithd first, because one that ssh has started would die with the caller's shell."""
    try:
        for terminal in terminals:
            terminal.end_kithd()
    finally:
        for terminal in terminals:
            terminal.close()
