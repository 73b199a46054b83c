# SPDX-License-Identifier: ISC
"""The four rules. after_step() holds at every moment; settle() ends all faults and waits for the rest.

A daemon's `excuses` name what happened to it, and relax one check each:

    restarted  it restarted since the last settling, so it may lack contact with its peers
    new        it lost its state since then, and gets no earlier events
    booting    its handlers started since then
    disk       its disk failed since then
    history    it stopped with a failed disk, or from a backup: its history may lack entries
    repeats    its handlers lost their positions: an event may run twice
    rewound    it was restored or cloned: kith status may have a note about that
    old key    it missed a rotation: kith status may note the packets that it could not read at first
"""

import base64
import datetime
import re
import time
from pathlib import Path

from lab import BOUND_S, becomes_true

from . import calls, operations, watchers
from .calls import Request, get
from .hosts import SESSION
from .model import REFUSED, Violation, require
from .operations import CHECKED, IDS, INITIAL, OVERRIDDEN

POLL_S = .2
PATIENCE_S = 90  # a host waits about a minute for a missing event
STALE_S = 15  # half of the time for which peers keep the services of a restarted member
CONTROL = re.compile("[\0-\x08\x0b-\x1f\x7f-\x9f]")


def after_step(c):
    """Rule 2: every program runs, and every loop answers. A ready host knows the cluster."""
    for d in c.daemons:
        if d.process is not None and d.process.poll() is not None:
            require(d.may_exit and d.process.returncode > 0, "2 runs: kithd exits",
                    f"{d.name} with {d.process.returncode}")
            c.reap(d)
        if d.is_ready:
            try:
                get(d, "version")
                if c.watchers[d].is_established and d.lists_services():
                    listed = get(d, watchers.SERVICES)
                    if not c.watchers[d].knows_cluster(listed):
                        raise Violation("3 true: readiness",
                                        f"{c.step}: {watchers.describe_gap(d, listed)}")
            except calls.GONE as error:
                raise Violation("2 runs: the loop waits", f"{d.name}: {error!r}") from error
        if d.handlers is not None and d.handlers.poll() is not None:
            require({"booting", "disk"} <= d.excuses, "2 runs: kith handle exits", d.name)
            d.kill_clients()
        require(d.session is None or d.session.poll() is None, "2 runs: kith run exits", d.name)
        require(not c.watchers[d].errors, "3 true: a watcher fails", c.watchers[d].errors)
    require(c.embedded.host.process.poll() is None, "2 runs: the embedded member", "it exited")


# ---- the operator's part


def mend_all(c):
    """Starts what is down, ends quarantines, closes breakers, and repeats doubtful revocations."""
    for d in c.daemons:
        if d.process is None:
            d.start()
    for d in c.daemons:
        require(d.look_ready(), "2 runs: a start", f"{d.name} does not become ready")
        d.start_clients()
    for mid in [mid for mid, by in c.revoked.items() if by is None]:
        require(becomes_true(c.daemons[0].lists_services, BOUND_S), "2 runs: a start", "no member syncs")
        operations.revoke(c, c.daemons[0], mid)
    for d in c.daemons:
        for m in get(d, "members")["members"]:
            if m["quarantined_ms"] is not None:
                calls.send(d, Request("rpc", "kith.release", {"name": m["id"]}, None), calls.ANSWER_S)
        for s in get(d, watchers.SERVICES)["services"]:
            if "breaker" in s:
                reset = {"name": s["name"], "instance": s["node"], "outcome": "reset"}
                calls.send(d, Request("rpc", "kith.report", reset, None), calls.ANSWER_S)


# ---- rule 1: acknowledged means kept


def observe_overrides(d):
    facts = {}
    for row in calls.send(d, Request("rpc", "kith.override", {}, None), calls.ANSWER_S).body["overrides"]:
        values = row.get("weight"), "canary" in row["tag"] or None, row["meta"].get("o")
        facts.update({(kind, row["id"]): value for kind, value in zip(OVERRIDDEN, values)})
        if row["id"] == "fixed" and row.get("drained_until"):
            facts["timed drain", "fixed"] = row["reason"]
    return facts


