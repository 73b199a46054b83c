#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""No command that signs again widens a scope silently, or adopts what a stolen renewer has added."""

import base64
import json
import os
import re
import shutil
from pathlib import Path

import harness  # noqa: F401
from shifted import Clock, Host, check, found, run, until

ROOT = ("-a", "prod.authority")
HEIR = ("-a", "new.authority")
STOLEN = ("-a", "bare")
OFFLINE = ("-s", "none.sock")
LIMITS = ("--zone", "z", "--service", "app", "--no-events", "--no-queries")
LIFTED = ["zone", "services", "events", "queries"]
REFUSED = 6


class Cluster:
    def __init__(self):
        self.clock = Clock("all")
        self.first = found(self.clock, "a")
        self.kith, self.ask, self.member = self.first.kith, self.first.ask, self.first.member
        self.first.start()

    def advance(self, days=0.001):
        self.clock.set(self.clock.days + days)

    def join(self, name, file, *words):
        host = Host(name, self.clock)
        host.install(file, *words)
        host.start(self.first)
        until(lambda: self.first.sees(host))
        return host

    def admit(self, name, *words):
        return self.join(name, self.kith("admit", name, *words).stdout)

    def key(self, name):
        return self.kith("init", "--identity", "--state", name).stdout.strip()

    def renewer(self, name, *words):
        made = self.ask("authority", "renewer", name, *words)
        self.kith("renew", "--install", "-", "-a", name, stdin=made["renewer_file"])
        return made["id"]

    def succeeds_if_ready(self, *words):
        answer = self.ask(*words)
        assert answer["ok"] or answer["error"]["code"] == "not_ready", answer
        return answer["ok"]

    def steal_renewer(self):
        """Only kith limits a renewer's file to dates, so STOLEN has the key without its delegation."""
        self.renewer("stolen", *ROOT)
        text = Path("stolen").read_text()
        self.delegation = re.search(r"vouching = .*\n(\s.*\n)*", text)[0]
        cluster_key = re.search(r"cluster-key = .*\n", Path("prod.authority").read_text())[0]
        Path("bare").touch(0o600)
        Path("bare").write_text(text.replace(self.delegation, cluster_key))

    def forge(self, name, *words):
        return self.kith("admit", name, *words, *STOLEN).stdout + self.delegation

    def scope(self, key_id):
        listed = next(a for a in self.ask("authority", "list")["authorities"] if a["id"] == key_id)
        return {k: v for k, v in listed.items() if k not in ("id", "key", "until", "vouching", "members")}

    def widens(self, claim, expected, *words, stdin=""):
        done = self.kith("--json", "--quiet", *words, stdin=stdin)
        answer = json.loads(done.stdout)
        named = (answer.get("renewed") or [answer])[0].get("widened")
        check(claim, named == expected and ("widens" in done.stderr) == bool(expected),
              f"{named}\n{done.stderr}")
        return answer

    def refuses(self, claim, expected, *words):
        done = self.kith("renew", *words, code=None)
        named = sorted(re.findall(r"(\w+) \(\w{32}\) is not renewed", done.stdout + done.stderr))
        check(claim, named == expected and done.returncode == (REFUSED if expected else 0), done.stderr)
        return done.stderr


def pool():
    c = Cluster()
    repeat = ("authority", "pool", "app", "--name", "n*")
    pool_id = c.ask(*repeat, *LIMITS, "--max", "5", "--certificate-days", "30", "--days", "90")["id"]
    before = c.scope(pool_id)
    said = c.kith(*repeat).stderr
    check("an extended pool keeps its limits", c.scope(pool_id) == before and "keeps" in said, said)
    host = c.join("n2", c.kith("ticket", "-a", "app.pool").stdout, "-n", "n2")
    host.kith("register", "app:80")
    for words in ("event", "deploy"), ("register", "db:5432"):
        check(f"its next host is refused: {words[0]}", host.kith(*words, code=None).returncode != 0)
    c.widens("an option widens only its own limit", ["max"], *repeat, "--max", "6")
    c.widens("--reset-scope names all that it lifts", ["zone", "services", "certificate_days", "max"],
             *repeat, "--reset-scope")


