#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Signed hubs with real daemons. tests/unit/core/local/test_core_hubs.c has the rules of trust."""

import base64
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

import harness  # noqa: F401
from shifted import BUILD, Clock, Host, check, run, until

ROOT = ("-a", "prod.authority")
NO, REFUSED, USAGE, BAD = 1, 6, 2, 78
PARTIAL, FULL = ("-o", "network.mesh=partial"), ("-o", "network.mesh=full")
os.umask(0o077)


def filed(path, key="seed"):
    return re.findall(rf"(?m)^{key} = (.*)", Path(path).read_text())


def listens(*hosts):
    return [host.listen for host in hosts]


def dials(host, *hubs):
    return {seed["addr"] for seed in host.ask("status")["seeds"]} == set(listens(*hubs))


def is_partial(host):
    return "reach" in host.member(host.name)


def is_marked(path):
    """Returns whether the number of the file's list has KITH_HUB_LIST_CONVERTED."""
    number = base64.b64decode(filed(path, "partial-mesh")[0] + "==")[33:41]
    return int.from_bytes(number, "little") >= 1 << 62


def cluster(*names, hubs=1, mesh=("--mesh", "partial")):
    """Admits the hosts, of which the first are the seeds."""
    clock = Clock("all")
    hosts = [Host(name, clock) for name in names]
    seeds = [word for host in hosts[:hubs] for word in ("--seed", host.listen)]
    hosts[0].kith("init", "prod", "--no-member", *seeds, *mesh)
    for host in hosts:
        host.install(host.kith("admit", host.name).stdout, *["--first"] * (host is hosts[0]))
    return hosts


def bring_up(*hosts, options=()):
    for host in hosts:
        host.start(options=options)
    until(lambda: all(one.sees(other) for one in hosts for other in hosts))


def sign(asked, *words):
    return asked.ask("authority", "seeds", *words)


def replacement():
    old, new, laptop, sleeper, app = cluster("old", "new", "laptop", "sleeper", "app")
    bring_up(old, new, laptop, sleeper)
    if not app.embed(LISTEN=app.listen):
        app.start()
    until(lambda: old.sees(app) and not old.problems())
    check("the identity file selects the partial mesh", is_partial(laptop))

    typo = Host("typo", Clock("all"))
    result = sign(old, typo.listen, "--timeout", "1s")
    check("no former hub may stop after a typo", result["published"] and not result["former_hubs_may_stop"]
          and "laptop" in result["lagging"], result)
    until(lambda: "hubs_unproven" in laptop.problems() and
          filed("laptop/hubs", "newest") == filed("prod.authority", "partial-mesh"))
    laptop.stop()
    laptop.start()
    check("a member keeps its former hub, also after a crash", until(lambda: dials(laptop, typo, old)))

    sleeper.stop(signal.SIGTERM)
    result = sign(old, new.listen)
    check("the command names the member that is away",
          result["lagging"] == ["sleeper"] and not result["former_hubs_may_stop"], result)
    check("and so does the status of all", "sleeper" in old.kith("status", "--all", code=None).stdout and
          until(lambda: "sleeper" in new.problems()["hubs_differ"]["message"]))
    check("the others drop the former hub", until(lambda: dials(laptop, new)))
    check("and log the change", f"hubs.answered hubs={new.listen}" in laptop.log.read_text())
    sleeper.start()
    check("the member follows when it returns", until(lambda: "hubs_differ" not in old.problems()))
    before = Path("prod.authority").read_text()
    check("a repeated command signs nothing, and lets the former hubs stop",
          sign(old, new.listen)["former_hubs_may_stop"] and Path("prod.authority").read_text() == before)
    check("the identity files get the new seeds, also that of an embedded member",
          filed("laptop/cluster.join") == filed("app/cluster.join") == [new.listen])
    check("the signing log has each list", [e["name"] for e in old.ask("issued")["issued"]
                                            if e["what"] == "hubs"] == listens(old, typo, new))

    laptop.stop(signal.SIGTERM)
    Path("laptop/hubs").write_text("version = 1\nnewest = AAAA\n")
    laptop.start()
    check("a damaged state file is reported and replaced", "damaged" in laptop.log.read_text() and
          until(lambda: filed("laptop/hubs", "proven") == filed("prod.authority", "partial-mesh")))


