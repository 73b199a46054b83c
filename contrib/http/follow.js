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

async function follow(name) {
  const instances = new Map();
  let rest = "";
  for await (const chunk of await call("GET", "/watch/services?name=" + encodeURIComponent(name))) {
    const lines = (rest + chunk).split("\n");
    rest = lines.pop();
    for (const line of lines.filter((l) => l.startsWith("data:"))) {
      const batch = JSON.parse(line.slice(5));
      if (batch.snapshot) instances.clear();
      for (const key of batch.removed) instances.delete(key);
      for (const [key, s] of Object.entries(batch.services)) instances.set(key, `${s.addrs[0]}:${s.port}`);
      if (!batch.more) console.log(instances.values().toArray().sort().join(" "));
    }
  }
}

async function stayRegistered(name, port, signal) {
  const own = encodeURIComponent(`${name}-${port}`);
  // The TTL takes a killed program out of the answers.
  const service = { name, port, checks: [{ kind: "ttl" }], deregister_after_ms: 60000 };
  let isRegistered = false;
  while (!signal.aborted) {
    try {
      if (!isRegistered) await call("PUT", "/services/" + own, service).then(text);
      await call("POST", "/checks/" + own, { health: "passing" }).then(text);
      isRegistered = true;
    } catch (error) {
      console.error(error.message);
      isRegistered = false;
    }
    await sleep(3000, null, { signal }).catch(() => {});
  }
  await call("DELETE", "/services/" + own);
}

async function main(name, port, other) {
  const stop = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => stop.abort());
  stayRegistered(name, Number(port), stop.signal).then(() => process.exit());
  for (;;) {
    await follow(other).catch((error) => console.error(error.message));
    await sleep(1000);
  }
}

main(...process.argv.slice(2));
