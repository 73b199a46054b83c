# SPDX-License-Identifier: ISC
"""What happens to whole machines: they change their address, return from a backup, and get cloned."""

import signal

from lab import BOUND_S, KITHD, PORT, becomes_true

from . import checks, faults, operations
from .calls import get
from .model import require
from .operations import step

CLONE_PORT = PORT + 100


def start_all(c):
    c.lab.net.heal()
    for d in c.daemons:
        faults.start_soundly(c, d)


def require_listed(c, d, within_s, what):
    """Every daemon comes to list d as alive, at its current address."""
    def wrong():
        return [other.name for other in c.daemons
                if not any((m["id"], m["state"], m["addrs"]) == (d.id, "alive", [d.host.seed()])
                           for m in get(other, "members?all=true")["members"])]

    require(becomes_true(lambda: not wrong(), within_s), f"3 true: {what}", f"{d.name} at {wrong()}")


def visit_other_address(c, d, meanwhile, what):
    """The host returns afterwards, because the identity files name its address as a seed."""
    start_all(c)
    require_listed(c, d, BOUND_S, "members")
    c.is_network_sound = False
    d.host.move()
    meanwhile()
    faults.start_soundly(c, d)
    require_listed(c, d, BOUND_S, what)
    d.host.move(-1)
    require_listed(c, d, BOUND_S, "the former address")


@step(1)
def change_address(c, d, rng):
    def meanwhile():
        rng.choice(faults.CHANGES)(c, d, rng)
        if rng.random() < .5:
            faults.end(c, d, rng.choice([signal.SIGTERM, signal.SIGKILL]))

    visit_other_address(c, d, meanwhile, "a new address")


@step(1)
def restore_elsewhere(c, d, rng):
    visit_other_address(c, d, lambda: faults.restore_backup(c, d, rng), "a restored host")


@step(1)
def clone(c, d, rng):
    """The copy runs on the embedded member's host, until the original has noticed it."""
    start_all(c)
    require_listed(c, d, BOUND_S, "members")
    c.is_network_sound = False
    d.excuses |= {"rewound"}
    d.copy_state(d.state, d.top / "clone")
    with open(d.top / "clone.log", "ab") as log:
        copy = c.embedded.host.spawn(KITHD, "-c", d.top / "kith.conf", "--state", d.top / "clone",
                                     "--socket", d.top / "clone.sock",
                                     "-o", f"network.listen=[::]:{CLONE_PORT}", stdout=log, stderr=log)
    try:
        require(becomes_true(lambda: checks.has_rival(d), BOUND_S), "3 true: a copy is noticed", d.name)
        operations.register(c, d, rng)
    finally:
        copy.send_signal(rng.choice([signal.SIGTERM, signal.SIGKILL]))
        copy.wait(BOUND_S)
    require_listed(c, d, checks.STALE_S, "the original returns")