def records_are_composed(d, facts):
    """The published records have the overrides, the timed drain and the check's tag."""
    for s in get(d, watchers.SERVICES)["services"]:
        if s["self"]:
            weight, has_tag, text = (facts.get((kind, s["id"])) for kind in OVERRIDDEN)
            tags = ["canary"] * bool(has_tag) + ["primary"] * (s["id"] == "fixed" and d.role.exists())
            require((s["weight"], s["tags"], s["meta"].get("o")) == (weight or 1, tags, text),
                    "3 true: a published record", f"{d.name} has {s}, not {weight, tags, text}")
        if s["self"] and s["id"] == "fixed":
            is_drained = ("timed drain", "fixed") in facts or ("drain", "host") in facts
            require((s["maintenance"], s["health"]) == (is_drained, "passing"), "3 true: a timed drain", s)


def observe(d):
    """Reads the facts of the model from the daemon that owns them."""
    member = get(d, f"members/{d.id}")["member"]
    own = {s["id"]: s for s in get(d, watchers.SERVICES)["services"] if s["self"]}
    configured = member["tags"].pop("conf", None), own.pop("fixed", {}).get("port")
    require(configured == (d.settings["tag"], d.settings["port"]), "1 kept: configuration",
            f"{d.name} has {configured}, not {d.settings}")
    own.pop("odd", None)
    facts = {("tag" if key[0] == "t" else "stored tag", key): value for key,
             value in member["tags"].items()}
    facts.update(observe_overrides(d))
    if "host_drained" in problems(d):
        facts["drain", "host"] = True
    for check in get(d, "checks")["checks"]:
        if check["service"] in CHECKED:
            note = None if check["health"] == "passing" else check["output"]
            facts["check", check["service"]] = check["health"], note
        elif not check.get("tag"):
            facts["host check", check["id"]] = True
    for sid, s in own.items():
        facts["service", sid] = s["port"], s["meta"].get("m")
        if sid in CHECKED and ("drain", "host") not in facts:
            facts["drain", sid] = s["note"] if s["maintenance"] else ""
    left = datetime.datetime.fromisoformat(member["certificate_not_after"].replace("Z", "+00:00"))
    days = round((left.timestamp() - time.time()) / 86400)
    facts["certificate", "days"] = days if 400 < days <= 3000 else None  # the range of a renewal's step
    return facts, own


def facts_are_kept(c, d):
    facts, own = observe(d)
    hidden = [("drain", sid) for sid in CHECKED if ("drain", "host") in facts and sid in own]
    hidden += [("certificate", "days")] * ("rewound" in d.excuses)  # a peer may send the newer one
    hidden += [key for key in d.facts if key[0] == "delegation"]
    require(d.session is None or SESSION in own, "1 kept: a session", f"{d.name} lacks its service")
    d.facts.compare(d.name, facts, hidden)
    records_are_composed(d, facts)
    for sid in own.keys() & CHECKED:
        s, (health, note) = own[sid], facts.get(("check", sid), INITIAL)
        require(s["maintenance"] or ("drain", "host") not in facts, "3 true: a host's drain", s)
        require(s["health"] == health, "3 true: health", f"{d.name} has {s}, but its check is {health}")
        may_lag = c.new_notes[d, sid] > 2  # a note alone changes at most every 30 seconds
        require(s["maintenance"] or health == "passing" or note in (INITIAL[1], s["note"]) or may_lag,
                "3 true: note", f"{d.name} has {s['note']!r} for {sid}, but its check has {note!r}")
    return facts, hidden


def session_is_kept(d):
    """Holds from the first answer after a restart, while the client has not reconnected."""
    facts, own = observe(d)
    if SESSION not in own and "disk" in d.excuses and None in d.facts["service", SESSION].live:
        return  # the disk never took the registration
    hidden = [key for key in {*facts, *d.facts} if key[1] != SESSION]
    d.facts.compare(d.name, facts, hidden + [("drain", SESSION)] * (("drain", "host") in facts))


def earlier_life_ends(c, is_stale):
    """Every host drops these instances long before a record would expire, or a member be found failed."""
    def stale():
        return [(d.name, s["node"], s["id"]) for d in c.daemons if d.lists_services()
                for s in get(d, watchers.SERVICES)["services"] if is_stale(s)]

    require(becomes_true(lambda: not stale(), STALE_S), "3 true: services of an earlier life", stale())