def senders():
    """Events and queries start handlers on other hosts, so tickets and pools need a flag for them."""
    c = Cluster()
    pool = ("authority", "pool", "app", "--name", "n*", *ROOT)

    def rights(*words):
        answer = c.ask(*words)
        record = next(a["vouching"] for a in c.ask("authority", "list")["authorities"]
                      if a["id"] == (answer.get("ticket") or answer["id"]))
        bits = bytes.fromhex(record)[65]  # see RECORDS in kith-protocol(7)
        return [right for bit, right in ((1, "event"), (2, "query")) if bits & bit]

    for words, expected in ((), []), (("--events",), ["event"]), (("--queries", "--no-events"), ["query"]):
        check(f"a ticket with {words} may send {expected}", rights("ticket", *words) == expected)
    check("a new pool sends nothing", rights(*pool) == [] == rights("ticket", "-a", "app.pool"))
    for name, signer in ("job", ROOT), ("n1", ("-a", "app.pool")):
        host = c.join(name, c.kith("ticket", *signer).stdout, "-n", name)
        for words, flag in ((("event", "deploy"), "--events"), (("query", "load"), "--queries"),
                            (("status", "--all"), "--queries")):
            done = host.kith(*words, code=None)
            check(f"{name}: {words[0]} is refused, and names {flag}",
                  done.returncode == REFUSED and f"without {flag}" in done.stderr, done.stderr)
    said = c.kith("ticket", "--events", "-a", "app.pool", code=78).stderr
    check("a ticket cannot exceed its pool", "--events exceeds" in said, said)
    c.kith("ticket", "--events", "--no-events", code=2)
    said = c.kith(*pool).stderr
    check("a repeat grants nothing", "keeps its" not in said and rights(*pool, "--reset-scope") == [], said)
    c.widens("a flag widens a pool", ["events", "queries"], *pool, "--events", "--queries")
    for words in pool, (*pool, "--reset-scope"), ("ticket", "-a", "app.pool"):
        check(f"an existing pool keeps its rights in {words[-1]}", rights(*words) == ["event", "query"])
    host = c.join("n2", c.kith("ticket", "-a", "app.pool").stdout, "-n", "n2")
    c.kith("renew", "--auto", "-a", "app.pool")
    check("and so do its hosts after a renewal", host.ask("event", "deploy")["ok"])
    check("a ticket can still have less", rights("ticket", "--no-events", "-a", "app.pool") == ["query"])
    check("a delegate keeps both", rights("authority", "vouch", "site") == ["event", "query"])


def delegate():
    c = Cluster()
    vouch = ("authority", "vouch", "site", *ROOT)
    site = c.ask(*vouch)["id"]
    wide = Path("site.authority").read_text()
    c.widens("narrowing needs no warning", [], *vouch, "--name", "s*", *LIMITS)
    before = c.scope(site)
    for source in "file", "log", "kithd":
        c.advance()
        if source != "file":
            Path("site.authority").write_text(wide)
        if source != "log":
            os.remove("prod.issued")
        c.kith(*(() if source == "kithd" else OFFLINE), *vouch)
        c.kith(*vouch)
        check(f"a delegate keeps the limits that only the {source} has", c.scope(site) == before)
    for turn in "a grant is named", "omitting the grant withdrew it":
        c.widens(turn, ["external", "vouches"], *vouch, "--vouches", "--external")
        c.kith(*vouch, "--no-services")
        c.widens("--no-services stays", [], *vouch)
        c.widens("until a service is given", ["services"], *vouch, "--service", "db")


