#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""kith admit --ssh and --via, with a real sshd on each host. Only systemctl is a stand-in."""

import json
import os
import re
import shlex
import struct
import subprocess
from pathlib import Path
from shutil import which

import harness  # noqa: F401
import terminal
from lab import check, run, scene, skip

SSH, SSHD = which("ssh"), which("sshd", path=os.environ["PATH"] + ":/usr/sbin")
HOSTS = ("one", "two")
STEPS = ("describe", "install", "start", "mend", "renewer")
# Logs each login, and lets $FAULT run it.
WRAPPER = f"""#!/bin/sh
set -- {SSH} -F /lab/ssh_config "$@"
case $* in *' -G '*) exec "$@" ;; esac
echo "$*" >>~/calls
eval "${{FAULT:-exec \\"\\$@\\"}}"
"""
# Passes its input on until the request for a step, whose last byte it drops unless told otherwise.
CUT = """#!/usr/bin/env python3
import os, re, select, sys
# ssh makes its output non-blocking, and that is the same socket.
while data := select.select([0], [], []) and os.read(0, 65536):
    is_last = re.search(b"step." + sys.argv[1].encode(), data)
    os.write(1, data[:-1] if is_last and not sys.argv[2:] else data)
    if is_last:
        break
"""
# A daemon that sshd starts is outside the terminal's process group, so a watcher ends it with the terminal.
DAEMON = f"""#!/bin/sh
(while kill -0 $$; do kill -0 "$(cat ~/shell.pid)" || kill -9 $$; sleep 0.5; done) 2>/dev/null &
exec "{terminal.BUILD}/kithd"
"""
# Makes a host answer as if kith were not in the PATH of the login.
NO_KITH = """FAULT='case $* in *remote*) exit 127; esac; exec "$@"'"""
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
    (place / "bin/cut-at").write_text(CUT)
    (place / "bin/cut-at").chmod(0o755)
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
        ban = "-o DisableForwarding=yes" * (name == "two")
        on(name, f"mkdir -m 755 /run/sshd; {SSHD} -Def /lab/sshd_config {ban} 2>sshd.log &\n"
                 "until test -s /run/sshd.pid; do sleep 0.05; done")
        on("admin", f"ssh {name} true || ! cat /lab/{name}/sshd.log")


def cut(step):
    return "FAULT=" + shlex.quote(f'cut-at {step} | "$@"')


def reinstall(host):
    on(host, f"kith leave; flock {STATE}/lock rm -f kithd.pid; rm -rf /var/lib/kith/* {STATE}-renew")


def first_host(lab):
    expect("an authority without a member needs a seed", "kith init prod --no-member", 2, "--seed")
    init = f"kith init prod --no-member --seed {lab.hosts[0].seed()} --seed {lab.hosts[1].seed()}"
    expect("and takes no option of a member", f"{init} --zone a", 2, "--zone")
    expect("init names the next step", init, 0, "kith admit NAME --ssh root@NAME")
    check("the workstation gets no state", on("admin", "find /var/lib/kith/ /etc/kith/ -type f") == "")
    admit = "kith admit one --ssh root@one --zone a --renewer --timeout 10s"
    expect("an admission is interrupted after signing", f"{cut('install')} {admit}", 3, "repeat")
    on("admin", "grep -w one prod.issued")
    expect("the first host starts while the other seed is down", admit, 0, "has met no other member")
    files = f"cksum /lab/admin/prod.* kithd.pid {STATE}/cluster.join {STATE}-renew/*"
    before = on("one", files)
    expect("a repeat reports no change", admit, 0, "nothing changed")
    check("also in JSON", json.loads(on("admin", admit + " --json"))["changed"] is False)
    check("and makes none", on("one", files) == before)
    for text in "default of node.absence or network.metered updated", "nothing changed":
        expect(f"a repeat with --absence reports: {text}", f"{admit} --absence sleep", 0, text)
    on("admin", admit)
    check("and the running host declares it from then on", '"sleep"' in on("one", "kith --json why one"))
    on("admin", f"{admit} --absence auto")
    on("one", f"{STOP}; rm -f /var/lib/kith/kept")
    expect("a second host does not become ready alone", "kith admit two --ssh two -t 3s", 6, "refused")
    reinstall("two")
    expect("the first does, after a crash without a snapshot", admit, 0, "kithd started")
    on("admin", "kith authority retire one --via one")
    expect("a retired renewer is replaced", admit, 0, "renewer installed")


