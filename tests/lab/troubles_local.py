# SPDX-License-Identifier: ISC
"""Causes and cures for the rows of troubles.py that concern one host alone."""

import os
import pathlib
import re
import subprocess
import sys

import lab as labs

NOBODY = 65534
HTTP_PORT = 8500
HOLD_CONNECTIONS = """
import signal, socket, sys
held = [socket.create_connection((sys.argv[1], int(sys.argv[2]))) for _ in range(201)]
print(held[-1].recv(12).decode(), flush=True)
signal.pause()
"""


def succeed(host, *words):
    answer = host.kith(*words)
    assert answer["ok"], answer


def restart(host, *options):
    host.stop()
    host.start(*options)
    succeed(host, "wait", "members>=3", "--for", f"{labs.BOUND_S}s")


def pass_check(lab):
    succeed(lab.host, "check", "web", "pass")


def fail_check(lab):
    succeed(lab.host, "register", "web:80", "--check-ttl", "1h")
    pass_check(lab)
    succeed(lab.host, "check", "web", "fail", "--note", "no database")


def misspell_setting(lab):
    pathlib.Path(lab.host.conf).write_text("[dns]\nttls = 5s\n", encoding="utf-8")
    assert not lab.host.kith("reload")["ok"]


def correct_setting(lab):
    pathlib.Path(lab.host.conf).write_text("[dns]\nttl = 5s\n", encoding="utf-8")
    succeed(lab.host, "reload")


def drop_in(lab):
    return pathlib.Path(lab.host.conf).parent / "conf.d" / "db.conf"


def hide_file(lab):
    """Runs the host as another user, and adds a file that only root can read."""
    try:
        for path in pathlib.Path(lab.host.state), *pathlib.Path(lab.host.state).iterdir():
            os.chown(path, NOBODY, NOBODY)
    except OSError as error:
        raise labs.Unavailable(f"needs a second user: {error}") from error
    drop_in(lab).parent.mkdir()
    for path, mode in (lab.directory.name, 0o777), (lab.host.conf, 0o644), (drop_in(lab).parent, 0o755):
        os.chmod(path, mode)
    restart(lab.host)
    drop_in(lab).touch(0o600)
    assert not lab.host.kith("reload")["ok"]


def share_file(lab):
    """Runs the command that the check advises."""
    check = subprocess.run([labs.KITHD, "--check", "-c", lab.host.conf, "--state", lab.host.state],
                           text=True, capture_output=True, check=False, timeout=labs.BOUND_S)
    command = re.search(r"chgrp .*", check.stderr)[0]
    subprocess.run(command.replace("PATH", str(drop_in(lab))), shell=True, check=True)
    succeed(lab.host, "reload")


def open_connections(lab):
    token = pathlib.Path(lab.directory.name, "token")
    token.touch(0o600)
    token.write_text("0123456789abcdef\n", encoding="utf-8")
    address = lab.host.address()
    restart(lab.host, "-o", f"http.listen={address}:{HTTP_PORT}", "-o", f"http.token-file={token}")
    lab.client = lab.peer.spawn(sys.executable, "-c", HOLD_CONNECTIONS, address, str(HTTP_PORT),
                                stdout=subprocess.PIPE, text=True)
    assert lab.client.stdout.readline() == "HTTP/1.1 429\n"


def close_connections(lab):
    lab.client.terminate()
    lab.client.communicate()