def lone_hub():
    first, second, laptop = cluster("first", "second", "laptop", hubs=2)
    bring_up(first, second, laptop)
    until(lambda: not laptop.problems())
    check("config show takes the mesh from the identity file",
          laptop.kith("config", "show", "network.mesh").stdout == "network.mesh\tpartial\n")
    second.kith("leave")
    until(lambda: "hub_alone" in laptop.problems())
    note = laptop.problems()["hub_alone"]
    check("a note names the last hub", note["note"] and "first is the only hub" in note["message"], note)
    said = first.kith("authority", "seeds", first.listen, Host("typo", Clock("all")).listen)
    check("a list with a wrong second hub gets a warning",
          "Only one hub runs" in said.stdout + said.stderr, said)


def lone_hub_without_a_list():
    first, second, laptop = cluster("first", "second", "laptop", hubs=2, mesh=())
    bring_up(first, second, laptop, options=PARTIAL)
    second.kith("leave")
    until(lambda: laptop.member("second")["state"] == "left")
    check("a cluster without signed hubs gets no such note", "hub_alone" not in laptop.problems())


def unconnected_hub():
    new, _ = cluster("new", "laptop")
    bring_up(new)
    check("a hub that has met nobody lets no former hub stop",
          not sign(new, new.listen)["former_hubs_may_stop"])


def unlisted(result):
    return [host["name"] for host in result["unlisted"]]


def forgotten_hosts():
    old, new, laptop, gone, _, _ = cluster("old", "new", "laptop", "gone", "spare", "moved")
    clock = Clock("all")
    old.kith("admit", "brief", "--days", "1")
    reinstalled, renamed = Host("moved", clock), Host("draft", clock)
    shutil.rmtree("moved")
    for host in reinstalled, renamed:
        host.install(old.kith("admit", host.name).stdout)
    key = old.kith("init", "--identity", "--state", "draft").stdout.strip()
    renamed.install(old.kith("admit", "final", "--key", key).stdout)
    bring_up(old, new, laptop, gone, reinstalled)
    renamed.start()
    until(lambda: old.member("final").get("state") == "alive")
    gone.kith("leave")
    laptop.stop()
    until(lambda: old.sees(laptop, "failed") and old.sees(gone, "left"))
    old.kith("forget", "laptop")
    clock.set(1.5)

    missed = ["gone", "laptop", "spare"]
    for words in ("authority", "seeds", new.listen), ("renew", "--all"), ("key", "rotate"):
        said, result = old.kith(*words).stderr, old.ask(*words)
        check(f"{words[0]} names the valid hosts that kithd does not list, and no others",
              re.findall(r"(?m)^  (\w+) \([0-9a-f]{32}\)$", said) == unlisted(result) == missed, said)
        check("and says what it cannot count",
              "cannot count the forgotten hosts of tickets." in said and result["uncounted"] == ["tickets"])
    result = sign(old, new.listen)
    check("they keep the former hubs running", not result["former_hubs_may_stop"] and not result["lagging"]
          and "may stop" not in old.kith("authority", "seeds", new.listen).stderr, result)
    check("--within names only those that are due", unlisted(old.ask("renew", "--all", "-w", "9")) == [])

    shutil.copy("prod.authority", "copy")
    check("a missing log is reported", "unlogged" in sign(old, new.listen, "-a", "copy")["uncounted"])
    old.kith("revoke", result["unlisted"][2]["id"], "-a", "copy")
    for name in "gone", "laptop":
        old.kith("revoke", name)
    old.kith("admit", "later")
    result = sign(old, new.listen)
    check("neither a revoked host nor one with the new list needs a former hub",
          result["former_hubs_may_stop"] and not result["unlisted"], result)


