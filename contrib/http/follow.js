#!/usr/bin/env node
// SPDX-License-Identifier: ISC
// follow.js NAME PORT OTHER: registers the service NAME, and prints the instances of OTHER.
// It needs Node.js 26.
const http = require("node:http");
const { text } = require("node:stream/consumers");
const { setTimeout: sleep } = require("node:timers/promises");

const socketPath = process.env.KITH_HTTP_SOCKET ?? "/run/kith/http-app.sock";
const cure = "kithd must run, with a group of this user in control.app-group";

async function call(method, path, body) {
  const response = await new Promise((resolve, reject) => {
    const request = http.request({ socketPath, method, path: "/kith/v1" + path }, resolve);
    request.setTimeout(45000, () => request.destroy()); // three of kithd's heartbeats
    request.on("error", (error) => reject(new Error(`${error.message}; ${cure}`)));
    request.end(JSON.stringify(body));
  });
  if (response.statusCode !== 200) throw new Error(await text(response));
  return response.setEncoding("utf8");
}

// Yields the events of a stream, and repeats the request whenever that stream ends.
async function* events(method, path, body) {
  for (; ; await sleep(1000)) {
    try {
      let rest = "";
      for await (const chunk of await call(method, path, body)) {
        const lines = (rest + chunk).split("\n");
        rest = lines.pop();
        for (const line of lines) if (line.startsWith("data:")) yield JSON.parse(line.slice(5));
      }
    } catch (error) {
      console.error(error.message);
    }
  }
}

// The service lasts as long as the connection, so it ends with this program.
async function register(name, port) {
  const path = "/services/" + encodeURIComponent(`${name}-${port}`);
  for await (const event of events("PUT", path, { name, port, session: true }))
    if (event.session === "removed") return console.error(name, "was deregistered");
}

async function follow(name) {
  const instances = new Map();
  for await (const batch of events("GET", "/watch/services?name=" + encodeURIComponent(name))) {
    if (batch.snapshot) instances.clear();
    for (const key of batch.removed) instances.delete(key);
    for (const [key, s] of Object.entries(batch.services)) instances.set(key, `${s.addrs[0]}:${s.port}`);
    if (!batch.more) console.log(instances.values().toArray().sort().join(" "));
  }
}

const [name, port, other] = process.argv.slice(2);
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit());
register(name, Number(port));
follow(other);