def lost_log():
    admit, is_first = "kith admit late --ssh two -a bare/prod.authority", "test -e /var/lib/kith/first-host"
    on("admin", "mkdir bare; cp -p prod.authority bare")
    on("admin", f"KITH_VIA=one {admit} && rm bare/prod.issued")
    check("without a log, KITH_VIA shows that a host is not the first", shells["two"].run(is_first)[0] == 1)
    on("two", "kith wait ready")
    reinstall("two")
    on("admin", "kith admit late -a bare/prod.authority && kith ticket -a bare/prod.authority")
    expect("a reinstalled host expects peers", f"{admit} && rm bare/prod.issued", 0, "waits for")
    check("and is not the first", shells["two"].run(is_first)[0] == 1)
    reinstall("two")
    on("admin", "kith authority seeds $(kith authority seeds | head -n 1) -a bare/prod.authority")
    change_key("one", "admin")
    expect("a supposed first host that its seed refuses is not ready", f"{admit} -t 3s", 6,
           "has not synchronised")
    on("two", is_first)


def interruptions():
    for number, step in enumerate(STEPS):
        reinstall("two")
        admit = f"kith admit h{number} --ssh two --renewer"
        on("admin", f"! {cut(step)} {admit}")
        expect(f"a repeat cures a connection that ends in the step '{step}'", admit, 0, "ready member")
        on("two", "kith wait ready --for 0s && kith renew --auto && kith ping one && "
                  "test ! -e /var/lib/kith/first-host")
        ids = on("admin", f"grep -P 'admitted\\th{number}\\t' prod.issued | cut -f 5 | sort -u")
        check("    with one identity", len(ids.split()) == 1, ids)
    expect("no name is part of a remote command", f"{admit} && grep -c h{number} calls", 1, "changed\n0\n")
    check("an admission logs in once", on("admin", "wc -l <calls") == "1\n")
    expect("--via carries a revocation", f"kith revoke h{number} --via root@one", 0, "expelled")
    expect("a revoked identity is not admitted again", admit, 6, "revoked identity")


def foreign_renewer():
    admit = "kith admit branch --ssh two --renewer"
    reinstall("two")
    on("admin", f"{admit} && mkdir copy && kith authority vouch site --vouches --via one && mv site.* copy")
    expect("a delegate leaves a host its renewer", f"{admit} -a copy/site.authority", 0,
           "keeps the working renewer")


def bad_input():
    log = on("admin", "cat prod.issued")
    for word in ("a;true", "$(true)", "`true`", "a b", "a'b", "a\nb", "-V", "root@-V", "ssh://-V",
                 "%h", ""):
        forms = ("admit --ssh two -- ", "admit x --ssh=", "status --via=")
        script = "".join(f"kith {form}{shlex.quote(word)} 2>/dev/null; echo $?; " for form in forms)
        expect(f"{word!r} is no name and no login", script + "wc -l <calls", 0, "2\n2\n2\n0\n")
    for answer, text in (("true", "this release"), ("printf %09000d 1", "0001"),
                         ("echo Use the account admin; exit 142", "account admin")):
        expect(f"the answer of {answer} is shown", f"FAULT='{answer}' kith admit x --ssh two", 6, text)
    expect("a login script may print",
           r"""FAULT='printf "\33[31mhi\n\0\1"; exec "$@"' kith admit one --ssh one -z a""", 0, "ready")
    expect("a member gets no second name", "kith admit x --ssh one", 6, "identity of one")
    for options in ("-z b", "-z a --service web", "-z a --no-events"):
        expect(f"a repeat with {options} is refused", f"kith admit one --ssh one {options}", 6, "--reissue")
    for cluster, text in (("lab", "another cluster"), ("prod", "another authority")):
        on("admin", f"kith init {cluster} --no-member --seed 127.0.0.1 -a other-{cluster}")
        expect(f"so is another authority of {cluster}", f"kith admit one --ssh one -a other-{cluster}",
               6, text)
    expect("--renewer needs --ssh", "kith admit x --renewer", 2, "needs --ssh")
    check("none of these signed anything", on("admin", "cat prod.issued") == log)


