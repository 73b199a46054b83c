# SPDX-License-Identifier: ISC
"""Consul and kithd side by side on the lab's hosts, and an HTTP client for both."""

import collections
import http.client
import json
import os
import pathlib
import tempfile

from compare_answers import enter
from lab import BOUND_S, BUILD

CONSUL_PORT, KITH_PORT = 8501, 8500
PAGE = pathlib.Path(__file__).resolve().parents[3] / "man" / "kith-consul.7"
NO_UPDATE_CHECK = {**os.environ, "CHECKPOINT_DISABLE": "1"}
os.environ["KITH_CHECK"] = os.path.abspath(f"{BUILD}/kith-check")

# kithd shows the output and the notes of checks only to a client with the token.
TOKEN = "the-token-of-this-test"
TOKEN_FILE = tempfile.NamedTemporaryFile("w", prefix="kith-token.")
print(TOKEN, file=TOKEN_FILE, flush=True)
KITH_CONF = f"[http]\nlisten = 127.0.0.1:{KITH_PORT}\nlocal-changes = yes\ntoken-file = {TOKEN_FILE.name}\n"

Answer = collections.namedtuple("Answer", "status body index is_indented")


def ask(host, port, method, path, body=None, headers=None):
    """Returns the answer, with a JSON body decoded. The status is 0 if nothing listens."""
    if port == KITH_PORT and method == "GET" and path.startswith("/v1/agent/"):
        headers = {"X-Consul-Token": TOKEN, **(headers or {})}
    enter(host)
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=BOUND_S)
    try:
        connection.request(method, path, None if body is None else json.dumps(body), headers or {})
        response = connection.getresponse()
        text = response.read().decode()
    except ConnectionError:
        return Answer(0, None, None, False)
    finally:
        connection.close()
    is_json = text and response.getheader("Content-Type") == "application/json"
    return Answer(response.status, json.loads(text) if is_json else text,
                  response.getheader("X-Consul-Index"), bool(is_json) and "\n    " in text)


def start_consul(host, server, **settings):
    conf = {"node_name": host.name, "datacenter": "lab", "data_dir": host.state + ".consul",
            "bind_addr": host.address(), "ports": {"http": CONSUL_PORT, "dns": -1},
            "disable_update_check": True, "check_update_interval": "0s", "log_level": "warn", **settings}
    if host is server:
        conf.update(server=True, bootstrap=True, performance={"raft_multiplier": 1})
    else:
        conf.update(retry_join=[server.address()], retry_interval="1s")
    path = pathlib.Path(host.state + ".json")
    path.write_text(json.dumps(conf))
    with open(host.log + ".consul", "ab") as log:
        return host.spawn("consul", "agent", "-config-file", path, stdout=log, stderr=log,
                          env=NO_UPDATE_CHECK)