def unfinished_widening():
    """A command that cannot write the file leaves its delegation only in the signing log."""
    c = Cluster()
    for verb, path in ("vouch", Path("site.authority")), ("pool", Path("app.pool")):
        repeat = ("authority", verb, path.stem, *ROOT)
        key_id = c.ask(*repeat, "--name", "n*", *LIMITS)["id"]
        before = c.scope(key_id)

        def fail(*words):
            """The name has room for the suffix of a log, but not for that of a temporary file."""
            real = path.rename("x" * 246)
            path.symlink_to(real)
            c.advance()
            assert "too long" in c.kith(*repeat, *words, code=None).stderr
            real.replace(path)

        fail("--name", "*")
        for place in (OFFLINE, ()) if verb == "vouch" else ((),):
            done = c.kith(*place, *repeat, code=None)
            check(f"{verb}: an extension does not finish it", done.returncode == REFUSED
                  and "name '*'" in done.stderr and c.scope(key_id) == before, done.stderr)
        c.widens("an option keeps the limit", [], *repeat, "--name", "n*")
        c.widens("and then extensions work again", [], *repeat)
        lift = ("--reset-scope", *(("--events", "--queries") if verb == "pool" else ()))
        fail(*lift)
        c.widens("a repeat names the widening", ["name", *LIFTED], *repeat, *lift)


def renewer():
    c = Cluster()
    before = c.scope(c.renewer("r", "--name", "n*", *LIMITS))
    c.kith("authority", "retire", "r")
    check("a renewer keeps the limits of its retired namesake", c.scope(c.renewer("r", *OFFLINE)) == before)
    c.widens("installing a wider renewer names the difference", ["name", *LIFTED],
             "renew", "--install", "-", "-a", "r", stdin=c.kith("authority", "renewer").stdout)
    c.widens("so does creating one", ["name", *LIFTED], "authority", "renewer", "r", "--reset-scope")


def uninstalled_renewer():
    """The pipe to the host breaks, so the wider renewer exists only in the signing log."""
    c = Cluster()
    before = c.scope(c.renewer("r", "--name", "n*", *LIMITS))
    for turn in "a widening is named", "and so is its repeat":
        c.widens(turn, ["name", *LIFTED], "authority", "renewer", "r", "--reset-scope")
    check("the next renewer keeps the limits in effect", c.scope(c.renewer("r")) == before)
    wide = c.scope(c.renewer("r", "--reset-scope"))
    check("an installed widening stays", c.scope(c.renewer("r")) == wide != before)


def outdated_ticket_file():
    """The job that makes tickets still has the pool's file from before a narrowing."""
    c = Cluster()
    c.kith("authority", "pool", "app", "--name", "n*")
    shutil.copy("app.pool", "old")
    c.advance()
    c.kith("authority", "pool", "app", "--name", "n-a*", "--zone", "z")
    done = c.kith("-q", "ticket", "-a", "old")
    check("a ticket takes the current names and zone", "name 'n-a*', zone 'z'" in done.stderr, done.stderr)
    host = Host("image", c.clock)
    host.install(done.stdout)
    host.start(c.first)
    until(lambda: any(m["name"].startswith("n-a") for m in c.ask("members")["members"]))
    for words in ("--name", "n-b*"), ("--zone", "y"):
        done = c.kith("ticket", *words, "-a", "old", code=None)
        check(f"{words[0]} outside that scope is refused",
              done.returncode == REFUSED and not done.stdout and "narrowed" in done.stderr, done.stderr)
    said = c.kith("-q", "ticket", "--name", "n-a1*", "--zone", "z", "-a", "old").stderr
    check("a ticket within it needs no warning", said == "", said)
    check("nor is one refused that only overlaps it", c.kith("ticket", "--name", "n*1", "-a", "old"))


def two_parents():
    c = Cluster()
    c.kith("authority", "vouch", "site", "--days", "30", *ROOT)
    c.kith("authority", "vouch", "new", "--vouches", "--external", "--certificate-days", "100", *ROOT)
    c.kith("authority", "vouch", "site", "--days", "300", *HEIR)
    left_s = c.admit("s", "-a", "site.authority").ask("status")["self"]["certificate_left_s"]
    check("a delegate signs for as long as any parent allows", 99 < left_s / 86400 <= 100, left_s)


