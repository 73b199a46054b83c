# SPDX-License-Identifier: ISC
"""Long-lived clients of one daemon. Each keeps a copy of the state from the changes that it is sent."""

import contextlib
import threading

from . import calls

WAIT_S = 600
SERVICES = "/kith/v1/services?all=true"
CONSUL = "/v1/health/service/web"


def native_view(document):
    return {(s["node"], s["id"]): (s["port"], s["meta"], s["health"], s["note"], s["maintenance"],
                                   s["usable"], s["weight"], s["tags"])
            for s in document["services"]}


def consul_view(entries):
    return {(e["Node"]["Node"], e["Service"]["ID"]):
            (e["Service"]["Port"], all(check["Status"] != "critical" for check in e["Checks"]))
            for e in entries}


def changes_view(document):
    return {(s["node"], s["id"]): (s["health"], s["maintenance"]) for s in document["services"]}


def describe_gap(daemon, document):
    knows = {"services": [f"{s['node']}/{s['id']}" for s in document["services"]]}
    with contextlib.suppress(*calls.GONE):
        knows["members"] = {m["name"]: m["state"] for m in calls.get(daemon, "members")["members"]}
        knows["sync"] = calls.get(daemon, "status")["sync"]
    return f"{daemon.name} is ready, but lacks the service app; it knows {knows}"


class Watchers:
    """`views` has the copy of each interface. A watcher keeps its index across the daemon's restarts."""

    def __init__(self, daemon, last_step):
        self.last_step = last_step
        self.daemon, self.views, self.indexes = daemon, {}, {"http": 0, "consul": 0, "changes": 0}
        self.is_over, self.errors = threading.Event(), []
        self.is_established = False  # every view and snapshot has had the embedded member's service
        self.app_has_failed = False  # in the last list that had that service
        for follow in (self.http, self.consul, self.changes, self.serf):
            threading.Thread(target=self.run, args=[follow], daemon=True).start()

    def close(self):
        self.is_over.set()

    def knows_cluster(self, document):
        """The embedded member never withdraws its service, so every list of a ready host has it.

        The exception is a host that has declared that member failed. Such a host drops the service when
        the member restarts, and gets the new record a moment later.
        """
        states = [s["state"] for s in document["services"] if s["name"] == "app"]
        if states:
            self.app_has_failed = states == ["failed"]
        return bool(states) or self.app_has_failed or not self.is_established

    def run(self, follow):
        while not self.is_over.is_set():
            try:
                follow()
            except calls.GONE:
                self.is_over.wait(.1)
            except Exception as error:  # checks.py reports it
                self.errors.append(f"{self.daemon.name} {follow.__name__} in {self.last_step()}: {error!r}")
                return

    def poll(self, path):
        response, data = calls.over_http(self.daemon, "GET " + path, timeout_s=2 * WAIT_S)
        if response.status != 200:
            raise ConnectionError(data)
        return response, calls.parse(data)

    def http(self):
        _, document = self.poll(f"{SERVICES}&wait_ms={WAIT_S}000&index={self.indexes['http']}")
        assert self.knows_cluster(document), describe_gap(self.daemon, document)
        self.views["http"], self.indexes["http"] = native_view(document), document["index"]

    def consul(self):
        response, entries = self.poll(f"{CONSUL}?wait={WAIT_S}s&index={self.indexes['consul']}")
        self.views["consul"] = consul_view(entries)
        self.indexes["consul"] = response.getheader("X-Consul-Index")

    def changes(self):
        """A list plus the later changes, over RPC. Returns when it must read the list again."""
        with calls.Rpc(self.daemon, 2 * WAIT_S) as rpc:
            answer = rpc.call("kith.services", {"all": True})
            if not answer["ok"] and answer["error"]["code"] == "not_ready":
                raise ConnectionError(answer)
            view = changes_view(answer)
            while not self.is_over.is_set():
                self.views["changes"] = dict(view)
                answer = rpc.call("kith.changes", {"from": answer["index"], "wait_ms": WAIT_S * 1000})
                if not answer["ok"] or answer["lost"] or answer.get("unlisted"):
                    return
                for change in answer["changes"]:
                    key = change["node"], change["id"]
                    if change["kind"] == "member":
                        if {change["from"], change["to"]} & {None, "failed", "left"}:
                            return
                    elif change["change"] == "removed":
                        view.pop(key, None)
                    else:
                        view[key] = change["health"], change["maintenance"]

    def serf(self):
        with calls.Rpc(self.daemon, 2 * WAIT_S) as stream, contextlib.ExitStack() as stack:
            stream.call("stream", {"Type": "member-join,member-leave,member-failed,member-update"})
            rpc = stack.enter_context(calls.Rpc(self.daemon))
            rpc.send("members")
            view = {m["Name"]: m["Tags"] for m in rpc.record()["Members"] if m["Status"] == "alive"}
            while not self.is_over.is_set():
                self.views["serf"] = dict(view)
                record = stream.record()
                for member in record["Members"]:
                    if record["Event"] in ("member-join", "member-update"):
                        view[member["Name"]] = member["Tags"]
                    else:
                        view.pop(member["Name"], None)
