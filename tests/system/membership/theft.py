# SPDX-License-Identifier: ISC
"""A host is stolen: the story of case_cut.py, with five, and of long_figures.py, with 32."""

import datetime
import os
import time

from lab import check, say, wait_for

REVOKED = 78  # kithd's exit status


def told_at(host, line):
    """When this host first logged such a line, in unix seconds; None if it has not."""
    for text in host.log_tail(100000).splitlines():
        if line in text:
            return datetime.datetime.fromisoformat(text.split()[0].replace("Z", "+00:00")).timestamp()
    return None


def wait_told(hosts, line, since, claim):
    """Claims that each of them comes to log this; returns the seconds until the last one had."""
    if wait_for(lambda: all(told_at(h, line) for h in hosts), 60, claim) is None:
        return None
    return max(told_at(h, line) for h in hosts) - since


def stolen_host(lab):
    """It is expelled while another host is cut off, and tries to come back with all that it had."""
    operator, stolen, away = lab.hosts[0], lab.hosts[1], lab.hosts[-1]
    others = [h for h in lab.hosts if h not in (stolen, away)]
    line = f" member.revoked node={stolen.name} "
    lab.net.cut(away)
    since = time.time()
    answer = operator.kith("revoke", stolen.name, "--authority", lab.authority)
    check("a stolen host is revoked", answer.get("name") == stolen.name, answer)
    took = wait_told(others, line, since, "all that can be reached have it out")
    check("it stops", stolen.end() == REVOKED)
    check("and says why", told_at(stolen, " node.revoked "), stolen.log_tail())
    check("who is cut off has not heard of it", told_at(away, line) is None)
    lab.net.heal()
    since = time.time()
    back = wait_told([away], line, since, "but does when it is back")
    if None not in (took, back):
        say(f"kith revoke, {len(lab.hosts)} hosts: out at the last one after {took:.2f} s, and "
            f"{back:.2f} s after its return at the one that was cut off; target: 5 s")
    lab.members = [*others, away]

    # What a thief has: the certificate with which it was admitted, and at first also whom it knew.
    for what in ("with all that it kept", "with its certificate alone"):
        stolen.start()
        check(f"it stops again, {what}", stolen.end() == REVOKED, stolen.log_tail())
        kept = os.path.join(stolen.state, "kept")
        if os.path.exists(kept):
            os.unlink(kept)
    lab.wait_all(60, "all others see each other")
    check("and nobody lists it", not any(stolen.name in view for view in lab.views().values()))
