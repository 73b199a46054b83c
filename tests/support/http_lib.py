# SPDX-License-Identifier: ISC
"""A kithd for the tests of its HTTP sockets. Each response is checked against its OpenAPI document."""

import contextlib
import http.client
import json
import os
import re
import socket
import subprocess
import sys
import tempfile

import interop
from harness import case, finish, skip_all

TYPES = {"object": dict, "array": list, "string": str, "integer": int, "boolean": bool}


def validate(document, schema, value, where):
    """Unlike OpenAPI, this refuses a field that the schema lacks, so that the document stays complete."""
    def resolved(s):
        return document["components"]["schemas"][s["$ref"].split("/")[-1]] if "$ref" in s else s

    parts = [resolved(part) for part in schema.get("allOf", [schema])]
    schema = parts[0]
    if value is None and schema.get("nullable"):
        return
    assert type(value) is TYPES[schema["type"]], f"{where} is {value!r}"
    if schema["type"] == "integer":
        assert schema["format"] == "int64" and abs(value) < 2**63, where
    elif schema.get("format") == "date-time":
        assert re.fullmatch(r"\d{4}-\d\d-\d\dT[\d:.]{12}Z", value), where
    elif schema["type"] == "string" and "\n- `" in schema.get("description", ""):
        assert f"`{value}`" in schema["description"], f"{where} is {value}: explain it in http_meanings.c"
    elif schema["type"] == "array":
        for item in value:
            validate(document, schema["items"], item, where + "[]")
    elif schema["type"] == "object":
        fields = {name: field for part in parts for name, field in part.get("properties", {}).items()}
        missing = {name for part in parts for name in part.get("required", [])} - set(value)
        assert not missing, f"{where} lacks {missing}"
        for name, item in value.items():
            field = fields.get(name, schema.get("additionalProperties"))
            assert field, f"{where}.{name} has no schema: add it to http_schema.c"
            validate(document, field, item, f"{where}.{name}")


@contextlib.contextmanager
def acting_as(uid, gid):
    groups = os.getgroups()
    os.setgroups([])
    os.setegid(gid)
    os.seteuid(uid)
    try:
        yield
    finally:
        os.seteuid(0)
        os.setegid(0)
        os.setgroups(groups)


class Daemon(interop.Daemon):
    options = ["network.listen=127.0.0.1:0", "dns.listen=127.0.0.1:0", "http.listen=127.0.0.1:0"]
    socket_name = "http.sock"

    def __init__(self, home):
        super().__init__(home)
        self.home.chmod(0o711)
        self.document = self.json("/kith/v1/openapi.json")
        self.validated = set()

    def request(self, method, path, body=None, user=None, headers={}):
        """Returns the connection. A user, which is a uid and a gid, uses the application socket."""
        c = http.client.HTTPConnection("kith")
        c.sock = socket.socket(socket.AF_UNIX)
        c.sock.settimeout(interop.PATIENCE_S)
        with acting_as(*user) if user else contextlib.nullcontext():
            c.sock.connect(str(self.home / ("http-app.sock" if user else self.socket_name)))
        c.request(method, os.path.join("/kith/v1", path), body and json.dumps(body), headers)
        return c

    def operations(self):
        return [(method.upper(), path, operation) for path, methods in self.document["paths"].items()
                for method, operation in methods.items()]

    def checked(self, method, path, response, text):
        operation, = [o for m, p, o in self.operations() if m == method and
                      re.fullmatch(re.sub("{.*?}", "[^/]+", p), "/kith/v1/" + path.split("?")[0])]
        content = operation["responses"]["200" if response.status == 200 else "default"]["content"]
        schema = content[response.headers.get_content_type()]["schema"]
        validate(self.document, schema, json.loads(text), path)
        if response.status == 200:
            self.validated.add(operation["operationId"])
        return json.loads(text)

    def call(self, method, path, body=None, status=200, **how):
        with contextlib.closing(self.request(method, path, body, **how)) as c:
            response = c.getresponse()
            text = response.read() if response.length else b"a stream"
        assert response.status == status, (method, path, response.status, text)
        return self.checked(method, path, response, text)

    def counter(self, group, name):
        return self.call("GET", f"stats?prefix={group}.{name}")["stats"][group][name]


def main(kind, cases):
    versions = subprocess.check_output([f"{interop.BUILD}/kithd", "-VV"], text=True)
    if re.search("^no (HTTP|DNS)", versions, re.M):
        skip_all("by design: this kithd is built without HTTP or DNS")
    for function in cases:
        if sys.argv[1:] and function.__name__ not in sys.argv[1:]:
            continue
        with case(function), tempfile.TemporaryDirectory(prefix="kith-test.") as home:
            daemon = kind(home)
            try:
                function(daemon)
            finally:
                daemon.end()
    finish()