def shared_with_ssh():
    blocks = "python3 -c 'import os, sys; print(os.get_blocking(1), file=sys.stderr)' 2>blocks"
    expect("ssh leaves a shared pipe blocking", f"""
        (kith stats --every 1s --via one 2>&1 >began &
        until test -s began; do sleep 0.05; done; {blocks}; kill $!) | cat; cat blocks""", 0, "True")
    expect("and its message precedes kith's", "kith --via nobody@one 2>&1 | sed -n 1p", 3, "denied")
    on("admin", "printf '%s\\n' 'Host shared jumped proxied' \"$(ssh -G one | grep ^hostname)\" "
                "'Host shared' 'ControlMaster auto' 'ControlPath /lab/master' 'ControlPersist 10' "
                "'Host jumped' 'ProxyJump one' 'Host proxied' 'ProxyCommand ssh -W %h:%p one' "
                "'Host two' >>/lab/ssh_config")
    expect("later logins inherit no connection", "kith members --via shared && test ! -e /lab/master",
           0, "here")
    expect("but kith uses the user's", "ssh shared true && mv /lab/key /lab/away && "
           "kith members --via shared; mv /lab/away /lab/key; ssh -O exit shared", 0, "here")
    for host in ("jumped", "proxied"):
        expect(f"a {host} login has a time limit if nobody can be prompted",
               f"kith members --via {host} && grep Timeout=30 calls", 0, "here")
    in_terminal = "python3 -c 'import pty, sys; pty.spawn(sys.argv[1:])'"
    for prefix in (in_terminal, "DISPLAY=:99", "SSH_ASKPASS_REQUIRE=force"):
        expect(f"no time limit ends a jump host's prompt under {prefix}",
               f"FAULT='exit 255' {prefix} kith --via jumped; grep -v Timeout calls", 0, "kith remote")