def ticket_paths():
    c = Cluster()

    def limits(path):
        return re.findall(r"limits: (.*)", c.kith("-q", "ticket", "-a", path).stderr)

    def vouch(name, signer, *words):
        c.advance()
        c.kith("authority", "vouch", name, "--vouches", *words, "-a", signer + ".authority")

    vouch("site", "prod", "--name", "s*", "--name", "db-*")
    shutil.copy("site.authority", "old")
    vouch("two", "site")
    vouch("site", "prod", "--name", "s1*", "--name", "c*")
    check("a ticket keeps the names that both scopes allow", limits("old") == ["name 's1*'"])
    vouch("new", "prod")
    shutil.copy("site.authority", "current")
    vouch("site", "new", "--name", "s2*", "--zone", "y")
    check("of one parent", limits("old") in (["name 's1*'"], ["name 's2*', zone 'y'"]), limits("old"))
    check("and all, if one parent allows them", limits("current") == limits("site.authority") == [])
    c.kith("authority", "retire", c.ask("authority", "vouch", "new", "--vouches", *ROOT)["id"], *ROOT)
    c.kith("authority", "retire", "--heir", "two.authority", "--expel", "-a", "current")
    check("a retired parent's scope binds its heir", limits("two.authority") == ["name 's1*'"])


def shorter_heir():
    """The files of inherited keys do not show the heir's limits on time."""
    for limit, days in (("--days", "368"), 368), (("--certificate-days", "100"), 100):
        os.mkdir(limit[1])
        os.chdir(limit[1])
        shutil.copy("../shifted_clock.so", ".")
        Path("none.conf").touch()
        c = Cluster()
        c.kith("authority", "pool", "app", "--name", "n*")
        site = c.ask("authority", "vouch", "site", "--name", "s*")["id"]
        renewer_id = c.renewer("r", *ROOT)
        c.kith("authority", "vouch", "new", "--vouches", "--external", *limit, *ROOT)
        c.kith("renew", "a", "--days", "9", *HEIR)
        tickets = [c.ask("ticket", "--ttl", ttl, *ROOT)["ticket"] for ttl in ("400d", "7d")]
        said = c.kith("authority", "retire", "--heir", "new.authority", *ROOT).stderr
        check("the retirement names a ticket whose new hosts would outlast the limit",
              re.findall(r"new hosts of ticket (\w+)", said) == tickets[:1], said)
        check("and such a delegate", re.findall(r"new hosts of delegate (\w+)", said) == [site], said)
        c.join("n1", c.kith("ticket", "-a", "app.pool").stdout, "-n", "n1")
        admitted = c.admit("s1", "-a", "site.authority")
        c.kith("renew", "--auto", "-a", "app.pool")
        c.kith("renew", "s1", "-a", "site.authority")
        left = [admitted.ask("status")["self"]["certificate_left_s"] / 86400,
                Host("n1", c.clock).ask("status")["self"]["certificate_left_s"] / 86400]
        check(f"{limit[0]}: a pool and a delegate sign up to the heir's limit",
              all(days - 3 < each <= days for each in left), left)
        c.first.mock_ssh()
        c.kith("admit", "s2", "--ssh", "mock", "-a", "site.authority")
        ends = [line.split("\t")[5][:10] for line in Path("site.issued").read_text().splitlines()[-2:]]
        check("also for a new host over ssh", ends[0] == ends[1], ends)
        c.advance(7)
        # The step expires the peers' records, so kithd is not ready until they have signed new ones.
        until(lambda: c.succeeds_if_ready("renew", "--auto", "-a", "r"))
        check("and a renewer works too", until(lambda: c.member("a").get("issuer") == renewer_id))
        os.chdir("..")


def ticket_too_deep():
    c = Cluster()
    c.kith("authority", "pool", "app", "--name", "n*")
    for old, new, code in ("prod", "one", 0), ("one", "two", 0), ("two", "three", REFUSED):
        c.kith("authority", "vouch", new, "--vouches", "--external", "-a", old + ".authority")
        c.kith("renew", "a", "-a", new + ".authority")
        c.kith("authority", "retire", "--heir", new + ".authority", "-a", old + ".authority")
        done = c.kith("ticket", "-a", "app.pool", code=None)
        check(f"under heir {new}, a ticket from the pool's first file exits with {code}",
              done.returncode == code and bool(done.stdout) == (code == 0), done.stderr)


