# SPDX-License-Identifier: ISC
"""What happens to hosts, disks and the network. A fault lasts until a step or the next settling ends it."""

import contextlib
import signal
import threading
import time

from lab import BOUND_S, becomes_true

from . import calls, checks, operations
from .hosts import FULL, READ_ONLY, SESSION, SOUND, STALLED
from .model import COALESCE_S, KEPT, UNKNOWN, VOLATILE, require
from .operations import IDS, INITIAL, native, step

# A fault tends to follow, or to interrupt, one of these on the same host.
CHANGES = [operations.register, operations.report_health, operations.report_health, operations.tag,
           operations.drain, operations.deregister, operations.event, operations.event_burst]
START_S = 1  # how long a step waits for a start; later steps may hit the start-up


def end(c, d, number, heirs=()):
    if d.process is not None:
        was_ready = d.is_ready
        d.signal(number)
        status = c.reap(d, heirs)
        require(status == 0 or number == signal.SIGKILL or not was_ready, "2 runs: exit status",
                f"{d.name} exited with {status} after {number.name}")


@step(4)
def start(c, _, rng):
    for d in c.daemons:
        if d.process is None:
            d.start()
            if rng.random() < .7:
                # The next step may also meet a daemon that is not ready.
                _ = becomes_true(d.look_ready, START_S if d.mode == SOUND else 0)


def usually_start(c, d, rng):
    if rng.random() < .7:
        start(c, d, rng)


# ---- processes


@step(3)
def kill(c, d, rng):
    rng.choice(CHANGES)(c, d, rng)
    end(c, d, signal.SIGKILL)
    usually_start(c, d, rng)


@step(2)
def signal_during_change(c, d, rng):
    if d.process is not None and d.look_ready():
        def fire():
            d.is_doomed = True
            d.process.send_signal(number)

        number = rng.choice([signal.SIGKILL, signal.SIGKILL, signal.SIGTERM])
        timer = threading.Timer(rng.random() * .003, fire)
        timer.start()
        try:
            rng.choice(CHANGES)(c, d, rng)
        finally:
            timer.join()
        c.reap(d)
        usually_start(c, d, rng)


@step(2)
def signal_during_start(c, d, rng):
    end(c, d, signal.SIGKILL)
    d.start()
    time.sleep(rng.choice([0, rng.random() * .03]))
    number = rng.choice([signal.SIGKILL, signal.SIGTERM, signal.SIGHUP])
    if number == signal.SIGHUP:
        operations.hang_up(d)
    else:
        end(c, d, number)
        usually_start(c, d, rng)


@step(2)
def terminate(c, d, rng):
    rng.choice([*CHANGES, *[operations.event_burst] * 4])(c, d, rng)
    end(c, d, signal.SIGTERM, c.heirs(d))
    usually_start(c, d, rng)


@step(2, "kith.leave", "leave", "kith.stop", "/v1/agent/leave")
def leave_or_stop(c, d, rng):
    if not d.look_ready():
        return
    rng.choice(CHANGES)(c, d, rng)
    call = rng.choice(["kith.leave", "leave", "kith.stop"])
    heirs = c.heirs(d) if call != "kith.stop" else ()
    request = calls.Request("rpc", call, None, None) if call == "leave" else native(c, rng, call, {})
    if call == "leave" and rng.random() < .5:
        request = operations.consul(c, rng, "agent/leave")
    reply = c.send(d, request._replace(key=None), lambda _: None, ["timeout", "504"])
    if reply.outcome not in (KEPT, VOLATILE):
        d.process.kill()
        heirs = ()
    c.reap(d, heirs)
    usually_start(c, d, rng)


def start_soundly(c, d):
    def is_up():
        if d.may_exit and d.process is not None and (d.process.poll() or 0) > 0:
            c.reap(d)  # it met the broken disk just before the repair
        if d.process is None:
            d.start()
        return d.look_ready()

    d.mend()
    require(becomes_true(is_up, BOUND_S), "2 runs: a start", f"{d.name} does not become ready")


@step(1)
def restart_under_session(c, d, rng):
    """The client is slow to reconnect."""
    if not d.lists_services():
        return
    operations.begin_session(c, d, rng)
    operations.report_health(c, d, rng, [SESSION])
    operations.drain(c, d, rng, [SESSION])
    d.session.send_signal(signal.SIGSTOP)
    try:
        end(c, d, rng.choice([signal.SIGTERM, signal.SIGKILL]))
        start_soundly(c, d)
        if d.lists_services():
            checks.session_is_kept(d)
    finally:
        d.session.send_signal(signal.SIGCONT)


