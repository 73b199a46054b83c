# SPDX-License-Identifier: ISC
"""lists.py COUNT NAME [WAY]: prints a line of addresses for each of so many lookups.

WAY is ipv4, ipv6, addrconfig, nscd, or "without" and an address family that socket() must refuse.
"""

import ctypes
import errno
import socket
import sys

HINTS = {"ipv4": {"family": socket.AF_INET}, "ipv6": {"family": socket.AF_INET6},
         "addrconfig": {"flags": socket.AI_ADDRCONFIG}}


class Tuple(ctypes.Structure):
    _fields_ = [("next", ctypes.c_void_p), ("name", ctypes.c_char_p), ("family", ctypes.c_int),
                ("address", ctypes.c_ubyte * 16), ("scope", ctypes.c_uint32)]


def refuse(family):
    """Installs the filter of systemd's RestrictAddressFamilies."""
    allow, fail, equal = 0x7fff0000, 0x50000, 4
    seccomp = ctypes.CDLL("libseccomp.so.2")
    seccomp.seccomp_init.restype = ctypes.c_void_p
    rules = ctypes.c_void_p(seccomp.seccomp_init(allow))
    comparison = bytes((ctypes.c_uint32 * 2)(0, equal)) + bytes((ctypes.c_uint64 * 2)(family, 0))
    assert seccomp.seccomp_rule_add_array(rules, fail | errno.EAFNOSUPPORT,
                                          seccomp.seccomp_syscall_resolve_name(b"socket"), 1,
                                          comparison) == 0
    assert seccomp.seccomp_load(rules) == 0


def call_module(name, ttl):
    """Yields the module's own list, and requires that the call preserves errno."""
    room, at, error = ctypes.create_string_buffer(4096), ctypes.c_void_p(), ctypes.c_int()
    module = ctypes.CDLL("libnss_kith.so.2", use_errno=True)
    ctypes.set_errno(errno.EDOM)
    assert module._nss_kith_gethostbyname4_r(name.encode(), ctypes.byref(at), room,
                                             ctypes.c_size_t(len(room)), ctypes.byref(error),
                                             ctypes.byref(error), ttl) == 1
    assert ctypes.get_errno() == errno.EDOM
    at = at.value
    while at:
        row = Tuple.from_address(at)
        yield socket.inet_ntop(row.family, bytes(row.address)[:4 if row.family == socket.AF_INET else 16])
        at = row.next


def main(count, name, way="", family=None):
    if way == "without":
        refuse(getattr(socket, family))
    assert list(call_module(name, None))
    for _ in range(int(count)):
        if way == "nscd":
            print(*call_module(name, ctypes.byref(ctypes.c_int32())))
        else:
            rows = socket.getaddrinfo(name, None, type=socket.SOCK_STREAM, **HINTS.get(way, {}))
            print(*(row[4][0] for row in rows))


main(*sys.argv[1:])
