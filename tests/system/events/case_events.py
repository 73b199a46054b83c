#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Events, queries and handlers with real daemons, through kith and through Serf's RPC."""

import json
import re
import signal
import time

import harness  # noqa: F401
import aged
from agents import Cluster, Kith, kith
from lab import CRIES, check, finish, until

YEAR_2026_UNIX_S = 1767225600
HANDLERS = [
    'user:note=read -r line ; echo "$line" >>notes',
    'query:env=echo "$SERF_SELF_NAME $SERF_TAG_ROLE $KITH_FROM $SERF_QUERY_NAME $(cat)"',
    "query:sh=sh\nfrom = A\ntimeout = 2s",
    "user:slow=echo $KITH_ID >>slow; test -e go || sleep 100",
    "member-join,member-update,member-leave=sed s/^/$SERF_EVENT:/ >>members",
    "user:gate,query:gate=cat >>gated; until test -e open; do sleep 0.05; done",
]


def same(claim, got, expected):
    check(claim, got == expected, f"got {got!r}\nnot {expected!r}")


def notes_become(claim, agent, expected):
    until(lambda: expected[-1] in agent.read("notes").split())
    same(claim, agent.read("notes").split(), expected)
    (agent.directory / "notes").unlink(missing_ok=True)


def send(agent, name, payloads, coalesce=False):
    client = agent.client()
    return {client.call("event", Name=name, Payload=payload, Coalesce=coalesce) for payload in payloads}


def query(agent, *words):
    done = agent.kith("query", "--plain", *words)
    return done.returncode, sorted(done.stdout.replace("\t", " ").splitlines())


def queries(a, b):
    same("a query ends with the last answer, and its payload stays text", query(a, "-t1h", "env", "$(id)"),
         (0, ["a answered 0 a web a env $(id)", "b answered 0 b web a env $(id)"]))
    same("a failure comes back", query(a, "-fb", "sh", "echo no >&2; exit 3"), (1, ["b failed 3 no"]))
    same("so does a timeout", query(a, "-fb", "sh", "sleep 99"), (1, ["b failed 124 timed out after 2s"]))
    check("and an oversized answer", "exceeds 1024" in query(a, "-fb", "sh", "seq 9999")[1][0])
    same("a handler ignores other senders", query(b, "sh", "echo x"), (1, ["a empty 0 ", "b empty 0 "]))
    answer = json.loads(a.kith("query", "-jfb", "sh", "-", input=r"printf '\377'").stdout)
    same("--json keeps binary output", answer["results"][0]["output_base64"], "/w==")
    b.client().call("tags", Tags={"role": "db"})
    same("tags are read at each run", query(a, "-fb", "env"), (0, ["b answered 0 b db a env "]))

    asker, responder = a.client(), b.client()
    responder.call("stream", Type="query:rpc")
    asker.call("query", Name="rpc", FilterNodes=["b"], RequestAck=True, Timeout=600 * 10**9)
    number = responder.record()["ID"]
    responder.call("respond", ID=number, Payload="hi")
    same("a client responds", asker.results(), [("ack", "b", None), ("response", "b", "hi")])
    check("only once", "already sent" in responder.call("respond", ID=number, Payload="again"))
    same("a missing answer gives exit 5", query(a, "-fb", "-t1s", "rpc"), (5, ["b timeout 0 "]))
    check("a host's own tags are a member-update", until(lambda: "member-update:b" in b.read("members")))
    (key, holders), = asker.get("list-keys")["Keys"].items()
    check("list-keys counts ids", holders == 2
          and key in kith("key", "list", "--state", a.directory).stdout)


def events(a, b):
    stream, burst = b.client(), [str(i) for i in range(1000)]
    stream.call("stream", Type="user:burst")
    a.kith("event", "note", "for-a", "--filter", "a")
    send(a, "burst", burst)
    same("a burst waits for a slow stream", [stream.record()["Payload"] for _ in burst], burst)
    send(a, "note", "123", coalesce=True)
    send(a, "note", "45")
    notes_become("events coalesce on request only", b, list("345"))
    notes_become("a filter selects the receivers", a, ["for-a", *"345"])


def keys_and_history(a, b):
    once = ("event", "-j", "-fb", "--idempotency-key", "once", "note")
    first, again = (json.loads(a.kith(*once, "hunter2").stdout) for _ in range(2))
    same("a repeated key returns the first event", again, {**first, "replayed": True})
    check("and refuses another payload", "key_reused" in a.kith(*once, "other").stdout)
    a.kith("event", "-fb", "note", "end")
    notes_become("the event is handled once", b, ["hunter2", "end"])
    setup = ("vouch", "renew", "reload") if aged.IS_WANTED else ()
    for agent, changes in (a, []), (b, ["tags"]):
        history = json.loads(agent.kith("history", "-j").stdout)["history"]
        same("the history omits events, queries and responses",
             [e["event"] for e in history if e["kind"] == "change" and e["event"] not in setup], changes)
    check("no payload is stored with it or the key", all(
        b"hunter2" not in (a.directory / name).read_bytes() for name in ("history", "retries")))


