# SPDX-License-Identifier: ISC
"""The judge is a real call, so no cell needs an expectation."""

import socket

from grid.servers import COMPANION, TRIED
from networks.wiring import inside

RIGHT, DEAD, STRANGER, OMITS = "right", "dead", "stranger", "omits"
CALL_TIMEOUT_S = 3
CALL_MARK = 1  # lets the caller's own firewall tell a call from a test of kithd


class Spare(tuple):
    """A place after the first of its family in one row. It may be dead, but not a stranger's."""


class Reply(str):
    """The result of a call that an interface has made itself; empty if it failed."""


def call(host, place, is_udp):
    """Returns the name of the server that replies there, or None."""
    family = socket.AF_INET6 if ":" in place[0] else socket.AF_INET
    with inside(host.namespace):
        connection = socket.socket(family, socket.SOCK_DGRAM if is_udp else socket.SOCK_STREAM)
    with connection:
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_MARK, CALL_MARK)
        connection.settimeout(CALL_TIMEOUT_S)
        try:
            if is_udp:
                connection.sendto(b"?", place)
            else:
                connection.connect(place)
            return connection.recv(64).decode() or None
        except OSError:
            return None


def verdict(replies, working):
    """`replies` has the reply of each place in the answer, and `working` the instances that it needs."""
    if set(replies) - {TRIED, COMPANION, None}:
        return STRANGER
    if None in replies:
        return DEAD
    return OMITS if set(working) - set(replies) else RIGHT
