#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A second member gets the name, or is named like the id, of a running host."""

import json
import os
import subprocess

import harness  # noqa: F401
from lab import BOUND_S, BUILD, KITH, check, run, scene, skip, until, wait_for

SETTLED_MS = 5000  # see NAMES in kith-admission(7)
EXIT_CONFIG = 78
HAS_NSS = not os.environ.get("SANITIZER")  # getent cannot load a sanitized library


def enrol(lab, host, name, ticket=True):
    """Installs an identity, with a certificate that dates from now."""
    def kith(*words, **more):
        return subprocess.run([KITH, *words], check=True, text=True, capture_output=True,
                              timeout=BOUND_S, **more).stdout

    if ticket:
        kith("join", "--ticket", os.path.join(lab.directory.name, "ticket"), "--name", name,
             "--state", host.state)
    else:
        kith("join", "-", "--state", host.state, input=kith("admit", name, "-a", lab.authority))


def found(lab):
    first = lab.hosts[0]
    lab.admit([first])
    start(first)
    with open(os.open(os.path.join(lab.directory.name, "ticket"), os.O_WRONLY | os.O_CREAT, 0o600),
              "w", encoding="utf-8") as file:
        subprocess.run([KITH, "-q", "-s", first.socket, "ticket", "-a", lab.authority, "--name", "*"],
                       stdout=file, check=True, timeout=BOUND_S)


def member(viewer, operand):
    return viewer.kith("why", operand).get("member", {})


def start(host, *viewers):
    """Waits until the host and the viewers list each other."""
    host.start()
    until(lambda: any(m["self"] for m in host.kith("members").get("members", [])))
    host.id = next(m["id"] for m in host.kith("members")["members"] if m["self"])
    for viewer in viewers:
        until(lambda v=viewer: "alive" == member(v, host.id).get("state")
              == member(host, v.id).get("state"))


def http(host, path):
    return host.run("curl", "-s", "--unix-socket", host.socket + ".http", "http://kith" + path)


def dig(host, *query):
    return host.run("dig", "+short", "@127.0.0.1", "-p", "5486", *query).split()


def holds(viewer, holder):
    """Returns whether every interface of the viewer leads from the name db to the holder."""
    env = {**os.environ, "LD_LIBRARY_PATH": f"{BUILD}/.libs", "KITH_DNS_SOCKET": viewer.socket + ".dns"}
    getent = "getent", "-s", "hosts:kith", "ahostsv4", "db.node.kith.internal"
    return {holder.address()} == {
        *dig(viewer, "db.node.kith.internal"),
        *(viewer.run(*getent, env=env).split()[:1] if HAS_NSS else []),
        json.loads(http(viewer, "/v1/catalog/node/db"))["Node"]["Address"],
        json.loads(http(viewer, "/kith/v1/members/db"))["member"]["addrs"][0].split(":")[0],
        member(viewer, "db")["addrs"][0].split(":")[0]}


def is_true(viewer, condition):
    with viewer.ask("wait", condition, "--for", "0s") as process:
        process.communicate(timeout=BOUND_S)
    return process.returncode == 0


def conflicts(viewer):
    return [p for p in viewer.kith("status")["problems"] if p["code"] == "names_shared"]


def authority_and_ticket(lab):
    viewer, holder, clone, late = lab.hosts[:4]
    if not HAS_NSS:
        skip("NSS agrees", "by design: getent cannot load a sanitized library")
    found(lab)
    enrol(lab, clone, "db")  # the older certificate
    enrol(lab, holder, "db", ticket=False)
    start(holder, viewer)
    start(clone, viewer, holder)
    for host in (viewer, holder, clone):
        check(f"{host.name}: a ticket's host does not take the name", holds(host, holder))
    check("its address does not lead to the name", dig(viewer, "-x", clone.address()) == [])
    check("the status is degraded, and gives its id",
          viewer.kith("status")["state"] == "degraded" and clone.id in conflicts(viewer)[0]["hint"])
    check("a metric counts it", "\nkith_members_name_conflicts 1\n" in http(viewer, "/metrics"))
    check("kith why names the holder", viewer.kith("why", clone.id)["namesakes"]
          == [{"id": holder.id, "state": "alive", "holds_name": True}])
    for verb in ("revoke", "renew"):
        answer = viewer.kith(verb, "db", "-a", lab.authority)
        check(f"kith {verb} needs an id", answer.get("error", {}).get("code") == "ambiguous", answer)

    enrol(lab, late, holder.id)
    start(late, viewer, holder, clone)
    check("a host that joins later agrees", holds(late, holder))
    check("a member named like an id does not stand for it", member(viewer, holder.id)["id"] == holder.id)

    holder.stop()
    until(lambda: member(viewer, holder.id)["state"] == "restarting")
    check("a restarting holder keeps its name", holds(viewer, holder))
    for operand in ("db", holder.id):
        check(f"kith wait follows the holder, given {operand}",
              [is_true(viewer, f"member {operand} {state}") for state in ("restarting", "alive")]
              == [True, False])
    start(holder, viewer)
    holder.kill()
    wait_for(lambda: holds(viewer, clone) and not conflicts(viewer), BOUND_S, "a dead host is replaced")
    start(holder, viewer)
    check("the holder that returns has its name again", holds(viewer, holder))
    viewer.kith("revoke", holder.id, "-a", lab.authority)
    check("revoking an id expels that member, not the one named like it",
          (viewer.kith("why", holder.id)["verdict"], member(viewer, late.id)["state"])
          == ("revoked", "alive"))
    check("the revoked host stops", holder.end() == EXIT_CONFIG)


def two_of_one_ticket(lab):
    viewer, holder, clone = lab.hosts[:3]
    found(lab)
    enrol(lab, clone, "db")  # the older certificate, as if backdated
    enrol(lab, holder, "db")
    start(holder, viewer)
    until(lambda: all(h.kith("status")["sync"]["joined"] for h in (viewer, holder)))
    since = member(viewer, holder.id)["state_age_ms"]
    until(lambda: member(viewer, holder.id)["state_age_ms"] > since + SETTLED_MS)
    start(clone, viewer, holder)
    for host in (viewer, holder):
        check(f"{host.name}: an older certificate does not take the name", holds(host, holder))
        host.stop()
        start(host, clone, *(h for h in (viewer, holder) if h is not host))
        check(f"{host.name} remembers that over a restart", holds(host, holder))


run(*(scene([story], hosts=4, cluster=False, families="4")
      for story in (authority_and_ticket, two_of_one_ticket)))
