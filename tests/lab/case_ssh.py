#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""kith admit --ssh and --via, with a real sshd on each host. Only systemctl is a stand-in."""

import json
import os
import shlex
import subprocess
from pathlib import Path
from shutil import which

import terminal
from lab import check, run, scene, skip

SSH, SSHD = which("ssh"), which("sshd", path=os.environ["PATH"] + ":/usr/sbin")
HOSTS = ("one", "two")
STEPS = ("identity", "certificate", "start", "readiness", "renewer")
# Logs each call of ssh, and applies $FAULT to call number $AT.
WRAPPER = f"""#!/bin/sh
echo "$*" >>~/calls
set -- {SSH} -F /lab/ssh_config "$@"
[ "$(wc -l <~/calls)" = "$AT" ] || exec "$@"
eval "$FAULT"
"""
# A daemon that sshd starts is outside the terminal's process group, so a watcher ends it with the terminal.
DAEMON = f"""#!/bin/sh
(while kill -0 $$; do kill -0 "$(cat ~/shell.pid)" || kill -9 $$; sleep 0.5; done) 2>/dev/null &
exec "{terminal.BUILD}/kithd"
"""
FAULTS = {"a lost connection before": "exit 255", "SIGKILL after": '"$@"; kill -9 $PPID',
          "a cut input in": 'head -c -40 | "$@"'}
STATE = "$(realpath /var/lib/kith)"
STOP = "test ! -e kithd.pid || systemctl kill -s KILL kithd"
shells = {}


def on(host, command):
    status, output = shells[host].run(command)
    assert status == 0, f"{host}: {command}: exit {status}\n{output.read_text()}"
    return output.read_text()


def expect(claim, command, status, text):
    got, output = shells["admin"].run(f": >~/calls; {command}")
    check(claim, got == status and text in output.read_text(), f"exit {got}\n{output.read_text()}")


def set_up(lab, place):
    terminal.install(place)
    (place / "bin/ssh").write_text(WRAPPER)
    (place / "bin/kithd").write_text(DAEMON)
    subprocess.run(["ssh-keygen", "-qt", "ed25519", "-N", "", "-f", place / "key"], check=True)
    (place / "known").write_text("* " + (place / "key.pub").read_text())
    (place / "ssh_config").write_text(
        "IdentityFile /lab/key\nUserKnownHostsFile /lab/known\nBatchMode yes\n"
        "KexAlgorithms curve25519-sha256\n"
        + "".join(f"Host {name}\nHostName {host.address()}\n" for name, host in zip(HOSTS, lab.hosts)))
    (place / "sshd_config").write_text(
        "HostKey /lab/key\nAuthorizedKeysFile /lab/key.pub\nStrictModes no\nPidFile /run/sshd.pid\n"
        "PasswordAuthentication no\nSetEnv PATH=/lab/bin:/usr/bin:/bin\n")
    for name, host in zip((*HOSTS, "admin"), lab.hosts):
        shells[name] = terminal.Terminal(host, name, place)
        accounts = {"passwd": f"root:x:0:0::/lab/{name}:/bin/sh\nsshd:*:65534:65534::/:/bin/false\n",
                    "shadow": "root:*:::::::\n"}
        for file, text in accounts.items():
            path = place / f"{name}.root/etc" / file
            path.unlink(missing_ok=True)  # a link to the machine's file
            path.write_text(text)
    for name in HOSTS:
        on(name, f"mkdir -m 755 /run/sshd; {SSHD} -Def /lab/sshd_config 2>sshd.log &\n"
                 "until test -s /run/sshd.pid; do sleep 0.05; done")
        on("admin", f"ssh {name} true || ! cat /lab/{name}/sshd.log")


def reinstall(host):
    on(host, f"{STOP}; rm -rf /var/lib/kith/* {STATE}-renew")


def first_host(lab):
    expect("an authority without a member needs a seed", "kith init prod --no-member", 2, "--seed")
    init = f"kith init prod --no-member --seed {lab.hosts[0].seed()} --seed {lab.hosts[1].seed()}"
    expect("and takes no option of a member", f"{init} --zone a", 2, "--zone")
    expect("init names the next step", init, 0, "kith admit NAME --ssh root@NAME")
    check("the workstation gets no state", on("admin", "find /var/lib/kith/ /etc/kith/ -type f") == "")
    admit = "kith admit one --ssh root@one --zone a --renewer --timeout 10s"
    expect("an admission is interrupted after signing", f"AT=2 FAULT='exit 255' {admit}", 3, "repeat")
    on("admin", "grep -w one prod.issued")
    expect("the first host becomes ready while the other seed is down", admit, 0, "ready member of prod\n")
    files = f"cksum /lab/admin/prod.* kithd.pid {STATE}/cluster.join {STATE}-renew/*"
    before = on("one", files)
    expect("a repeat reports no change", admit, 0, "nothing changed")
    check("also in JSON", json.loads(on("admin", admit + " --json"))["changed"] is False)
    check("and makes none", on("one", files) == before)
    on("one", f"{STOP}; rm -f /var/lib/kith/kept")
    expect("a second host does not become ready alone", "kith admit two --ssh two -t 3s", 6, "become ready")
    reinstall("two")
    expect("the first does, after a crash without a snapshot", admit, 0, "kithd started")
    on("one", "kith renew --auto")  # as the timer does; kithd lost the delegation with its snapshot
    on("admin", "kith authority retire one --via one")
    expect("a retired renewer is replaced", admit, 0, "renewer installed")


