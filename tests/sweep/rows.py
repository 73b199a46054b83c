# SPDX-License-Identifier: ISC
"""The operations that change a file. A step is the arguments of kith, or a function of the host."""

import contextlib
import dataclasses
import json
import os
import re
import shutil
import time
from pathlib import Path

from host import HISTORY_KIB, PORT, Host, until
from injector import FULL_DISK
from view import accepted_keys, listing, of_agent, rows_of


@dataclasses.dataclass
class Row:
    name: str
    setup: list  # the steps that prepare the files, once
    step: object  # the operation
    start: object = None  # the step that starts the member before the operation
    parts: dict = dataclasses.field(default_factory=dict)  # observers besides those of view.of_member
    proof: tuple = ()  # steps that must succeed after the operation
    rival: str = None  # a second writer, which runs while the first is paused
    kind: str = "kithd"  # or "agent"; the setup always uses kithd
    keeps_view: bool = False  # the operation writes files, but must change nothing that users see
    survives: tuple = ()  # the points at which it must succeed
    waits: bool = False  # its points wait for a poll or a retry of the member
    bars_start: bool = False  # a fault may leave a member that refuses to start until the repeat
    covers: str = ""  # the verbs and calls that it uses, besides the verb of the step


START, STOP = Host.start, Host.stop


def write(name, text):
    def step(host):
        Path(name).write_text(text.replace("IP", host.ip))
    return step


def request(method, path, body=None):
    return lambda host: host.http(method, path, body)


def note_old_key(host):
    Path("old.key").write_text(re.search(r"cluster-key = .*\n", Path("prod.authority").read_text())[0])
    Path("old-key").write_text(listing("key list" + SIGN, "keys", "id")(host)[0])


def note_last_id(host):
    Path("last-id").write_text(json.loads(host.run("--json issued" + SIGN)[1])["issued"][-1]["id"])


def make_renewer_home(host):
    os.mkdir("renewers")


def peer_visits(host):
    """The host b joins and leaves."""
    peer = host.spawn_kithd("b", PORT + 1, "peer")
    until(lambda: "b alive" in members(host), "the peer")
    host.must(f"--socket {host.top}/b/kithd.sock leave")
    peer.finish()
    until(lambda: "b left" in members(host), "the peer's leave")


def members(host):
    return rows_of(host.ask("members?all=true"), "members", "name", "state") if host.is_running() else []


def leave(line):
    def step(host):
        status, text = host.run(line)
        if status == 0:
            host.member.finish()
        return status, text
    return step


def register_and_stop(host):
    """Also reaches the writes that follow kithd's reply."""
    result = host.run("register web:80")
    host.stop()
    return result


def register_keyed(host):
    """A key whose request was interrupted stays refused, and kith-api(7) prescribes a new one."""
    status, text = host.run("--json register db:81 --idempotency-key one")
    if '"outcome_unknown"' in text:
        return host.run("register db:81 --idempotency-key two")
    return status, text


def drain_briefly(host):
    """Also reaches the write at the drain's end. If kithd dies, the next start finds that end passed."""
    def has_ended():
        with contextlib.suppress(KeyError, ValueError):  # the fault may kill it meanwhile
            return not host.ask("services?all=true")["services"][0]["maintenance"]
        return host.member.has_ended()

    status, text = host.run("drain web --duration 1s")
    time.sleep(1)  # the drain's own time
    until(has_ended, "the end of the drain")
    return (status, text) if status else host.stop()


def register_role(host):
    """Nothing listens at the check's URL, so the tag does not come and go."""
    return host.run(f"register web:80 --check-tag primary=http://{host.ip}:{PORT + 3}/")


def await_roles(host):
    until(lambda: all("answer" in check for check in host.ask("checks")["checks"]), "the role checks")
    return host.run("wait ready")