def via():
    on("admin", "(FAULT='exec sleep 100' kith --via one -t 200ms; echo exit $?) >hung 2>&1 &\n"
                "until grep -q Timeout=1.- calls; do sleep 0.05; done")
    expect("a short --timeout leaves time for the login",
           """FAULT='sleep 1.1; exec "$@"' kith members --via one -t 1s""", 0, "here")
    shared_with_ssh()
    expect("KITH_VIA selects a member", "KITH_VIA=one kith members one", 0, "here")
    for verb in "register x:1", "drain", "undrain", "deregister x --idempotency-key k", "tag unset a":
        expect(f"{verb} names its member", f"KITH_VIA=root@one kith {verb} 2>&1 | grep '^one: '", 0, "")
    expect("but not for an offline verb", "KITH_VIA=one kith issued && test ! -s calls", 0, "admitted")
    expect("a verb for this host refuses it", "KITH_VIA=one kith leave --permanent", 2, "this host")
    expect("--socket is then the member's", "kith --via one -s /run/none", 3, "kithd at /run/none")
    denied = "FAULT='exec setpriv --bounding-set -all kith remote -s closed/socket'"
    expect("a denied socket counts as unreachable", f"mkdir -m 0 closed; {denied} kith --via one", 3,
           "not allowed")
    vouch = "kith authority vouch narrowed --via one -a prod.authority"
    expect("a new scope fails if that member's kithd is down",
           f"{vouch} && {vouch} --name 'n*' -s /run/none", 3, "kithd at /run/none")
    on("admin", "rm narrowed.*; kith init foreign --no-member --seed 127.0.0.1")
    vouch = "kith authority vouch narrowed --via one -a foreign.authority"
    expect("or belongs to another cluster", f"{vouch} && {vouch} --name 'n*'", 6, "trusted authority")
    on("admin", "rm narrowed.* foreign.*")
    expect("a failed login is reported", "kith --via nobody@one", 3, "connection to nobody@one")
    expect("seeds need no login", "KITH_VIA=nobody@one kith authority seeds", 0, "")
    expect("an address may have a scope", "FAULT='exit 255' kith --via root@fe80::1%lo", 3, "connection")
    expect("a killed command leaves no ssh", """
        FAULT='echo $$ >ssh.pid; exec "$@"' kith stats --every 1s --via one >seen &
        until test -s seen; do sleep 0.05; done; kill -9 $!
        while grep -qs '^State:.[^Z]' /proc/$(cat ssh.pid)/status; do sleep 0.05; done""", 0, "")
    for verb in ("wait 'members>=99' --for 1h", "undrain --wait --for 1h", "services --on-change true"):
        expect(f"{verb} ends with its ssh", f"{cut('connect')} kith {verb} --via one", 3, "ssh has no")
    expect("a login without kith admits no host", f"{NO_KITH} kith admit one --ssh one", 6, "login's PATH")
    expect("but is reached by forwarding", f"{NO_KITH} kith members --via one", 0, "here")
    on("admin", """sed -i.all 's/^/command="cat" /' /lab/key.pub""")
    expect("so is an account whose forced command never exits", "timeout 25 kith members --via one", 0,
           "here")
    on("admin", "mv /lab/key.pub.all /lab/key.pub")
    slow = "case $* in *remote*) echo; until test -e tried; do sleep 0.05; done;; *) touch tried; esac"
    expect("a slow session is awaited if forwarding fails",
           f"""FAULT='{slow}; exec "$@"' kith members --via two""", 0, "here")
    expect("ssh gets a time limit", "kith members --via two && cat calls", 0, "-oConnectTimeout=10")
    on("admin", "printf '%s\\n' 'RemoteCommand false' 'RequestTTY force' 'ConnectTimeout 77' "
                "'ServerAliveInterval 77' 'LocalForward /none/socket /run/none' 'ExitOnForwardFailure yes' "
                ">>/lab/ssh_config")
    expect("unless the user has one; settings for a terminal session do no harm, nor a ban on forwarding",
           "kith members --via two && ! grep -e Timeout -e Alive calls", 0, "here")
    expect("--timeout ends a login that hangs",
           "until grep -q ^exit hung; do sleep 0.05; done; grep -x 'exit 3' hung && cat hung",
           0, "time ran out")


def change_key(*hosts):
    old = on("one", "kith key list -p").split()[0]
    on("admin", "kith key new >new.key")
    for step in ("add /lab/admin/new.key", "add --first /lab/admin/new.key", f"drop {old}"):
        for host in hosts:
            on(host, f"kith key {step}" + " -a prod.authority" * (host == "admin"))


def keys_and_seeds(lab):
    admit, backup = "kith admit b --ssh two", "kith admit b --ssh two -a backup/prod.authority"
    files = f"cat {STATE}/cluster.join"
    reinstall("two")
    on("admin", "mkdir backup; cp -p prod.* backup")
    change_key("one", "admin")
    on("admin", f"{admit} && kith authority seeds 127.0.0.1:1 -a backup/prod.authority")
    offline = "kith admit x -a backup/prod.authority"
    expect("an identity file's key is checked through KITH_VIA", f"KITH_VIA=one {offline}", 6, "key copy")
    expect("but needs no login", f"KITH_VIA=nobody@one {offline} >/dev/null", 0, "unchecked")
    before = on("two", files)
    said = on("admin", backup)
    check("an old backup accepts a later host, and leaves it its key and seeds", on("two", files) == before
          and all(text in said for text in ("keeps its seeds", "keeps its cluster key", "ready")), said)
    change_key("one", "admin")
    expect("a running host that has missed a new key is not ready", f"{backup} -t 2s", 6, "no peer accepts")
    check("and a key that does not help is taken back", re.findall("cluster-key.*", on("two", files))
          == re.findall("cluster-key.*", before))
    expect("the right file mends it", admit, 0, "b: cluster keys updated\nb is a ready")
    change_key("one", "admin")
    on("two", f'sed -i "/^cluster-key/c cluster-key = $(cat /lab/admin/new.key)" {STATE}/cluster.join')
    expect("kithd takes a key that is only stored", admit, 0, "cluster keys updated")
    on("admin", f"kith authority seeds {lab.hosts[0].seed()}")
    expect("a healthy host takes a further seed", f"{admit} --seed 127.0.0.1:2", 0, "seeds updated")
    check("beside its own", lab.hosts[1].seed() in on("two", files))
    expect("a repeat without --seed keeps them", admit, 0, "nothing changed")
    on("admin", f"{admit} --reissue")
    check("--reissue drops them", re.findall("seed = (.*)", on("two", files)) == [lab.hosts[0].seed()])


