#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A command that holds an authority's key does not trust kithd's answers, and leaves no core dump."""

import base64
import json
import os
import re
import resource
import select
import signal
import socket
import subprocess
import threading
from pathlib import Path

from harness import Process, skip
from shifted import BUILD, DAY_S, Clock, Host, check, found, run, until

ROOT = ("-a", "prod.authority")
RELAY = ("-s", "relay.sock")


class Relay(threading.Thread):
    """Forwards relay.sock to a daemon of the test, and replaces texts in both directions.

    `before` maps a command to a function that runs once, before the next such request is forwarded.
    """

    def __init__(self, host):
        super().__init__(daemon=True)
        self.target, self.requests, self.replies = host.env["KITH_SOCKET"], [], []
        self.before = {}
        self.server = socket.socket(socket.AF_UNIX)
        self.server.bind("relay.sock")
        self.server.listen()
        self.start()

    def run(self):
        while True:
            with self.server.accept()[0] as client, socket.socket(socket.AF_UNIX) as daemon:
                daemon.connect(self.target)
                while data := (ready := select.select([client, daemon], [], [])[0][0]).recv(1 << 20):
                    for command in [c for c in self.before if ready is client and c.encode() in data]:
                        self.before.pop(command)()
                    for old, new in self.requests if ready is client else self.replies:
                        data = data.replace(old.encode(), new.encode())
                    (daemon if ready is client else client).sendall(data)


def cluster(*names):
    clock = Clock("all")
    first = found(clock, "a")
    first.start()
    for name in names:
        join(first, clock, name, "--service", "web", *ROOT)
    return clock, first


def join(first, clock, name, *words):
    host = Host(name, clock)
    host.install(first.kith("admit", name, *words).stdout)
    host.start(first)
    until(lambda: first.sees(host))
    return host


def authorities(host):
    return host.ask("authority", "list")["authorities"]


def certificates():
    clock, first = cluster("web-1", "web-2")
    relay, log = Relay(first), Path("prod.issued")
    first.kith("renew", "--install", "-", "-a", "renewer", stdin=first.kith("authority", "renewer").stdout)
    before = log.read_text()
    relay.replies = [(b"\x03web".hex(), b"\x03***".hex())]
    for words in ("renew", "web-1"), ("renew", "web-1", "--file"), ("revoke", "web-1"):
        said = first.kith(*RELAY, *words, *ROOT, code=6).stderr
        check(f"{' '.join(words)} refuses a changed certificate", "false signature" in said, said)
    relay.replies, relay.requests = [], [("web-1", "web-2")]
    for verb in "renew", "revoke":
        said = first.kith(*RELAY, verb, "web-1", *ROOT, code=6).stderr
        check(f"{verb} refuses the certificate of another member", "certificate for web-2" in said, said)
    check("nothing was signed", log.read_text() == before)

    old = first.member("web-1")["certificate"]
    clock.set(0.001)
    first.kith("renew", "web-1", "--only-service", "www", *ROOT)
    relay.requests, relay.replies = [], [(first.member("web-1")["certificate"], old)]
    signed = json.loads(first.kith(*RELAY, "renew", "web-1", "--file", "-j", *ROOT).stdout)
    check("a replayed certificate restores no withdrawn right", signed["services"] == "www", signed)

    first.kith("renew", "web-2", "--days", "1", *ROOT)
    clock.set(0.8)
    relay.replies = [(b"\x03web".hex(), b"\x03***".hex())]
    said = first.kith(*RELAY, "renew", "--auto", "-a", "renewer", code=6).stderr
    check("a renewer verifies too", "false signature" in said and not Path("renewer.issued").exists(), said)