def interruptions():
    cases = [(at, step, fault) for at, step in enumerate(STEPS, 1) for fault in FAULTS
             if "input" not in fault or step in ("certificate", "renewer")]
    for number, (at, step, fault) in enumerate(cases):
        reinstall("two")
        admit = f"kith admit h{number} --ssh two --renewer"
        on("admin", f": >calls; ! AT={at} FAULT={shlex.quote(FAULTS[fault])} {admit}")
        expect(f"a repeat cures {fault} the step '{step}'", admit, 0, "ready member")
        on("two", "kith wait ready --for 0s && kith renew --auto && kith ping one && "
                  "test ! -e /var/lib/kith/first-host")
        ids = on("admin", f"grep -P 'admitted\\th{number}\\t' prod.issued | cut -f 5 | sort -u")
        check("    with one identity", len(ids.split()) == 1, ids)
    expect("no name is part of a remote command", f"{admit} && grep -c h{number} calls", 1, "changed\n0\n")
    expect("--via carries a revocation", f"kith revoke h{number} --via root@one", 0, "expelled")
    expect("a revoked identity is not admitted again", admit, 6, "revoked identity")


def bad_input():
    log = on("admin", "cat prod.issued")
    for word in ("a;true", "$(true)", "`true`", "a b", "a'b", "a\nb", "-V", "root@-V", "ssh://-V",
                 "%h", ""):
        forms = ("admit --ssh two -- ", "admit x --ssh=", "status --via=")
        script = "".join(f"kith {form}{shlex.quote(word)} 2>/dev/null; echo $?; " for form in forms)
        expect(f"{word!r} is no name and no login", script + "wc -l <calls", 0, "2\n2\n2\n0\n")
    for answer in ("true", "echo a b", "echo a b c", "printf %09000d 1", r"printf '\0 \377 \n\n'"):
        expect(f"the answer of {answer} is refused",
               f"AT=1 FAULT={shlex.quote(answer)} kith admit x --ssh two", 6, "public key")
    expect("a login script may print", """AT=1 FAULT='echo hello; "$@"' kith admit one --ssh one -z a""",
           0, "nothing changed")
    expect("a member gets no second name", "kith admit x --ssh one", 6, "identity of one")
    for options in ("-z b", "-z a --service web", "-z a --no-events"):
        expect(f"a repeat with {options} is refused", f"kith admit one --ssh one {options}", 6, "RIGHTS")
    for cluster, text in (("lab", "another cluster"), ("prod", "signing log")):
        on("admin", f"kith init {cluster} --no-member --seed 127.0.0.1 -a other-{cluster}")
        expect(f"so is another authority of {cluster}", f"kith admit one --ssh one -a other-{cluster}",
               6, text)
    expect("--renewer needs --ssh", "kith admit x --renewer", 2, "needs --ssh")
    check("none of these signed anything", on("admin", "cat prod.issued") == log)


def via():
    expect("KITH_VIA selects a member", "KITH_VIA=one kith members one", 0, "here")
    expect("but not for an offline verb", "KITH_VIA=one kith issued && test ! -s calls", 0, "admitted")
    expect("a verb for this host refuses it", "KITH_VIA=one kith leave --permanent", 2, "this host")
    expect("--socket is then the member's", "kith --via one -s /run/none", 3, "kithd through one")
    expect("a failed login is reported", "kith --via nobody@one", 3, "connection to nobody@one")
    expect("a killed command leaves no ssh and no file", """
        AT=1 FAULT='echo $$ >ssh.pid; exec "$@"' kith stats --every 1s --via one >seen &
        until test -s seen; do sleep 0.05; done; kill -9 $!
        while grep -qs '^State:.[^Z]' /proc/$(cat ssh.pid)/status; do sleep 0.05; done
        directory=$(grep -o '/tmp/kith[.][^/]*' calls | head -n 1) && test ! -e $directory""", 0, "")


def over_ssh(lab):
    if not SSH or not SSHD or Path("/proc/self/uid_map").read_text().split()[2] == "1":
        skip("hosts are admitted over ssh", "this needs root and sshd (Debian: openssh-server)")
        return
    try:
        set_up(lab, Path(lab.directory.name, "ssh"))
        first_host(lab)
        interruptions()
        bad_input()
        via()
    finally:
        for shell in shells.values():
            shell.close()


run(scene([over_ssh], hosts=3, families="4", cluster=False))