@step(2)
def sighup(_, d, rng):
    d.configure(port=rng.randrange(1, 65536))
    operations.hang_up(d)


def without_pass(state):
    """A reboot restarts the application, so only its failure still counts."""
    return INITIAL if state and state[0] != "critical" else state


@step(1)
def reboot(c, d, rng):
    """After a shutdown or a power cut, the monotonic clocks start again."""
    rng.choice(CHANGES)(c, d, rng)
    for facts in filter(None, (d.facts, d.saved_facts)):
        facts.apply({("check", sid): without_pass for sid in IDS}, UNKNOWN)
        facts.apply({("tag", key): None for key in ("t0", "t1")}, UNKNOWN)
    if d.look_ready() and rng.random() < .5:
        d.signal(signal.SIGPWR)
        end(c, d, signal.SIGTERM)
    end(c, d, signal.SIGKILL)
    d.kill_clients()
    d.end_session()
    d.mend()
    d.excuses |= {"repeats", "booting"}
    d.clock = ["unshare", "--time", f"--monotonic={1 - int(time.monotonic())}",
               f"--boottime={1 - int(time.clock_gettime(time.CLOCK_BOOTTIME))}"]
    d.start_clients()
    usually_start(c, d, rng)


@step(1)
def restart_embedded(c, _, rng):
    if rng.random() < .5:
        c.embedded.command("f")
    c.embedded.restart()


@step(1)
def miss_events(c, d, rng):
    """The host is down while another one sends events, which may then leave and be forgotten."""
    end(c, d, signal.SIGKILL)
    sender = rng.choice([other for other in c.daemons if other is not d])
    operations.send_event(c, sender, rng, coalesces=True)
    if rng.random() < .5:
        time.sleep(COALESCE_S)
        operations.send_event(c, sender, rng, coalesces=True)
    else:
        end(c, sender, signal.SIGTERM if rng.random() < .5 else signal.SIGKILL)
        forget_everywhere(c, sender)
    d.start()


def forget_everywhere(c, d):
    def is_forgotten_by(other):
        return calls.send(other, calls.Request("rpc", "kith.forget", {"name": d.name}, None),
                          .3).code != "refused"

    # A daemon may refuse for as long as it considers the member alive.
    _ = becomes_true(lambda: all(is_forgotten_by(other) for other in c.daemons if other.is_ready), 3)


# ---- the state directory


def end_life(c, d, rng):
    """Stops a host that is about to lose state. Returns the instances that it may have had."""
    operations.register(c, d, rng)
    instances = instances_of(d)
    end(c, d, rng.choice([signal.SIGTERM, signal.SIGKILL]))
    return instances


def instances_of(d):
    return {(d.id, key[1], value[0]) for key, cell in d.facts.items() if key[0] == "service"
            for value in cell.live if value}


def begin_life(c, d, earlier):
    c.lab.net.heal()
    start_soundly(c, d)
    lost = earlier - instances_of(d)
    checks.earlier_life_ends(c, lambda s: (s["node_id"], s["id"], s["port"]) in lost)


@step(1)
def lose_services(c, d, rng):
    """Needs an earlier settling, because a host cannot miss a file that it never had."""
    if d.saved_facts is not None:
        earlier = end_life(c, d, rng)
        d.end_session()
        (d.state / "services").unlink(missing_ok=True)
        d.facts.apply({key: None for key in d.facts if key[0] not in ("certificate", "delegation")}, KEPT)
        begin_life(c, d, earlier)
        require("services_lost" in checks.problems(d), "3 true: a silent loss of services", d.name)
        (d.state / "services.damaged").unlink()


@step(1)
def reinstall(c, d, rng):
    if d.identity_file is not None:
        earlier = end_life(c, d, rng)
        if rng.random() < .5:
            forget_everywhere(c, d)
        c.lose_state(d)
        d.saved_facts = None
        d.excuses |= {"rewound"}
        c.offline("join", "-", "--state", d.state, stdin=d.identity_file)
        begin_life(c, d, earlier)
        operations.event(c, d, rng)


@step(1)
def restore_backup(c, d, rng):
    """Settling makes the backups. Only a later epoch at its peers shows a host that its state is old."""
    if d.saved_facts is not None:
        before = instances_of(d)
        earlier = end_life(c, d, rng) - before
        if (d.state / "epoch").read_bytes() == (d.backup / "epoch").read_bytes():
            earlier = set()
        c.lose_state(d)
        d.copy_state(d.backup, d.state)
        d.facts = d.saved_facts.copy()
        d.facts.restart()
        d.excuses |= {"rewound", "history"}
        begin_life(c, d, earlier)