def delivery():
    clock, first = cluster("b")
    relay, log, b = Relay(first), Path("prod.issued"), first.member("b")
    renew = (*RELAY, "renew", "b", *ROOT)
    before = log.read_text()
    relay.replies = [("certificate", "not_yet_any")]
    check("a kithd that reports no certificate needs an upgrade",
          "upgrade kithd" in first.kith(*renew, code=6).stderr)
    relay.replies, relay.requests = [], [("ab" * 16, b["id"])]
    check("a full id matches no other member",
          "unknown member" in first.kith(*RELAY, "renew", "ab" * 16, *ROOT, code=1).stderr)
    check("neither is signed", log.read_text() == before)

    relay.requests = []
    os.link("prod.authority", "copy")  # renewals with one file would wait for each other
    relay.before["kith.renew"] = lambda: first.kith("renew", "b", "--only-service", "won", "-a", "copy")
    answer = first.ask(*renew)
    check("a renewal that loses to a later one reports the winner",
          [(h["services"], h["arrived"]) for h in answer.get("renewed", [])] == [("won", True)], answer)

    relay.before["kith.renew"] = lambda: relay.requests.append((b["id"], "ab" * 16))
    said = first.kith(*renew, "--timeout", "1s", code=5).stderr
    check("a member that disappears meanwhile counts as unconfirmed", "1 of 1 members" in said, said)

    relay.requests = [("kith.revoke", "kith.unsent")]
    first.kith(*RELAY, "revoke", "b", *ROOT, code=None)
    before = log.read_text()
    said = first.kith("renew", "b", *ROOT, code=6).stderr
    check("a member whose revocation was lost is not renewed",
          "signing log says that b is revoked" in said and log.read_text() == before, said)


def skipped_members():
    clock = Clock("all")
    first = found(clock, "a")
    hosts = [Host(name, clock) for name in ("db", "web-away", "web-stuck")]
    for host in hosts:
        host.install(first.kith("admit", host.name, "--days", "30").stdout)
    renewer = first.kith("authority", "renewer", "--name", "web-*", "--days", "28").stdout
    first.kith("authority", "vouch", "site", "--certificate-days", "5")
    clock.set(24)
    first.start()
    for host in hosts:
        host.start(first)
    until(lambda: all(first.sees(host) for host in hosts))
    hosts[1].stop(signal.SIGTERM)
    until(lambda: not first.sees(hosts[1]))
    said = first.kith("renew", "--install", "-", "-a", "renewer", stdin=renewer, code=78).stderr
    check("a renewer skips a member outside its scope",
          "db is outside this authority's scope" in said, said)
    check("and one that is away", "web-away is away" in said, said)
    check("it fails if its delegation ends too early", "1 certificate cannot be extended" in said, said)
    check("and has signed nothing", not Path("renewer.issued").exists())

    later = Clock("later")
    later.set(32)
    said = Host("a", later).kith("renew", "--all", "--within", "1", *ROOT).stderr
    check("--all revives no member that expired long ago",
          "db expired long ago" in said and "no certificate needs renewal" in said, said)

    join(first, clock, "short", "-a", "site.authority")
    said = first.kith("renew", "short", "-a", "site.authority").stderr
    check("a delegate's limit explains an unchanged date", "may sign for 5 days at most" in said, said)


def ticket_changes():
    clock, first = cluster()
    guest = Host("guest", clock)
    take = ("join", "-", "--state", "guest")
    expired = first.kith("ticket", "--ttl", "1h").stdout
    clock.set(0.05)
    check("an expired ticket installs nothing",
          "has expired" in guest.kith(*take, stdin=expired, code=78).stderr
          and not Path("guest/cluster.join").exists())
    guest.install(first.kith("ticket", "--zone", "z").stdout, "-n", "guest")
    guest.start(first)
    until(lambda: first.sees(guest))
    before = guest.member("guest")["certificate"]
    ticket = first.kith("ticket", "--zone", "z", "--ttl", "9d").stdout
    for what, text, words in (("name", ticket, ("-n", "other")),
                              ("name or zone", first.kith("ticket", "--zone", "y").stdout, ())):
        said = guest.kith(*take, *words, stdin=text, code=6).stderr
        check(f"a running member takes no other {what}", f"another {what}" in said
              and "stop kithd" in said and guest.member("guest")["certificate"] == before, said)
    answer = json.loads(guest.kith(*take, "--json", stdin=ticket).stdout)
    check("a later ticket answers as JSON, with nothing left to do", answer.pop("not_after") and answer
          == {"v": 1, "ok": True, "cluster": "prod", "name": "guest", "zone": "z", "state_dir": "guest",
              "config_file": None, "next": None, "changed": True}, answer)
    check("and the member has it", guest.ask("status")["self"]["certificate_left_s"] > 8 * DAY_S)


