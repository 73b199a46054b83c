# SPDX-License-Identifier: ISC
"""Causes and cures for the rows of troubles.py that concern one host alone."""

import glob
import os
import pathlib
import re
import shutil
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
    lab.host.stop()  # or it would still write files as root
    try:
        for path in pathlib.Path(lab.host.state), *pathlib.Path(lab.host.state).iterdir():
            os.chown(path, NOBODY, NOBODY)
    except OSError as error:
        raise labs.Unavailable(f"needs a second user: {error}") from error
    drop_in(lab).parent.mkdir()
    for path, mode in (lab.directory.name, 0o777), (lab.host.conf, 0o644), (drop_in(lab).parent, 0o755):
        os.chmod(path, mode)
    lab.host.start()
    succeed(lab.host, "wait", "members>=3", "--for", f"{labs.BOUND_S}s")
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


def kith(*words, age_s=0):
    """Runs the command as if it were age_s seconds earlier."""
    library = glob.glob("/usr/lib/*/faketime/libfaketime.so.1")
    if not library:
        raise labs.Unavailable("there is no libfaketime (Debian: libfaketime)")
    return subprocess.run([labs.KITH, *words], check=True, text=True, capture_output=True,
                          timeout=labs.BOUND_S, env={
        **os.environ, "LD_PRELOAD": library[0], "FAKETIME": f"-{age_s}"}).stdout


def write_ticket(lab, ttl="60d", age_s=0, authority=None):
    path = pathlib.Path(lab.host.state + ".ticket")
    draft = path.with_suffix(".new")
    draft.touch(0o600)
    draft.write_text(kith("ticket", "--ttl", ttl, "-a", authority or lab.authority, age_s=age_s), "utf-8")
    return str(draft.replace(path))


def join_by_ticket(lab, ttl, age_s):
    shutil.rmtree(lab.host.state)
    kith("join", write_ticket(lab, ttl, age_s), "--name", lab.host.name, "--state", lab.host.state,
         age_s=age_s)


def start_container(lab, ticket):
    with open(lab.host.log, "ab") as log:
        lab.host.process = lab.host.spawn(
            labs.KITH, "start", ticket, "--state", lab.host.state, "--socket", lab.host.socket,
            stdout=log, stderr=log, env={**os.environ, "KITHD": labs.KITHD, "KITHD_LOG_FORMAT": "text"})


def start_with_older_ticket(installed_ttl):
    def cause(lab):
        join_by_ticket(lab, installed_ttl, age_s=3600)
        start_container(lab, write_ticket(lab, "90d", age_s=7200))
    return cause


def start_with_expired_ticket(lab):
    join_by_ticket(lab, "2h", age_s=3600)
    start_container(lab, write_ticket(lab, "1m", age_s=600))


def start_with_foreign_ticket(lab):
    twin = os.path.join(lab.directory.name, "twin")
    authority = twin + ".authority"
    kith("init", "lab", "--name", "x", "--state", twin, "--seed", lab.peer.seed(), "-a", authority)
    join_by_ticket(lab, "2h", age_s=3600)
    start_container(lab, write_ticket(lab, authority=authority))


def with_module(lab):
    """Returns a wrapper under which libnss_kith is the only source of names."""
    return ["env", f"KITH_NSS_DOMAINS={lab.host.state}.nss", f"KITH_DNS_SOCKET={lab.host.socket}.dns",
            "unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/nsswitch.conf && exec "$@"',
            lab.host.state + ".nsswitch"]


def resolves(lab):
    return lab.host.run(*with_module(lab), "sh", "-c", "getent hosts h1.node.example.org; :",
                        env={**os.environ, "LD_LIBRARY_PATH": f"{labs.BUILD}/.libs"}) != ""


def check_config(lab):
    return lab.host.run(*with_module(lab), "sh", "-c", '"$@" 2>&1', "sh",
                        labs.KITHD, "--check", "-c", lab.host.conf, "--state", lab.host.state)


def serve_public_domain(lab):
    if not os.path.exists(f"{labs.BUILD}/.libs/libnss_kith.so.2") or os.environ.get("SANITIZER"):
        raise labs.Unavailable("by design: getent cannot load this build's libnss_kith")
    pathlib.Path(lab.host.state + ".nsswitch").write_text("hosts: kith [!UNAVAIL=return]\n", "utf-8")
    pathlib.Path(lab.host.conf).write_text("[dns]\ndomain = consul\ndomain = example.org\n", "utf-8")
    lab.host.wrapper = with_module(lab)
    restart(lab.host)
    assert not resolves(lab)


def list_domain(lab):
    """Does what the check of the configuration advises."""
    domain, path = re.search(r"add the line (\S+) to (\S+),", check_config(lab)).groups()
    pathlib.Path(path).write_text(domain + "\n", "utf-8")
    os.chmod(path, 0o644)
    assert resolves(lab) and "libnss_kith" not in check_config(lab)