def extended_host():
    hub, other = cluster("hub", "other")
    clock = Clock("all")
    hub.kith("admit", "ancient", "--days", "1")
    clock.set(2)
    hub.kith("admit", "laptop", "--days", "3")
    bring_up(hub, other)
    renewer = hub.kith("authority", "renewer", "r").stdout
    hub.kith("renew", "--install", "-", "-a", hub.renewer, stdin=renewer)
    hub.kith("authority", "vouch", "site", "--name", "*.site")
    clock.set(6)
    result = sign(hub, other.listen, *ROOT)
    check("a host that a renewer may have extended counts after its logged end",
          unlisted(result) == ["laptop"] and not result["former_hubs_may_stop"], result)
    check("a delegate's hosts are uncounted", result["uncounted"] == ["tickets", "other_authorities"])
    result = hub.ask("authority", "retire", "r", *ROOT)
    check("the renewer's retirement names that host", unlisted(result) == ["laptop"], result)
    check("which has then expired for certain", sign(hub, other.listen, *ROOT)["former_hubs_may_stop"])


def overtaken_list():
    hub, laptop = cluster("hub", "laptop")
    bring_up(hub, laptop)
    typo = Host("typo", Clock("all"))
    with subprocess.Popen([BUILD / "kith", "authority", "seeds", typo.listen, "--timeout", "20s"],
                          env=hub.env, text=True, stdout=subprocess.DEVNULL,
                          stderr=subprocess.PIPE) as first:
        until(lambda: "hubs_unproven" in hub.problems())
        sign(hub, hub.listen)
        said = first.stderr.read()
    check("a command whose list is overtaken fails, and lets no hub stop",
          first.returncode == REFUSED and "newer list" in said and "may stop" not in said, said)


def signers():
    hub, other = cluster("hub", "other")
    bring_up(hub, other)
    hub.kith("authority", "vouch", "heir", "--vouches", "--external", *ROOT)
    hub.kith("authority", "pool", "app", "--name", "app-*", *ROOT)
    for source, copy in ("prod.authority", "stale"), ("app.pool", "remote"):
        shutil.copy(source, copy)
    before = Path("heir.authority").read_text()
    hub.kith("authority", "seeds", other.listen, "-a", "heir.authority", code=BAD)
    check("a delegate signs no hubs", Path("heir.authority").read_text() == before)

    Path("word").write_text("correct horse\n")
    shutil.copy("prod.authority", "locked")
    hub.kith("key", "passphrase", "locked", "--new", "word")
    Path("elsewhere").mkdir()
    shutil.move("locked", "elsewhere")
    result = sign(hub, other.listen, "-a", "elsewhere/locked", "--passphrase", "word")
    check("a file with a passphrase signs, and stays sealed",
          result["published"] and not filed("elsewhere/locked", "authority-seed"), result)

    clock = Clock("behind")
    clock.set(-1)
    late = Host("late", clock)
    late.env["KITH_SOCKET"] = hub.env["KITH_SOCKET"]
    check("a clock that is behind still signs the newest list",
          sign(late, *listens(hub, other), *ROOT)["former_hubs_may_stop"])
    newest = filed("prod.authority", "partial-mesh")
    check("the pools and delegates beside the file get the list",
          filed("app.pool", "partial-mesh") == filed("heir.authority", "partial-mesh") == newest)
    check("and so do their tickets", newest[0] in hub.kith("ticket", "-a", "app.pool").stdout)
    for copy, words in (("stale", ("admit", "x")), ("stale", ("renew", "other", "--file")),
                        ("remote", ("ticket",)), ("stale", ("authority", "pool", "p", "--name", "p-*")),
                        ("stale", ("authority", "vouch", "d"))):
        said = hub.kith("--quiet", *words, "-a", copy).stderr
        check(f"{' '.join(words[:2])} warns of an older file's hubs",
              f"{copy} has outdated hubs" in said and " ".join(listens(hub, other)) in said, said)
    for copy in "remote", "stale":
        sign(hub, "--mesh", "partial", "-a", copy)
        check(f"the {copy} file copies the cluster's list",
              filed(copy, "partial-mesh") == newest and filed(copy) == listens(hub, other))
        check("and then gets no warning", "hubs" not in hub.kith("ticket", "-a", copy).stderr)

    hub.kith("renew", "hub", "other", "-a", "heir.authority")
    hub.kith("authority", "retire", "--heir", "heir.authority", *ROOT)
    hub.kith("authority", "seeds", other.listen, *ROOT, code=REFUSED)
    check("the heir signs", sign(hub, hub.listen, "-a", "heir.authority")["former_hubs_may_stop"])
    other.stop()
    other.start()
    check("and its list outlasts a crash", until(lambda: dials(other, hub)))


