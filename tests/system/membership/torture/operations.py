# SPDX-License-Identifier: ISC
"""What operators and programs do. An operation works in every state, so any subsequence can run."""

import json
import signal
import subprocess
import time

from lab import BOUND_S, KITH, becomes_true

from . import calls
from .calls import Request
from .hosts import SESSION, SOUND, STALLED
from .model import KEPT, REFUSED, UNKNOWN, VOLATILE, Event, require

STEPS = {}  # {name: function of the cluster, a daemon and a random generator}
DECK = []  # each name as often as a round runs it
COVERED = set()  # the changing calls that some step makes

LINES = ["plain", "two words", "üñí€😀", 'q"uo\\te', "%s%n%2F", "a=b,c;d", "<&>$(x)"]
TEXTS = [*LINES, "tab\there", "line\nbreak", "\x1b[31mred", "c1\x9b31m", "del\x7f"]
BYTES = [*(text.encode() for text in TEXTS), b"nul\0byte", b"\xff\xfe\xc3"]
IDS = ["web-a", "web-b"]
CHECKED = [*IDS, SESSION]  # the services that get reports and drains
OVERRIDDEN = ["weight", "added tag", "added meta"]  # the kinds of an override's cells
INITIAL = ("critical", "not checked yet")  # a check's health and note before its first report


def step(times, *covered):
    def add(function):
        STEPS[function.__name__] = function
        DECK.extend([function.__name__] * times)
        COVERED.update(covered)
        return function
    return add


def new_key(c, rng):
    return f"key-{next(c.numbers)}" if rng.random() < .3 else None


def native(c, rng, call, arguments, words=None):
    """Returns a request for this call over a random interface."""
    via = rng.choice(["rpc", "http" if c.routes[call] else "rpc", "cli" if words else "rpc"])
    if via != "http":
        return Request(via, *((call, arguments) if via == "rpc" else (words, None)), new_key(c, rng))
    route = c.routes[call]
    body = {name: value for name, value in arguments.items() if "{" + name + "}" not in route}
    return Request(via, route.format(**arguments), body, new_key(c, rng))


def consul(c, rng, path, body=None):
    return Request("http", "PUT /v1/" + path, body, new_key(c, rng))


def change(c, d, request, changes, needs=None, refusals=()):
    """The daemon may answer not_found only if the model allows the cell `needs` to be absent."""
    if needs is not None and None in d.facts[needs].live:
        refusals = (*refusals, "not_found")
    return c.send(d, request, lambda outcome: d.facts.apply(changes, outcome), refusals)


def some_id(d, rng, among=CHECKED):
    """Prefers a service that exists."""
    ids = rng.sample(among, len(among))
    return next((i for i in ids if d.facts["service", i].live != {None}), ids[0])


# ---- services


@step(12, "kith.register", "kith.import", "/v1/agent/service/register")
def register(c, d, rng):
    sid, port, text = rng.choice(IDS), rng.randrange(1, 65536), rng.choice(TEXTS)
    check = {"kind": "ttl", "interval_ms": 3600000}
    definition = {"Name": "web", "ID": sid, "Port": port, "Meta": {"m": text}, "Check": {"TTL": "1h"}}
    request = rng.choice([
        native(c, rng, "kith.register",
               {"name": "web", "id": sid, "port": port, "meta": {"m": text}, "checks": [check]},
               ["register", f"web:{port}", "--id", sid, "--meta", f"m={text}", "--check-ttl", "1h"]),
    ] * 3 + [consul(c, rng, "agent/service/register?replace-existing-checks=true", definition),
             native(c, rng, "kith.import", {"files": {"web.json": json.dumps({"service": definition})}})])
    change(c, d, request, {("service", sid): (port, text), ("drain", sid): lambda old: old or "",
                           ("check", sid): lambda old: old or INITIAL})


@step(3, "kith.deregister", "/v1/agent/service/deregister/{id}")
def deregister(c, d, rng):
    sid = some_id(d, rng, IDS)
    request = rng.choice([native(c, rng, "kith.deregister", {"id": sid}, ["deregister", sid]),
                          consul(c, rng, f"agent/service/deregister/{sid}")])
    change(c, d, request, {(kind, sid): None for kind in ("service", "drain", "check")}, ("service", sid))


