# SPDX-License-Identifier: ISC
"""A stand-in for Docker's or podman's socket.

Its replies are those of engine.in, recorded from Docker 20.10 and podman 4.3, with a test's values in them.
"""

import contextlib
import copy
import http.server
import json
import os
import queue
import socketserver
import threading
from pathlib import Path

RECORDED = Path(__file__).with_name("engine.in")


def recorded(name):
    return json.loads((RECORDED / f"{name}.json").read_text())


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def begin(self, status):
        self.send_response(status)
        self.send_header("Api-Version", "1.41")
        self.end_headers()

    def do_GET(self):
        engine = self.server.engine
        path = self.path.removeprefix("/v1.41").split("?")[0].split("/")[1:]
        with contextlib.suppress(OSError):
            if path == ["events"]:
                engine.streams.append(stream := queue.Queue())
                self.begin(200)
                while line := stream.get():
                    self.wfile.write(line)
                return
            if path[0] == "containers":
                engine.unlocked.wait()
            reply = engine.answer(path)
            self.begin(404 if reply is None else 200)
            self.wfile.write(json.dumps(reply).encode())


class Engine:
    def __init__(self, path, kind):
        self.path, self.kind = str(path), kind
        self.containers, self.streams = {}, []
        self.unlocked = threading.Event()
        self.unlocked.set()

    def start(self):
        self.server = socketserver.ThreadingUnixStreamServer(self.path, Handler)
        self.server.engine, self.server.daemon_threads = self, True
        self.server.socket.listen(64)
        threading.Thread(target=self.server.serve_forever, args=[0.01], daemon=True).start()

    def stop(self):
        self.server.shutdown()
        self.server.server_close()
        os.unlink(self.path)
        while self.streams:
            self.streams.pop().put(None)

    def answer(self, path):
        if path == ["_ping"]:
            return "OK"
        if path == ["containers", "json"]:
            return [recorded(f"{self.kind}-listed") | {"Id": c["Id"], "Labels": c["Config"]["Labels"]}
                    for c in list(self.containers.values())]
        if path[0] == "images":  # the recorded image has kith.service=db and kith.weight=999
            return None if path[1] == "sha256:gone" else recorded("docker-image")
        return copy.deepcopy(self.containers.get(path[1]))

    def emit(self, container, action, **attributes):
        actor = {"ID": container["Id"], "Attributes": container["Config"]["Labels"] | attributes}
        event = recorded(f"{self.kind}-event") | {"Action": action, "Actor": actor}
        for stream in self.streams:
            stream.put(json.dumps(event).encode() + b"\n")

    def run(self, name, labels, pid=0, inner=80, outer=8080, **changes):
        """Without a pid, the container's process is invisible."""
        c = recorded(f"{self.kind}-container") | {"Id": os.urandom(32).hex(), "Name": f"/{name}"} | changes
        c["State"]["Pid"] = pid
        c["Config"]["Labels"] = {f"kith.{key}": value for key, value in labels.items()}
        ports = c["NetworkSettings"]["Ports"]
        ports[f"{inner}/tcp"] = [binding | {"HostPort": str(outer)} for binding in ports.pop("80/tcp")]
        self.containers[c["Id"]] = c
        self.emit(c, "start")
        return c

    def remove(self, container):
        del self.containers[container["Id"]]
        self.emit(container, "die")