def abandoned_reissue():
    """The host did not take the second certificate, and is to keep its zone and rights after all."""
    c = Cluster()
    c.first.mock_ssh()
    admit = ("admit", "b", "--ssh", "mock")
    for change in ("--zone", "y"), ("--no-events",), ("--service", "db"):
        c.kith(*admit, "--reissue")
        text = re.search(r"certificate = (.*\n(\s.*\n)*)", Path("install.sent").read_text("latin-1"))[1]
        c.first.mock_ssh(describe={"certificate": list(base64.b64decode(text))})
        check("a repeat signs nothing", not c.ask(*admit, "--reissue")["changed"])
        c.advance()
        c.kith(*admit, "--reissue", *change)
        check("nor does a repeat without --reissue", not c.ask(*admit)["changed"])
        check(f"--reset-scope supersedes the unused {change[0]}",
              c.ask(*admit, "--reissue", "--reset-scope")["changed"])


def hosts():
    c = Cluster()
    c.admit("b", *LIMITS)
    c.widens("a renewal keeps a host's limits", [], "renew", "b")
    c.widens("and names a new service", ["services"], "renew", "b", "--service", "db")
    c.widens("also in a file", ["external"], "renew", "b", "--external", "--file")
    c.widens("admitting a key again names its gains", ["name", *LIFTED], "admit", "d", "--key", c.key("b"),
             "--reset-scope")
    for turn in "a new host gains nothing", "nor does a repeat with the same options":
        c.widens(turn, [], "admit", "e", *LIMITS)
    c.widens("a reinstalled host is compared by its name", LIFTED, "admit", "e", "--reset-scope")
    check("another zone is a change", "this changes e" in c.kith("admit", "e", "--zone", "far").stderr)
    c.kith("admit", "f", "--key", c.key("f"), *LIMITS)
    c.kith("admit", "f", "--key", c.key("f"), "--reset-scope")
    c.widens("a file from the log names its last widening, which may have failed", LIFTED,
             "renew", "f", "--file")
    c.widens("also in a repeat", LIFTED, "renew", "f", "--file")


def repeated_admission():
    c = Cluster()
    limited = ["z", "app", "04"]

    def signs(*words, log="prod.issued"):
        """Returns the zone, the services and the bits of the rights in the new certificate."""
        c.advance()
        c.kith("admit", *words)
        entry = Path(log).read_text().splitlines()[-1].split("\t")
        return [entry[6], entry[7], entry[9]]

    key = ("--key", c.key("k"))
    check("the options limit a host", signs("b", *LIMITS) == limited == signs("k", *key, *LIMITS))
    check("a reinstalled host keeps its limits", signs("b", *OFFLINE) == limited)
    check("and the command says so", "b keeps its limits: zone 'z'" in c.kith("admit", "b").stderr)
    check("so does a key under another name", signs("renamed", *key) == limited)
    c.kith("revoke", "renamed")
    check("and the successor of a revoked host", signs("renamed") == limited)
    check("an option replaces only its own limit", signs("b", "--service", "db") == ["z", "db", "04"])
    check("--no-services stays", signs("b", "--no-services") == signs("b", "--external") == ["z", "", "00"])
    check("--reset-scope lifts all, for good", signs("b", "--reset-scope") == signs("b") == ["", "*", "07"])

    c.admit("live", *LIMITS)
    c.join("next", c.kith("ticket", "--no-services").stdout, "-n", "next")
    check("a ticket's host cannot limit a namesake", signs("next") == ["", "*", "07"])
    c.kith("authority", "vouch", "site")
    check("another signer keeps the rights that kithd lists",
          signs("live", "-a", "site.authority", log="site.issued") == ["", "app", "04"])

    ssh = ("far", "--ssh", "mock", *ROOT)
    c.first.mock_ssh()
    check("a host over ssh keeps its limits", signs(*ssh, *LIMITS) == signs(*ssh) == limited)
    text = re.search(r"certificate = (.*\n(\s.*\n)*)", Path("install.sent").read_text("latin-1"))[1]
    c.first.mock_ssh(describe={"certificate": list(base64.b64decode(text))})
    for words in ssh, (*ssh, "--reissue"):
        check(f"a repeat with {words[-1]} changes nothing", not c.ask("admit", *words)["changed"])
    c.kith("admit", *ssh, "--reset-scope", code=REFUSED)
    check("a new zone keeps the rest", signs(*ssh, "--reissue", "--zone", "y") == ["y", "app", "04"])
    signs(*ssh, "--reissue", "--reset-scope")
    check("an undelivered widening does not count", signs(*ssh, "--reissue")[1:] == limited[1:])
    os.remove("prod.issued")
    check("a host cannot choose its zone", signs(*ssh, "--reissue") == ["", "app", "04"])


