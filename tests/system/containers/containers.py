#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""kith containers, between a real kithd and recorded replies of Docker and podman."""

import os
import socket
import subprocess
import sys
import tempfile

from harness import Process, finish, run_cases, skip_all, until
from engine import Engine
from forward_lib import UNSHARE, skip_reason
from interop import BUILD, Daemon

WEB = {"service": "web"}


class World(Daemon):
    options = ["network.listen=192.0.2.1:5484", "control.app-group=*", *Daemon.options[1:]]

    def __init__(self, home):
        super().__init__(home)
        self.engine = Engine(self.home / "engine.sock", "docker")
        self.follow()

    def follow(self, *flags, socket="kithd.sock"):
        with open(self.home / "follower.log", "w") as log:
            self.follower = Process([f"{BUILD}/kith", "--socket", self.home / socket, "containers",
                                     "--engine", f"unix://{self.engine.path}", *flags], stderr=log)

    def said(self, text):
        return until(lambda: text in (self.home / "follower.log").read_text())

    def rows(self):
        return {s["id"]: s for s in self.json("/kith/v1/services?all=true")["services"]}

    def shows(self, name, note=""):
        """Waits until the instance passes, or is critical with this note."""
        return until(lambda: (s := self.rows().get(name)) and s["usable"] == (not note)
                     and note in s["note"])

    def clear(self):
        for container in list(self.engine.containers.values()):
            self.engine.remove(container)
        until(lambda: not self.rows())

    def changes_since(self, index):
        return self.json(f"/kith/v1/changes?from={index}&kinds=service")["changes"]


def a_missing_engine_is_explained_and_awaited(w):
    w.said("no engine answers at")
    w.engine.run("early", WEB)
    w.engine.start()
    w.shows("early")
    w.clear()


def both_engines_replies_give_the_outer_port(w):
    for w.engine.kind in "podman", "docker":
        container = w.engine.run("web-1", WEB | {"tag": "a,b", "weight": "999"}, outer=32768)
        w.shows("web-1")
        row = w.rows()["web-1"]
        assert (row["addrs"], row["port"], row["tags"]) == (["192.0.2.1"], 32768, ["a", "b"])
        assert row["weight"] == 1
        assert row["meta"] == {"container": container["Id"][:12], "container-engine": w.engine.path}, row
        w.clear()
    w.said("ignoring the image's labels kith.weight")
    assert "hunter2" not in w.log() + (w.home / "follower.log").read_text() + w.kith("history")


def a_container_passes_between_its_listen_and_its_exit(w):
    process = Process(["sleep", "600"])
    w.engine.run("late", WEB, pid=process.pid, inner=81)
    w.shows("late", "nothing in the container listens on port 81")
    assert "journalctl -u kith-containers" in w.ask("/kith/v1/status")
    with socket.create_server(("127.0.0.1", 81)):
        w.shows("late", "only on its own loopback")
    with socket.create_server(("", 81)):
        w.shows("late")
        w.engine.stop()
        w.said("its running containers stay registered")
        w.shows("late")
        process.end()
        w.shows("late", "the container has exited")
    w.engine.containers.clear()
    w.engine.start()
    w.clear()


def a_stop_does_not_wait_for_an_inspection(w):
    container = w.engine.run("busy", WEB)
    w.shows("busy")
    w.engine.unlocked.clear()
    w.engine.emit(container, "health_status: healthy")
    w.engine.emit(container, "kill", signal="3")  # the recorded container's stop signal
    w.shows("busy", "the container is stopping")
    w.engine.unlocked.set()
    w.clear()


def a_takeover_leaves_no_gap_and_no_leftover(w):
    all = [w.engine.run(f"web-{i}", WEB, outer=8000 + i) for i in range(20)]
    until(lambda: sum(s["usable"] for s in w.rows().values()) == 20)
    w.follower.end()
    index = w.json("/kith/v1/changes")["index"]
    w.engine.remove(all[0])
    w.follow()
    for i in range(1, 20):
        w.said(f"web-{i}: passing")
    w.said("web-0: removed")
    until(lambda: w.changes_since(index))
    assert [(c["id"], c["change"]) for c in w.changes_since(index)] == [("web-0", "removed")]
    w.clear()