def island(lab):
    """Each host gets a second daemon, and both daemons of one host miss a rotation."""
    on("admin", "kith wait 'member b alive' --via one")
    for name, host in zip(HOSTS, lab.hosts):
        on("admin", f"kith admit {name}2 --seed {host.seed()} >{name}2.join")
        on(name, f"kith join /lab/admin/{name}2.join --state second")
    start = f"{terminal.BUILD}/kithd --state second --socket ./second.sock " \
            "-o network.listen=0.0.0.0:5490 -o dns.listen= -o http.listen= &"
    for name in HOSTS:
        on(name, start)
        on("two", f"kith wait 'member {name}2 alive'")
    on("two", "systemctl stop kithd; kill $!; wait $!")
    on("admin", "kith key rotate --grace 0 --via one")
    on("two", f"systemctl start kithd; {start}")
    on("two", "kith wait 'member two2 alive' && kith wait 'members==2'")
    expect("hosts that accept only each other are mended", "kith admit b --ssh two", 0, "keys updated")
    for name in HOSTS:
        on(name, "kith -s ./second.sock leave; wait $!")


def certificates():
    admit = "kith admit b --ssh two --zone c --service db"
    on("two", "mkdir -p /etc/kith/conf.d; echo typo >/etc/kith/conf.d/bad.conf")
    expect("--reissue refuses a broken configuration", f"{admit} --reissue", 6, "bad.conf:1")
    check("and leaves kithd running", "alive" in on("two", "rm /etc/kith/conf.d/bad.conf; kith members b"))
    expect("--reissue changes the zone", f"{admit} --reissue --renewer", 0, "kithd restarted")
    on("one", "kith wait 'members==1 where zone=c'")
    expect("and only once", f"{admit} --reissue", 0, "nothing changed")
    source = Path(__file__).resolve().parents[2] / "support/shifted_clock.c"
    subprocess.run(["cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", "clock.so", source, "-ldl"],
                   cwd=shells["two"].home, check=True)
    (shells["two"].home / "shift").write_bytes(struct.pack("q", -500 * 86400))
    on("two", f"{STOP}; rm -f {STATE}/certificate; key=$(kith -q init --identity)\n"
              "LD_PRELOAD=~/clock.so SHIFT_FILE=~/shift "
              f"kith admit b --days 400 --key $key -a /lab/admin/prod.authority >{STATE}/cluster.join")
    expect("an expired host needs the flag", admit, 6, "expired")
    on("two", "touch late")
    expect("which revives it", f"{admit} --reissue", 0, "ready member")
    on("two", "rm late")
    on("admin", f"! {cut('install whole')} {admit} --no-events --reissue")
    check("a lost connection leaves no kithd stopped",
          "alive" in on("two", "kith wait ready && kith members b"))
    lost = json.loads(on("two", "kith authority list --json"))["authorities"][0]
    on("two", f"printf '[security]\\nauthority = {lost['key']}\\n' >/etc/kith/conf.d/pin.conf")
    on("admin", "seed=$(kith authority seeds); mkdir lost; mv prod.* lost; "
                "kith init prod --no-member --seed $seed")
    expect("a seed moves to a new authority, and its old renewer is named",
           "kith admit one --ssh one -z a --reissue", 0, "does not accept the renewer")
    said = on("admin", f"{admit} --reissue --renewer")
    check("the next host joins it, with a new renewer", "renewer installed\nb is a ready" in said, said)
    check("and a pin of the lost key is named", re.findall("trusts authority (.*)", said) == [lost["id"]])
    on("two", "rm /etc/kith/conf.d/pin.conf; kith renew --auto")
    reinstall("two")
    expect("a second live host of a name is reported", "kith admit one --ssh two", 0, "also called one")