def over_ssh():
    c = Cluster()
    former = c.ask("authority", "renewer", "--name", "n*", *LIMITS)
    c.kith("renew", "--install", "-", "-a", "r", stdin=former["renewer_file"])
    before = c.scope(former["id"])
    c.kith("authority", "retire", former["id"])
    c.first.mock_ssh(renewer={"id": list(bytes.fromhex(former["id"]))})
    admit = ("admit", "b", "--ssh", "mock")
    c.kith(*admit, *LIMITS)
    c.widens("an admission that is resumed without its options gains nothing", [], *admit)
    c.widens("unless it has --reset-scope, which names the gains", LIFTED, *admit, "--reset-scope")
    c.kith(*admit, "--renewer")
    done = c.kith("renew", "--json", "--install", "-", "-a", "r", stdin=Path("renewer.sent").read_text())
    check("--renewer keeps the limits of the host's former renewer",
          c.scope(json.loads(done.stdout)["authority"]) == before)
    for days, is_replaced in (("500", False), ("300", True)):
        installed = c.renewer("for" + days, "--days", days)
        c.first.mock_ssh(renewer={"id": list(bytes.fromhex(installed))})
        said = c.kith(*admit, "--renewer").stderr
        check(f"--renewer {'replaces' if is_replaced else 'keeps'} a renewer with {days} days left",
              ("renewer installed" in said) == is_replaced, said)


def stolen_renewer():
    """Follows A STOLEN RENEWER in kith-recovery(7)."""
    c = Cluster()
    honest = [c.admit(name, *LIMITS, "--days", "3") for name in ("extended", "widened", "moved")]
    other = c.renewer("other")
    c.steal_renewer()
    c.advance()
    added, hidden = (c.join(name, c.forge(name, "--days", "3")) for name in ("added", "hidden"))
    c.kith("renew", "widened", "--service", "db", "--external", *STOLEN)
    honest.pop().stop()
    moved = Host("moved", c.clock)
    moved.install(c.forge("boss", "--key", c.key("moved")))
    moved.start(c.first)
    until(lambda: c.member("boss").get("state") == "alive")
    c.advance(2.1)
    c.kith("renew", "--auto", "-a", "other")
    assert all(c.member(name)["issuer"] == other for name in ("extended", "added", "hidden"))
    hidden.kith("leave")
    hidden.process.wait(30)
    until(lambda: c.first.sees(hidden, "left"))
    c.kith("forget", "hidden", "--everywhere")

    said = c.refuses("--all names the thief's hosts and rights", ["added", "boss", "widened"], "--all")
    check("with the differences", "services 'app db', external" in said and "name 'boss'" in said, said)
    for words in ("added",), ("widened", "--json"), ("widened", "--file"), ("added", "--from-log"):
        c.refuses(f"so does renew {' '.join(words)}", [words[0]], *words)
    signed = re.findall(r"\trenewed\t(\w+)", Path("prod.issued").read_text())
    check("only the honest certificates are signed", sorted(signed) == ["a", "extended"], signed)

    c.kith("revoke", c.member("added")["id"])
    for name in "widened", "boss":
        c.kith("renew", c.member(name)["id"], "--from-log")
    c.refuses("the cures leave nothing to name", [], "--all")
    check("retiring names the other renewer", other in c.kith("authority", "retire", "stolen").stderr)
    c.kith("authority", "retire", "other")
    for host in *honest, moved:
        member = c.member(host.name)
        check(f"{host.name} is a member with its own rights",
              (member["state"], member["zone"], member["rights"]) == ("alive", "z", ["service"])
              and host.kith("register", "db:80", code=None).returncode != 0, member)
    check("the thief's host is expelled", added.process.wait(30) == 78)
    hidden.launch("-o", "cluster.seed=" + c.first.listen)
    check("and so is the one that was away", hidden.process.wait(30) == 78 and not c.first.sees(hidden))