@step(4)
def begin_session(_, d, rng):
    """kith run does not wait for the disk, and registers its service again after each restart."""
    def is_listed():
        return any(s["self"] and (s["id"], s["port"]) == (SESSION, port)
                   for s in calls.get(d, "services?all=true")["services"])

    if d.session is None and d.lists_services():
        port = rng.randrange(1, 65536)
        d.session = d.spawn(KITH, "-q", "-s", d.socket, "run", "--service", f"{SESSION}:{port}",
                            "--check-ttl", "1h", "cat", stdin=subprocess.PIPE, stderr=subprocess.DEVNULL)
        require(becomes_true(is_listed, BOUND_S), "1 kept: a new session", d.name)
        d.facts.apply({("service", SESSION): (port, None)}, VOLATILE)
        d.facts.apply({("drain", SESSION): "", ("check", SESSION): INITIAL}, KEPT)


@step(1)
def end_session(_, d, rng):
    d.end_session(is_gentle=rng.random() < .5)


@step(12, "kith.check", *(f"/v1/agent/check/{verb}/{{id}}" for verb in ("pass", "warn", "fail", "update")))
def report_health(c, d, rng, among=CHECKED):
    sid, note = some_id(d, rng, among), f"{rng.choice(LINES)} {next(c.numbers)}"
    verb, health = rng.choice([("pass", "passing"), ("warn", "warning"), ("fail", "critical")])
    c.improvements[d, sid] += verb != "fail"
    if c.improvements[d, sid] > 3:  # flap damping would delay it by up to a minute
        verb, health = "fail", "critical"
    c.new_notes[d, sid] += any(old and old[0] == health for old in d.facts["check", sid].live)
    request = rng.choice([
        native(c, rng, "kith.check", {"id": sid, "health": health, "note": note},
               ["check", sid, verb, "--note", note]),
        consul(c, rng,
               f"agent/check/{verb}/service:{sid}?note=" + "".join(f"%{b:02x}" for b in note.encode())),
        consul(c, rng, f"agent/check/update/service:{sid}", {"Status": health, "Output": note})])
    state = health, None if verb == "pass" else note  # kithd stores and publishes no note of a pass
    is_repeat = any(old and old != INITIAL and old[0] == health for old in d.facts["check", sid].live)

    def record(outcome):
        """Only a new health waits for the disk."""
        d.facts.apply({("check", sid): lambda old: old and state},
                      VOLATILE if is_repeat and outcome == KEPT else outcome)

    c.send(d, request, record, ["not_found"] * (None in d.facts["service", sid].live))


def change_drain(c, d, request, changes, refusals=()):
    """The end of a drain also discards the reports of its services, except failures."""
    def discard(old):
        return INITIAL if old and old[0] != "critical" else old

    def record(outcome):
        for cell, new in changes.items():
            was_drained = d.facts[cell].live
            if (new("drained") if callable(new) else new) or not (any(was_drained) or outcome == UNKNOWN):
                continue
            d.facts.apply({("check", sid): discard for sid in CHECKED if cell[1] in (sid, "host")},
                          outcome if all(was_drained) or outcome == REFUSED else UNKNOWN)
        d.facts.apply(changes, outcome)

    c.send(d, request, record, refusals)


@step(4, "kith.maintenance", "/v1/agent/service/maintenance/{id}")
def drain(c, d, rng, among=CHECKED):
    sid, is_on = some_id(d, rng, among), rng.random() < .5
    reason = f"r{next(c.numbers)}" if is_on else ""
    request = rng.choice([
        native(c, rng, "kith.maintenance", {"id": sid, "on": is_on, "reason": reason},
               ["drain", sid, "--reason", reason] if is_on else ["undrain", sid]),
        consul(c, rng, f"agent/service/maintenance/{sid}?enable={str(is_on).lower()}&reason={reason}")])
    is_blocked = not is_on and d.facts["drain", "host"].live != {None}
    may_be_absent = None in d.facts["service", sid].live
    change_drain(c, d, request, {("drain", sid): lambda old: None if old is None else reason},
                 ("refused", "409", "500") * is_blocked + ("not_found",) * may_be_absent)


