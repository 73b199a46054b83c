#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""An authority's command succeeds only for what is stored and in effect, and survives a torn log.

OLD_KITHD runs the scenes against the daemon of the previous release.
"""

import fcntl
import os
import resource
import shutil
import signal
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

from harness import skip
from shifted import Clock, Host, check, found, run, until

ROOT = ("-a", "prod.authority")
LOG = Path("prod.issued")


def cluster():
    clock = Clock("all")
    first = found(clock, "a")
    first.kithd = os.environ.get("OLD_KITHD", first.kithd)
    first.start()
    until(lambda: first.sees(first))
    return clock, first


def join(clock, first, name, *command):
    host = Host(name, clock)
    host.install(first.kith(*command).stdout, *(("-n", name) if command[0] == "ticket" else ()))
    host.start(first)
    until(lambda: first.sees(host))
    return host


def fails(claim, answer, code):
    check(claim, answer.get("error", {}).get("code") == code, answer)


def torn_log():
    first = found(Clock("all"), "a")
    whole = LOG.read_bytes()
    first.kith("admit", "b")
    entry = LOG.read_bytes()[len(whole):]
    for what, text, names in (("one byte", whole + entry[:1], "a"),
                              ("a cut signature", whole + entry[:-2], "a"),
                              ("zeros", whole + bytes(len(entry)), "a"),
                              ("blocks of zeros", whole + bytes(8192), "a"),
                              ("half an entry and zeros", whole + entry[:99] + bytes(99), "a"),
                              ("zeros and half an entry", whole + bytes(99) + entry[99:], "a"),
                              ("a lost newline", whole + entry[:-1] + bytes(1), "ab"),
                              ("half a heading", whole[:20], ""),
                              ("only zeros", bytes(len(whole)), "")):
        LOG.write_bytes(text)
        codes = [first.kith(*words, code=None).returncode for words in (["issued"], ["admit", "c"])]
        listed = "".join(e["name"] for e in first.ask("issued").get("issued", []))
        check(f"the log continues after {what}", codes == [0, 0] and listed == names + "c", (codes, listed))
    for what, text in (("a shortened line", entry[:-2] + b"\n"), ("a changed newline", entry[:-1] + b"*"),
                       ("zeros before another line", bytes(99) + b"\n# checked\n")):
        LOG.write_bytes(whole + text)
        fails(f"{what} is damage", first.ask("admit", "c"), "broken")
        check("and stays", LOG.read_bytes() == whole + text)


def long_log():
    clock, first = cluster()
    first.kith("admit", "gone")
    with LOG.open("a") as log:
        log.writelines(["#" * 1023 + "\n"] * 65 * 1024)
    first.kith("renew", "--all")
    first.kith("revoke", "gone")
    check("a log of 65 MiB is read and extended", len(first.ask("issued")["issued"]) == 4)
    with LOG.open("r+b") as log:
        log.seek(log.read(1000).index(b"\ta\t"))
        log.write(b"\tx")
    check("a member's old entry is verified", "does not match" in first.kith("renew", "--all").stderr)


def unreadable_log():
    clock, first = cluster()
    LOG.unlink()
    LOG.symlink_to(LOG)
    fails("a failed read is no empty log", first.ask("renew", "--all", "--within", "1"), "system")


def concurrent_renewals():
    clock, first = cluster()
    first.kith("renew", "a", "--only-service", "s0")
    names = [f"s{i}" for i in range(7)]
    with ThreadPoolExecutor(len(names)) as pool:
        list(pool.map(lambda name: first.kith("renew", "a", "--service", name), names[1:]))
    services = first.ask("renew", "a")["renewed"][0]["services"]
    check("concurrent renewals keep every right", sorted(services.split()) == names, services)


def overruled_renewal():
    clock, first = cluster()
    host = join(clock, first, "b", "admit", "b", "--service", "web")
    shutil.copy("prod.authority", "copy.authority")
    host.process.send_signal(signal.SIGSTOP)
    with ThreadPoolExecutor(2) as pool:
        answers = []
        for name in "prod", "copy":
            before = first.member("b")["certificate"]
            answers.append(pool.submit(first.ask, "renew", "b", "--only-service", name,
                                       "-a", name + ".authority"))
            until(lambda: first.member("b")["certificate"] != before)
        host.process.send_signal(signal.SIGCONT)
    fails("a change of rights that loses to a copy of the file fails", answers[0].result(), "superseded")


def retired_signer():
    clock, first = cluster()
    host = join(clock, first, "b", "admit", "b")
    first.kith("authority", "vouch", "new", "--vouches", "--external")
    first.kith("renew", "a", "b", "-a", "new.authority")
    ticket = first.ask("ticket", "-a", "new.authority")["ticket"]
    for _ in range(2):
        first.kith("authority", "retire", "--heir", "new.authority", *ROOT)
    before = LOG.read_text()
    for words in (("revoke", "b"), ("revoke", "ab" * 16), ("revoke", "--ticket", ticket),
                  ("authority", "retire", ticket)):
        fails(f"a retired authority cannot {' '.join(words)[:16]}", first.ask(*words, *ROOT), "retired")
    check("and logs nothing", LOG.read_text() == before)
    first.kith("revoke", "ab" * 16, "-a", "new.authority")
    first.kith("revoke", "b", "-a", "new.authority")
    check("its heir expels the host", host.process.wait(30) == 78)


def other_signers():
    clock, first = cluster()
    for parent in "east", "west":
        first.kith("authority", "vouch", parent, "--vouches", *ROOT)
        shared = first.ask("authority", "vouch", "shared", "-a", parent + ".authority")["id"]
    host = join(clock, first, "b", "admit", "b", "-a", "shared.authority")
    east = ("-a", "east.authority")
    fails("a second path keeps a host",
          first.ask("revoke", "b", "--timeout", "2s", *east), "not_revoked")
    fails("and an authority", first.ask("authority", "retire", shared, *east), "not_revoked")
    fails("a delegate cannot confirm an unknown id", first.ask("revoke", "ab" * 16, *east), "unconfirmed")
    first.kith("authority", "retire", shared, "--expel", *ROOT)
    check("the root ends both paths", host.process.wait(30) == 78)


def full_disk():
    clock, first = cluster()
    first.kith("admit", "b")
    first.kith("authority", "renewer", "r")
    commands = [("revoke", "b"), ("authority", "retire", "r"), ("authority", "vouch", "site")]
    limits = resource.prlimit(first.process.pid, resource.RLIMIT_FSIZE)
    resource.prlimit(first.process.pid, resource.RLIMIT_FSIZE, (0, limits[1]))
    for words in commands:
        fails(f"{' '.join(words)} fails if kithd cannot store it", first.ask(*words, *ROOT), "not_stored")
    first.stop()
    first.start()
    for words in commands:
        check("a repeat finishes it", first.kith(*words, *ROOT))


def forgotten_pool_host():
    clock, first = cluster()
    first.kith("authority", "pool", "app")
    host = join(clock, first, "b", "ticket", "-a", "app.pool")
    mid = first.member("b")["id"]
    os.mkdir("elsewhere")
    first.kith("renew", "--install", "app.pool", "-a", "elsewhere")
    host.kith("leave")
    host.process.wait(30)
    until(lambda: first.sees(host, "left"))
    first.kith("forget", "b")
    before = LOG.read_text()
    said = first.kith("revoke", "b", code=1).stderr
    check("the history only suggests the id",
          f"kith revoke {mid}" in said and LOG.read_text() == before, said)
    shutil.copy(next(Path("elsewhere").glob("*.issued")), ".")
    for _ in range(2):
        check("the pool's log proves it", first.ask("revoke", "b").get("id") == mid)
    host.launch("-o", "cluster.seed=" + first.listen)
    check("the host cannot return", host.process.wait(30) == 78)


def wrong_id():
    clock, first = cluster()
    join(clock, first, "b", "admit", "b")
    first.kith("admit", "c")
    absent = LOG.read_text().splitlines()[-1].split("\t")[4]
    listed = first.member("b")["id"]
    joined = first.member(join(clock, first, "d", "ticket").name)["id"]
    for kind, host_id in ("a listed", listed), ("an absent", absent), ("a ticket's", joined):
        fails(f"--ticket refuses the id of {kind} host", first.ask("revoke", "--ticket", host_id), "usage")
    check("and revokes nothing", "revoked" not in LOG.read_text())
    for kind, host_id in ("a mistyped", listed[::-1]), ("a listed", listed), ("a logged", absent):
        said = first.kith("-q", "revoke", host_id).stderr
        check(f"only an unknown id gets a warning: {kind} one",
              ("check the id" in said) == (host_id == listed[::-1]), said)


def short_lived_heir():
    """Only the retiring authority can extend its heir."""
    clock, first = cluster()
    vouch = ("authority", "vouch", "new", "--vouches", "--external", *ROOT)
    retire = ("authority", "retire", "--heir", "new.authority", *ROOT)
    for days in 36, 500:
        said = first.kith("-q", *vouch, "--days", str(days)).stderr
        check(f"only a short successor warns: {days} days", ("raise --days" in said) == (days == 36), said)
    first.kith("renew", "a", "-a", "new.authority")
    said = first.kith(*retire).stderr
    check("the retirement names the heir's end", "The heir lasts until" in said, said)


def unready_member():
    """A newcomer that reaches no seed lists only itself."""
    clock, first = cluster()
    site = first.ask("authority", "vouch", "site", "--name", "s*")["id"]
    via = Host("via", clock)
    via.install(first.kith("admit", "via", *ROOT).stdout)
    via.start()
    vouch = ("authority", "vouch", "site", *ROOT)
    check("an extension needs no member list", via.kith(*vouch))
    renew = ("renew", "--all", *ROOT)
    for words in ("authority", "retire", site, *ROOT), (*vouch, "--name", "s1*"), renew:
        fails(f"{' '.join(words[:2])} refuses a kithd that is not ready", via.ask(*words), "not_ready")
    ticket = first.ask("ticket", *ROOT)["ticket"]
    for words in ((*vouch, "--name", "s1*", "--expel"), ("revoke", "--ticket", ticket, *ROOT),
                  ("authority", "retire", site, "--expel", *ROOT)):
        fails(f"{' '.join(words[:2])} reports no success that only this kithd knows", via.ask(*words),
              "isolated")
        fails("nor does a repeat", via.ask(*words), "isolated")


def is_stopped(host):
    return Path(f"/proc/{host.process.pid}/stat").read_text().rpartition(") ")[2][0] == "T"


def crash_after_first_join():
    """One thread writes all files, so two stored changes also show that an earlier snapshot is stored."""
    clock, first = cluster()
    revoke = ("revoke", "--ticket", first.ask("ticket")["ticket"])
    peer = join(clock, first, "b", "admit", "b")
    first.kith("register", "web:80")
    first.kith("register", "api:81")
    first.stop()
    peer.process.send_signal(signal.SIGSTOP)  # a closed port would prove its failure at once
    until(lambda: is_stopped(peer))
    first.start(options=("-o", "timing.probe-interval=30s"))
    fails("a crash forgets no first peer", first.ask(*revoke), "isolated")
    fails("so it confirms no undrain", first.ask("undrain", "--wait", "--for", "0s"), "isolated")


def silent_members():
    """The member list says nothing about a cut: after a start, at first, or with only one peer."""
    clock, first = cluster()
    peer = join(clock, first, "b", "admit", "b")
    revoke = ("revoke", "--ticket", first.ask("ticket")["ticket"])
    first.kith("register", "web:80")
    first.stop(signal.SIGTERM)
    peer.process.send_signal(signal.SIGSTOP)
    until(lambda: is_stopped(peer))
    first.start(options=("-o", "timing.probe-interval=30s"))
    revoked, undrained = first.ask(*revoke), first.ask("undrain", "--wait", "--for", "0s")
    assert is_stopped(peer), "another process has resumed the peer, so its silence cannot be tested"
    fails("a kithd that no member answers confirms no revocation", revoked, "isolated")
    fails("nor that its services are in use", undrained, "isolated")
    check("although it has not declared the member failed",
          first.member("b")["state"] in ("alive", "suspect"))
    peer.process.send_signal(signal.SIGCONT)
    check("one answer is enough, long before the next probe", first.ask(*revoke)["ok"])
    first.stop()
    first.start()
    until(lambda: first.ask("status")["state"] == "healthy")
    peer.stop()
    until(lambda: first.sees(peer, "failed"))
    fails("the only peer may be running behind a cut", first.ask(*revoke), "isolated")
    check("a deployment goes on without it", "no other member" in first.kith("undrain", "--wait").stderr)
    check("that peer itself can be revoked", first.ask("revoke", "b")["ok"])


def answering_members():
    """An application may not ping, and kithd limits the rate of pings."""
    clock, first = cluster()
    first.stop()
    first.start(options=("-o", "control.app-group=*"))
    first.kith("authority", "vouch", "site", "--name", "s*")
    site = join(clock, first, "s2", "admit", "s2", "-a", "site.authority")
    until(lambda: site.sees(first))
    revoke = ("revoke", "--ticket", first.ask("ticket", *ROOT)["ticket"], *ROOT)
    check("a loop of revocations succeeds", all(first.ask(*revoke)["ok"] for _ in range(12)))
    app = ("--socket", str(next(Path().glob("a*app*.sock"))))
    first.kith(*app, "register", "web:80")
    check("an application can wait for its service", first.ask(*app, "undrain", "web", "--wait")["ok"])
    check("a narrowing that expels the asked member succeeds",
          site.ask("authority", "vouch", "site", "--name", "s1*", "--expel", *ROOT)["ok"])
    check("and has arrived", until(lambda: not first.sees(site)))


def expelled_together():
    """Members that the same record expels cannot keep it for the others."""
    clock, first = cluster()
    first.kith("authority", "vouch", "site", "--name", "s*")
    asked, sibling = (join(clock, first, name, "admit", name, "-a", "site.authority")
                      for name in ("s1", "s2"))
    until(lambda: asked.sees(sibling))
    first.stop()
    narrow = ("authority", "vouch", "site", "--expel", *ROOT, "--name")
    said = first.kith("-q", *narrow, "s1").stderr
    check("a narrowing without any kithd says that it is not in effect", "former scope" in said, said)
    fails("the answer of an expelled member confirms nothing", asked.ask(*narrow, "x*"), "isolated")


def power_cut_of_all():
    """A delegation changes no member. The first rounds use up the saves that follow the start."""
    clock, first = cluster()
    peer = join(clock, first, "b", "admit", "b")
    kept = Path("b/kept")
    for number in range(4):
        site = first.ask("authority", "vouch", f"site{number}", *ROOT)["id"]
        until(lambda: kept.exists() and bytes.fromhex(site) in kept.read_bytes())
    first.stop()
    peer.stop()
    peer.start()
    listed = [a["id"] for a in peer.ask("authority", "list")["authorities"]]
    check("a peer stores an authority's record without waiting for another change", site in listed, listed)


def unheard_members():
    clock, first = cluster()
    peer = join(clock, first, "b", "admit", "b", "--days", "1")
    until(lambda: peer.sees(first))
    revoke = ("revoke", "--ticket", first.ask("ticket")["ticket"])
    clock.set(1.1)
    fails("an expired member confirms no revocation", peer.ask(*revoke), "isolated")
    clock.set(0)
    until(lambda: first.sees(peer))
    pool = ("authority", "pool", "app", "--name")
    first.kith(*pool, "app-*")
    peer.stop(signal.SIGTERM)
    until(lambda: first.sees(peer, "restarting"))
    fails("nor one whose only peer may be back behind a cut", first.ask(*revoke), "isolated")
    check("an extension of a pool needs no peer", first.ask(*pool, "app-*")["ok"])
    check("nor does a wider scope", first.ask(*pool, "a*")["ok"])
    fails("but a narrower one does", first.ask(*pool, "app-*"), "isolated")


def lost_revocation_in_pool():
    """The signing log has the revocation of a ticket, but the cluster only that of its pool."""
    clock, first = cluster()
    pool = first.ask("authority", "pool", "web", "--name", "web-*")["id"]
    ticket = first.ask("ticket", "-a", "web.pool")["ticket"]
    via = Host("via", clock)
    via.install(first.kith("admit", "via", *ROOT).stdout)
    via.start()
    via.ask("revoke", "--ticket", ticket, *ROOT)
    via.stop()
    first.kith("revoke", "--ticket", pool, *ROOT)
    fails("a rotation asks for that revocation", first.ask("key", "rotate", *ROOT), "revocation_missing")
    check("which can be repeated", first.ask("revoke", "--ticket", ticket, *ROOT)["ok"])
    check("and the rotation then succeeds", first.ask("key", "rotate", *ROOT)["ok"])


def inherited_ticket():
    _, first = cluster()
    pool = first.ask("authority", "pool", "web", "--name", "web-*")["id"]
    ticket = first.ask("ticket", "-a", "web.pool")["ticket"]
    first.kith("authority", "vouch", "new", "--vouches", "--external", *ROOT)
    first.kith("renew", "a", "-a", "new.authority")
    first.kith("authority", "retire", "--heir", "new.authority", *ROOT)
    rows = [row.split() for row in first.kith("authority", "list").stdout.splitlines()]
    check("an inherited pool and its ticket are not listed as retired",
          sorted(row[1] for row in rows if row[0] in (pool, ticket)) == ["pool", "ticket"], rows)


def deferred_start():
    """kith admit --reissue locks the directory while it changes it in the middle of a restart."""
    if os.geteuid() != 0:
        skip("kithd waits for a command that holds its start back", "only root sees its files")
        return
    _, first = cluster()
    first.stop()
    gate = os.open(first.name, os.O_RDONLY)
    fcntl.flock(gate, fcntl.LOCK_EX)
    with open(f"{first.name}/lock") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        first.launch()
        fds = Path(f"/proc/{first.process.pid}/fd")

        def is_at_gate():
            with suppress(FileNotFoundError):  # kithd closes other descriptors meanwhile
                return any(fd.samefile(first.name) for fd in fds.iterdir())

        until(lambda: first.process.poll() is not None or is_at_gate())
    os.close(gate)
    first.await_start()
    check("kithd waits for a command that holds its start back", first.ask("status")["ok"])


def unconfirmed_leave():
    clock, first = cluster()
    heard, unheard = (join(clock, first, name, "admit", name) for name in "bc")
    until(lambda: heard.sees(first) and unheard.sees(first))
    done = heard.kith("--json", "leave")
    check("a member confirms a leave", '"confirmed":true' in done.stdout and not done.stderr, done)
    first.stop()
    done = unheard.kith("--json", "leave", "--permanent", "--state", "c")
    check("a leave that nobody heard says so",
          '"confirmed":false' in done.stdout and "kith forget" in done.stderr, done)
    lone = Host("lone", clock)
    lone.kith("init", "other", "--name", "lone", "--state", "lone", "--seed", "127.0.0.1:1")
    lone.start()
    check("the only member needs no confirmation", lone.ask("leave")["confirmed"])


run(torn_log, long_log, unreadable_log, concurrent_renewals, overruled_renewal, retired_signer,
    other_signers, full_disk, forgotten_pool_host, wrong_id, short_lived_heir, unconfirmed_leave,
    unready_member, silent_members, answering_members, unheard_members, lost_revocation_in_pool,
    inherited_ticket, deferred_start, expelled_together, power_cut_of_all, crash_after_first_join)