def adoption():
    """The operator has changed the mesh of the hub by hand."""
    hub, laptop = cluster("hub", "laptop", mesh=())
    hub.start(options=PARTIAL)
    laptop.start(options=FULL)
    until(lambda: hub.sees(laptop))
    check("without the flag no file has a list", not Path("hub/hubs").exists() and
          "partial-mesh" not in Path("prod.authority").read_text() + Path("hub/cluster.join").read_text())
    done = laptop.kith("authority", "seeds", "--mesh", "partial", code=REFUSED)
    check("a host with network.mesh = full takes no list",
          "network.mesh = full" in done.stderr and not filed("prod.authority", "partial-mesh"), done)
    shutil.copy("prod.authority", "before")
    check("a member of a full mesh is named",
          sign(hub, "--mesh", "partial", "--timeout", "1s")["lagging"] == ["laptop"] and
          "no signed hubs: laptop" in hub.problems()["hubs_differ"]["message"])
    check("zones form no groups in a mesh that was partial before", not is_marked("prod.authority"))
    check("a copy from before the list gets a warning",
          "before has no signed hubs" in hub.kith("admit", "b", "-a", "before").stderr)
    laptop.stop(signal.SIGTERM)
    laptop.start(options=PARTIAL)
    until(lambda: "hubs_differ" not in hub.problems())
    laptop.stop(signal.SIGTERM)
    laptop.start()
    check("a member that has followed needs no setting", is_partial(laptop))
    laptop.stop(signal.SIGTERM)
    laptop.start(options=FULL)
    check("the setting wins over the file", not is_partial(laptop))
    check("nobody has failed", "member.failed" not in hub.log.read_text())


def conversion():
    hub, server, sleeper, app = cluster("hub", "server", "sleeper", "app", mesh=())
    bring_up(hub, server, sleeper)
    if not app.embed(LISTEN=app.listen):
        app.start()
    until(lambda: hub.sees(app) and server.sees(app))
    late = Host("late", Clock("all"))
    late.install(hub.kith("admit", "late").stdout)
    hub.kith("authority", "pool", "app", "--name", "app-*")
    sleeper.stop(signal.SIGTERM)
    until(lambda: not server.sees(sleeper))
    unconverted = Path("server/cluster.join").read_text()

    done = server.kith("authority", "seeds", "--mesh", "partial")
    check("one command converts the running members, an embedded one too",
          "3 of 4 members use these hubs" in done.stderr and is_partial(hub) and is_partial(server), done)
    check("it names the member that is away", "away since the change: sleeper" in done.stderr and
          "The others convert when they return" in done.stderr, done)
    check("the seed is a hub, and no member has failed",
          hub.member("server")["reach"] == "direct" and "member.failed" not in hub.log.read_text() and
          "hubs.answered" in server.log.read_text())
    check("the list says that zones keep their groups", is_marked("prod.authority"))
    check("later admissions and tickets have the list", "partial-mesh" in hub.kith("admit", "c").stdout and
          "partial-mesh" in hub.kith("ticket", "-a", "app.pool").stdout)
    check("a reload asks for no restart", "restart" not in str(server.ask("reload")))

    for host in sleeper, late:
        host.start()
    until(lambda: hub.sees(late) and not sign(hub, "--mesh", "partial", "--timeout", "1s")["lagging"])
    check("a host that was off converts, and so does one with an older file",
          is_partial(sleeper) and is_partial(late))
    sign(hub, hub.listen, server.listen)
    check("the next list keeps the groups too", is_marked("prod.authority"))

    for host in hub, server, sleeper, late, app:
        host.stop()
    Path("server/cluster.join").write_text(unconverted)
    server.start()
    check("the state file keeps the mesh after a crash, if the identity file was read-only",
          is_partial(server))
    printed = subprocess.check_output(
        [BUILD / "kithd", "-c", "none.conf", "--state", "server", "--print-config"], text=True)
    check("and the printed configuration shows that", re.search(r"(?m)^mesh = partial", printed))