@step(1)
def admit_again(c, d, rng):
    """A new identity takes the name and address of a member that has announced a restart."""
    if not d.look_ready():
        return
    earlier = d.id
    end(c, d, signal.SIGTERM)
    c.admit(d, d.name, "file")
    c.lab.net.heal()
    start_soundly(c, d)
    checks.earlier_life_ends(c, lambda s: s["node_id"] == earlier and s["grade"] != "out")
    operations.revoke(c, d, earlier)
    replace_host(c, d, rng)  # the other rules know a member by its name


@step(1, "kith.revoke")
def replace_host(c, d, rng):
    """Revokes a member, and admits a new one at its address by an identity file or a ticket."""
    if d.id is None:
        return
    d.is_ready, d.may_exit = False, True
    operations.revoke(c, rng.choice([other for other in c.daemons if other is not d]), d.id)
    end(c, d, signal.SIGKILL)
    for event in c.events:
        if event.sender is d:
            event.keepers = set()
    c.admit(d, f"{d.host.name}-{next(c.numbers)}", rng.choice(["file", "ticket"]))
    start(c, d, rng)


def change_credentials(c, d, rng, *words, stdin=b""):
    """Runs a command on a sound host, which is sometimes stopped for it and sometimes killed after it."""
    start_soundly(c, d)
    if rng.random() < .3:
        end(c, d, signal.SIGTERM)
    done = calls.kith("-s", d.socket, *words, "--state", d.state, stdin=stdin)
    require(done.returncode == 0, "3 true: a valid change fails", f"{words} at {d.name}: {done.stderr}")
    if rng.random() < .3:
        end(c, d, signal.SIGKILL)
    start_soundly(c, d)


@step(1)
def later_ticket(c, _, rng):
    for d in c.daemons:
        if d.identity_file is None:
            identity = (d.state / "identity").read_bytes()
            ticket = calls.parse(c.offline("-s", "./none", "-j", "ticket", "--ttl", "400d", "--external",
                                           "--events", "--queries", *c.authority))
            change_credentials(c, d, rng, "join", "-", stdin=ticket["join_file"].encode())
            own = calls.parse(calls.kith("-s", d.socket, "-j", "why", d.name).stdout)["member"]
            require(own["issuer"] == ticket["ticket"] and (d.state / "identity").read_bytes() == identity,
                    "1 kept: a later ticket", d.name)


@step(1)
def change_keys(c, d, rng):
    """A renewal rewrites the same file."""
    key = calls.parse(c.offline("-j", "key", "new"))
    for words in ("add", "-"), ("drop", key["id"]):
        change_credentials(c, d, rng, "key", *words, stdin=key["key"].encode())
        operations.renew(c, d, rng)
        require((key["key"] in (d.state / "cluster.join").read_text()) == (words[0] == "add"),
                "1 kept: a cluster key", f"{words[0]} at {d.name}")


@step(3)
def break_disk(c, d, rng):
    d.look_ready()
    d.set_disk(rng.choice([FULL, READ_ONLY, STALLED]))
    d.excuses |= {"disk"}
    c.note(f"  {d.name} has disk mode {d.mode}")
    rng.choice([*CHANGES, operations.edit_handlers, operations.edit_handlers, operations.renew])(c, d, rng)


# ---- readers and the network


@step(1)
def stall_log(c, d, rng):
    d.stall_log()
    operations.register(c, d, rng)


@step(1)
def stall_client(_, d, __):
    """A client asks for the log and many lists, and reads nothing."""
    with contextlib.suppress(*calls.GONE):
        rpc = calls.Rpc(d, .1)
        d.clients.append(rpc)
        rpc.send("monitor", {"LogLevel": "DEBUG"})
        for _ in range(300):
            rpc.send("kith.stats", {})


@step(1)
def partition(c, d, rng):
    c.is_network_sound = False
    others = [host for host in c.lab.hosts if host is not d.host]
    rng.choice([c.lab.net.split, c.lab.net.cut_one_way])(d.host,
                                                         rng.sample(others, rng.randint(2, len(others))))
    time.sleep(rng.random() * 2)


@step(3)
def mend(c, _, __):
    c.lab.net.heal()
    for d in c.daemons:
        d.mend()


@step(3)
def pause(_, __, rng):
    time.sleep(rng.random() * .5)
