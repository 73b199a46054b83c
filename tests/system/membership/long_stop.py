#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Shutdowns that are cancelled, exceed a rate limit, have many services, or reach process 1."""

import os
import pathlib
import signal

import harness  # noqa: F401
from case_stop import expect, set_up
from datacenter import start
from lab import check, run, scene

MANY = 100


def start_with(lab, conf):
    viewer, owner = set_up(lab)
    pathlib.Path(owner.conf).write_text(conf)
    start(owner)
    return viewer, owner


def shut_down(host):
    host.process.send_signal(signal.SIGPWR)
    host.stop()


def cancelled(lab):
    viewer, owner = start_with(lab, "[checks]\nexec = yes\n[service.far]\ncheck.exec = true\n"
                                    "external = yes\naddress = 192.0.2.7\nport = 443\n")
    expect(viewer, "an external service passes", far="passing")
    owner.process.send_signal(signal.SIGPWR)
    expect(viewer, "at a shutdown its checker abstains", far="drained")
    owner.kith("undrain")
    expect(viewer, "kith undrain cancels the shutdown", far="passing")
    owner.stop()


def rate_limited(lab):
    viewer, owner = start_with(lab, "[service.web]\nport = 80\n")
    for _ in range(3):
        owner.kith("drain", "web")
        owner.kith("undrain", "web")
    expect(owner, "a service has used up its burst of changes", web="passing")
    shut_down(owner)
    expect(viewer, "kithd waits until it may sign the withdrawal", web="drained")


def process_one(lab):
    _, owner = set_up(lab)
    owner.wrapper = ["unshare", "--pid", "--kill-child"]
    start_with(lab, "")
    os.kill(int(owner.run("pgrep", "-P", str(owner.process.pid))), signal.SIGPWR)
    check("as process 1, kithd stops on SIGPWR", owner.end() == 0)
    owner.wrapper = []


def many_services(lab):
    names = [f"s{i}" for i in range(MANY)]
    viewer, owner = start_with(lab, "".join(f"[service.{name}]\nport = 80\n" for name in names))
    expect(viewer, f"a host has {MANY} services", **dict.fromkeys(names, "passing"))
    shut_down(owner)
    expect(viewer, "it withdraws them all before it exits", **dict.fromkeys(names, "drained"))


run(scene([cancelled, rate_limited, process_one, many_services], hosts=2, families="4", cluster=False))
