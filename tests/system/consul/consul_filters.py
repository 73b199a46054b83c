# SPDX-License-Identifier: ISC
"""Generates filter expressions from Consul's documented selectors and the grammar of go-bexpr 0.1.2,
which both Consul 1.7 and its releases of 2025 use."""

import re

from consul_differences import LISTED

TEXTS = ["", "web", "db", "web-1", "h1", "h2", "lab", "prod", "v1", "a b", "caf\u00e9", "a\\b", 'a"b', "eb",
         "\U0001f600", "passing", "critical", "serfHealth", "service:web-1", "10.", "lan", "env", "rack",
         "spare", "grpc", "my-key", "a.b"]
KEYS = ["env", "my-key", "rack", "spare", "lan", "grpc", "none"]
NUMBERS = [0, 1, 3, 80, 81, 5432, 9100, -1, 2**63 - 1]
PATTERNS = ["^web", "b$", r"-\d$", "(?i)WEB|PROD", "^$", "^[a-z]{2,3}$", "^h[^1]", r"a\\b", "caf.$", r"\bb"]
TRUTHS = ["true", "True", "TRUE", "t", "T", "false", "False", "FALSE", "f", "F", "0", "1"]


def selectors(prefix, **kinds):
    """Returns {selector: kind}. A * stands for a key."""
    return {prefix + name: kind for kind, names in kinds.items() for name in names.split()}


def node(prefix, meta):
    return selectors(prefix, id="ID", text=f"Node Address Datacenter TaggedAddresses.* {meta}.*",
                     collection=f"TaggedAddresses {meta}")


def service(prefix, name):
    return {
        **selectors(prefix, text=f"ID {name} Kind Address Meta.* TaggedAddresses.*.Address",
                    number="Port Weights.Passing Weights.Warning TaggedAddresses.*.Port",
                    truth="EnableTagOverride Connect.Native", collection="Tags Meta TaggedAddresses"),
        **selectors(prefix + "Proxy.", objects="Upstreams",
                    text="DestinationServiceID DestinationServiceName LocalServiceAddress Mode "
                         "MeshGateway.Mode",
                    number="LocalServicePort TransparentProxy.OutboundListenerPort"),
        **selectors(prefix + "Proxy.Upstreams.", number="LocalBindPort",
                    text="Datacenter DestinationName DestinationNamespace DestinationType "
                         "LocalBindAddress MeshGateway.Mode")}


def check(prefix):
    return selectors(prefix, text="CheckID Name Node Notes Output ServiceID ServiceName Status",
                     collection="ServiceTags")


NODE, SERVICE, CHECK = node("", "Meta"), service("", "Service"), check("")
CATALOG = {**node("", "NodeMeta"), **service("Service", "Name")}
HEALTH = {**node("Node.", "Meta"), **service("Service.", "Service"), **check("Checks."),
          "Checks": "objects"}

# Selectors that Consul 1.7 lacks, and others that are as empty without a mesh.
NEWER = {"Proxy.Mode": "Proxy.MeshGateway.Mode",
         "Proxy.TransparentProxy.OutboundListenerPort": "Proxy.LocalServicePort"}

# For /v1/health/service. Both programs must refuse each.
INVALID = [
    "Service.Port", "Service.Port ==", "Service.Port == web", "Service.Port == 1.5", 'Service.Port == "0x"',
    'Service.Port == "08"', 'Service.Port == "8__0"', 'Service.Port == "9223372036854775808"',
    "Service.EnableTagOverride == yes", "Service.Tags == v1", "Service.Meta == env", "80 in Service.Port",
    "web in Checks", "Service == web", "service.Port == 80", "Service.Port.x == 1", 'Service["Port" == 80',
    "Service[Port] == 80", "Service.TaggedAddresses.grpc == x", "Service.TaggedAddresses.grpc.port == 1",
    "Service.TaggedAddresses.grpc.Port == x", "1 in Service.TaggedAddresses.grpc.Port",
    "(Service.Port == 80", "Service.Port == 80)", "Service.Port == 80 and",
    "Service.Port == 80 Service.Port == 80", "not",
    'Service.ID == "web', 'Service.ID matches "("',
    *(f'Service.ID == "{escape}"'
      for escape in [r"\d", r"\x4", r"\8", r"\400", r"\U00110000", r"\'"])]