def trust_is_kept(c):
    stored = {key[1] for d in c.daemons for key, cell in d.facts.items()
              if key[0] == "delegation" and None not in cell.live}
    for d in c.daemons:
        listed = sum(row["kind"] == "authority" for row in get(d, "authorities")["authorities"])
        require(listed >= len(stored), "1 kept: delegation", f"{d.name} lists {listed} of {stored}")


def events_are_handled(c):
    handled = {d: (d.top / "handled").read_bytes() for d in c.daemons}
    for d in c.daemons:
        counts = {e: handled[d].count(e.payload + b"\n") for e in c.events}
        for e, count in counts.items():
            require(count == 0 or e.outcome != REFUSED, "1 kept: a refused event runs", e.payload)
            require(count <= 1 or "repeats" in d.excuses, "1 kept: an event runs twice",
                    (d.name, e.payload))
        missing = [e for e in c.events.owed(d) if counts[e] == 0]
        reported = sum(map(int, re.findall(rb"missed (\d+) events", (d.top / "handle.log").read_bytes())))
        require(len(missing) <= reported, "1 kept: events",
                f"{d.name} lacks {[(e.sender.name, e.payload[-30:]) for e in missing]}")


# ---- rule 3: what kith says is true


def problems(d):
    return {problem["code"]: problem["message"] for problem in get(d, "status")["problems"]}


def has_rival(d):
    return any(p["code"] == "duplicate_identity" and not p["note"] for p in get(d, "status")["problems"])


def hosts_agree(c):
    """Returns the tags of all members, and all instances."""
    names = sorted([c.embedded.name, *(d.name for d in c.daemons)])
    views = []
    for d in c.daemons:
        members = get(d, "members?all=true")["members"]
        require(not {m["id"] for m in members} & c.revoked.keys(), "1 kept: revocation", d.name)
        states = sorted((m["name"], m["state"]) for m in members)
        require(states == [(name, "alive") for name in names], "3 true: members", f"{d.name} has {states}")
        document = get(d, watchers.SERVICES)
        for s in document["services"]:
            require(s["addrs"], "3 true: an instance has no address", s)
            require(s["usable"] == (s["health"] != "critical" and not s["maintenance"]), "3 true: usable",
                    s)
        weights = [s["weight"] for s in document["services"] if s["name"] == "app"]
        require(weights == [c.embedded.weight], "1 kept: the embedded member's service", (d.name, weights))
        views.append(({m["name"]: m["tags"] for m in members}, watchers.native_view(document)))
        for first, own in zip(views[0], views[-1]):
            same(first, own, "hosts disagree", d)
    return views[0]


def same(expected, found, what, d):
    differing = {key: (expected.get(key), found.get(key)) for key in {*expected, *found}
                 if expected.get(key) != found.get(key)}
    require(not differing, f"3 true: {what}", f"{d.name}, expected and found: {differing}")


def watchers_agree(c, d, tags, services):
    web = {key: (s[0], s[5]) for key, s in services.items() if key[1] in IDS}
    same(web, watchers.consul_view(get(d, watchers.CONSUL)), "Consul's answer", d)
    expected = {"http": services, "consul": web, "serf": tags,
                "changes": {key: (s[2], s[4]) for key, s in services.items()}}
    for interface, view in expected.items():
        same(view, c.watchers[d].views.get(interface, {}), f"the {interface} watcher", d)


def history_agrees(d, services):
    last = {}
    for entry in get(d, "history?limit=10000")["history"]:
        if entry["kind"] == "service":
            last[entry["node"], entry["id"]] = entry["reason"]
        elif entry["event"] in ("left", "revoked"):  # it stands for each instance of the member
            last.update({key: entry["reason"] for key in last if key[0] == entry["node"]})
    for key, reason in last.items():
        is_usable = key in services and services[key][5]
        require(reason.startswith("in the answers") == is_usable or "history" in d.excuses,
                "3 true: history",
                f"the last entry of {key} at {d.name} is {reason!r}, but it is {services.get(key)}")