@step(3, "/v1/agent/maintenance")
def drain_host(c, d, rng):
    is_on = rng.random() < .3
    request = rng.choice([native(c, rng, "kith.maintenance", {"on": is_on},
                                 ["drain" if is_on else "undrain"]),
                          consul(c, rng, f"agent/maintenance?enable={str(is_on).lower()}")])
    ends_all = not is_on and "/v1/agent/" not in request.target  # only kith undrain ends them
    ended = {("drain", sid): lambda old: old and "" for sid in CHECKED if ends_all}
    ended.update({("timed drain", "fixed"): None} if ends_all else {})
    change_drain(c, d, request, {("drain", "host"): is_on or None, **ended})


@step(4)
def drain_for_a_time(c, d, rng):
    """The next settling waits for the end of a short drain, and must still find a long one."""
    seconds, reason = rng.choice([0, 1, 864000, 864000]), f"r{next(c.numbers)}"
    request = native(c, rng, "kith.maintenance", {"id": "fixed", "on": False}, ["undrain", "fixed"])
    if seconds:
        request = native(c, rng, "kith.maintenance",
                         {"id": "fixed", "on": True, "reason": reason, "duration_ms": seconds * 1000},
                         ["drain", "fixed", "--reason", reason, "--duration", f"{seconds}s"])
    is_blocked = not seconds and d.facts["drain", "host"].live != {None}
    change(c, d, request, {("timed drain", "fixed"): reason if seconds > 1 else None},
           refusals=["refused"] * is_blocked)


@step(6, "kith.override")
def override(c, d, rng):
    """An override outlives its service, but only a registered service can get one."""
    sid, weight, text = some_id(d, rng), rng.randrange(2, 1000), rng.choice(TEXTS)
    arguments, words, changes = rng.choice([
        ({"weight": weight}, ["--weight", str(weight)], {"weight": weight}),
        ({"tag": ["canary"]}, ["--tag", "canary"], {"added tag": True}),
        ({"meta": {"o": text}}, ["--meta", f"o={text}"], {"added meta": text}),
        ({"reset": True}, ["--reset"], dict.fromkeys(OVERRIDDEN))])
    request = native(c, rng, "kith.override", {"id": sid, **arguments}, ["override", sid, *words])
    change(c, d, request, {(kind, sid): value for kind, value in changes.items()}, ("service", sid))


@step(1, "kith.promote")
def promote(c, d, rng):
    """The role check may not pass."""
    change(c, d, native(c, rng, "kith.promote", {"id": "fixed"}, ["promote", "fixed"]), {},
           refusals=["refused"])


@step(3)
def change_role(_, d, __):
    if d.role.exists():
        d.role.unlink()
    else:
        d.role.touch()


@step(2, "/v1/catalog/register", "/v1/catalog/deregister")
def catalog(c, d, rng):
    port, node = rng.choice([None, rng.randrange(1, 65536)]), f"far-{d.name}"  # one host has each node
    service = {"Node": node, "Address": "192.0.2.1",
               "Service": {"ID": "db", "Service": "db", "Port": port}}
    request = (consul(c, rng, "catalog/register", service) if port else
               consul(c, rng, "catalog/deregister", {"Node": node}))
    change(c, d, request, {("service", f"@{node}:db"): port and (port, None)})


@step(2, "/v1/agent/check/register", "/v1/agent/check/deregister/{id}")
def host_check(c, d, rng):
    if rng.random() < .6:
        request = consul(c, rng, "agent/check/register", {"Name": "disk", "TTL": "1h", "Status": "passing"})
        change(c, d, request, {("host check", "disk"): True})
    else:
        cell = "host check", "disk"
        change(c, d, consul(c, rng, "agent/check/deregister/disk"), {cell: None}, cell)


