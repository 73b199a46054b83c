#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""The procedures of the manual, each in a cluster that has a renewer, a delegate, a ticket
and a host that is off. No procedure may cost a host that it did not name."""

import os
import re
import shutil
import signal
from pathlib import Path

import harness  # noqa: F401
from shifted import Clock, Host, check, found, run, until

ROOT = ("-a", "prod.authority")
NEW = ("-a", "new.authority")
SITE = ("-a", "site.authority")


class Cluster:
    """web has the renewer, which last signed for db and off. The delegate admitted b, and a ticket job."""

    def __init__(self):
        self.clock, self.options = Clock("all"), ()
        self.web = found(self.clock, "web", "--days", "400")
        self.kith = self.web.kith
        self.kith("authority", "vouch", "site", "--name", "b*", *ROOT)
        self.db, self.off = (self.admit(name, "--days", "90", *ROOT) for name in ("db", "off"))
        self.b = self.admit("b", "--days", "400", *SITE)
        self.clock.set(61)
        self.web.start()
        ticket = self.web.ask("ticket", "--ttl", "300d", "--name", "job*", *ROOT)
        self.ticket, self.job = ticket["ticket"], Host("job", self.clock)
        self.job.install(ticket["join_file"], "-n", "job")
        self.hosts = [self.web, self.db, self.b, self.job, self.off]
        self.start(*self.hosts[1:])
        self.renewer = self.install_renewer(self.web, *ROOT)
        assert self.web.member("off")["issuer"] == self.renewer
        self.switch_off(self.off)

    def admit(self, name, *words):
        host = Host(name, self.clock)
        host.install(self.kith("admit", name, *words).stdout)
        return host

    def install_renewer(self, host, *words):
        made = self.web.ask("authority", "renewer", host.name, *words)
        host.kith("renew", "--install", "-", "-a", host.renewer, stdin=made["renewer_file"])
        return made["id"]

    def start(self, *hosts):
        for host in hosts:
            host.start(self.web, options=self.options)
        until(lambda: all(self.web.sees(host) and host.sees(self.web) for host in hosts))

    def switch_off(self, host):
        host.stop()
        until(lambda: self.web.sees(host, "failed"))

    def running(self):
        return [host for host in self.hosts if host.process]

    def refuses(self, *words):
        """Returns the names of the hosts that the command would expel."""
        return sorted(re.findall(r"^would expel (\S+)", self.kith(*words, "-q", code=6).stderr, re.M))

    def is_whole(self, after):
        self.start(*(host for host in self.hosts if not host.process))
        for host in self.hosts:
            until(lambda: host.kith("ping", "web" if host != self.web else "db", code=None).returncode == 0)
        check(f"every host is a member after {after}", all(self.web.sees(host) for host in self.hosts))


def changing_hosts():
    c = Cluster()
    key = c.kith("init", "--identity", "--state", "new").stdout.strip()
    new = c.admit("new", "--key", key, "--no-services", *ROOT)
    c.start(new)
    check("--no-services forbids a registration", new.kith("register", "db:80", code=None).returncode != 0)
    c.kith("renew", "new", "--service", "cache", *ROOT)
    check("a renewal adds a service", new.kith("register", "cache:80"))

    for name in "db", "cache":
        c.db.kith("register", f"{name}:80")
    said = c.kith("renew", "db", "--service", "db", "-q", *ROOT).stderr
    check("--service warns that '*' stays", "may still register '*'" in said, said)

    def offered():
        return sorted(s["name"] for s in c.web.ask("services", "--all", "node=db")["services"])

    until(lambda: offered() == ["cache", "db"])
    c.kith("renew", "db", "--only-service", "db", "--external", *ROOT)
    check("--only-service withdraws the other service", until(lambda: offered() == ["db"]))
    c.kith("renew", "db", "--no-external", *ROOT)
    check("--no-external keeps the rest", c.web.member("db")["rights"] == ["event", "query", "service"])
    c.kith("renew", "db", "--no-services", *ROOT)
    check("--no-services withdraws all", until(lambda: offered() == []))
    check("contradicting flags are refused",
          c.kith("admit", "x", "--no-services", "-S", "a", *ROOT, code=2))
    mute = Host("mute", c.clock)
    mute.install(c.kith("ticket", "--no-services", "--events", "--queries", *ROOT).stdout, "-n", "mute")
    c.start(mute)
    check("a ticket withholds services too", c.web.member("mute")["rights"] == ["event", "query"])

    key = c.kith("init", "--identity", "--state", "db").stdout.strip()
    c.db.stop()
    c.db.install(c.kith("admit", "db", "--key", key, "--zone", "c", *ROOT).stdout)
    c.start(c.db)
    check("a host changes its zone", until(lambda: c.web.member("db")["zone"] == "c"))
    c.switch_off(new)
    former = c.web.member("new")["id"]
    os.rename("new", "lost")
    c.start(c.admit("new", *ROOT))
    c.kith("revoke", former, *ROOT)
    check("a reinstalled host outlives the revocation of its former id", until(lambda: c.web.sees(new)))
    c.kith("revoke", "mute", *ROOT)
    check("a lost host is revoked", mute.process.wait(30) == 78)
    c.kith("forget", "off", "--everywhere")
    c.is_whole("the procedures of the manual")


def keys():
    c = Cluster()
    old = c.kith("key", "list", "-p", "--state", "web").stdout.split()[0]
    Path("new.key").write_text(c.kith("key", "new").stdout)
    os.chmod("new.key", 0o600)
    rounds = [("add", "new.key"), ("add", "--first", "new.key"), ("drop", old)]
    for words in rounds:
        for host in c.running():
            host.kith("key", *words, "--state", host.name)
    for words in rounds:
        for place in ROOT, SITE, ("--state", "off"):
            c.off.kith("key", *words, *place)
    c.hosts.append(c.admit("b2", *SITE))
    c.is_whole("a change of the cluster key")
    Path("word").write_text("correct horse\n")
    c.kith("key", "passphrase", "prod.authority", "--new", "word")
    check("renewing by hand takes the authority's own hosts",
          [h["name"] for h in c.web.ask("renew", "--all", "--within", "60", "--passphrase", "word",
                                        *ROOT)["renewed"]] == [])
    check("and those of its renewer",
          [h["name"] for h in c.web.ask("renew", "--all", "--within", "100", "--passphrase", "word",
                                        *ROOT)["renewed"]] == ["db", "off"])
    check("the signing log verifies", c.kith("issued", *ROOT))


def stolen_renewer():
    c = Cluster()
    second = c.install_renewer(c.db, *ROOT)
    check("retiring a renewer names its hosts, absent or not",
          c.refuses("authority", "retire", "web", *ROOT) == ["db", "off"])
    c.kith("renew", "--all", "-t", "2s", *ROOT, code=5)
    until(lambda: not any(c.web.member(name)["renewal_pending"] for name in ("web", "db")))
    check("a pending renewal does not free the absent one",
          c.refuses("authority", "retire", "web", *ROOT) == ["off"])
    c.start(c.off)
    c.kith("renew", "off", *ROOT)
    check("then the named renewer is retired", c.web.ask("authority", "retire", "web", *ROOT)
          == {"v": 1, "ok": True, "id": c.renewer, "heir": None, "expelled": [], "unlisted": [],
              "uncounted": ["tickets", "other_authorities"]})
    check("and the other one works", c.db.ask("renew", "--auto", "-a", c.db.renewer)["authority"] == second)
    c.is_whole("the cure for a stolen renewer")


def delegate_and_ticket():
    c = Cluster()
    c.admit("b-unseen", *SITE)
    c.switch_off(c.b)
    before = Path("site.authority").read_text()
    check("a narrower scope names the absent hosts outside it",
          c.refuses("authority", "vouch", "site", "--name", "c*", *ROOT) == ["b", "b-unseen"])
    check("so does one with fewer rights",
          c.refuses("authority", "vouch", "site", "--name", "b*", "--no-events", *ROOT)
          == ["b", "b-unseen"])
    check("and the file stays", Path("site.authority").read_text() == before)
    check("a wider scope needs no flag",
          c.kith("authority", "vouch", "site", "-n", "b*", "-n", "c*", *ROOT))
    check("retiring the delegate names its absent host",
          c.refuses("authority", "retire", c.web.member("b")["issuer"], *ROOT) == ["b"])

    later = c.web.ask("ticket", "--ttl", "400d", "--name", "job*", *ROOT)
    c.job.install(later["join_file"], "--ticket")
    until(lambda: c.web.member("job")["issuer"] == later["ticket"])
    until(lambda: not c.web.member("job")["renewal_pending"])
    check("a host that took a later ticket is not hit by the first",
          "expelling" not in c.kith("revoke", "--ticket", c.ticket, *ROOT).stderr)
    guest = Host("job-2", c.clock)
    guest.install(later["join_file"], "-n", "job-2")
    c.start(guest)
    c.kith("renew", "job", *ROOT)
    said = c.kith("revoke", "--ticket", later["ticket"], *ROOT).stderr
    check("revoking a ticket names its hosts", re.findall(r"expelling (\S+)", said) == ["job-2"], said)
    check("and expels them", guest.process.wait(30) == 78)
    c.is_whole("changes of a scope and a ticket")


def outdated_files():
    c = Cluster()
    c.kith("authority", "vouch", "far", "--name", "f*", "--vouches", *ROOT)
    shutil.copy("far.authority", "copy.authority")
    c.kith("authority", "vouch", "far", "--no-events", "--service", "db", "--vouches", *ROOT)
    for words in ("admit", "f1"), ("ticket",), ("authority", "pool", "p"):
        said = c.kith(*words, "-a", "copy.authority", code=6).stderr
        check(f"kith {words[0]} refuses what only an earlier scope allows", "was narrowed" in said, said)
        check("    but nothing else", c.kith(*words, "--no-events", "-S", "db", "-a", "copy.authority"))
    far = c.admit("f2", "--service", "db", "-a", "far.authority")
    c.start(far)
    renew = ("renew", "f2", "--file", "--service", "web", "-a", "copy.authority")
    check("so does kith renew", "was narrowed" in c.kith(*renew, code=6).stderr)
    far.stop(signal.SIGTERM)
    key = far.kith("init", "--identity", "--state", "f2").stdout.strip()
    unchecked = far.kith("admit", "f2", "--key", key, "-a", "copy.authority").stdout
    said = far.kith("join", "-", "--state", "f2", stdin=unchecked, code=6).stderr
    check("a stopped host keeps its certificate", "was narrowed" in said, said)
    c.start(far)

    c.kith("authority", "vouch", "new", "--vouches", *ROOT)
    log = Path("prod.issued").read_text()
    Path("prod.issued").write_text(log.replace("\tf*\t", "\tg*\t", 1))
    said = c.kith("renew", "db", "--from-log", *ROOT, code=6).stderr
    check("a damaged log restores no rights", "damaged part" in said, said)

    Path("prod.issued").write_text(log)
    c.kith("revoke", "off", *ROOT)
    Path("prod.issued").write_text(log)
    retire = ("authority", "retire", "--heir", "new.authority", *ROOT)
    said = c.kith(*retire, code=6).stderr
    check("a refusal names all that --expel would do",
          "would expel web" in said and "the signing log does not" in said, said)
    c.kith("renew", "web", *NEW)
    c.kith("ticket", "--ttl", "1m", *ROOT)
    c.clock.set(61.1)
    check("an expired ticket does not stop a retirement", c.kith(*retire, "--expel"))


def isolated_member():
    c = Cluster()
    for host in c.running()[1:]:
        c.switch_off(host)
    until(lambda: c.web.ask("members")["isolated"])
    said = c.kith("revoke", "off", *ROOT, code=6).stderr
    check("an isolated member cannot confirm a revocation", "may be cut off" in said, said)
    check("    but the command names the host's secrets", "cluster key" in said, said)
    narrow = c.web.ask("authority", "vouch", "site", "--no-events", "--expel", *ROOT)
    check("nor can it confirm a narrower scope", narrow["error"]["code"] == "isolated", narrow)
    c.kith("register", "web:80")
    said = c.kith("undrain", "--wait", "--for", "0s", code=1).stderr
    check("nor that its services are in use", "may be cut off" in said, said)
    c.start(c.db, c.job)
    check("which they are beside a majority", c.kith("undrain", "--wait"))
    check("the repeat succeeds once the member reaches a majority", c.kith("revoke", "off", *ROOT))


def replacing_the_authority():
    c = Cluster()
    late = c.admit("late", *ROOT)
    c.hosts.append(late)
    retire = ("authority", "retire", "--heir", "new.authority", *ROOT)
    c.kith("authority", "vouch", "new", "--vouches", *ROOT)
    check("without an heir, every host would be expelled", c.refuses("authority", "retire", *ROOT)
          == sorted(host.name for host in c.hosts))
    check("with one, only the old authority's, listed or not", c.refuses(*retire) == ["late", "web"])
    c.start(late)
    c.kith("renew", "web", "db", "late", *NEW)
    check("the heir takes over a default renewer", c.web.ask(*retire)["expelled"] == [])
    check("a second retirement would expel everybody", "web" in c.refuses("authority", "retire", *ROOT))
    c.is_whole("replacing the authority")
    c.kith("renew", "db", "--days", "3", *NEW)
    c.clock.set(63.1)
    check("the renewer serves the heir",
          [h["name"] for h in c.web.ask("renew", "--auto", "-a", c.web.renewer)["renewed"]] == ["db"])
    check("and the heir knows its name", c.refuses("authority", "retire", "web", *NEW) == ["db", "off"])

    heir = next(a["key"] for a in c.web.ask("authority", "list")["authorities"] if a["vouches"] and a["by"])
    for host in c.running():
        host.stop(signal.SIGTERM)
    c.options = ("-o", "security.authority=" + heir)
    c.web.start(options=c.options)
    c.is_whole("the heir has become the configured authority")
    c.kith("renew", "--auto", "-a", c.web.renewer)
    c.kith("authority", "retire", "--expel", *ROOT)
    said = c.kith("renew", "--auto", "-a", c.web.renewer, code=78).stderr
    check("after a second retirement, the old renewer asks to be replaced", "new renewer" in said, said)
    c.install_renewer(c.web, *NEW)
    c.kith("renew", "b", *SITE)
    c.kith("renew", "db", "web", *NEW)
    c.kith("revoke", "--ticket", c.ticket, *NEW)
    check("the delegate renews, and the heir revokes the ticket", c.job.process.wait(30) == 78)


def longer_delegations():
    web = found(Clock("all"), "web")
    web.start()

    def names():
        return [a["names"] for a in web.ask("authority", "list")["authorities"]
                if a["id"] == site and not a["retired"]]

    site = web.ask("authority", "vouch", "site", "--name", "b*", "--days", "100", *ROOT)["id"]
    shutil.copy("site.authority", "copy")
    web.kith("authority", "vouch", "site", "--days", "300", *ROOT)
    shutil.copy("copy", "site.authority")
    narrow = ("authority", "vouch", "site", "--name", "b1*")
    check("an outdated file does not hide that a delegation cannot be shortened",
          web.ask(*narrow, "--days", "200", *ROOT)["error"]["code"] == "too_short")
    web.kith("authority", "vouch", "new", "--vouches", "--days", "250", *ROOT)
    web.kith("renew", "web", *NEW)
    web.kith("authority", "retire", "--heir", "new.authority", *ROOT)
    check("nor does a file from before the heir",
          web.ask(*narrow, "--days", "200", *NEW)["error"]["code"] == "too_short")
    web.kith(*narrow, *NEW)
    check("an heir narrows a delegation that outlasts its own", names() == ["b1*"], names())


def absent_during_an_expulsion():
    clock = Clock("all")
    web, revoked, outside = (Host(name, clock) for name in ("web", "b1", "c1"))
    web.kith("init", "prod", "--name", "web", "--state", "web", "--seed", web.listen)
    web.start()
    web.kith("authority", "vouch", "site", "--name", "b*", "--name", "c*", *ROOT)
    for host in revoked, outside:
        host.install(web.kith("admit", host.name, *SITE).stdout)
    revoked.start()
    outside.start()
    web.kith("authority", "vouch", "new", "--vouches", *ROOT)
    web.kith("renew", "web", *NEW)
    until(lambda: web.sees(revoked) and web.sees(outside))
    web.kith("authority", "retire", "--heir", "new.authority", *ROOT)
    for host in revoked, outside:
        until(lambda: any(a["retired"] for a in host.ask("authority", "list")["authorities"]))
        host.stop(signal.SIGTERM)
    web.kith("revoke", "b1", *NEW, code=6)  # stored, but c1 could be back behind a cut
    # If the last digest of a peer differed, web waits a minute for the heir's delegations.
    until(lambda: "member.revoked" in web.log.read_text(), within_s=90)
    revoked.launch()
    check("a delegate's host learns that the heir has revoked it", revoked.process.wait(30) == 78)
    web.kith("authority", "vouch", "site", "--name", "b*", "--expel", *NEW)
    outside.launch()
    check("or that it is outside the heir's scope", outside.process.wait(30) == 78)


def outside_a_narrower_scope():
    clock = Clock("all")
    web, running, off = (Host(name, clock) for name in ("web", "b1", "b2"))
    web.kith("init", "prod", "--name", "web", "--state", "web", "--seed", web.listen)
    web.start()
    vouch = ("authority", "vouch", "site", *ROOT)
    web.kith(*vouch, "--name", "b*")
    for host in running, off:
        host.install(web.kith("admit", host.name, *SITE).stdout)
        host.start()
    until(lambda: web.sees(running) and web.sees(off))
    off_id = web.member("b2")["id"]
    off.stop(signal.SIGTERM)
    said = web.kith(*vouch, "--name", "c*", "--expel").stderr
    check("a narrowing says how to make it permanent", off_id in said and "kith revoke ID" in said, said)
    check("a host outside the scope stops", running.process.wait(30) == 78)
    web.kith("revoke", off_id, *ROOT)
    said = web.kith(*vouch, "--name", "b*").stderr
    check("a widening warns of expelled hosts", "can return, unless it is revoked" in said, said)
    off.launch()
    check("and lets no revoked one return", off.process.wait(30) == 78)


def keys_below_a_narrower_scope():
    web = found(Clock("all"), "web")
    web.start()
    pool = ("authority", "pool", "app", "--name", "app*", *ROOT)
    web.kith(*pool, "--service", "db*")
    ticket = web.ask("ticket", "-a", "app.pool")["ticket"]
    check("an extension keeps a pool's ticket", ticket not in web.kith(*pool).stderr)
    said = web.kith(*pool, "--service", "db").stderr
    check("a narrower scope names it", f"the ticket {ticket} in --service" in said, said)
    web.kith("authority", "vouch", "site", "--vouches", *ROOT)
    made = web.ask("authority", "renewer", "web", *SITE)
    web.kith("renew", "--install", "-", "-a", web.renewer, stdin=made["renewer_file"])
    said = web.kith("authority", "vouch", "site", *ROOT).stderr
    check("as the loss of --vouches names a renewer", f"{made['id']} in --vouches" in said, said)


def long_chain():
    web = found(Clock("all"), "web")
    said = [web.kith("authority", "vouch", name, "--vouches", "-a", parent + ".authority").stderr
            for parent, name in zip(("prod", "a", "b", "c"), "abcd")]
    check("two heirs need no warning", "in its chain" not in said[0] + said[1], said)
    check("the third is no use for pools", "its pools can create no ticket" in said[2], said[2])
    check("and the fourth cannot delegate", "can create no renewer" in said[3], said[3])
    said = web.kith("ticket", "-a", "d.authority", code=6).stderr
    check("the refusal names a cure without the retired keys", "REPLACING AN AUTHORITY" in said, said)


def left_behind():
    clock = Clock("all")
    web = found(clock, "web")
    web.start()
    web.kith("authority", "vouch", "new", "--vouches", *ROOT)
    check("a host with a valid signer has no such problem", "signer_retired" not in web.problems())
    web.kith("authority", "retire", "--heir", "new.authority", "--expel", *ROOT)
    check("while it waits for an heir, an expelled host is not healthy", "signer_retired" in web.problems())


def second_retirement():
    clock = Clock("all")
    web, app, bare = (Host(name, clock) for name in ("web", "app", "bare"))
    web.kith("init", "prod", "--name", "web", "--state", "web", "--seed", web.listen)
    web.start()
    web.kith("authority", "vouch", "new", "--vouches", *ROOT)
    web.kith("renew", "web", *NEW)
    web.kith("authority", "retire", "--heir", "new.authority", *ROOT)
    heir = next(a["key"] for a in web.ask("authority", "list")["authorities"] if a["by"])
    web.stop(signal.SIGTERM)
    web.start(options=("-o", "security.authority=" + heir))
    for host in app, bare:
        host.install(web.kith("admit", host.name, *NEW).stdout)
    if not (app.embed(AUTHORITY=heir) and bare.embed()):
        return
    until(lambda: web.sees(app) and web.sees(bare))
    web.kith("authority", "retire", "--expel", *ROOT)
    check("a second retirement stops an embedded member", until(lambda: bare.process.poll() is not None))
    web.kith("event", "afterwards")
    check("unless it trusts the heir", until(lambda: "event afterwards" in app.log.read_text()))
    bare.embed(AUTHORITY=heir)
    web.kith("event", "later")
    check("and that key brings the other back", until(lambda: "event later" in bare.log.read_text()))


def expiry_and_loss():
    c = Cluster()
    for host in c.running():
        host.stop()
    c.clock.set(200)
    for host in c.db, c.off:
        host.install(c.kith("renew", host.name, "--file", *ROOT).stdout)
    c.web.start()
    c.is_whole("an expiry")

    for host in c.running():
        host.stop()
    for name in "prod.authority", "prod.issued", "web/cluster.join":
        os.rename(name, name + ".old")
    c.kith("init", "prod", "--name", "web", "--state", "web", "--seed", "127.0.0.1:1")
    for host in c.hosts[1:]:
        key = c.kith("init", "--identity", "--state", host.name).stdout.strip()
        host.install(c.kith("admit", host.name, "--key", key, *ROOT).stdout)
    c.web.start()
    c.is_whole("losing the authority")
    check("the former renewer fails", c.kith("renew", "--auto", "-a", c.web.renewer, code=6))


def silent_ends():
    c = Cluster()
    note = c.web.problems()["renewer_missing"]
    check("a delegate's host without a renewer is named at once",
          note["note"] and note["message"].endswith("renew b"), note)
    c.kith("authority", "vouch", "far", "--name", "far", "--vouches", *ROOT)
    far, earlier = Host("far", c.clock), Host("admin", Clock("earlier"))
    far.install(earlier.kith("admit", "far", "--days", "70", "-a", "far.authority").stdout)
    c.start(far)
    check("in its last quarter it is a problem", not c.web.problems()["renewal_overdue"]["note"])
    said = c.kith("renew", "--auto", "-a", c.web.renewer).stderr
    check("the other authority's renewer names it", "far is due" in said, said)
    c.install_renewer(far, "--days", "20", "-a", "far.authority")
    check("a renewer whose delegation ends soon cuts the certificate short", round(days_left(far)) == 20)
    # The next renewer starts from the certificate that its own kithd lists.
    until(lambda: c.web.member("far")["certificate"] == far.member("far")["certificate"])
    c.install_renewer(c.web, "-a", "far.authority")
    check("the next one restores the lifetime", round(days_left(far)) == round(20 + 70 * 2 / 3))
    check("and nothing is overdue", until(lambda: "renewal_overdue" not in c.web.problems()))


def days_left(host):
    return host.ask("status")["self"]["certificate_left_s"] / 86400


def vanished_hosts_of_a_ticket():
    """They do not make the lasting hosts isolated, but may run behind a cut."""
    clock = Clock("all")
    first = found(clock, "first")
    first.start()
    second = Host("second", clock)
    second.install(first.kith("admit", "second").stdout)
    second.start(first)
    ticket = first.kith("ticket").stdout
    jobs = [Host(f"job-{i}", clock) for i in range(4)]
    for job in jobs:
        job.install(ticket, "-n", job.name)
        job.start(first)
    until(lambda: all(first.sees(host) for host in (second, *jobs)))
    stolen = first.member("job-0")["id"]
    for job in jobs:
        job.stop()
    until(lambda: all(first.sees(job, "failed") for job in jobs))
    until(lambda: first.ask("status")["sync"]["may_be_cut_off"])
    check("a lasting host is not isolated", not first.ask("members")["isolated"])
    for command in ("revoke", "job-0"), ("key", "rotate"):
        done = first.kith("-q", *command, code=None)
        check(f"{' '.join(command)} succeeds, and warns of the failed hosts",
              done.returncode == 0 and "many hosts of tickets have failed" in done.stderr, done.stderr)
    jobs[1].start(first)
    keys = first.ask("authority", "list")["cluster_keys"]
    check("a host that returns gets the revocation and the new key",
          until(lambda: first.sees(jobs[1]) and jobs[1].ask("why", stolen).get("verdict") == "revoked"
                and jobs[1].ask("authority", "list")["cluster_keys"] == keys))
    for host in second, jobs[1]:
        host.stop()
    until(lambda: first.ask("members")["isolated"])
    for command in ("revoke", "job-2"), ("key", "rotate"):
        said = first.kith(*command, code=6).stderr
        check(f"without the other lasting host, {' '.join(command)} refuses",
              "may be cut off" in said and "kith members" in said, said)


run(changing_hosts, keys, stolen_renewer, delegate_and_ticket, outdated_files, replacing_the_authority,
    longer_delegations, long_chain, left_behind, second_retirement, isolated_member,
    absent_during_an_expulsion, outside_a_narrower_scope, keys_below_a_narrower_scope, expiry_and_loss,
    silent_ends, vanished_hosts_of_a_ticket)