def debug_lines(a):
    monitor = a.client()
    monitor.call("monitor", LogLevel="debug")
    while "[DEBUG] kith: trace" not in monitor.record()["Log"]:
        pass
    check("debug lines go to the monitor only", " trace " not in a.read("daemon.log"))


def restarts(a, b):
    event_id = a.kith("event", "-p", "slow", "-fb").stdout
    until(lambda: b.read("slow"))
    b.kill("daemon", "handle")
    send(a, "note", "6", coalesce=True)
    until(lambda: "6" in a.read("notes"))
    send(a, "note", "07", coalesce=True)
    send(a, "note", "8")
    (b.directory / "go").touch()
    b.start_handlers()
    b.start_daemon("-o", "http.local-changes=no")
    notes_become("a killed host gets exactly the missed events, coalesced as sent", b, list("678"))
    check("an interrupted handler reruns with the same id", until(lambda: b.read("slow") == 2 * event_id))
    for command in ("event", "query"):
        check(f"{command} over TCP needs a key", "need an RPC key" in b.client().call(command, Name="x"))

    for text, logged in (("[x", "nothing changed"), ("\ufeff[H0] \r\nRUN = User:other=cat >>notes \r\n",
                                                     "listening for user:other")):
        (b.directory / "handlers.conf").write_text(text)
        b.processes["handle"].send_signal(signal.SIGHUP)
        check(f"reload: {logged}", until(lambda: logged in b.read("handle.log")), b.read("handle.log"))
    b.kill("daemon")
    send(a, "other", "9")
    b.start_daemon()
    notes_become("handlers outlive kithd", b, ["9"])


def newcomer(a, b, twin):
    send(a, "note", ["new"])
    notes_become("a new host gets no old events", twin, ["new"])
    twin.kill("handle")
    twin.start_handlers("--replay", "--state", "fresh")
    until(lambda: "new" in twin.read("notes"))
    same("unless it asks", twin.read("notes").split()[-8:], [*"45", "hunter2", "end", *"678", "new"])
    names = {line.split()[0] for line in query(a, "-fb", "env")[1]}
    check("namesakes answer apart", len(names) == 2 and all(re.fullmatch(r"b/\w{8}", n) for n in names))

    twin.kill()
    until(lambda: a.members("failed") and b.members("failed"))
    b.client().call("force-leave", Node="b")
    check("force-leave lists it as left everywhere", until(lambda: a.members("left") and b.members("left")))
    b.client().call("tags", Tags={"mark": "1"})
    check("its live namesake stays with the handlers",
          until(lambda: re.search(r"update:b\t127.0.0.1\t.*mark=1", a.read("members")))
          and "leave:b\t" not in a.read("members"), a.read("members"))
    b.client().call("tags", DeleteTags=["mark"])
    check("which began with a join of this host", "member-join:a\t" in a.read("members"))
    b.client().call("force-leave", Node="b", Prune=True)
    check("prune removes it", until(lambda: not a.members("left") and not b.members("left")))


def stopping_sender(a, b):
    for stop in b.processes["daemon"].terminate, lambda: b.kith("leave"):
        burst = [f"{i:0400}" for i in range(100)]
        stream = a.client()
        stream.call("stream", Type="user:last")
        send(b, "last", burst)
        stop()
        b.processes["daemon"].wait()
        b.start_daemon()
        same("a stop or leave hands over its events", [stream.record()["Payload"] for _ in burst], burst)
        until(lambda: len(a.members("alive")) == len(b.members("alive")) == 2)


def reinstalled_sender(a, b):
    (a.directory / "notes").unlink(missing_ok=True)
    for payload in "second", "third":
        b.kith("leave")
        b.processes["daemon"].wait()
        until(lambda: a.members("left"))
        a.kith("forget", "b", check=True)
        epoch = int(re.search(r"^epoch = (\d+)", b.read("epoch"), re.M)[1])
        until(lambda epoch=epoch: time.time() - YEAR_2026_UNIX_S > epoch)  # this test restarts fast
        for path, text in b.installed_epochs.items():
            path.write_text(text)
        b.start_daemon()
        until(lambda: len(a.members("alive")) == len(b.members("alive")) == 2)
        b.kith("event", "-fa", "note", payload)
        notes_become(f"a forgotten host's {payload} installation is handled", a, [payload])


