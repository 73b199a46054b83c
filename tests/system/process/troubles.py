# SPDX-License-Identifier: ISC
"""The table of long_diagnosis.py: troubles, and what kith must report about each.

A row's functions take the lab. lab.host is the last host, which is affected, and lab.peer is the seed, h1.
Its patterns are regular expressions over these texts, which should cover the cause and the cure:

    status, peer_status   STATE: MESSAGE, then for each problem a line
                          problem|note CODE MEMBER|-: MESSAGE -> HINT
    why                   STATE VERDICT: MESSAGE -> HINT, as the peer answers for the host
    log, peer_log         the lines since the trouble began

A pattern of None expects nothing. The host is then not asked for its status until the cure.
"""

import dataclasses
import glob
import os
import shutil
import signal
import time
from typing import Callable, Optional

import troubles_local as local
from lab import ALL, KITH, PORT, Unavailable, becomes_true, until

STEP_NOTICED_S = 25  # a difference must last 10 s; the regular look at the clock comes after 60 s

# How kith words each cause. A row fails if kith names one that is not in its may_name.
CAUSES = {
    "firewall": r"firewall",
    "host down": r"host down",
    "daemon down": r"kithd is not\b(?! ready)|nothing listens",
    "stalled": r"is stalled",
    "key": r"cluster key",
    "clock": r"clock is|clocks|clock\.differs",
    "certificate": r"certificate has expired|trusted authority",
    "stop": r"announced a (shutdown|restart)",
    "shutdown": r"announced a shutdown",
    "blocked UDP": r"udp_blocked",
    "blocked TCP": r"tcp_blocked",
    "own send": r"cannot send",
    "address": r"peers see this host",
}


@dataclasses.dataclass
class Trouble:
    name: str
    cause: Callable
    cure: Callable  # does what the hints advise
    status: Optional[str] = None
    peer_status: Optional[str] = None
    why: Optional[str] = None
    log: Optional[str] = None
    peer_log: Optional[str] = None
    may_name: tuple = ()  # the true cause, and those that kith cannot tell from it
    afterwards: dict = dataclasses.field(default_factory=dict)  # patterns, besides a healthy status
    is_new_host: bool = False  # the host is admitted, and `cause` starts it for the first time
    hosts: int = 3
    conf: str = "[timing]\nrestart-grace = 2s\n"
    within_s: int = 90


def start(lab):
    lab.host.start()


def heal(lab):
    lab.net.heal()


def shut_down(lab):
    """Sends the signals of a power-off under systemd, and then the host goes dark."""
    lab.host.process.send_signal(signal.SIGPWR)
    until(lambda: "daemon.shutdown" in lab.host.log_tail())
    lab.host.stop()
    lab.net.cut(lab.host)


def stop_and_restart_peer(lab):
    """The peer then knows of the announcement only from its snapshot."""
    lab.host.stop()
    until(lambda: "member.failed" in lab.peer.log_tail())
    lab.peer.stop()
    lab.peer.start()
    until(lambda: "stats" in lab.peer.kith("stats"))


def replay(lab):
    lab.net.record(ALL, ALL)
    rounds = lab.host.stats("node.rounds") + 3
    until(lambda: lab.host.stats("node.rounds") >= rounds)
    if lab.net.replay() == 0:
        raise RuntimeError("no datagram was recorded")


def routes(verb, kind, *networks):
    return lambda lab: [lab.host.run("ip", "route", verb, kind, network) for network in networks]


def cut_without_ipv6(lab):
    lab.peer.run("ip", "-6", "addr", "flush", "dev", "kith0")
    lab.net.cut(lab.host)


def then_start(first):
    return lambda lab: (first(lab), start(lab))


def firewall(protocol, *hooks, action="drop"):
    """Returns a cause that closes the gossip port on the host, for "input" or "output"."""
    def cause(lab):
        if shutil.which("nft") is None:
            raise Unavailable("nft is not installed (Debian: nftables)")
        lab.host.run("nft", "-f", "-", input="table inet f {\n" + "".join(
            f"chain {h} {{ type filter hook {h} priority 0; {protocol} dport {PORT} {action}; }}\n"
            for h in hooks) + "}\n")
    return cause