def inheritance():
    clock, first = cluster()
    relay, gone = Relay(first), "ab" * 16
    first.kith("authority", "vouch", "site", "--name", "site-*", *ROOT)
    first.kith("authority", "vouch", "new", "--vouches", *ROOT)
    first.kith("renew", "a", "-a", "new.authority")
    first.kith("revoke", gone, *ROOT)
    retire = (*RELAY, "authority", "retire", "--heir", "new.authority", *ROOT)
    relay.replies = [(gone, first.member("a")["id"])]
    check("an heir signs no invented revocation",
          "not in the signing log" in first.kith(*retire, code=6).stderr)
    relay.replies = [(b"site-*".hex(), b"******".hex())]
    first.kith(*retire)
    log = Path("new.issued").read_text()
    check("nor a changed delegation", "vouched" not in log and gone in log, log)


def inheritance_by_parent():
    clock, first = cluster()
    gone = "ab" * 16
    site = first.ask("authority", "vouch", "site", "--vouches", *ROOT)["id"]
    first.kith("authority", "vouch", "new", "--vouches", "-a", "site.authority")
    first.kith("revoke", gone, "-a", "site.authority", code=6)  # stored, but its effect is unknown
    retire = ("authority", "retire", site, "--heir", "new.authority", *ROOT)
    said = first.kith(*retire, code=6).stderr
    check("a parent has an heir sign no unproven revocation",
          "--expel" in said and not Path("new.issued").exists(), said)
    first.kith(*retire, "--expel")
    check("unless told", gone in Path("new.issued").read_text())


def outdated_delegation():
    """The scope is narrowed while no kithd is reachable."""
    clock, first = cluster()
    first.kith("authority", "vouch", "new", "--vouches", "--external", *ROOT)
    first.kith("renew", "a", "-a", "new.authority")
    retire = ("authority", "retire", "--heir", "new.authority", *ROOT)
    vouch = ("authority", "vouch", "site", "--name", "w*", *ROOT)
    for wider in ("--name", "db*"), ("--external",):
        clock.set(clock.days + 0.001)
        first.kith(*vouch, *wider)
        clock.set(clock.days + 0.001)
        first.kith("-s", "none.sock", *vouch)
        said = first.kith(*retire, "--expel", code=6).stderr
        check(f"an heir restores no withdrawn {wider[0]}", "outdated delegation" in said, said)
    first.kith(*vouch)
    first.kith(*retire)
    log = Path("new.issued").read_text()
    check("it signs the scope once that is sent", log.count("vouched") == 1 and "\tw*\t" in log, log)


def name_like_an_id():
    clock, first = cluster("b")
    name = first.member("b")["id"][:6]
    first.kith("renew", name, *ROOT)
    first.kith("admit", name, *ROOT)
    before = Path("prod.issued").read_text()
    for verb in "revoke", "renew":
        first.kith(verb, name, *ROOT, code=1)
    check("a name in the signing log is no id prefix", Path("prod.issued").read_text() == before)
    check("a file is signed for the host of that name",
          first.ask("renew", name, "--file", *ROOT)["name"] == name)
    first.kith("revoke", before.splitlines()[-1].split("\t")[4], *ROOT)
    said = first.kith("revoke", name, *ROOT, code=1).stderr
    check("nor is the name of a revoked host", "give the full id" in said, said)


def later_name():
    clock, first = cluster("b", "c")
    keys = {name: first.kith("init", "--identity", "--state", name).stdout.strip() for name in "bc"}
    clock.set(0.001)
    first.kith("admit", "web", "--key", keys["b"], *ROOT)
    first.kith("admit", "c", "--zone", "dmz", "--key", keys["c"], *ROOT)
    said = first.kith("renew", "--all", *ROOT, code=6).stderr
    check("renewal names each host with a later name or zone, and the cure",
          all(text in said for text in ("b is not renewed", "c is not renewed", "--key KEY")), said)
    check("and renews only the others",
          re.findall(r"\trenewed\t(\w+)", Path("prod.issued").read_text()) == ["a"])
    first.kith("admit", "b", "--key", keys["b"], *ROOT)
    check("admitting the host again keeps its name", first.kith("renew", "b", *ROOT))