def revoked_sender(a, rogue):
    stream = a.client()
    stream.call("stream", Type="user:gate,query:gate")
    for payload in "running", "queued":
        rogue.kith("event", "-fa", "gate", payload)
    rogue.client().call("query", Name="gate", Payload="asked", FilterNodes=["a"], Timeout=600 * 10**9)
    same("a busy handler's work arrives", {stream.record()["Payload"] for _ in range(3)},
         {"running", "queued", "asked"})
    until(lambda: a.read("gated"))
    before = a.read("gated").split()
    # Its forgotten namesake has a valid certificate, so the name is not enough.
    members = json.loads(a.kith("members", "--json", f"name={rogue.name}").stdout)["members"]
    a.kith("revoke", members[0]["id"], "--authority", a.directory / "t.authority", check=True)
    (a.directory / "open").touch()
    a.kith("event", "-fa", "gate", "end")
    until(lambda: "end" in a.read("gated"))
    same("and is skipped once its sender is revoked", a.read("gated").split(), [*before, "end"])
    same("with a log line each", a.read("handle.log").count("its sender is revoked"), 2)


def hidden_revocations(cluster):
    """One sender's id is another member's name. The other is forgotten before its ticket is revoked."""
    a, named = cluster.add("ab", HANDLERS[-1:])
    named_id = json.loads(a.kith("why", "-j", "b").stdout)["member"]["id"]
    cluster.add([named_id], HANDLERS[-1:])
    authority = ("--authority", a.directory / "t.authority")
    ticket = a.kith("ticket", "--events", "--name", "job", "--seed", a.address, *authority, check=True)
    job, = cluster.add(["job"], HANDLERS[-1:], ticket=ticket.stdout)
    stream = a.client()
    stream.call("stream", Type="user:gate")
    for sender in a, named, job:
        sender.kith("event", "-fa", "gate", sender.name)
        stream.record()
    job.kith("leave")
    until(lambda: "job" not in a.members("alive"))
    a.kith("forget", "job")
    ticket_id = re.search(r"revoke --ticket (\w+)", ticket.stderr)[1]
    a.kith("revoke", "--ticket", ticket_id, *authority, check=True)
    a.kith("revoke", "b", *authority, check=True)
    until(lambda: "b" not in a.members("alive") + a.members("left"))
    (a.directory / "open").touch()
    a.kith("event", "-fa", "gate", "end")
    until(lambda: "end" in a.read("gated"))
    same("no namesake or forgotten member hides a revocation", a.read("gated").split(), ["a", "end"])


def mistakes(a):
    for status, text, *words in (
            (6, "exceeds limit of 1024", "event", "x", "y" * 1024),
            (2, "1 to 255 bytes", "event", ""),
            (2, "_serf_", "event", "_serf_force-leave"),
            (2, "--filter is empty", "event", "x", "-f", ""),
            (1, "nothing was sent", "query", "x", "-fnobody"),
            (2, "one hour", "query", "x", "-t2h"),
            (2, "takes no idempotency key", "query", "x", "--idempotency-key", "k"),
            (2, "cannot protect", "handle", "cat", "--idempotency-key", "k"),
            (2, "'usr' is not an event type", "handle", "usr=cat"),
            (2, "'user:x ' has a blank", "handle", "--check", "user:x = cat"),
            (2, "'query: x' has a blank", "handle", "--check", "query: x=cat"),
            (2, "not a sender", "handle", "cat", "--from", "id=12"),
            (78, "no such file", "handle", "--file", a.directory / "none"),
            (6, "in use", "handle", "cat", "--state", a.directory / "cursors")):
        done = a.kith(*words)
        check(f"kith {words[0]}: {text}", done.returncode == status and text in done.stderr, done)


with Cluster(Kith) as cluster:
    pair = cluster.add("ab", HANDLERS)
    queries(*pair)
    events(*pair)
    keys_and_history(*pair)
    debug_lines(pair[0])
    restarts(*pair)
    newcomer(*pair, *cluster.add("b", HANDLERS[:2]))
    stopping_sender(*pair)
    reinstalled_sender(*pair)
    revoked_sender(*pair)
    mistakes(pair[0])
    logs = "".join(agent.read("daemon.log") + agent.read("handle.log") for agent in cluster)
    # A host that is revoked stops at once, perhaps before a peer has confirmed its last events.
    logs = re.sub(r'(this host is revoked.*\n).*event.unconfirmed.*', r"\1", logs)
    check("no crash and no gap", not any(word in logs for word in (*CRIES, "missed", "unconfirmed")), logs)
with Cluster(Kith) as cluster:
    hidden_revocations(cluster)
finish()