def heir():
    c = Cluster()
    for name in "early", "late", "widened":
        c.admit(name, *LIMITS, "--days", "3")
    c.advance(2.1)
    c.steal_renewer()
    c.join("added", c.forge("added"))
    c.kith("renew", "widened", "--external", *STOLEN)
    shutil.copy("prod.authority", "copy")
    ticket = c.ask("ticket", "-a", "copy")["ticket"]
    c.kith("authority", "vouch", "new", "--vouches", "--external")
    c.refuses("a successor renews a host that a renewer has extended", [], "a", "early", *HEIR)
    c.refuses("but not the thief's", ["added"], "added", *HEIR)
    said = c.kith("authority", "retire", "--heir", "new.authority", *ROOT).stderr
    check("an inherited key that the log lacks is named", re.findall(r"takes over (\w+)", said) == [ticket])
    check("handlers get the heir's id", "issuer=" + c.member("a")["issuer"] in said, said)
    os.remove("prod.authority")
    c.refuses("an heir needs only the old log to tell them apart", ["added", "widened"], "--all", *HEIR)
    check("and renews the honest host", c.member("late")["issuer"] == c.member("a")["issuer"])


def narrowed_by_successor():
    c = Cluster()
    c.kith("authority", "vouch", "new", "--vouches", "--external", *ROOT)
    c.kith("renew", "a", *HEIR)
    sites = {}
    for name, signers in ("site", (ROOT, HEIR)), ("other", (HEIR, ROOT)):
        for signer, pattern in zip(signers, ("s*", "s1*")):
            c.advance()
            done = c.kith("--json", "authority", "vouch", name, "--name", pattern, *signer)
            check(f"{name} as {pattern}: only a narrowing without effect warns",
                  ("still allows" in done.stderr) == (pattern == "s1*"), done.stderr)
            sites[name] = json.loads(done.stdout)["id"]
            if (name, pattern) == ("site", "s*"):
                host = c.admit("s2", "--days", "30", "-a", "site.authority")
    retire = ("authority", "retire", "--heir", "new.authority", *ROOT)
    done = c.kith(*retire, code=None)
    check("the retirement names the host outside the successor's scope",
          done.returncode == REFUSED and "s2" in done.stderr, done.stderr)
    c.kith(*retire, "--expel")
    check("and expels it", host.process.wait(30) == 78)
    listed = c.ask("authority", "list")["authorities"]
    names = [(a["id"], a["names"]) for a in listed if a["id"] in sites.values() and not a["retired"]]
    check("the later scope of each key remains", set(names) == {(i, "s1*") for i in sites.values()}, listed)


def unsent_narrowing():
    c = Cluster()
    c.kith("authority", "vouch", "new", "--vouches", "--external", *ROOT)
    c.kith("renew", "a", *HEIR)
    site = c.ask("authority", "vouch", "site", "--name", "s*", *ROOT)["id"]
    c.advance()
    c.kith(*OFFLINE, "authority", "vouch", "site", "--name", "s1*", *HEIR)
    retire = ("authority", "retire", "--heir", "new.authority", *ROOT)
    done = c.kith(*retire, code=None)
    check("a retirement does not undo a narrowing that only the heir's log has",
          done.returncode == REFUSED and site in done.stderr, done.stderr)
    c.kith("authority", "vouch", "site", *HEIR)
    c.kith(*retire)
    listed = c.ask("authority", "list")["authorities"]
    check("once it is sent, the narrowing holds",
          {a["names"] for a in listed if a["id"] == site and not a["retired"]} == {"s1*"}, listed)


