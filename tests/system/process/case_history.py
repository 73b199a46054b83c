#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""The history explains failures, names callers, and survives crashes and bad disks."""

import os
from pathlib import Path

import harness  # noqa: F401
from incidents import CONF, entries, full_disk, problems, request, stalled_disk, start, until
from lab import check, run, scene, wait_for


def reasons(lab):
    host, peer = lab.hosts

    def last_reason():
        return "".join(entry["reason"] for entry in entries(host, "WEB-3", "--limit", "1"))

    peer.kith("register", "web:80", "--id", "web-3", "--meta", "password=hunter2")
    peer.kith("drain", "web-3", "--reason", "deploy")
    wait_for(lambda: last_reason() == "out of the answers: drained: deploy", 60, "a drain has its reason")
    request(peer, "POST", "/kith/v1/maintenance", None, {"id": "web-3", "on": False})
    request(peer, "PUT", "/v1/agent/service/maintenance/web-3?enable=false&token=hunter2")
    peer.kith("tag", "set", "a\tb=hunter2")
    changes = entries(peer, "web-3", kind="change", uid=os.getuid())
    check("the second undrain is recorded as no change",
          [entry["outcome"] for entry in changes] == ["done", "done", "done", "unchanged"], changes)
    seq = peer.kith("status")["self"]["seq"]
    check("the same tag again is not announced",
          peer.kith("tag", "set", "a\tb=hunter2").get("unchanged")
          and peer.kith("status")["self"]["seq"] == seq)
    check("nor is there a fault to end", peer.kith("chaos", "off").get("unchanged"))
    check("changes name the user and the interface",
          [entry["interface"] for entry in changes] == ["rpc", "rpc", "http", "consul"], changes)
    check("the file holds no secret", "hunter2" not in Path(peer.state, "history").read_text())
    until(lambda: last_reason().startswith("in the answers"))
    before = entries(peer)
    peer.kill()
    wait_for(lambda: last_reason().endswith("member failed: its host is up, but kithd is not"), 60,
             "one command shows why an instance left the answers")
    with Path(peer.state, "history").open("a") as file:
        file.write("12345678\t17\ttorn")
    start(peer)
    check("entries survive kill -9", entries(peer)[:len(before)] == before)
    check("a torn tail hides no later entry", len(entries(peer, event="started")) == 2)
    wait_for(lambda: last_reason().startswith("in the answers"), 60, "the return is recorded")
    peer.kith("leave")
    peer.end()
    wait_for(lambda: last_reason() == "it left the cluster gracefully", 60, "and so is a leave")
    check("ages select entries", entries(host, "--since", "1h") and not entries(host, "--until", "1h"))
    check("a wrong limit is refused", request(host, "GET", "/kith/v1/history?limit=0")[0] == 400)


def while_down(lab):
    host, peer = lab.hosts

    def last(name):
        return [(e["event"], e["reason"]) for e in entries(host, name, kind="service")][-1:]

    for name in "gone", "drained", "same":
        peer.kith("register", name + ":80")
    until(lambda: last("gone") and last("drained") and last("same"))
    host.kill()
    Path(host.state, "kept").unlink(missing_ok=True)  # so the node has no event for the removal
    peer.kith("deregister", "gone")
    peer.kith("drain", "drained", "--reason", "later")
    start(host, "-o", "cluster.seed=" + peer.seed())
    wait_for(lambda: last("gone") == [("removed", "out of the answers: not known after the restart")], 60,
             "an instance that went while kithd was down gets its entry")
    wait_for(lambda: last("drained")[0][1] == "out of the answers: drained: later", 60,
             "so does a changed one")
    check("an unchanged one is still in the answers", last("same")[0][1] == "in the answers: passing",
          last("same"))


def bad_disks(lab):
    host, peer = lab.hosts
    path = Path(host.state, "history")
    with full_disk(host, path.stat().st_size + 10):
        host.kith("tag", "set", "full=1")
        check("on a full disk, new entries come from memory", entries(host, reason="set=full"))
        check("kith status shows the problem", "history_behind" in problems(host))
    check("they are listed once when there is space", len(entries(host, reason="set=full")) == 1)
    check("and reach the disk", "set=full" in path.read_text())
    with stalled_disk(host):
        check("on a stalled disk, changes work", host.kith("tag", "set", "later=1")["ok"])
        wait_for(lambda: "later" in lab.views([peer])[peer][host.name]["tags"], 30, "and so does gossip")
    check("no entry is lost", entries(host, reason="set=later"))


def bound(lab):
    host = lab.hosts[0]
    host.kill()
    start(host, "-o", "history.max-kib=4")
    for i in range(150):
        request(host, "POST", "/kith/v1/tags", None, {"unset": [str(i)]})
    found = [int(entry["reason"].split("=")[1]) for entry in entries(host, event="tags")]
    check("the newest entries remain", len(found) > 20 and found == list(range(found[0], 150)), found)
    check("within the bound", sum(f.stat().st_size for f in Path(host.state).glob("history*")) <= 4096)


run(scene([reasons, while_down, bad_disks, bound], hosts=2, families="4", conf=CONF))
