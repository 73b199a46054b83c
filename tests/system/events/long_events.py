#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""npm's node-serf and a handler script behave the same under Serf and kith; an overrun is reported."""

import re
import shutil
import subprocess
import tempfile

from harness import NO_NODE, has_node
from agents import Cluster, Kith, Serf
from lab import BOUND_S, check, finish, skip, until

CLIENT = """
const serf = require('node-serf'), {once} = require('events'), {promisify} = require('util');
const connect = port => new Promise(done => {
  const client = serf.connect(+port, '127.0.0.1', () => done(client));
});
const show = o => console.log(JSON.stringify(Object.entries(o).sort().map(
  ([key, value]) => [key, typeof value == 'number' ? 'number' : value])));
(async () => {
  const a = await connect(process.argv[1]), b = await connect(process.argv[2]);
  (await promisify(a.members)()).Members.sort((x, y) => x.Name < y.Name ? -1 : 1).forEach(show);
  const stream = b.stream({Type: 'user:js,query:js'});
  await once(stream, 'listen');
  a.event({Name: 'js', Payload: 'v1', Coalesce: false});
  show((await once(stream, 'data'))[0]);
  const query = a.query({Name: 'js', Payload: 'ping', RequestAck: true, FilterNodes: ['b'], Timeout: 2e9});
  const results = [];
  query.on('data', result => results.push(result));
  const [asked] = await once(stream, 'data');
  show(asked);
  b.respond({ID: asked.ID, Payload: 'pong'});
  await once(query, 'stop');
  results.sort((x, y) => x.Type < y.Type ? -1 : 1).forEach(show);
  process.exit(0);
})();
"""
DISPATCH = ("*=case $SERF_EVENT/$SERF_QUERY_NAME in query/up) echo up ;; esac ; "
            "{ env | grep ^SERF_ ; cat ; } >>seen.$SERF_EVENT")
TYPES = ("member-join", "member-update", "member-leave", "user", "query")


def observe(kind, modules):
    """Returns the output of the client, and the lines that the handler recorded for each type."""
    with Cluster(kind) as cluster:
        a, b = cluster.add("ab", [DISPATCH])
        until(lambda: a.read("seen.member-join").count("role=web") >= 2)
        seen = {"node-serf": subprocess.run(["node", "-e", CLIENT, str(a.rpc_port), str(b.rpc_port)],
                                            cwd=modules, text=True, stdout=subprocess.PIPE, check=True,
                                            timeout=BOUND_S).stdout}
        client = a.client()
        client.call("tags", Tags={"my-t\u00e4g": "x\ty"}, DeleteTags=["role"])
        until(lambda: "my-t" in a.read("seen.member-update"))
        client.call("query", Name="up", Payload="two\nlines\n")
        seen["answers"] = client.results()
        b.client().call("leave")
        until(lambda: "role=web" in a.read("seen.member-leave"))
        for name in TYPES:
            seen[name] = sorted(set(re.sub(r"LTIME=\d+", "LTIME", a.read(f"seen.{name}")).splitlines()))
        return seen


def compare():
    with tempfile.TemporaryDirectory() as modules:
        subprocess.run(["npm", "install", "--no-audit", "--no-fund", "--ignore-scripts", "--prefix",
                        modules, "node-serf@2.0.0"], check=True, capture_output=True, timeout=BOUND_S)
        serf, kith = observe(Serf, modules), observe(Kith, modules)
    for what, expected in serf.items():
        check(f"{what}: as under Serf", expected and kith[what] == expected, f"{expected}\n{kith[what]}")


def overrun():
    with Cluster(Kith) as cluster:
        a, b = cluster.add("ab", ["user:last=cat >last"])
        b.kill()
        client, errors = a.client(), []
        while errors.count("") < 2099:
            errors.append(client.call("event", Name="flood"))
        until(lambda: client.call("event", Name="last", Payload="x") == "")
        check("a flood meets no other error than the rate limit",
              all("too many events" in error for error in errors if error))
        b.start_daemon()
        b.start_handlers()
        check("the stored events arrive", until(lambda: b.read("last")))
        check("the rest is a gap", "missed 52 events from a" in b.read("handle.log"), b.read("handle.log"))


if shutil.which("serf") and has_node():
    compare()
else:
    skip("the same as under Serf", "serf is missing" if has_node() else NO_NODE)
overrun()
finish()