def kithd_gets_everything_again(w):
    gone, _ = w.engine.run("gone", WEB), w.engine.run("stays", WEB)
    w.shows("gone") and w.shows("stays")
    w.kill()
    w.said("waiting for kithd")
    w.engine.remove(gone)
    w.engine.run("new", WEB)
    w.start()
    until(lambda: {name: s["usable"] for name, s in w.rows().items()} == {"stays": True, "new": True})
    w.kith("drain", "stays")
    w.kith("undrain", "stays", "--wait", "--for", "10s")
    w.kith("deregister", "new")
    w.shows("new")
    w.clear()


def a_service_of_the_host_keeps_its_id(w):
    w.kith("register", "taken:9")
    thief = w.engine.run("taken", {"service": "thief"})
    w.said("another service of this host has this id")
    assert w.rows()["taken"]["name"] == "taken"
    w.kith("deregister", "taken")
    until(lambda: w.rows().get("taken", {}).get("name") == "thief")
    w.shows("taken")
    w.kith("register", "taken:9")
    w.engine.run("marker", WEB)
    w.shows("marker")
    w.engine.remove(thief)
    w.engine.run("second", WEB)
    w.shows("second")
    assert w.rows()["taken"]["name"] == "taken"
    w.kith("deregister", "taken")
    w.clear()


def each_mistake_has_a_message(w):
    w.engine.run("typo", WEB | {"wieght": "2"})
    w.shows("typo", "kith.wieght is not an allowed label")
    w.engine.run("direct", WEB | {"port": "80", "network": "bridge"})
    w.shows("direct", "certificate")
    w.engine.run("orphan", WEB, Image="sha256:gone")
    w.said("orphan: its image cannot be inspected")
    assert "orphan" not in w.rows()
    assert "is not a unix socket" in w.kith("containers", "--engine", "tcp://127.0.0.1:2375", code=2)
    w.clear()


def a_pod_lends_its_ports(w):
    pod = w.engine.run("pod", {}, outer=9000)
    w.engine.run("app", WEB, outer=1, HostConfig={"NetworkMode": f"container:{pod['Id']}"})
    w.shows("app")
    assert w.rows()["app"]["port"] == 9000
    pod["State"]["StartedAt"] = "2999-01-01T00:00:00Z"
    w.engine.emit(pod, "start")
    w.shows("app", "restart it too")
    w.clear()


def patterns_limit_the_names(w):
    w.follower.end()
    w.follow("--service", "w*")
    w.engine.run("no", {"service": "mail"})
    w.engine.run("yes", WEB)
    w.said("no --service allows the name 'mail'")
    w.shows("yes")
    assert list(w.rows()) == ["yes"]


def a_rootless_engine_needs_only_the_rights_of_an_application(w):
    w.clear()
    w.follower.end()
    w.follow(socket="kithd-app.sock")
    gone = w.engine.run("gone", WEB | {"share": "5%"})
    w.engine.run("checked", WEB | {"check.http": "/health"}, outer=8001)
    w.shows("gone")
    w.shows("checked", "port 8001")
    w.follower.end()
    w.engine.remove(gone)
    w.follow(socket="kithd-app.sock")
    until(lambda: list(w.rows()) == ["checked"])


def main():
    if sys.argv[1:] == ["--inside"]:
        subprocess.run("ip link set lo up && ip link add eth0 up type bridge && "
                       "ip address add 192.0.2.1/24 dev eth0", shell=True, check=True)
        with tempfile.TemporaryDirectory(prefix="kith-test.") as home:
            w = World(home)
            run_cases([a_missing_engine_is_explained_and_awaited, both_engines_replies_give_the_outer_port,
                       a_container_passes_between_its_listen_and_its_exit,
                       a_stop_does_not_wait_for_an_inspection, a_takeover_leaves_no_gap_and_no_leftover,
                       kithd_gets_everything_again, a_service_of_the_host_keeps_its_id,
                       each_mistake_has_a_message, a_pod_lends_its_ports, patterns_limit_the_names,
                       a_rootless_engine_needs_only_the_rights_of_an_application], w)
            w.follower.end()
            w.end()
        finish()
    elif not os.path.exists(f"{BUILD}/kith-containers"):
        skip_all("by design: kith-containers is not built")
    elif reason := skip_reason():
        skip_all(reason)
    else:
        os.execvp(UNSHARE[0], [*UNSHARE, sys.executable, __file__, "--inside"])


if __name__ == "__main__":
    main()
