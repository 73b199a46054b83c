# SPDX-License-Identifier: ISC
"""A gRPC health server. Usage: grpc_server.py KEY CERTIFICATE; prints its plain and its TLS port.

The server as a whole is SERVING until a line arrives on standard input.
"""

import concurrent.futures
import pathlib
import sys

import grpc
from google.protobuf.wrappers_pb2 import Int32Value, StringValue

SERVING, NOT_SERVING = 1, 2
# The wrappers have the same wire format as the messages of grpc.health.v1.
STATES = {"": SERVING, "shop.Cart": SERVING, "x" * 300: SERVING, "down": NOT_SERVING, "unset": 0}
ERRORS = {"full": "disk 100% full\nin Zürich", "mute": ""}


def check(request, context):
    if request.value in ERRORS:
        context.abort(grpc.StatusCode.UNAVAILABLE, ERRORS[request.value])
    if request.value not in STATES:
        context.abort(grpc.StatusCode.NOT_FOUND, "unknown service")
    return Int32Value(value=STATES[request.value])


def health_server():
    handler = grpc.unary_unary_rpc_method_handler(check, StringValue.FromString,
                                                  Int32Value.SerializeToString)
    return grpc.server(concurrent.futures.ThreadPoolExecutor(2), [
        grpc.method_handlers_generic_handler("grpc.health.v1.Health", {"Check": handler})])


def main():
    server = health_server()
    pair = tuple(pathlib.Path(name).read_bytes() for name in sys.argv[1:])
    ports = (server.add_insecure_port("127.0.0.1:0"),
             server.add_secure_port("127.0.0.1:0", grpc.ssl_server_credentials([pair])))
    server.start()
    print(*ports, flush=True)
    for _ in sys.stdin:
        STATES[""] = NOT_SERVING


if __name__ == "__main__":
    main()