class Generator:
    """Each method returns one expression twice: for Consul 1.7, and for kithd."""

    def __init__(self, rng, kinds):
        self.rng, self.kinds = rng, kinds

    def blank(self, least=1):
        return "".join(self.rng.choices(" \t\n", [8, 1, 1], k=self.rng.randint(least, 2)))

    def character(self, char):
        data = char.encode()
        forms = [f"\\U{ord(char):08X}", "".join(f"\\x{byte:02x}" for byte in data),
                 "".join(f"\\{byte:03o}" for byte in data)]
        if ord(char) < 0x10000:
            forms.append(f"\\u{ord(char):04x}")
        return self.rng.choice(forms + [char.replace("\\", "\\\\")] * (0 if char == '"' else 12))

    def quoted(self, text):
        return f"`{text}`" if self.rng.random() < .3 else '"' + "".join(map(self.character, text)) + '"'

    def path(self, selector):
        first, *parts = selector.split(".")
        return first + "".join(
            f".{part}" if part.isidentifier() and self.rng.random() < .7
            else f"[{self.blank(0)}{self.quoted(part)}{self.blank(0)}]" for part in parts)

    def text(self, text):
        is_bare = re.fullmatch(r"[a-z][\w.]*", text, re.ASCII) and self.rng.random() < .4
        return self.path(text) if is_bare else self.quoted(text)

    def number(self):
        number = self.rng.choice(NUMBERS)
        forms = [f"{number:+}", f"{number:#x}", f"{number:#o}", f"{number:#o}".replace("o", ""),
                 f"{number:#b}", f"{number:_}"]
        return self.rng.choice([str(number), f'"{self.rng.choice(forms)}"'])

    def form(self, kind):
        """Returns a test, with @ for its selector."""
        rng, gap, tight = self.rng, self.blank(), self.blank(0)
        negation = rng.choice(["", "not" + gap])
        text = self.text(rng.choice(["", "web"] if kind == "id" else TEXTS))
        equal = f"@{tight}{rng.choice(['==', '!='])}{tight}"
        contains = [f"{text}{gap}{negation}in{gap}@", f"@{gap}{negation}contains{gap}{text}"]
        empty = f"@{gap}is{gap}{negation}empty"
        return rng.choice({
            "id": [equal + text, *contains],
            "text": [equal + text, equal + text, *contains,
                     f"@{gap}{negation}matches{gap}{self.quoted(rng.choice(PATTERNS))}"],
            "number": [equal + self.number()], "truth": [equal + rng.choice(TRUTHS)],
            "collection": [*contains, *contains, empty], "objects": [empty]}[kind])

    def test(self, selector):
        form, key = self.form(self.kinds[selector]), self.rng.choice(KEYS)
        kith = consul = form.replace("@", self.path(selector.replace("*", key)))
        for newer, older in NEWER.items():
            if selector.endswith(newer):
                consul = form.replace("@", selector.replace(newer, older))
        if "*" in selector and form.split()[1:2] == ["matches"]:
            LISTED["Filters"] += 1
            consul = f'("{key}" in {selector.split(".*")[0]} and {consul})'
        return consul, kith

    def expression(self, depth=2):
        if depth == 0 or self.rng.random() < .2:
            return self.test(self.rng.choice([name for name in self.kinds if "Proxy" not in name]))
        gap, tight = self.blank(), self.blank(0)
        form = self.rng.choice(["{}_and_{}", "{}_or_{}", "not_{}", "({}_or_{})", "not_(~{}~)_and_{}"])
        form = form.replace("_", gap).replace("~", tight)
        return tuple(form.format(*both) for both in zip(self.expression(depth - 1),
                                                        self.expression(depth - 1)))