def second_parent():
    """A delegate signs a delegation for the key of another authority's renewer."""
    clock, first = cluster()
    first.kith("authority", "vouch", "site", "--vouches", "--external", *ROOT)
    first.kith("authority", "vouch", "rogue", "--vouches", "--name", "rogue", *ROOT)
    host = join(first, clock, "b", "--days", "3", "-a", "site.authority")
    rogue = join(first, clock, "rogue", "--days", "3", "-a", "rogue.authority")
    made = first.ask("authority", "renewer", "-a", "site.authority")
    Path("copy.authority").write_text(made["renewer_file"])
    os.chmod("copy.authority", 0o600)
    first.kith("authority", "vouch", "copy", "-a", "rogue.authority")
    clock.set(2.1)
    answer = first.kith("renew", "--install", "-", "-a", "renewer", "-j", stdin=made["renewer_file"])
    check("the renewer serves the parent in its file",
          [h["name"] for h in json.loads(answer.stdout)["renewed"]] == ["b"], answer.stdout)
    issuer = first.member("rogue")["issuer"]
    expelled = first.ask("authority", "retire", issuer, "--expel", *ROOT)["expelled"]
    check("retiring the delegate counts only its own hosts", [h["name"] for h in expelled] == ["rogue"])
    check("and the other stays", rogue.process.wait(30) == 78 and first.sees(host))


def serial_ahead():
    clock, first = cluster()
    host = join(first, clock, "b", "--days", "400", *ROOT)
    made = first.ask("authority", "vouch", "thief", "--vouches", *ROOT)
    ahead = Clock("ahead")
    ahead.set(3000)
    thief = Host("a", ahead)
    thief.kith("renew", "b", "-a", "thief.authority")

    def days_left():
        return host.ask("status")["self"]["certificate_left_s"] / DAY_S

    first.kith("renew", "b", *ROOT)
    check("a serial far ahead is outranked, with a normal lifetime", 369 < days_left() < 401, days_left())
    first.kith("authority", "retire", made["id"], *ROOT)
    first.kith("renew", "b", "--days", "100", *ROOT)
    renewer = first.kith("authority", "renewer", *ROOT).stdout
    first.kith("renew", "--install", "-", "-a", "renewer", stdin=renewer)
    check("a renewer still extends that certificate", 300 < days_left() < 401, days_left())

    made = first.ask("authority", "vouch", "second", "--vouches", *ROOT)
    thief.kith("renew", "b", "-a", "second.authority")
    first.kith("authority", "retire", made["id"], "--expel", *ROOT)
    host.process.wait(30)
    key = first.kith("init", "--identity", "--state", "b").stdout.strip()
    host.install(first.kith("admit", "b", "--key", key, *ROOT).stdout)
    host.start(first)
    until(lambda: first.sees(host))
    check("a host that was expelled with such a serial is admitted again", first.kith("renew", "b", *ROOT))


def taken_by_ticket():
    """The authority admitted a host, which then signed a later certificate with a ticket."""
    clock, first = cluster()
    host = Host("b", clock)
    key = first.kith("init", "--identity", "--state", "b").stdout.strip()
    first.kith("admit", "b", "--key", key)
    clock.set(0.001)
    ticket = first.ask("ticket")
    host.install(ticket["join_file"], "-n", "b")
    host.start(first)
    until(lambda: first.sees(host))
    revoke = ("revoke", "--ticket", ticket["ticket"])
    check("revoking the ticket names that host", "would expel b " in first.kith(*revoke, code=6).stderr)
    first.kith(*revoke, "--expel")
    check("and expels it when told", host.process.wait(30) == 78)


def answers_over_ssh():
    first = found(Clock("all"), "a")

    def admit(name, /, **description):
        first.mock_ssh(describe=description)
        Path("install.sent").write_text("")
        done = first.kith("admit", name, "--service", "web", "--ssh", "localhost", *ROOT, code=None)
        return done.stderr, Path("install.sent").read_text()

    other = base64.b64decode(first.kith("init", "--identity", "--state", "c").stdout)[:32]
    said, sent = admit("b", key=list(other))
    check("a host gets no certificate for another's key", "did not prove" in said and not sent, said)
    said, sent = admit("b", signs=[0] * 32)
    check("nor with the proof of another admission", "did not prove" in said and not sent, said)
    said, sent = admit("b", name="db", services="db")
    logged = Path("prod.issued").read_text().splitlines()[-1].split("\t")
    check("only the command decides its name and services", sent and {"b", "web"} <= set(logged), logged)
    said, sent = admit("c")
    check("a host that hides its certificate is not renamed", "identity of b" in said and not sent, said)
    calls = Path("calls").read_text().splitlines()
    check("no call forwards the agent", all(re.match(r"-[Tx]*a[Tx]* ", call) for call in calls), calls)


