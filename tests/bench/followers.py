#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Measures the share of a core that kithd needs for idle followers of libkith-client, while the round-trip
times drift and no instance changes. The other members are passive (see sizing.py).
"""

import argparse
import contextlib
import ctypes
import pathlib
import resource
import subprocess
import tempfile
import time

from measure import BUILD, LIBS, Kithd, await_true, cpu_s, enter_namespace, init_cluster
import sizing

SCAN_S = 10  # kithd looks for new round-trip times this often


def follow(library: ctypes.CDLL, socket: pathlib.Path) -> None:
    follower, view = ctypes.c_void_p(), ctypes.c_void_p()
    if (library.kith_client_follower_start(ctypes.byref(follower), bytes(socket), b"*", None)
            or library.kith_client_follower_view(follower, 60000, ctypes.byref(view))):
        raise SystemExit("a follower got no view")
    library.kith_client_view_unref(ctypes.byref(view))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--members", type=int, default=20)
    parser.add_argument("--instances", type=int, default=2000)
    parser.add_argument("--followers", type=int, default=500)
    parser.add_argument("--library", default=str(LIBS / "libkith-client.so"))
    options = parser.parse_args()
    enter_namespace()
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    sizing.SETTINGS += "[chaos]\nallow = yes\n"
    with contextlib.ExitStack() as stack:
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="kith-follow.")))
        host = Kithd(directory, "h", "127.0.0.1")
        authority, socket = init_cluster(directory, [host]), host.state / "kith.sock"
        process = sizing.start_crowd(stack, authority, host, options.members, options.instances)
        await_true(lambda: host.knows(options.members + 1, options.instances), "the catalogue", 1)
        library = ctypes.CDLL(options.library)
        for _ in range(options.followers):
            follow(library, socket)
        began, used_s = time.monotonic(), cpu_s(process)
        for delay in "10ms", "20ms", "40ms", "80ms":
            subprocess.run([BUILD / "kith", "-qs", socket, "chaos", "delay", delay, "--for", "1m"],
                           check=True)
            time.sleep(SCAN_S)
        print(f"{(cpu_s(process) - used_s) / (time.monotonic() - began):.1%} of a core")


if __name__ == "__main__":
    main()