def close_service_port(lab):
    """The host's firewall drops TCP to a service and to the gossip port, and the peer looks it up."""
    firewall("tcp", "input")(lab)
    lab.host.run("nft", "add rule inet f input tcp dport 8080 drop")
    lab.host.kith("register", "web:8080")
    until(lambda: lab.peer.kith("services", "web").get("services"))


def open_firewall(lab):
    lab.host.run("nft", "flush ruleset")


def congest(lab):
    """Another program sends more than the host's link carries, so its queue stays full."""
    lab.host.run("tc", "-batch", "-", input="qdisc add dev kith0 root handle 1: tbf rate 200kbit burst 2kb "
                 "limit 20kb\nqdisc add dev kith0 parent 1:1 pfifo limit 8\n")
    lab.flood = lab.host.spawn("python3", "-c", (
        "import socket, time\ns = socket.socket(type=socket.SOCK_DGRAM)\nwhile True:\n"
        f"    s.sendto(bytes(1400), ('{lab.peer.address()}', 9))\n    time.sleep(0.03)"))


def end_congestion(lab):
    lab.flood.kill()
    lab.flood.wait()


def write_clock(lab, ahead_s):
    with open(lab.host.state + ".new", "w", encoding="utf-8") as file:
        file.write(f"{ahead_s:+d}\n")
    os.replace(file.name, lab.host.state + ".clock")


def clock(ahead_s):
    """Returns a cause that starts kithd with a wrong wall clock, which write_clock() can set."""
    def cause(lab):
        library = glob.glob("/usr/lib/*/faketime/libfaketime.so.1")
        if not library:
            raise Unavailable("there is no libfaketime (Debian: libfaketime)")
        if lab.host.process is not None:
            lab.host.stop()
        write_clock(lab, ahead_s)
        lab.host.start(environment={
            "LD_PRELOAD": library[0], "FAKETIME_TIMESTAMP_FILE": lab.host.state + ".clock",
            "FAKETIME_CACHE_DURATION": "1", "FAKETIME_DONT_FAKE_MONOTONIC": "1"})
    return cause


def clock_jumps(lab):
    clock(0)(lab)
    until(lambda: lab.host.kith("status").get("state") == "healthy")
    write_clock(lab, 26 * 3600)
    assert becomes_true(lambda: "clock.differs" in lab.host.log_tail(), STEP_NOTICED_S) is not None


def set_clock(lab):
    """The kernel does not report this step, so kithd has to notice it by itself."""
    write_clock(lab, 0)
    for name in ("faketime_shm_", "sem.faketime_sem_"):  # libfaketime would leave them behind
        for path in glob.glob(f"/dev/shm/{name}{lab.host.process.pid}"):
            os.unlink(path)


def undo_jump(lab):
    set_clock(lab)
    assert becomes_true(lambda: "clock.agrees" in lab.host.log_tail(), STEP_NOTICED_S) is not None


def key(host, *words):
    return host.run(KITH, "--plain", "--socket", host.socket, "key", *words, "--state", host.state)


def rotate_key_without_host(lab):
    """The others change the cluster key before the new host starts."""
    lab.key = os.path.join(lab.directory.name, "new.key")
    with open(lab.key, "w", encoding="utf-8") as file:
        file.write(key(lab.peer, "new"))
    old = key(lab.peer, "list").split()[0]
    for step in (("add", lab.key), ("add", "--first", lab.key), ("drop", old)):
        for host in lab.running():
            key(host, *step)
    start(lab)


def install_key(lab):
    key(lab.host, "add", lab.key)
    key(lab.host, "add", "--first", lab.key)


HEALTHY = r"\Ahealthy: \Z"
ANSWERS = r"\Aalive answers:"
WITH_DAMAGE_NOTE = r"\Ahealthy: (\nnote unknown_key .*or are damaged.*)?\Z"  # it stays for ten minutes
PEERS = ("10.77.0.0/24", "fd77::/96")
SILENCE = ("host down", "firewall")
UDP = ("firewall", "blocked UDP")
TCP = ("firewall", "blocked TCP")
SILENT_SEED = SILENCE + TCP  # the seed's first result comes before any answer over UDP
LOSS = SILENT_SEED + UDP + ("stalled",)  # heavy loss can look like any of these for a moment
LOST = r"packet loss|drops packets|packets are lost"
UDP_CURE = rf"udp_blocked.*allow UDP .*port {PORT}"
TCP_CURE = rf"tcp_blocked.*allow TCP .*port {PORT}"
SET_CLOCK = r".*set (the clock|it).*chronyc makestep"
TICKET = {"is_new_host": True, "why": ANSWERS, "afterwards": {"log": r"certificate\.renewed"}}

