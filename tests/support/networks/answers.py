# SPDX-License-Identifier: ISC
"""Every way to look up the service web. Each lookup takes the client's host and yields targets."""

import collections
import json
import os
import socket
import struct
import subprocess

from lab import BOUND_S, BUILD, KITH
from networks import web
from networks.wiring import inside

NAME = "web.service.kith.internal"
A, AAAA, SRV = 1, 28, 33
NOERROR, NXDOMAIN = 0, 3
NSS_DIRECTORY = os.path.join(BUILD, ".libs")

# The port and the member's name are None if the answer does not have them.
Target = collections.namedtuple("Target", "address port node", defaults=(None, None))


class NotReady(Exception):
    """kithd gives no answer yet."""


def why_no_nss():
    if os.environ.get("SANITIZER"):
        return "by design: getent cannot load a sanitized library"
    if not os.path.exists(os.path.join(NSS_DIRECTORY, "libnss_kith.so.2")):
        return "by design: this build has no libnss_kith"
    return None


def read_name(message, at):
    """Returns the name and the offset behind it."""
    length = message[at]
    if length == 0:
        return "", at + 1
    if length >= 0xc0:
        return read_name(message, (length & 0x3f) << 8 | message[at + 1])[0], at + 2
    rest, end = read_name(message, at + 1 + length)
    return f"{message[at + 1:at + 1 + length].decode()}.{rest}".rstrip("."), end


def resolve(host, name, kind, within_s=BOUND_S, server="127.0.0.1"):
    """Returns the data of all sections by owner: addresses, and for SRV a target and a port.

    This runs thousands of times, so dig would cost more processor time than all the daemons."""
    question = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    query = struct.pack("!6H", 1, 0, 1, 0, 0, 1) + question + struct.pack("!xHH", kind, 1)
    edns = struct.pack("!xHH6x", 41, 1232)
    with inside(host.namespace), socket.socket(type=socket.SOCK_DGRAM) as client:
        client.settimeout(within_s)
        client.connect((server, 5486))
        client.send(query + edns)
        try:
            message = client.recv(4096)
        except ConnectionRefusedError as error:
            raise NotReady(f"{host.name} serves no DNS") from error
    if (code := message[3] & 15) not in (NOERROR, NXDOMAIN):
        raise NotReady(f"{host.name} answers {name} with DNS error {code}")
    records, at = collections.defaultdict(list), len(query)
    while at < len(message):
        owner, at = read_name(message, at)
        kind, length = struct.unpack_from("!H6xH", message, at)
        at += 10
        if kind == SRV:
            records[owner].append((read_name(message, at + 6)[0], *struct.unpack_from("!4xH", message, at)))
        elif kind in (A, AAAA):
            family = socket.AF_INET if kind == A else socket.AF_INET6
            records[owner].append(socket.inet_ntop(family, message[at:at + length]))
        at += length
    return records


def api(host, path):
    with socket.socket(socket.AF_UNIX) as connection:
        connection.settimeout(BOUND_S)
        try:
            connection.connect(host.socket + ".http")
        except (FileNotFoundError, ConnectionRefusedError) as error:
            raise NotReady(f"{host.name} serves no HTTP") from error
        answer = json.loads(web.get(connection, path))
    if "error" in answer:
        raise NotReady(f"{host.name} answers {path} with {answer['error']}")
    return answer


def output(host, *command, **more):
    """Returns the words of each line."""
    with inside(host.namespace):
        done = subprocess.run(command, stdout=subprocess.PIPE, text=True, timeout=BOUND_S, **more)
    return [line.split() for line in done.stdout.splitlines()]


def parse_target(text, node):
    address, _, port = text.rpartition(":")
    return Target(address.strip("[]"), int(port), node)


def a_records(host):
    return map(Target, resolve(host, NAME, A)[NAME])


def aaaa_records(host):
    return map(Target, resolve(host, NAME, AAAA)[NAME])


def srv_targets(host):
    for name, port in resolve(host, NAME, SRV)[NAME]:
        for kind in A, AAAA:
            yield from (Target(address, port) for address in resolve(host, name, kind)[name])


def srv_additional(host):
    records = resolve(host, NAME, SRV)
    return (Target(address, port) for name, port in records[NAME] for address in records[name])


def getaddrinfo(host):
    """A lookup of both families may map IPv4 addresses and omit IPv6 ones, so IPv6 gets a second lookup."""
    environment = {**os.environ, "LD_LIBRARY_PATH": NSS_DIRECTORY, "KITH_DNS_SOCKET": host.socket + ".dns"}
    lines = (words for database in ("ahosts", "ahostsv6")
             for words in output(host, "getent", "-s", "hosts:kith", database, NAME, env=environment))
    return map(Target, dict.fromkeys(words[0].removeprefix("::ffff:") for words in lines
                                     if words[1] == "STREAM"))


def native_targets(instances):
    return (Target(address, row["port"], row["node"]) for row in instances for address in row["addrs"])


def native_services(host):
    return native_targets(api(host, "/kith/v1/services?name=web")["services"])


def native_pick(host):
    return native_targets(api(host, "/kith/v1/pick/web?key=k&count=16")["picked"])


def consul_health(host):
    for row in api(host, "/v1/health/service/web?passing"):
        node, service = row["Node"], row["Service"]
        yield Target(service["Address"] or node["Address"], service["Port"], node["Node"])
        for tagged in service.get("TaggedAddresses", {}).values():
            yield Target(tagged["Address"], tagged["Port"], node["Node"])


def consul_catalog(host):
    for row in api(host, "/v1/catalog/service/web"):
        yield Target(row["ServiceAddress"] or row["Address"], row["ServicePort"], row["Node"])


def kith_pick(host):
    lines = output(host, KITH, "-s", host.socket, "pick", "k", "--of", "web", "-n", "16", "-v")
    return (parse_target(*words[:2]) for words in lines)


def prometheus(host, path):
    for group in api(host, "/kith/v1/prometheus/" + path):
        yield from (parse_target(text, group["labels"]["__meta_kith_node"]) for text in group["targets"])


def prometheus_services(host):
    return prometheus(host, "services?service=web")