def written_full_mesh():
    hub, fixed = cluster("hub", "fixed", mesh=())
    hub.start()
    fixed.start()
    until(lambda: hub.sees(fixed) and fixed.sees(hub))
    Path("none.conf").write_text("[network]\nmesh = full\n")
    fixed.kith("reload")
    done = hub.kith("authority", "seeds", "--mesh", "partial", "--timeout", "2s", code=NO)
    check("the command fails while a running member keeps its full mesh",
          "in a full mesh: fixed" in done.stderr and "not complete" in done.stderr, done)
    hub.kith("authority", "seeds", "--mesh", "partial", "--timeout", "100ms", code=NO)
    until(lambda: "hubs_differ" in fixed.problems())
    check("that member reports the difference",
          "keeps a full mesh" in fixed.problems()["hubs_differ"]["message"] and not is_partial(fixed))
    Path("none.conf").write_text("")
    fixed.kith("reload")
    check("and converts once the setting is gone", not sign(hub, "--mesh", "partial")["lagging"])
    Path("none.conf").write_text("[network]\nmesh = full\n")
    check("the setting then needs a restart", "network.mesh" in str(fixed.ask("reload")))


def way_back():
    hub, server, dead = cluster("hub", "server", "dead", mesh=())
    bring_up(hub, server, dead)
    sign(hub, "--mesh", "partial")
    dead.stop()
    until(lambda: hub.sees(dead, "failed") and server.sees(dead, "failed"))
    done = hub.kith("authority", "seeds", "--mesh", "full")
    check("--mesh full names the step that each host still needs",
          "network.mesh = full" in done.stderr and is_partial(hub), done)
    for host in server, hub:
        host.stop(signal.SIGTERM)
        host.start(options=FULL)
    new = Host("new", Clock("all"))
    text = hub.kith("admit", "new").stdout
    check("--mesh full ends the list in new files", "partial-mesh" not in text)
    until(lambda: hub.sees(server) and "hubs_differ" not in {**hub.problems(), **server.problems()})
    new.install(text)
    new.start()
    until(lambda: new.sees(server) and new.sees(dead, "failed") and
          new.ask("stats")["stats"]["node"]["rounds"] >= 4)
    check("the record of a dead host converts no newcomer", not any(map(is_partial, (hub, server, new))))


def mistakes():
    host = Host("a", Clock("all"))
    init = ("init", "prod", "--no-member", "--seed", "hub.example.net")
    host.kith(*init, "--mesh", "star", code=USAGE)
    host.kith(*init, *("--seed", "a" * 60 + ".example.net") * 4, "--mesh", "partial", code=USAGE)
    check("a refused init leaves no file", not list(Path().glob("prod.*")))
    host.kith(*init, "--mesh", "partial")
    text = host.kith("admit", "a").stdout
    done = host.kith("join", "-", "--state", "a", stdin=text.replace("mesh = A", "mesh = "), code=BAD)
    check("a damaged list is refused", "partial-mesh" in done.stderr, done)
    for name, old, new in ("indented", "\n", "\n  "), ("cr", "\n", "\r"), ("tight", " = ", "="):
        host.kith("join", "-", "--state", name, stdin=text.replace(old, new))
        check(f"the {name} form keeps the list", filed(name + "/cluster.join", "# partial-mesh"))
    host.install(text)
    check("a list needs no kithd", sign(host, "hub.example.net", "192.0.2.2")["published"] is False)

    def try_name(name, mode="--check"):
        return subprocess.run([BUILD / "kithd", "-c", "none.conf", "--state", "a", mode, "-o",
                               "network.advertise=" + name, "-o", "network.listen=" + host.listen,
                               "-o", "dns.listen=", "--socket", os.path.abspath("a.sock")],
                              text=True, capture_output=True, check=False)

    done = try_name("Hub.example.net")
    check("a host may advertise the name of a seed", done.returncode == 0, done)
    done = try_name("other.example.net")
    check("but no other name", done.returncode == BAD and "not the name of a seed" in done.stderr, done)
    check("a draft gets a warning", "name of a seed" in try_name("br.lan", "--check=draft").stderr)


run(replacement, lone_hub, lone_hub_without_a_list, unconnected_hub, forgotten_hosts, extended_host,
    overtaken_list, signers, adoption, conversion, written_full_mesh, way_back, mistakes)