def advice():
    clock, first = cluster()
    join(first, clock, "b", *ROOT)
    os.mkdir(keys := first.name + "-renew")
    first.kith("renew", "--install", "-", "-a", keys, stdin=first.kith("authority", "renewer", "b").stdout)
    first.kith("authority", "pool", "web", "--name", "web-*")
    first.kith("renew", "--install", "web.pool", "-a", keys)
    first.kith("authority", "vouch", "site")
    names = {line.split("\t")[-1] for line in first.kith("authority", "list", "-p").stdout.splitlines()}
    check("the list names each key", names == {"prod.authority", "site.authority", "web.pool", "b"}, names)
    said = first.kith("authority", "seeds", first.listen, *ROOT).stderr
    check("new seeds name the files that lack them",
          "web.pool has" in said and "prod.authority has" not in said)
    check("draining another host points to --via", "--via" in first.kith("drain", "b", code=1).stderr)
    check("a revocation advises in JSON too", "Its renewer b" in first.ask("revoke", "b", *ROOT)["advice"])
    said = first.kith("leave", "--permanent").stderr
    check("a leaving host names its duties", all(w in said for w in ("seed", "the renewer", "the pool")))


def timer():
    """The socket has another owner and group, as with control.group."""
    if os.geteuid() != 0:
        return skip("the timer reaches the socket", "needs root")
    clock, first = cluster()
    first.kith("renew", "--install", "-", "-a", "renewer", stdin=first.kith("authority", "renewer").stdout)
    os.chown("a.sock", 5484, 5485)
    unit = Path(__file__).resolve().parents[3] / "contrib/systemd/kith-renew.service.in"
    granted = "".join(",+" + name.lower() for name in re.findall(r"CAP_(\w+)", unit.read_text()))
    for capabilities, code in ("", 4), (granted, 0):
        done = subprocess.run(["setpriv", "--bounding-set=-all" + capabilities, "--inh-caps=-all",
                               "--groups=5484", BUILD / "kith", "renew", "--auto", "-a", "renewer"],
                              env=first.env, capture_output=True)
        check(f"the timer's command exits with {code} given '{capabilities}'",
              done.returncode == code, done)


def crontab():
    clock, first = cluster()
    renewer = first.kith("authority", "renewer").stdout
    said = first.kith("renew", "--install", "-", "-a", "renewer", stdin=renewer).stderr
    check("the timer is not promised for another path", "nothing is scheduled" in said, said)
    check("the crontab line works", first.kith(*said.split("/kith ")[1].splitlines()[0].split()))


def core_dumps():
    clock, first = cluster()
    os.mkfifo("word")

    def allow_dumps():
        resource.setrlimit(resource.RLIMIT_CORE, resource.getrlimit(resource.RLIMIT_CORE)[1:] * 2)
        signal.signal(signal.SIGQUIT, signal.SIG_DFL)  # a shell ignores it for a background job

    for words in ("key", "passphrase", "prod.authority"), ("authority", "vouch", "x"):
        process = Process([BUILD / "kith", *words, "--new", "word"], env=first.env,
                          preexec_fn=allow_dumps)
        with open("word", "w"):  # the command has its key, and waits for the passphrase
            limits = Path(f"/proc/{process.pid}/limits").read_text().splitlines()
            process.send_signal(signal.SIGQUIT)
            ended = os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
        check(f"{words[0]} leaves no core dump", ended.si_code == os.CLD_KILLED
              and next(line for line in limits if "core" in line).split()[4:6] == ["0", "0"], ended)


run(certificates, delivery, skipped_members, ticket_changes, inheritance, inheritance_by_parent,
    outdated_delegation, name_like_an_id, later_name, second_parent, serial_ahead, taken_by_ticket, timer,
    answers_over_ssh, advice, crontab, core_dumps)