@step(2, "kith.report")
def report_calls(c, d, rng):
    """Opens a circuit breaker; settling closes it."""
    arguments = {"name": "fixed", "instance": rng.choice(c.daemons).name, "outcome": "fail"}
    for _ in range(6):
        change(c, d, native(c, rng, "kith.report", arguments)._replace(key=None), {},
               refusals=["not_found"])


@step(1)
def register_odd_name(c, d, rng):
    """The daemon may refuse the name, but must not print it raw."""
    for call, more in (("kith.register", {"name": rng.choice(TEXTS[-3:] + TEXTS[-2:-1])}),
                       ("kith.deregister", {})):
        change(c, d, Request("rpc", call, {"id": "odd", **more}, None), {}, refusals=["usage", "not_found"])


@step(1)
def change_embedded(c, _, rng):
    c.embedded.weight = rng.randrange(1, 10)
    c.embedded.command(c.embedded.weight)


# ---- tags and the configuration


@step(8, "kith.tags", "tags")
def tag(c, d, rng):
    kind, value = rng.choice(["tag", "stored tag"]), rng.choice([None, *TEXTS])
    key, stored = kind[0] + rng.choice("01"), kind != "tag"
    setting, unsetting = ({}, [key]) if value is None else ({key: value}, [])
    words = ["tag", *(["unset", key] if value is None else ["set", f"{key}={value}"]),
             *["--persist"] * stored]
    request = native(c, rng, "kith.tags", {"set": setting, "unset": unsetting, "persist": stored}, words)
    if not stored and rng.random() < .5:
        request = Request("rpc", "tags", {"Tags": setting, "DeleteTags": unsetting}, request.key)
    change(c, d, request, {(kind, key): value})


def reload(c, d, rng, refusals=()):
    d.facts.apply({("tag", key): None for key in ("t0", "t1")}, UNKNOWN)
    return change(c, d, native(c, rng, "kith.reload", {})._replace(key=None), {}, refusals=refusals)


@step(1, "/v1/agent/reload")
def reload_as_consul(c, d, rng):
    d.facts.apply({("tag", key): None for key in ("t0", "t1")}, UNKNOWN)
    change(c, d, consul(c, rng, "agent/reload")._replace(key=None), {})


def hang_up(d):
    d.facts.apply({("tag", key): None for key in ("t0", "t1")}, UNKNOWN)
    if d.process is not None:
        d.signal(signal.SIGHUP)


@step(4, "kith.reload")
def edit_configuration(c, d, rng):
    was_ready = d.look_ready()
    if d.saved_facts is not None:  # an edit of node.tag also ends the tags that a backup brings back
        d.saved_facts.apply({("tag", key): None for key in ("t0", "t1")}, UNKNOWN)
    d.configure(tag=rng.choice("012"), port=rng.randrange(1, 65536),
                max_members=rng.choice([100, 200]) if was_ready else d.settings["max_members"])
    for _ in range(2):
        reply = reload(c, d, rng)
        if reply.outcome in (REFUSED, UNKNOWN):
            hang_up(d)
            return
        is_pending = d.settings["max_members"] != d.started_with["max_members"]
        require(("max-members" in reply.body["message"]) == is_pending,
                "3 true: settings that need a restart",
                f"{d.name} started with {d.started_with}, has {d.settings}, and says {reply.body}")


@step(1)
def break_configuration(c, d, rng):
    if d.look_ready():
        d.configure("[service.extra]\nport = 1\n[node]\nno-such-key = 1\n")
        reply = reload(c, d, rng, ["config"])
        d.configure()
        require(reply.outcome in (REFUSED, UNKNOWN), "3 true: a broken configuration", reply)
        if reload(c, d, rng).outcome != KEPT:
            hang_up(d)