TROUBLES = [
    # ---- local to one host
    Trouble("check_fails", local.fail_check, local.pass_check,
            status=r"\Ahealthy: (?s:.*)note check_failing -: .*web is critical: no database -> its app",
            peer_status=r"\Ahealthy: \nnote service_unavailable -: web has no usable .*: critical on h3",
            why=r"\Aalive answers:", log=r'service\.unhealthy .*web health=critical why="no database"',
            afterwards={"log": r"service\.unhealthy(?s:.*)service\.changed .*web health=passing"}),
    Trouble("reload_fails", local.misspell_setting, local.correct_setting,
            status=r"problem reload_failed -: .*kith\.conf:2 -> kith config check",
            peer_status=r"\Ahealthy: \Z", log=r"reload-failed .*unknown setting 'ttls'"),
    Trouble("unreadable_file", local.hide_file, local.share_file,
            status=r"problem reload_failed -: .*db\.conf: .*Permission denied -> kith config check",
            peer_status=r"\Ahealthy: \Z", log=r"reload-failed .*db\.conf: .*Permission denied"),
    Trouble("http_connections", local.open_connections, local.close_connections,
            status=r"note limit_reached -: .*one remote host has 200 -> .*fewer connections",
            peer_status=r"\Ahealthy: \Z", log=r"limit\.reached counter=limits\.http_host_connections"),
    Trouble("nss_domain", local.serve_public_domain, local.list_domain,
            status=r"\Ahealthy: \nnote nss_domain_unlisted -: .*resolve example\.org.* -> add the line",
            may_name=("stop",)),

    # ---- tickets: the member starts in any case
    Trouble("ticket_older", local.start_with_older_ticket("2h"), local.write_ticket, **TICKET,
            log=r"ticket is ignored: the installed ticket is newer.*kith ticket"),
    Trouble("ticket_older_but_valid", local.start_with_older_ticket("1m"), lambda lab: None,
            is_new_host=True, why=ANSWERS),
    Trouble("ticket_expired", local.start_with_expired_ticket, local.write_ticket, **TICKET,
            log=r"ticket is ignored: the file has expired.*kith ticket", may_name=("clock",)),
    Trouble("ticket_foreign", local.start_with_foreign_ticket, local.write_ticket, **TICKET,
            log=r"ticket is ignored: the file is for another cluster.*kith join"),

    # ---- a host or its daemon is gone
    Trouble("crash", lambda lab: lab.host.kill(), start,
            peer_status=r"problem member_failed h3: .* -> kith why h3",
            why=r"failed host_up_daemon_down: .* -> .*systemctl status kithd",
            peer_log=r"member\.failed node=h3 .*kithd is not.*systemctl status", may_name=("daemon down",)),
    Trouble("pause", lambda lab: lab.host.pause(), lambda lab: lab.host.resume(),
            peer_status=r"problem member_failed h3", why=r"failed stopped: .*stalled.* -> .*suspended",
            peer_log=r"member\.failed node=h3 .*stalled.*suspended", may_name=("stalled",)),
    Trouble("stop", lambda lab: lab.host.stop(), start,
            peer_status=r"failed to restart\nproblem member_overdue h3: .*a restart, and has not come back",
            why=r"failed not_restarted: .*announced a restart, and has not come back -> .*systemctl start",
            log=r"daemon\.stop why=SIGTERM", peer_log=r"member\.failed node=h3 .*has not come back.*start",
            may_name=("stop",)),
    Trouble("stop_remembered", stop_and_restart_peer, start,
            peer_status=r"problem member_overdue h3", why=r"failed not_restarted: ",
            may_name=("stop",)),
    Trouble("shutdown", shut_down, then_start(heal),
            peer_status=r"\Ahealthy: \nnote member_offline h3: .*announced a shutdown",
            why=r"failed shut_down: .* -> start that host", log=r"daemon\.shutdown",
            peer_log=r"member\.failed node=h3 .*announced a shutdown.*start that host",
            may_name=("stop", "shutdown")),

    # ---- paths
    Trouble("cut_off", lambda lab: lab.net.cut(lab.host), heal,
            status=r"\Aisolated: .*cut off", peer_status=r"problem member_failed h3",
            why=r"failed silent: .*cut off.* -> check that the host is up", log=r"node\.isolated",
            peer_log=r"member\.failed node=h3 .*cut off", may_name=SILENCE),
    Trouble("deaf", lambda lab: lab.net.cut_one_way(ALL, lab.host), heal,
            status=r"\Aisolated: .*cut off", why=r"failed one_way: .*cannot receive -> .*incoming",
            log=r"node\.isolated", peer_log=r"member\.failed node=h3", may_name=SILENCE),
    Trouble("mute", lambda lab: lab.net.cut_one_way(lab.host, ALL), heal,
            status=r"\Aisolated: .*cut off", why=r"failed silent: .*cut off", log=r"node\.isolated",
            peer_log=r"member\.failed node=h3", may_name=SILENCE),
    Trouble("partition", lambda lab: lab.net.split(lab.hosts[:2], lab.hosts[2:]), heal, hosts=4,
            status=r"\Aisolated: .*cut off", why=r"failed cut_off: .* -> check this host's network",
            log=r"node\.isolated", peer_log=r"node\.isolated", may_name=SILENCE),
    Trouble("one_link", lambda lab: lab.net.split(lab.host, lab.peer), heal,
            status=r"\Ahealthy", why=r"alive indirect: .* -> .*between the two hosts",
            may_name=("firewall",)),
    Trouble("sends_fail", routes("add", "blackhole", *PEERS), routes("del", "blackhole", *PEERS),
            status=r"problem send_failed -: .*to h. and h.: Invalid argument -> .*this host's",
            log=r"(?s)\A(?=.*code=send_failed[^\n]*Invalid argument).*member\.failed[^\n]*cannot send",
            may_name=SILENCE + ("own send",)),
    Trouble("no_route_to_seed", then_start(routes("add", "throw", *PEERS)), routes("del", "throw", *PEERS),
            is_new_host=True, status=r"problem seed_failed .*this host cannot send to it: Network",
            log=r"code=send_failed .*any seed: Network", may_name=SILENCE + ("own send",)),
    Trouble("no_second_family", cut_without_ipv6, heal, why=r"failed silent: ", may_name=SILENCE),
    Trouble("new_address", lambda lab: lab.host.move(), lambda lab: None,
            status=HEALTHY, why=ANSWERS, log=r"advertise\.changed", peer_log=r"member\.updated node=h3"),

    # ---- ports
    Trouble("udp_blocked", lambda lab: lab.net.block_udp(), heal,
            status="problem " + UDP_CURE, peer_status="problem " + UDP_CURE, why=UDP_CURE, log=UDP_CURE,
            peer_log=UDP_CURE, may_name=UDP, afterwards={"log": r"network\.cleared code=udp_blocked"}),
    Trouble("udp_in", firewall("udp", "input"), open_firewall,
            status=r"problem (?=.*probes of h[12] and h[12] are)" + UDP_CURE,
            peer_status=r"note udp_blocked -: probes of h3 are", why=UDP_CURE, log=UDP_CURE, may_name=UDP),
    Trouble("udp_out", firewall("udp", "output"), open_firewall,
            status=r"send_failed .*not permitted(?s:.*)problem " + UDP_CURE,
            peer_status=r"note udp_blocked -: probes of h3 are", why=UDP_CURE, log=UDP_CURE,
            may_name=UDP + ("own send",)),
    Trouble("tcp_blocked", then_start(firewall("tcp", "input", "output")), open_firewall, is_new_host=True,
            status="problem " + TCP_CURE, peer_status=TCP_CURE, why=TCP_CURE, log=TCP_CURE,
            peer_log=TCP_CURE, may_name=SILENT_SEED,
            afterwards={"log": r"network\.cleared code=tcp_blocked"}),
    Trouble("tcp_in", then_start(firewall("tcp", "input")), open_firewall, is_new_host=True, hosts=2,
            status=TCP_CURE + " of this host", peer_status=TCP_CURE + " of h2", why=TCP_CURE,
            log=TCP_CURE, peer_log=TCP_CURE, may_name=TCP),
    Trouble("tcp_out", then_start(firewall("tcp", "output")), open_firewall, is_new_host=True, hosts=2,
            status=TCP_CURE + " of h1", peer_status=TCP_CURE + " of this host", why=TCP_CURE,
            log=TCP_CURE, peer_log=TCP_CURE, may_name=SILENT_SEED),
    Trouble("port_closed", close_service_port, open_firewall,
            peer_status=r"note port_closed h3: .*port 8080 of h3 .* -> check .*:8080, .*every firewall",
            why=r"alive closed: .* -> allow .*its services", peer_log=r"port_closed.*port 8080 of h3",
            may_name=TCP, afterwards={"peer_log": r"network\.cleared code=port_closed"}),
    Trouble("tcp_rejected", then_start(firewall("tcp", "output", action="reject with tcp reset")),
            open_firewall, is_new_host=True, status="problem " + TCP_CURE, log=TCP_CURE,
            may_name=TCP + ("daemon down",)),

    # ---- bad links
    Trouble("congestion", congest, end_congestion, status=r"note congestion .*congestion.* -> .*the link",
            why=r"alive (slow|disputed): .* -> .*network", log=r"network\.problem code=congestion",
            may_name=LOSS, within_s=180),
    Trouble("loss", lambda lab: lab.net.loss(40), heal, status=LOST,
            log=r"network\.problem .*(loss|drops packets|lost)", may_name=LOSS, within_s=180),
    Trouble("corruption", lambda lab: lab.net.corrupt(40), heal,
            status=LOST, may_name=LOSS + ("key",), within_s=180,
            afterwards={"status": WITH_DAMAGE_NOTE, "peer_status": WITH_DAMAGE_NOTE}),
    Trouble("delay", lambda lab: lab.net.set(lab.host, ALL, "delay", 200), heal, status=r"\Ahealthy",
            why=r"alive slow: .* -> .*network", within_s=180),
    Trouble("jitter", lambda lab: lab.net.delay(5, jitter=20), heal, status=HEALTHY, why=ANSWERS),
    Trouble("duplicates", lambda lab: lab.net.duplicate(50), heal, status=HEALTHY, why=ANSWERS),
    Trouble("replay", replay, heal, status=HEALTHY, why=ANSWERS),
    Trouble("low_mtu", then_start(lambda lab: lab.net.mtu(400)), heal, is_new_host=True,
            status=r"problem seed_failed .*low MTU -> .*MTU", log=r"seed\.failed .*low MTU",
            may_name=SILENCE),

    # ---- clocks and keys
    Trouble("clock_ahead", clock(26 * 3600), set_clock, within_s=180,
            status=r"problem clock_differs -: .* 1 d 2 h ahead" + SET_CLOCK,
            peer_status=r"problem member_clock -: the clock of h3 is 1 d 2 h ahead" + SET_CLOCK,
            why=r" clock: " + SET_CLOCK, log=r"clock\.differs" + SET_CLOCK,
            peer_log=r"member_clock .*h3" + SET_CLOCK, may_name=("clock", "stop")),
    Trouble("clock_jumps", clock_jumps, undo_jump, within_s=180,
            status=r"problem clock_differs -: .* 1 d 2 h ahead" + SET_CLOCK,
            log=r"\A(?!(?s:.*)the clock of h. is)(?s:.*)clock has just jumped, and is 1 d 2 h ahead"
                r"(?s:.*)clock\.differs" + SET_CLOCK, may_name=("clock", "stop")),
    Trouble("new_clock_ahead", clock(26 * 3600), set_clock, is_new_host=True, within_s=180,
            status=r"problem clock_differs -: .* 1 d 2 h ahead", log=r"clock\.differs" + SET_CLOCK,
            peer_status=r"note record_expired .*clocks", may_name=("clock",)),
    Trouble("new_clock_1970", clock(60 - int(time.time())), set_clock, is_new_host=True, within_s=180,
            status=r"problem clock_differs -: .* d.* behind[^$]*problem seed_failed" + SET_CLOCK,
            log=r"seed\.failed" + SET_CLOCK, peer_status=r"note record_expired .*clocks",
            may_name=("clock",)),
    Trouble("old_key", rotate_key_without_host, install_key, is_new_host=True,
            status=r"problem seed_failed .*another cluster key.* -> .*kith key list",
            peer_status=r"note unknown_key .* -> .*kith key add --first",
            log=r"seed\.failed .*kith key list", peer_log=r"packets\.dropped .*cluster key",
            may_name=("key",)),
]