def register_holder(name):
    """The role check passes, because it connects to kithd itself. The second holder yields."""
    def step(host):
        check = {"kind": "tcp", "target": f"{host.ip}:{PORT}", "tag": "primary", "interval_ms": 100}
        host.http("PUT", f"/kith/v1/services/{name}",
                  {"name": "db", "sole_tag": "primary", "checks": [check]})
        return await_roles(host)
    return step


def start_holders(host):
    status, text = host.start()
    return (status, text) if status else await_roles(host)


def defeated(host):
    return [row["id"] for row in host.ask("services?all=true")["services"]
            if "superseded" in row] if host.is_running() else []


def peer_arrives(host):
    """kithd stores a new member without being asked, at the latest when it stops."""
    peer = host.spawn_kithd("b", PORT + 1, "peer")
    until(lambda: host.member.has_ended() or '"alive"' in host.http("GET", "/kith/v1/members/b")[1],
          "the peer")
    result = host.stop()
    peer.kill()
    peer.wait()
    return result


def fill_history(host):
    line = Path("a/history").read_text().splitlines(keepends=True)[0]
    Path("a/history").write_text(line * (HISTORY_KIB * 1024 // 2 // len(line)))


def start_and_stop(host):
    status, text = host.start()
    return (status, text) if status else host.stop()


def authority_has_sending_key(host):
    return host.ask("authorities")["cluster_keys"][0] in listing("key list" + SIGN, "keys", "id")(host)


def rotate_but_keep_identity_file(host):
    before = Path("a/cluster.join").read_text()
    host.must(ROTATE + " --grace 0")
    Path("a/cluster.join").write_text(before)


def sign_hubs(host):
    """kithd stores the list after its reply, and only logs a failure."""
    def has_failed():
        return host.member.has_ended() or host.member.said().count("file.failed file=hubs") > failures

    failures = host.member.said().count("file.failed file=hubs")
    status, text = host.run("authority seeds {seed} {other-seed}" + SIGN)
    if status == 0:
        until(lambda: has_failed() or Path("a/hubs").read_text().count(list_in("prod.authority")) == 2,
              "the state file")
    return status or int(has_failed()), text


def list_in(name):
    return re.search(r"partial-mesh = (.*)", Path(name).read_text())[1]


def await_hubs(host):
    until(lambda: Path("a/hubs").exists() and "proven" in Path("a/hubs").read_text(), "the state file")


def seeds_in_use(host):
    return rows_of(host.ask("status"), "seeds", "addr") if host.is_running() else []


def lacks_old_key(host):
    assert "old.key" not in accepted_keys(host), "a dropped key is back"


def file_warnings(host):
    """Returns the embedded member's warnings, but for those that it gives without a fault."""
    with contextlib.suppress(OSError, ValueError):  # the fault may kill it meanwhile
        of_agent(host)  # it logs its events before it answers
    return re.findall(r"warning: (?!the certificate of|dropping packets).*", host.member.said())


def open_later(host):
    """A member that cannot take a later ticket must still open, so a warning reports that failure."""
    status, _ = host.start("later")
    return status or len(file_warnings(host)) or host.member.has_ended(), host.member.said()


def replace_ticket(host):
    """The member reports no success. It is done when it uses the ticket and has warned of nothing."""
    def has_failed():
        return len(file_warnings(host)) > warnings or host.member.has_ended()

    def is_in_use():
        with contextlib.suppress(OSError, ValueError):
            return of_agent(host)["member"][-1] == 20 and "new.key" in accepted_keys(host)

    warnings = len(file_warnings(host))
    shutil.copy("later", "ticket.new")
    os.rename("ticket.new", "ticket")
    until(lambda: has_failed() or is_in_use(), "the ticket's use")
    return int(has_failed()), host.member.said()


def open_ticket(host):
    return host.start("ticket")


SIGN = " -a prod.authority"
SEED = [write("seed", f"IP:{PORT}"), write("other-seed", f"IP:{PORT + 2}")]
INIT = "init prod --name a --state a --config etc --days 100 --service web --service db --seed {seed}"
INIT_ALONE = "init prod --no-member --seed {seed}"
FOUNDED = [*SEED, INIT, START, STOP]
AUTHORITY = [*SEED, INIT_ALONE]
PARTIAL = [*SEED, INIT + " --mesh partial", START, await_hubs, STOP]
NEW_KEY = [note_old_key, "key new >new.key"]
ADD_KEY, USE_KEY, DROP_KEY = (f"key {words} --state a"
                              for words in ("add new.key", "add --first new.key", "drop {old-key}"))
ONE_KEY = [*FOUNDED, *NEW_KEY]
TWO_KEYS = [*ONE_KEY, ADD_KEY, USE_KEY]
TICKET = [*AUTHORITY, "ticket --ttl 10d >ticket"]
JOIN_TICKET = "join ./ticket --name a --state a --config etc"
JOIN_LATER = "join ./later --name a --state a --config etc"
LATER = [*TICKET, JOIN_TICKET, START, STOP, *NEW_KEY, "key add new.key" + SIGN, "ticket --ttl 20d >later"]
COPY = [*LATER, write("a/machine", "00000000\n")]
# Without a machine id, a member cannot tell a copy, and only takes the later ticket.
HAS_MACHINE_ID = os.path.isfile("/etc/machine-id") and os.path.getsize("/etc/machine-id") >= 32
ROTATE = "key rotate --timeout 2s"
THIRD_KEY = "key new >third.key"
ADD_THIRD = "key add third.key --state a"
WEB = [*FOUNDED, START, "register web:80"]
REVOKED = [*FOUNDED, START, "admit b", "revoke b", STOP]
ADMIT_PEER = ["admit b >b.join", "join b.join --state b --config etc"]
PEER = [*FOUNDED, *ADMIT_PEER, START, peer_visits, STOP]
RENEWER = [*FOUNDED, START, "authority renewer >renewer", note_last_id, make_renewer_home]
POOL_HOST = [*FOUNDED, START, "authority pool web --name a", "ticket -a web.pool >ticket", STOP,
             lambda host: shutil.rmtree("a"), JOIN_TICKET]
RENEW = "renew a --days 200"
USE_OUTPUT = ["join ./out --state c --config etc"]

LOG = {"log": listing("issued" + SIGN, "issued", "what", "name")}
KEYS = {"key list": listing("key list --state a", "keys", "id", "sends")}
SIGNER = {"authority's keys": listing("key list" + SIGN, "keys", "id", "sends"),
          "authority's seeds": lambda host: host.run("--plain --quiet authority seeds" + SIGN)[1]}
ROTATED = {"the authority has the sending key": authority_has_sending_key}
HUBS = {**SIGNER, **LOG, "seeds in use": seeds_in_use}
MEMBERS = {"members": members}
OVERRIDE = "override web --weight 7 --tag canary --meta k=v"
OVERRIDES = {"overrides": listing("override", "overrides", "id", "weight", "tag", "meta", "reason")}
TIMED_DRAIN = "drain web --duration 10d --reason timed"


def status_of(line):
    return {line: lambda host: host.run(line)[0]}


ROWS = [
    # A host's credentials
    Row("init", SEED, INIT, proof=[START, RENEW, "issued", "config check -c etc/kith.conf --state a"]),
    Row("init-no-member", SEED, INIT_ALONE, parts=status_of("admit c"), proof=["admit c", "issued"]),
    Row("init-partial", SEED, INIT_ALONE + " --mesh partial", parts=status_of("admit c"),
        proof=["admit c", "issued"]),
    Row("init-identity", AUTHORITY, "init --identity --state a >public", keeps_view=True,
        proof=["admit a --key {public} >a.join", "join a.join --state a --config etc", START]),
    Row("join-file", [*AUTHORITY, "admit a >a.join"], "join a.join --first --state a --config etc"),
    Row("join-renewal", [*FOUNDED, RENEW + " --file >a.join"], "join a.join --state a --config etc"),
    Row("join-ticket", TICKET, JOIN_TICKET),
    Row("join-later", LATER, JOIN_LATER),
    Row("join-later-running", LATER, JOIN_LATER, START, waits=True),
    Row("join-other-name", LATER, "join ./later --name z --state a --config etc"),
    Row("join-other-cluster", [*TICKET, JOIN_TICKET, START, STOP, "init test --no-member --seed {seed}",
                               "ticket -a test.authority >later"], JOIN_LATER + " --force"),
    Row("start-ticket", TICKET, "start ticket --name a --state a --join-only"),
    Row("start-later", LATER, "start later --state a --join-only"),
    Row("start-copy", COPY, "start later --name z --state a --join-only", bars_start=True),
    Row("key-new", FOUNDED, "key new >out", keeps_view=True, proof=["key add out --state a"]),
    Row("key-add", ONE_KEY, ADD_KEY, parts=KEYS),
    Row("key-add-running", ONE_KEY, ADD_KEY, START, KEYS, covers="reload"),
    Row("key-first-running", [*ONE_KEY, ADD_KEY], USE_KEY, START, KEYS),
    Row("key-drop", TWO_KEYS, DROP_KEY, parts=KEYS),
    Row("key-drop-running", TWO_KEYS, DROP_KEY, START, KEYS),
    Row("key-rotate", [*FOUNDED, note_old_key], ROTATE + " --grace 0", START, ROTATED, ["admit c"],
        waits=True, covers="rotate"),
    Row("key-end-grace", [*FOUNDED, note_old_key, START, ROTATE, STOP], ROTATE + " --end-grace", START,
        ROTATED, waits=True),
    Row("key-drop-ticket", [*LATER, ADD_KEY, USE_KEY], DROP_KEY, proof=[JOIN_LATER, START, lacks_old_key]),

    # Authority files and signing logs
    Row("authority-key-add", [*AUTHORITY, *NEW_KEY], "key add new.key" + SIGN, parts=SIGNER),
    Row("authority-key-drop", [*AUTHORITY, *NEW_KEY, "key add --first new.key" + SIGN],
        "key drop {old-key}" + SIGN, parts=SIGNER),
    Row("authority-key-copy", TWO_KEYS, "key copy a/cluster.join" + SIGN, parts=SIGNER),
    Row("authority-passphrase", [*AUTHORITY, write("phrase", "a passphrase for the test\n")],
        "key passphrase prod.authority --new phrase --passphrase phrase",
        parts={**status_of("admit c"), **status_of("admit c --passphrase phrase")}),
    Row("authority-seeds", AUTHORITY, "authority seeds {other-seed}", parts=SIGNER),
    Row("authority-hubs", PARTIAL, sign_hubs, START, HUBS, ["admit c >out", *USE_OUTPUT], waits=True,
        covers="hubs"),
    Row("authority-hubs-pool", [*PARTIAL, START, "authority pool web --name 'c*'", STOP],
        "authority seeds {other-seed}" + SIGN,
        parts={**SIGNER, **LOG, "pool": lambda host: host.run("-pq authority seeds -a web.pool")[1]},
        proof=["ticket -a web.pool >out", *USE_OUTPUT]),
    Row("authority-vouch", FOUNDED, "authority vouch team --name 'c*'" + SIGN, START, LOG,
        ["admit c -a team.authority >out", *USE_OUTPUT], covers="vouch"),
    Row("authority-rescope", [*FOUNDED, START, "authority vouch team --name 'd*'"],
        "authority vouch team --name 'c*'" + SIGN, START, LOG,
        ["admit c -a team.authority >out", *USE_OUTPUT]),
    Row("authority-pool", FOUNDED, "authority pool web --name 'c*'", START, LOG,
        ["ticket -a web.pool >out", *USE_OUTPUT]),
    Row("authority-renewer", [*FOUNDED, make_renewer_home], "authority renewer >out", START, LOG,
        [START, "renew -a renewers --install out"]),
    Row("authority-retire", RENEWER, "authority retire {last-id}", START, LOG),
    Row("authority-heir", [*FOUNDED, START, "authority vouch heir --vouches --external",
                           RENEW + " -a heir.authority"],
        "authority retire --heir heir.authority" + SIGN, START, LOG, ["admit c -a heir.authority"]),
    Row("admit", [*AUTHORITY, "admit b"], "admit c >out", parts=LOG, proof=USE_OUTPUT),
    Row("ticket", FOUNDED, "ticket >out", START, LOG, USE_OUTPUT),
    Row("renew", FOUNDED, RENEW, START, LOG, waits=True),
    Row("renew-file", FOUNDED, RENEW + " --file >out", parts=LOG,
        proof=["join ./out --state a --config etc"]),
    Row("renew-install", RENEWER, "renew -a renewers --install renewer", START,
        status_of("renew --auto -a renewers/renewer.authority")),
    Row("renew-auto", POOL_HOST, "renew --auto -a web.pool", START,
        {"log": listing("issued -a web.pool", "issued", "what", "name")}, waits=True),
    Row("revoke", PEER, "revoke b", START, {**LOG, **MEMBERS}),
    Row("revoke-unlisted", [*FOUNDED, "admit b"], "revoke b", START, LOG),
    Row("revoke-ticket", [*FOUNDED, START, "ticket", note_last_id],
        "revoke --ticket {last-id}", START, LOG),

    # What kithd stores
    Row("kithd-first-start", [*SEED, INIT], start_and_stop, keeps_view=True),
    Row("kithd-start", [*WEB, "drain web", "tag set --persist k=v", "admit b", "revoke b", STOP], START,
        keeps_view=True, survives=[FULL_DISK]),
    Row("kithd-new-peer", [*FOUNDED, *ADMIT_PEER], peer_arrives, START, keeps_view=True),
    Row("kithd-history", [*FOUNDED, fill_history], start_and_stop, keeps_view=True,
        proof=[START, "history"]),
    Row("kithd-stop", [*WEB, "admit b", "revoke b"], STOP, START, keeps_view=True, covers="stop"),
    Row("register", FOUNDED, "register web:80", START),
    Row("register-and-stop", FOUNDED, register_and_stop, START),
    Row("register-keyed", WEB, register_keyed, START),
    Row("register-file", [*WEB, write("db.json", '{"service": {"name": "db", "port": 81}}')],
        "register --file db.json", START, covers="import"),
    Row("register-http", WEB, request("PUT", "/kith/v1/services/db", {"name": "db", "port": 81}), START),
    Row("register-consul", WEB, request("PUT", "/v1/agent/service/register", {"Name": "db"}), START),
    Row("deregister", WEB, "deregister web", START),
    Row("drain", WEB, "drain", START, covers="maintenance"),
    Row("drain-consul", WEB, request("PUT", "/v1/agent/service/maintenance/web?enable=true"), START),
    Row("drain-name", [*FOUNDED, START, "register web:80 --id a", "register web:81 --id b"], "drain web",
        START),
    Row("undrain", [*WEB, "drain web"], "undrain web", START),
    Row("drain-timed", WEB, TIMED_DRAIN, START, OVERRIDES),
    Row("drain-timed-host", WEB, "drain --duration 10d --reason timed", START, OVERRIDES),
    Row("drain-expires", WEB, drain_briefly, START, OVERRIDES, keeps_view=True, waits=True),
    Row("undrain-timed", [*WEB, TIMED_DRAIN], "undrain web", START, OVERRIDES),
    Row("override", WEB, OVERRIDE, START, OVERRIDES),
    Row("override-http", WEB, request("POST", "/kith/v1/override", {"id": "web", "weight": 7}), START,
        OVERRIDES),
    Row("override-reset", [*WEB, OVERRIDE], "override web --reset", START, OVERRIDES),
    Row("deregister-overridden", [*WEB, OVERRIDE], "deregister web", START, OVERRIDES),
    Row("register-overridden", [*WEB, OVERRIDE, "deregister web"], "register web:81", START, OVERRIDES),
    Row("register-role", WEB, register_role, START, {"checks": listing("check", "checks", "id", "tag")}),
    Row("promote", [*FOUNDED, START, register_holder("one"), register_holder("two")], "promote two",
        start_holders, {"superseded": defeated}),
    Row("tag", WEB, "tag set --persist k=v", START, covers="tags"),
    Row("check", [*FOUNDED, START, "register web:80 --check-ttl 1h", "check web pass"],
        "check web fail", START),
    Row("run", WEB, "run --service db -- true", START, keeps_view=True),
    Row("forget", PEER, "forget b", START, MEMBERS),
    Row("leave", WEB, leave("leave"), START, keeps_view=True),
    Row("leave-permanent", WEB, leave("leave --permanent --state a"), START),
    Row("leave-stopped", FOUNDED, "leave --permanent --state a"),
    Row("leave-undo", [*FOUNDED, "leave --permanent --state a"], "leave --undo --state a"),

    # The embedded member
    Row("agent-ticket", TICKET, open_ticket, kind="agent"),
    Row("agent-later", LATER, open_later, kind="agent"),
    Row("agent-copy", COPY, (lambda host: host.start("later")) if HAS_MACHINE_ID else open_later,
        kind="agent"),
    Row("agent-follow", LATER, replace_ticket, open_ticket, kind="agent", waits=True),
    Row("agent-open", REVOKED, START, kind="agent", keeps_view=True, survives=[FULL_DISK]),
    Row("agent-rotated", [*FOUNDED, note_old_key, START, rotate_but_keep_identity_file, STOP], START,
        kind="agent", keeps_view=True),
    Row("agent-close", REVOKED, STOP, START, kind="agent", keeps_view=True),
    Row("agent-join", LATER, JOIN_LATER, START, kind="agent", waits=True),
    Row("agent-key-drop", TWO_KEYS, DROP_KEY, START, KEYS, kind="agent", waits=True),

    # Pairs of writers; each also runs with the roles swapped
    Row("pair-keys", [*TWO_KEYS, THIRD_KEY], DROP_KEY, rival=ADD_THIRD),
    Row("pair-keys-running", [*TWO_KEYS, THIRD_KEY], DROP_KEY, START, rival=ADD_THIRD),
    Row("pair-renew-key", TWO_KEYS, RENEW, START, rival=DROP_KEY),
    Row("pair-join-key", [*LATER, THIRD_KEY], JOIN_LATER, rival=ADD_THIRD),
    Row("pair-join-key-running", [*LATER, THIRD_KEY], JOIN_LATER, START, rival=ADD_THIRD),
    Row("pair-join-key-agent", [*LATER, THIRD_KEY], JOIN_LATER, START, rival=ADD_THIRD, kind="agent",
        waits=True),
    Row("pair-renewals", FOUNDED, RENEW + " --service x", START, LOG, rival=RENEW + " --service y"),
    Row("pair-signings", AUTHORITY, "admit b", parts=LOG, rival="ticket"),
    Row("pair-authority", [*AUTHORITY, *NEW_KEY], "key add new.key" + SIGN, parts=SIGNER,
        rival="authority seeds {other-seed}"),
    Row("pair-services", WEB, "register db:81", START, rival="drain web"),
    Row("pair-override", WEB, OVERRIDE, START, OVERRIDES, rival="register web:81"),
]
ROWS += [dataclasses.replace(row, name=row.name + "-swapped", step=row.rival, rival=row.step)
         for row in ROWS if row.rival]