def unused_keys():
    """The cluster learns of a key that was made without a kithd only at its first use."""
    c = Cluster()
    unused = {c.ask(*OFFLINE, "ticket", *ROOT)["ticket"],
              c.ask(*OFFLINE, "authority", "vouch", "site", *ROOT)["id"]}
    ended = c.ask(*OFFLINE, "authority", "vouch", "ended", *ROOT)["id"]
    c.kith("authority", "retire", ended, *ROOT)
    c.kith("authority", "vouch", "new", "--vouches", "--external", *ROOT)
    c.kith("renew", "a", *HEIR)
    for signer, pattern in (HEIR, "w1*"), (ROOT, "w*"):
        c.advance()
        c.kith("authority", "vouch", "wide", "--name", pattern, *signer)
    said = c.kith("authority", "retire", "--heir", "new.authority", *ROOT).stderr
    check("a retirement names what it adds to the heir's own scope", "to: name 'w*'" in said, said)
    listed = c.ask("authority", "list")["authorities"]
    check("and the live keys that only the log has",
          set(re.findall(r"cannot take over (\w+)", said)) == unused, said)
    check("which the heir does not sign", not unused & {a["id"] for a in listed}, listed)


def incomplete_log():
    c = Cluster()
    for place in "second", "third":
        os.mkdir(place)
        shutil.copy("prod.authority", place)
    second, third = ("-a", "second/prod.authority"), ("-a", "third/prod.authority")
    c.admit("b", *LIMITS)
    c.steal_renewer()
    c.kith("renew", "b", *STOLEN)
    shutil.copy("bare.issued", "second")
    said = c.refuses("a copy without the log renews only what its own key signed", ["b"], "--all", *second)
    check("and does not claim a theft", "incomplete" in said, said)
    shutil.copy("prod.issued", "second/first.issued")
    c.advance()
    c.refuses("the other copy's log cures that", [], "--all", "--service", "db", *second)
    c.kith("renew", "b", *STOLEN)
    c.refuses("an outdated log confirms no later right", ["b"], "--all")
    shutil.copy("second/prod.issued", "second.issued")
    c.refuses("the latest entry of all logs counts", [], "--all")
    c.kith("renew", "b", *STOLEN)
    said = c.refuses("--trust-renewer needs no log", [], "--all", "--trust-renewer", "--quiet", *third)
    check("but names the host", "signing for b " in said, said)
    c.kith("renew", "b", "--no-services", *STOLEN)
    said = c.refuses("it is needed only once", [], "--all", *third)
    check("a right that the renewer withdrew is named", "b keeps less" in said, said)
    c.kith("renew", "b", "--trust-renewer", "--from-log", code=2)


def file_elsewhere():
    c = Cluster()
    pool_id = c.ask("authority", "pool", "app", "--name", "app-*", *LIMITS)["id"]
    said = c.kith("-q", "authority", "pool", "db", "--name", "db-*").stderr
    check("a pool for other names needs no warning", said == "", said)
    os.remove("app.pool")
    said = c.kith("-q", "authority", "pool", "app", "--name", "app-*").stderr
    check("a pool without its file is named as new", pool_id in said and "zone 'z'" in said, said)
    renewer_id = c.renewer("rn", "--no-events", *ROOT)
    os.remove("prod.issued")
    said = c.kith("-q", "authority", "renewer", "rn", *ROOT).stderr
    check("and so is a renewer that the log lacks", renewer_id in said and "no events" in said, said)


run(file_elsewhere, pool, delegate, unfinished_widening, renewer, hosts, over_ssh, stolen_renewer, heir,
    narrowed_by_successor, unused_keys, incomplete_log, uninstalled_renewer, outdated_ticket_file,
    ticket_too_deep, abandoned_reissue, unsent_narrowing, ticket_paths, shorter_heir, two_parents,
    senders, repeated_admission)