def narrowed_by_heir():
    """For five seconds after its start, a host that the heir has expelled waits for another delegation."""
    admit = "kith admit d --ssh two --days 400 --no-events -t 3s -a before/far.authority"
    on("two", f"systemctl stop kithd; cp -a {STATE}/. ~/saved; rm -rf /var/lib/kith/*")
    on("admin", admit)
    on("two", "systemctl stop kithd; systemctl start kithd; kith wait ready")
    on("admin", "kith authority vouch far --name 'x*' --expel -a heir.authority --via two")
    status, output = shells["admin"].run(admit)
    check("a host that the heir has expelled is not called ready", status != 0, output.read_text())
    on("two", f"{STOP}; flock {STATE}/lock rm -f kithd.pid; rm -rf /var/lib/kith/*; "
              f"cp -a ~/saved/. {STATE}; systemctl start kithd; kith wait ready")


def retired_file():
    admit, old = "kith admit c --ssh two --reissue", "-a before/prod.authority"
    reinstall("two")
    on("admin", f"{admit} --renewer && mkdir before && cp -p prod.* before && "
                "kith authority vouch heir --vouches --external --via one && "
                f"kith admit one --ssh one -z a --reissue -a heir.authority && {admit} -a heir.authority")
    vouch = "kith authority vouch far -a prod.authority --via two"
    on("admin", f"{vouch} && cp -p far.* before && {vouch} --no-events")
    expect("a delegate's file from before a narrowing signs nothing",
           f"{admit} -a before/far.authority", 6, "was narrowed")
    on("admin", "kith authority retire --heir heir.authority --expel -a prod.authority --via two")
    before = on("two", f"cat {STATE}/cluster.join")
    expect("a retired authority signs nothing for a running host", f"{admit} {old}", 6, "is retired")
    expect("nor an identity file", f"KITH_VIA=two kith admit x {old}", 6, "is retired")
    on("one", "until kith authority list | grep retired; do sleep 0.1; done")
    on("two", "systemctl stop kithd")
    expect("its own log protects a stopped host", f"{admit} -a prod.authority", 6, "is retired")
    expect("its snapshot protects it from an earlier copy", f"{admit} {old}", 6, "is retired")
    check("so it keeps its certificate", on("two", f"cat {STATE}/cluster.join") == before)
    expect("and the heir starts it", f"{admit} -a heir.authority", 0, "ready member")
    narrowed_by_heir()
    listed = json.loads(on("two", "kith authority list --json"))["authorities"]
    heir = next(entry["key"] for entry in listed if entry["vouches"] and entry["by"])
    for host in HOSTS:
        on(host, f"mkdir -p /etc/kith/conf.d; printf '[security]\\nauthority = {heir}\\n' "
                 ">/etc/kith/conf.d/pin.conf; systemctl stop kithd; systemctl start kithd; kith wait ready")
    on("admin", f"kith authority retire --expel {old} --via two")
    expect("after a second retirement, the old authority's renewer is replaced",
           f"{admit} --renewer -a heir.authority", 0, "renewer installed")


def survey_hint():
    on("two", STOP)
    on("admin", "kith wait 'member c failed' --via one")
    hint = "kith why --via one c"
    expect("a hint of status --all repeats --via", "kith status --all --via one", 1, hint)
    expect("and works on the workstation", hint, 0, "c is failed")


def over_ssh(lab):
    if not SSH or not SSHD or Path("/proc/self/uid_map").read_text().split()[2] == "1":
        skip("hosts are admitted over ssh", "this needs root and sshd (Debian: openssh-server)")
        return
    try:
        set_up(lab, Path(lab.directory.name, "ssh"))
        first_host(lab)
        lost_log()
        interruptions()
        foreign_renewer()
        keys_and_seeds(lab)
        island(lab)
        bad_input()
        certificates()
        via()
        retired_file()
        survey_hint()
    finally:
        terminal.close_all(shells.values())


run(scene([over_ssh], hosts=3, families="4", cluster=False))