def nothing_warns(d, is_rotating):
    found = problems(d)
    is_pending = d.settings["max_members"] != d.started_with["max_members"]
    require(bool(found.pop("restart_needed", None)) == is_pending, "3 true: settings that need a restart",
            f"{d.name} started with {d.started_with} and has {d.settings}")
    asked_for = ["host_drained", "check_failing", "service_unavailable"]  # by drains and reports
    asked_for += ["overridden"] * bool(observe_overrides(d))
    asked_for += ["rotation_unfinished"] * is_rotating
    asked_for += ["unknown_key"] * ("old key" in d.excuses)
    for code in [*asked_for, *["duplicate_identity"] * ("rewound" in d.excuses and not has_rival(d))]:
        found.pop(code, None)
    require(not found, f"3 true: warning {min(found, default='')}", f"{d.name}: {found}")


# ---- rule 4: bytes survive, and stay text


def text(data, what):
    try:
        found = CONTROL.search(data.decode())
    except UnicodeDecodeError as error:
        raise Violation(f"4 bytes: {what}", data[max(0, error.start - 60):error.end + 20]) from error
    require(not found, f"4 bytes: {what}", found and repr(found.string[max(0, found.start() - 60):][:80]))
    return data.decode()


def command_agrees(c, d, services):
    """Asks one host, because each command is a process."""
    def printed(*words, **more):
        return text(calls.kith("-s", d.socket, *words, **more).stdout, "kith " + " ".join(words[:2]))

    same(services,
         watchers.native_view(calls.parse(calls.kith("-s", d.socket, "-j", "services", "-a").stdout)),
         "kith services", d)
    for words in (["members", "-v"], ["services", "-av"], ["check", "-v"], ["history"], ["status", "-v"]):
        printed(*words)
    ports = sorted(s[0] for key, s in services.items() if key[1] in IDS and s[5])
    records = get(d, "dns/web.service?type=SRV")["dns"]["answers"]
    require(sorted(int(r["data"].split()[2]) for r in records) == ports, "3 true: DNS", (ports, records))
    data = b"first\0second\x9b\xc2\x9b\x1b[0m\nthird\n"
    answer = calls.parse(calls.kith("-s", d.socket, "-j", "-t", "2s", "query", "echo", "-",
                                    stdin=data).stdout)
    results = {row["node"]: row for row in answer["results"]}
    require(results.pop(c.embedded.name, {"result": "empty"})["result"] == "empty",
            "2 runs: a query waits for the embedded member", answer)
    same({other.name: data for other in c.daemons},
         {name: base64.b64decode(row.get("output_base64", "")) for name,
          row in results.items()}, "answers", d)
    shown = printed("-p", "query", "echo", "-", "--filter", d.name, stdin=data)
    require(re.search("first.+second.+third", shown, re.DOTALL), "4 bytes: kith query", shown)


def logs_are_text(d):
    for path in (Path(d.host.log), d.top / "handle.log", d.top / "watch.log"):
        text(path.read_bytes().rpartition(b"\n")[0], "a log")


# ---- all of them


def look(c, asked):
    """Runs the cheap checks first, because a settling repeats them until they hold."""
    mend_all(c)
    tags, services = hosts_agree(c)
    observed = {d: facts_are_kept(c, d) for d in c.daemons}
    trust_is_kept(c)
    events_are_handled(c)
    for d in c.daemons:
        nothing_warns(d, c.is_rotating)
        watchers_agree(c, d, tags, services)
        history_agrees(d, services)
        logs_are_text(d)
    command_agrees(c, asked, services)
    return observed


def settle(c, asked, patience_s):
    c.lab.net.heal()
    for d in c.daemons:
        d.mend()
    deadline, kind = time.monotonic() + patience_s, None
    while True:
        after_step(c)
        try:
            observed = look(c, asked)
            break
        except Violation as violation:
            if time.monotonic() > deadline:
                raise
            if violation.kind != kind:
                c.note(f"  waiting for {violation}"[:300])
            kind = violation.kind
        time.sleep(POLL_S)
    require(not c.lab.casualties(), "2 runs: an assertion or a sanitizer", c.lab.casualties())
    c.events.settle()
    c.is_network_sound = True
    for d in c.daemons:
        d.facts.settle(*observed[d])
        d.excuses -= {"restarted", "new", "booting", "disk"}
        d.copy_state(d.state, d.backup)
        d.saved_facts = d.facts.copy()
