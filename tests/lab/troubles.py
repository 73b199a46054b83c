# SPDX-License-Identifier: ISC
"""The table of long_diagnosis.py: troubles, and what kith must report about each.

A row's functions take the lab. lab.host is the affected host, h3, and lab.peer is the seed, h1.
Its patterns are regular expressions over these texts, which should cover the cause and the cure:

    status, peer_status   STATE: MESSAGE, then for each problem a line
                          problem|note CODE MEMBER|-: MESSAGE -> HINT
    why                   STATE VERDICT: MESSAGE -> HINT, as the peer answers for the host
    log, peer_log         the lines since the trouble began

A pattern of None expects nothing. The host is then not asked for its status until the cure.
"""

import dataclasses
from typing import Callable, Optional

import troubles_local as local

# How kith words each cause. A row fails if kith names one that is not in its may_name.
CAUSES = {
    "firewall": r"firewall",
    "host down": r"host down",
    "daemon down": r"kithd is not\b(?! ready)|nothing listens",
    "stalled": r"is stalled",
    "key": r"cluster key",
    "clock": r"clock is|clocks|clock\.differs",
    "certificate": r"certificate has expired|trusted authority",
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


TROUBLES = [
    # ---- local to one host
    Trouble("check_fails", local.fail_check, local.pass_check,
            status=r"\Ahealthy: (?s:.*)note check_failing -: .*web is critical: no database -> kith check",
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

    # ---- a host or its daemon is gone
    Trouble("crash", lambda lab: lab.host.kill(), start,
            peer_status=r"problem member_failed h3: .* -> kith why h3",
            why=r"failed host_up_daemon_down: .* -> .*systemctl status kithd",
            peer_log=r"member\.failed node=h3", may_name=("daemon down",)),
]
