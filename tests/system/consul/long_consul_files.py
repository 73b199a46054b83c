#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Gives the same generated HCL files to Consul and to kith.

`consul validate` and `consul services register` judge each file. If Consul registers it, kith must
register the same services and checks. Each file is also damaged at one place, and kith must refuse
it if Consul finds a syntax error, or replaces bytes that are not UTF-8. LAB_SEED selects the files,
and FILES their number.
"""

import collections
import json
import os
import pathlib
import random
import re
import shutil
import subprocess

import harness  # noqa: F401
from compare_answers import enter
from consul_pair import CONSUL_PORT, KITH_CONF, KITH_PORT, NO_UPDATE_CHECK, ask, start_consul
from lab import BOUND_S, KITH, check, run, say, scene, skip, wait_for

FILES = int(os.environ.get("FILES", "60"))
PIECES = ["a", "b c", "é", "😀", '"', "\\", "#", "//", "/*", "*/", "{", "}", "]", ",", "=", "<<E", "$", "'"]
GAPS = [" ", " ", " ", "\t", "\n", "\n\n  ", ' # "a {\n', " // b }\n", " /* c\n * ] */ "]
AGENT = ['log_level = "info"', "ports { grpc = -1 }", 'node_meta = { "check" = "service {" }']


class Writer:
    """Writes a value in one of the ways that HCL has for it."""

    def __init__(self, rng):
        self.rng = rng

    def gap(self):
        return self.rng.choice(GAPS)

    def character(self, c):
        plain = {'"': '\\"', "\\": "\\\\", "\n": "\\n"}.get(c, c)
        ways = [f"\\U{ord(c):08x}", "".join(f"\\x{byte:02X}" for byte in c.encode()),
                "".join(f"\\{byte:03o}" for byte in c.encode())] + [f"\\u{ord(c):04x}"] * (ord(c) < 65536)
        return plain if self.rng.random() < 0.9 else self.rng.choice(ways)

    def string(self, text):
        if text.endswith("\n") and self.rng.random() < 0.8:
            indents = ["  ", "  ", "   ", ""]
            lines = "".join(self.rng.choice(indents) + line for line in text.splitlines(True))
            # Consul does not find the end of a <<- unless that end is indented.
            dash, indent = self.rng.choice([("", ""), ("", "  "), ("-", "  ")])
            return f"<<{dash}EOT\n{lines}{indent}EOT\n"
        if text == "${}":
            return '"${f("x", {})}"'
        return '"' + "".join(map(self.character, text)).replace("${", "\\x24{") + '"'

    def value(self, v):
        if isinstance(v, dict):
            return "{" + self.gap() + self.items(v) + "}"
        if isinstance(v, list):
            comma = self.rng.choice(["", ","]) if v else ""
            return "[" + ",".join(self.gap() + self.value(item) + self.gap() for item in v) + comma + "]"
        if isinstance(v, bool):
            return json.dumps(v)
        if isinstance(v, int):
            return self.rng.choice([f"{v}", f"{v}", f"0x{v:x}", f"0{v:o}"])
        return self.string(v)

    def item(self, key, v):
        name = key if self.rng.random() < 0.8 else f'"{key}"'
        if isinstance(v, list) and len(v) > 1 and self.rng.random() < 0.3:
            return self.item(key, v[:1]) + self.item(key, v[1:])
        if key in ("services", "checks") and len(v) == 1 and self.rng.random() < 0.7:
            v = v[0]
        if key == "tagged_addresses" and len(v) == 1 and self.rng.random() < 0.5:
            return f'{name} "{next(iter(v))}" {self.value(*v.values())}\n'
        sign = "" if isinstance(v, dict) and self.rng.random() < 0.6 else "="
        comma = self.rng.choice(["", ","])
        return name + self.gap() + sign + self.gap() + self.value(v) + comma + self.gap()

    def items(self, block):
        return "".join(self.item(*pair) for pair in self.rng.sample(list(block.items()), len(block)))


def some(rng, fields):
    return {key: v for key, v in fields.items() if rng.random() < 0.5}


def text(rng):
    return "${}" if rng.random() < 0.1 else "".join(rng.choices(PIECES, k=rng.randint(1, 4)))


def a_check(rng, check_id):
    http = {"http": "http://127.0.0.1:1/#a", "interval": "1h",
            **some(rng, {"method": "PUT", "header": {"X-A": ["b", "c"]}, "tls_skip_verify": True})}
    kind = rng.choice([{"ttl": "1h"}, {"tcp": "127.0.0.1:1", "interval": "1h"}, http])
    return {"id": check_id, "name": text(rng), **kind, **some(rng, {"notes": text(rng), "timeout": "2s"})}


def a_service(rng, name):
    checks = [a_check(rng, f"{name}-{i}") for i in range(rng.randint(2, 4))]
    lines = "".join(text(rng) + "\n" for _ in range(rng.randint(1, 3)))
    tagged = {tag: {"address": "127.0.0.1", "port": 81} for tag in ("admin", "metrics")[:rng.randint(1, 2)]}
    return {"name": name, "meta": {"k-1": text(rng), "lines": lines}, **some(rng, {
        "id": name + ".1", "port": rng.randint(1, 65535), "tags": [text(rng) + str(i) for i in range(3)],
        "token": "secret", "enable_tag_override": True, "weights": {"passing": 3, "warning": 2},
        "tagged_addresses": tagged, "check": checks[0], "checks": checks[1:],
        "connect": {"native": False}})}


def a_file(rng):
    top = some(rng, {"services": [a_service(rng, f"s{i}") for i in range(rng.randint(1, 3))]})
    if not top or rng.random() < 0.5:
        top["service"] = a_service(rng, "one")
    whole = "\n".join([*rng.sample(AGENT, rng.randint(0, 2)), Writer(rng).items(top)])
    return whole.replace("\n", rng.choice(["\n", "\n", "\r\n"]))


def damaged(rng, whole):
    at = rng.choice([found.start() for found in re.finditer(r'[][{}"=,\\<*]', whole)])
    return whole[:at] + rng.choice(["", "", ":", "'", whole[at] * 2]) + whole[at + 1:]


class Pair:
    def __init__(self, host):
        self.host, self.path = host, pathlib.Path(host.state + ".hcl")
        self.base = pathlib.Path(host.state + ".base.hcl")
        self.base.write_text(f'data_dir = "{host.state}.unused"\nbind_addr = "127.0.0.1"\n')

    def run(self, *words):
        enter(self.host)
        return subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace",
                              env={**NO_UPDATE_CHECK, "CONSUL_HTTP_ADDR": f"127.0.0.1:{CONSUL_PORT}"},
                              timeout=BOUND_S)

    def take(self, port):
        """Returns and removes the agent's services."""
        services = ask(self.host, port, "GET", "/v1/agent/services").body
        checks = ask(self.host, port, "GET", "/v1/agent/checks").body
        for service_id in services:
            ask(self.host, port, "PUT", f"/v1/agent/service/deregister/{service_id}")
        return {service_id: {
            **{key: s[key] or None for key in ("Service", "Port", "Tags", "Meta", "Weights")},
            "EnableTagOverride": s["EnableTagOverride"], "TaggedAddresses": s.get("TaggedAddresses"),
            "Checks": sorted((c["CheckID"], c["Name"], c["Notes"], c["Type"]) for c in checks.values()
                             if c["ServiceID"] == service_id)} for service_id, s in services.items()}

    def compare(self, content):
        """Returns Consul's verdict, whether kith agrees, and the details."""
        self.path.write_bytes(content.encode())
        consul = self.run("consul", "validate", self.base, self.path)
        is_malformed = re.search(r"At \d+:\d+|invalid syntax", consul.stdout)
        if consul.returncode == 0:
            consul = self.run("consul", "services", "register", self.path)
        kith = self.run(KITH, "--socket", self.host.socket, "register", "--file", self.path)
        wanted, got = self.take(CONSUL_PORT), self.take(KITH_PORT)
        said = f"{content}\nConsul: {consul.stdout}{wanted}\nkith: {kith.stdout}{got}"
        is_garbled = "\ufffd" in str(wanted)
        if consul.returncode == 0 and not is_garbled:
            return "registered", wanted == got, said
        if is_malformed or is_garbled:
            return "malformed", kith.returncode == 2 and ".hcl: line " in kith.stdout, said
        return "invalid", kith.returncode in (0, 2), said  # kith only warns of unknown keys


def compare_all(lab):
    host, verdicts = lab.hosts[0], collections.Counter()
    pair = Pair(host)
    if wait_for(lambda: ask(host, CONSUL_PORT, "GET", "/v1/status/leader").body, BOUND_S,
                "Consul has a leader") is None:
        return
    for number in range(FILES):
        rng = random.Random(f"{lab.seed}.{number}")
        whole = a_file(rng)
        for kind, content in ("whole", whole), ("damaged", damaged(rng, whole)):
            verdict, agrees, said = pair.compare(content)
            verdicts[kind, verdict] += 1
            check(f"{kind} file {number}, {verdict} for Consul: kith agrees",
                  agrees and (kind == "damaged" or verdict == "registered"), said)
    say(", ".join(f"{count} {kind} and {verdict}" for (kind, verdict), count in sorted(verdicts.items())))


def same_files(lab):
    if shutil.which("consul") is None:
        skip("kith reads HCL as Consul does", "consul is not on the PATH (conda-forge: consul)")
        return
    agent = start_consul(lab.hosts[0], lab.hosts[0])
    try:
        compare_all(lab)
    finally:
        agent.kill()
        agent.wait()


run(scene([same_files], hosts=1, families="4", conf=KITH_CONF))