@step(1)
def overfill_tags(c, d, rng):
    """Configured tags that leave no room for the stored ones."""
    if not d.look_ready() or d.mode != SOUND:
        return
    request = Request("rpc", "kith.tags", {"set": {"s0": "x" * 40}, "persist": True}, None)
    change(c, d, request, {("stored tag", "s0"): "x" * 40})
    d.configure(f"[node]\ntag = big={'y' * 480}\n")
    reply = reload(c, d, rng, ["config"])
    if d.is_ready and "s0" not in calls.get(d, f"members/{d.name}")["member"]["tags"]:
        require("persist" in str(reply.body), "3 true: a reload drops stored tags", reply)
    d.configure()
    if reload(c, d, rng).outcome != KEPT:
        hang_up(d)


# ---- events and queries


def payload(c, rng):
    return b"<%d>%s.end" % (next(c.numbers), rng.choice(BYTES))


def send_event(c, d, rng, coalesces=False, padding=b""):
    data, name = padding + payload(c, rng), "sync" if coalesces else "deploy"
    receivers = [other for other in c.daemons if "new" not in other.excuses]
    event = Event(d, data, receivers, time.monotonic(), coalesces)
    c.events.append(event)
    request = rng.choice([
        native(c, rng, "kith.event", {"name": name, "payload": data, "coalesce": coalesces}),
        Request("rpc", "event", {"Name": name, "Payload": data, "Coalesce": coalesces}, new_key(c, rng))])
    c.send(d, request._replace(key=None) if padding else request, event.answered, ["refused"])


@step(8, "kith.event", "event")
def event(c, d, rng):
    send_event(c, d, rng)


@step(1)
def event_burst(c, d, rng):
    for _ in range(10):
        send_event(c, d, rng, padding=b"0" * 400)


@step(1)
def coalescing_event(c, d, rng):
    send_event(c, d, rng, coalesces=True)


@step(2, "kith.query", "query", "kith.respond", "respond")
def query(c, d, rng):
    """A client of the same daemon answers. checks.py asks the handlers of all hosts."""
    if not d.look_ready():
        return
    data, is_serf = rng.choice(TEXTS), rng.random() < .5
    try:
        with calls.Rpc(d) as asker, calls.Rpc(d) as responder:
            if is_serf:
                responder.call("stream", {"Type": "query:own"})
                asker.call("query", {"Name": "own", "FilterNodes": [d.name], "Timeout": 10 ** 10})
                responder.call("respond", {"ID": responder.record()["ID"], "Payload": data})
            else:
                responder.call("kith.follow", {"handler": "own", "types": "query:own"})
                asker.call("kith.query", {"name": "own", "filter": d.name, "timeout_ms": 10000})
                while (record := responder.record())["Event"] != "query":
                    pass
                responder.call("kith.respond", {"id": record["ID"], "payload": data})
            while (record := asker.record()).get("result") == "ack":
                pass
            require(record.get("Payload" if is_serf else "output") == data, "4 bytes: an answer", record)
    except calls.GONE as error:
        require(not d.is_ready, "2 runs: a query gets no answer", f"{d.name}: {error!r}")


@step(1)
def edit_handlers(c, d, _):
    if d.handlers is not None and "booting" not in d.excuses:
        with open(d.top / "handlers.conf", "a", encoding="utf-8") as file:
            file.write(f"[h{next(c.numbers)}]\nrun = query:unused=true\n")
        d.handlers.send_signal(signal.SIGHUP)
        d.excuses |= {"repeats"} if "disk" in d.excuses else set()


@step(6)
def repeat_with_key(c, d, rng):
    if d.keyed:
        c.repeat(d, rng.choice(d.keyed[-4:]))


# ---- membership and trust


@step(2, "kith.join", "join", "/v1/agent/join/{address}")
def join(c, d, rng):
    peer = rng.choice([other for other in c.daemons if other is not d])
    request = native(c, rng, "kith.join", {"addrs": [peer.host.seed()], "wait_ms": 300})
    if c.is_network_sound and peer.is_ready and rng.random() < .5:
        request = rng.choice([Request("rpc", "join", {"Existing": [peer.host.seed()]}, None),
                              Request("http", f"PUT /v1/agent/join/{peer.host.seed()}", None, None)])
    change(c, d, request, {}, refusals=["refused", "timeout", "serf", "500", "504"])


@step(3, "kith.forget", "force-leave", "kith.release", "/v1/agent/force-leave/{name}")
def forget_or_release(c, d, rng):
    """Prefers a member that is down. Either call is refused unless the member is in the right state."""
    name = min(rng.sample(c.daemons, len(c.daemons)), key=lambda other: other.process is not None).name
    request = rng.choice([native(c, rng, "kith.forget", {"name": name}, ["forget", name]),
                          native(c, rng, "kith.forget", {"name": name, "everywhere": True}),
                          consul(c, rng, f"agent/force-leave/{name}"),
                          native(c, rng, "kith.release", {"name": name}, ["release", name]),
                          Request("rpc", "force-leave", {"Node": name, "Prune": rng.random() < .5}, None)])
    if request.target != "force-leave" or name != d.name:
        change(c, d, request, {}, refusals=["refused", "not_found", "serf", "500"])


@step(1, "install-key", "use-key", "remove-key")
def change_key_over_rpc(c, d, rng):
    call = rng.choice(["install-key", "use-key", "remove-key"])
    reply = change(c, d, Request("rpc", call, {"Key": "A" * 43 + "="}, None), {}, refusals=["serf"])
    require(reply.outcome not in (KEPT, VOLATILE), "3 true: a key changes over RPC", reply)


@step(1, "kith.rotate")
def rotate_key(c, d, _):
    """A fault may end the rotation at any step, and the rules must hold all the same."""
    done = calls.kith("-s", d.socket, "-j", "-t", "2s", "key", "rotate", *c.authority, cwd=c.top)
    c.is_rotating = done.returncode != 0
    for other in c.daemons:
        if not c.is_rotating and other.name in calls.parse(done.stdout)["absent"]:
            other.excuses |= {"old key"}
    c.note(f"  {d.name} rotates the cluster key: {done.stdout}")


@step(1, "kith.hubs")
def publish_hubs(c, d, _):
    """The cluster is a full mesh, which must refuse any list."""
    reply = calls.send(d, Request("rpc", "kith.hubs", {"list": bytes(120)}, None), .5)
    require(reply.outcome not in (KEPT, VOLATILE), "3 true: a full mesh takes a list of hubs", reply)


@step(2, "kith.renew")
def renew(c, d, rng):
    """The new certificate is kept once its host's disk is sound; until then kith status must say so."""
    target, days = rng.choice(c.daemons), rng.randrange(500, 3000)
    if target.identity_file is None or not target.is_ready or not c.is_network_sound:
        target = d
    if target.identity_file is None:
        return
    request = Request("cli", ["renew", target.name, "--days", str(days), *c.authority], None, None)
    reply = calls.send(d, request, 2 if STALLED not in (d.mode, target.mode) else .5)
    c.note(f"  {d.name} renews {target.name} for {days} days: {reply.outcome} {reply.code or ''}")
    outcome = UNKNOWN if reply.outcome != KEPT else KEPT if target.mode == SOUND else VOLATILE
    target.facts.apply({("certificate", "days"): days}, outcome)


@step(1, "kith.vouch")
def delegate(c, d, _):
    name = f"deputy{next(c.numbers)}"
    done = calls.kith("-s", d.socket, "-j", "-t", "1s", "authority", "vouch", name, *c.authority, cwd=c.top)
    reply = calls.classify(calls.parse(done.stdout))
    d.facts.apply({("delegation", name): True},
                  KEPT if reply.body.get("told") and d.mode == SOUND else UNKNOWN)


def revoke(c, d, mid):
    """A host that is unready or unanswered refuses; the next settling repeats the revocation."""
    request = Request("cli", ["revoke", mid, *c.authority], None, None)
    reply = change(c, d, request, {}, refusals=["not_ready", "isolated"])
    c.revoked[mid] = d if reply.outcome == KEPT else None


@step(1, "kith.chaos")
def chaos(c, d, rng):
    c.is_network_sound = False
    arguments = {"fault": rng.choice(["loss", "delay", "cut"]), "for_ms": rng.randrange(100, 1500)}
    change(c, d, native(c, rng, "kith.chaos", arguments), {})
