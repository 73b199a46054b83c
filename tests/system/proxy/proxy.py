#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""kith proxy with a real kithd and real sockets. test_proxy_dial.c has the rules that need a clock."""

import collections
import contextlib
import os
import random
import resource
import signal
import socket
import socketserver
import struct
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from harness import PATIENCE_S, Process, finish, run_cases, skip_all, until
from forward_lib import UNSHARE, skip_reason
from interop import BUILD, Daemon

SEED, STREAMS = 7, 60


def reset(connection):
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    connection.close()


class Server(socketserver.ThreadingTCPServer):
    """Replies to each byte with its name, unless it has a function of its own."""
    allow_reuse_address, daemon_threads, request_queue_size = True, True, 512

    def __init__(self, port, name, serve=None):
        super().__init__(("127.0.0.1", port), None)
        self.name, self.serve = name.encode(), serve
        threading.Thread(target=self.serve_forever, args=[0.01], daemon=True).start()

    def finish_request(self, connection, _):
        with contextlib.suppress(OSError):
            if self.serve:
                self.serve(connection)
            while not self.serve and connection.recv(1):
                connection.sendall(self.name)

    def stop(self):
        self.shutdown()
        self.server_close()


def connect(port, host="127.0.0.1"):
    return socket.create_connection((host, port), PATIENCE_S)


def ask(connection):
    try:
        connection.sendall(b"?")
        return connection.recv(64).decode()
    except ConnectionError:
        return "reset"


def call(port, host="127.0.0.1"):
    try:
        with connect(port, host) as connection:
            return ask(connection)
    except ConnectionError as error:
        return "refused" if isinstance(error, ConnectionRefusedError) else "reset"


class World(Daemon):
    init_flags = ["--external"]

    @contextlib.contextmanager
    def proxy(self, *lines, **options):
        self.write(*lines)
        with open(self.home / "proxy.log", "w") as log:
            self.running = Process([f"{BUILD}/kith", "--socket", self.home / "kithd.sock", "proxy",
                                    "--file", self.home / "proxy.conf"], stderr=log, **options)
        try:
            self.said("usable")
            yield self.running
        finally:
            if self.running.poll() is None:  # an orderly end lets the sanitizers look for leaks
                self.running.terminate()
                self.running.send_signal(signal.SIGINT)
            assert self.running.wait(PATIENCE_S) == 0

    def write(self, *lines):
        (self.home / "proxy.conf").write_text("\n".join(lines))

    def said(self, text, count=1):
        until(lambda: (self.home / "proxy.log").read_text().count(text) >= count)

    def reload(self, *lines):
        self.write(*lines)
        self.running.send_signal(signal.SIGHUP)

    def serve(self, service, port, *flags, serve=None):
        server = Server(port, str(port), serve)
        self.kith("register", f"{service}:{port}", "--id", str(port), *flags)
        return server


def names_weights_and_lists_select_instances(w):
    w.serve("Shop", 9001, "--weight", "3", "--tag", "Blue", "--port", "admin=9003")
    w.serve("Shop", 9002, "--meta", "rack=7", "--addr", "localhost")
    Server(9003, "admin")
    first = w.serve("first", 9004)
    w.conf.write_text("[failover.pay]\ntry = first\ntry = shop tag=blue\n")
    w.kith("reload")
    with w.proxy("81=shop", "82=blue.shop", "83=shop:admin", "84=shop where meta.rack=7", "85=pay.query"):
        until(lambda: {call(81) for _ in range(4)} == {"9001", "9002"})
        assert collections.Counter(call(81, "::1") for _ in range(40)) == {"9001": 30, "9002": 10}
        assert [call(port) for port in range(82, 86)] == ["9001", "admin", "9002", "9004"]
        w.process.send_signal(signal.SIGSTOP)
        first.stop()
        assert call(85) == "9001"
        w.process.send_signal(signal.SIGCONT)


def send_randomly(connection, data, rng):
    view = memoryview(data)
    while view:
        view = view[connection.send(view[:rng.choice([1, 100, 16384, 1 << 20]) + len(view) // 50]):]
        time.sleep(rng.choice([0, 0, 0, 0.002]))


def receive_randomly(connection, rng):
    """Returns the bytes, and whether a reset ended them."""
    data = bytearray()
    try:
        while piece := connection.recv(rng.choice([500, 70000]) + len(data) // 20):
            data += piece
            time.sleep(rng.choice([0, 0, 0, 0.002]))
    except ConnectionResetError:
        return data, True
    return data, False


def exchange(connection, number, is_server):
    """Both ends derive the same script from the number. Returns whether this end got what it says."""
    script = random.Random(f"{SEED} {number}")
    streams = [script.randbytes(script.choice([0, 1, 16384, 100_000, 3_000_000])) for _ in range(2)]
    resetter, waiter = script.choice([None, None, True, False]), script.choice([None, True, False])
    own, other, rng = streams[is_server], streams[not is_server], random.Random(number + is_server)
    if resetter == is_server:
        send_randomly(connection, own, rng)
        reset(connection)
        return True
    if resetter is not None:
        data, was_reset = receive_randomly(connection, rng)
        return was_reset and other.startswith(data)
    with ThreadPoolExecutor(1) as pool:
        received = pool.submit(receive_randomly, connection, rng)
        if waiter == is_server:  # it sends only after the other end's half-close
            received.result()
        send_randomly(connection, own, rng)
        connection.shutdown(socket.SHUT_WR)
        return received.result() == (other, False)


def random_streams_arrive_whole_with_their_ends(w):
    results = {}

    def serve(connection):
        number = connection.recv(1)[0]
        connection.sendall(b"!")
        results[number, "server"] = exchange(connection, number, True)

    def use(number):
        with connect(86) as connection:
            connection.sendall(bytes([number]))
            connection.recv(1)
            results[number, "client"] = exchange(connection, number, False)

    w.serve("stream", 9005, serve=serve)
    with w.proxy("86=stream") as proxy, ThreadPoolExecutor(8) as pool:
        list(pool.map(use, range(STREAMS)))
        until(lambda: len(results) == 2 * STREAMS)
        assert all(results.values()), [end for end, is_right in results.items() if not is_right]
        until(lambda: not subprocess.check_output(["ss", "-Htnp", "( sport 86 or dport 9005 )"])
              .count(f"pid={proxy.pid},".encode()))


def a_reply_before_a_reset_arrives(w):
    def refuse(connection):
        connection.recv(1)
        connection.sendall(b"too large")
        reset(connection)

    w.serve("strict", 9006, serve=refuse)
    with w.proxy("87=strict"), connect(87) as connection:
        with contextlib.suppress(ConnectionError):
            connection.sendall(bytes(10_000_000))
        assert connection.recv(64) == b"too large"


def a_reload_and_a_restart_of_kithd_fail_no_connection(w):
    w.serve("web", 9007)
    w.serve("api", 9008)
    replies, is_over = collections.Counter(), threading.Event()

    def load():
        while not is_over.is_set():
            replies[call(80)] += 1

    with w.proxy("80=web", "88=web"), connect(88) as old, ThreadPoolExecutor(1) as pool:
        assert ask(old) == "9007"
        loading = pool.submit(load)
        try:
            w.reload("80=api", "89=web")
            w.said("reloaded")
            assert (ask(old), call(88), call(89)) == ("9007", "refused", "9007")
            for count, line in enumerate(["90", "9001=web", "90=web where zone ==", "90=none.query"], 1):
                w.reload("80=web", "91=web", line)
                w.said("the reload changed nothing", count)
            with socket.create_server(("127.0.0.1", 92)):
                w.reload("80=web", "91=web", "92=web")
                w.said("Address already in use")
            assert (call(80), call(89), call(91)) == ("9008", "9007", "refused")
            w.kill()
            w.said("keeping the last answer")
            w.start()
            w.kith("proxy", "--check", "80=api")  # as the unit's reload does, before the next report
            w.said("80=api: instances are usable", 2)
        finally:
            is_over.set()
        loading.result()
        assert set(replies) == {"9007", "9008"} and ask(old) == "9007", replies


def a_primary_that_is_drained_and_then_demoted_loses_its_clients(w):
    w.serve("db", 9009, "--tag", "primary")
    w.serve("db", 9010)
    with w.proxy("93=primary.db", "94=db where tag=primary"), connect(93) as client, \
            connect(94) as filtered:
        assert ask(client) == ask(filtered) == "9009"
        w.kith("drain", "9009")
        w.kith("override", "9009", "--untag", "primary")
        w.said("no usable instance", 2)
        assert ask(client) == "9009"
        w.kith("override", "9010", "--tag", "primary")
        until(lambda: ask(client) != "9009")
        assert (call(93), ask(filtered)) == ("9010", "9009")


def a_client_is_held_while_its_server_restarts(w):
    server = w.serve("lone", 9011, "--check-tcp", "9011", "--check-interval", "1h")
    with w.proxy("95=lone"):
        assert call(95) == "9011"
        server.stop()
        with connect(95) as client:
            client.sendall(b"?")
            client.shutdown(socket.SHUT_WR)
            w.said("avoiding a/9011 at 127.0.0.1:9011: Connection refused")
            Server(9011, "again")
            assert client.recv(64) == b"again"


def kithd_shows_the_counters(w):
    w.serve("gone", 9012, "--check-ttl", "1h", "--check-initial", "passing").stop()
    with w.proxy("96=gone", "hold 200ms"):
        until(lambda: [m["mapping"] for m in w.json("/kith/v1/proxy")["mappings"]].count("96=gone"))
        assert call(96) == "reset"
        w.reload("96=gone")  # a reload reports at once
        failed = 'kith_proxy_connections_total{mapping="96=gone",result="failed"} 1'
        until(lambda: failed in w.ask("/metrics"))
        assert 'kith_proxy_avoided_addresses{mapping="96=gone"} 1' in w.ask("/metrics")
        status = w.kith("status")
        assert "[proxy_failing]" in status and "[proxy_avoids]" in status, status


def the_port_of_a_local_service_is_refused_and_given_up(w):
    refusal = w.kith("proxy", "9007=api", code=2)
    assert "belongs to the local service 9007; map another, such as 19007" in refusal
    assert "no failover list 'none'" in w.kith("proxy", "--check", "97=none.query", code=2)
    with socket.create_server(("127.0.0.1", 97)):
        assert "already in use" in w.kith("proxy", "--check", "97=web", code=6)
    with w.proxy("97=web"):
        assert call(97) == "9007"
        w.kith("register", "web:97", "--id", "self")
        assert {call(97) for _ in range(4)} <= {"9007", "refused"}
        w.said("not listening: port 97 belongs to the local service self")
        assert call(97) == "refused"
        w.kith("deregister", "self")


def clients_wait_at_the_limit_of_descriptors(w):
    def limit():
        resource.setrlimit(resource.RLIMIT_NOFILE, (100, 100))

    with w.proxy("98=web", preexec_fn=limit):
        clients = [connect(98) for _ in range(40)]
        w.said("use all descriptors")
        for client in clients:
            with client:
                assert ask(client) == "9007"


def a_stop_lets_connections_finish(w):
    with w.proxy("99=web") as proxy, connect(99) as client:
        assert ask(client) == "9007"
        proxy.terminate()
        until(lambda: call(99) == "refused")
        assert ask(client) == "9007"
        client.close()
        proxy.wait(PATIENCE_S)


def main():
    if sys.argv[1:] == ["--inside"]:
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        with tempfile.TemporaryDirectory(prefix="kith-test.") as home:
            w = World(home)
            run_cases([names_weights_and_lists_select_instances,
                       random_streams_arrive_whole_with_their_ends,
                       a_reply_before_a_reset_arrives, a_reload_and_a_restart_of_kithd_fail_no_connection,
                       a_primary_that_is_drained_and_then_demoted_loses_its_clients,
                       a_client_is_held_while_its_server_restarts, kithd_shows_the_counters,
                       the_port_of_a_local_service_is_refused_and_given_up,
                       clients_wait_at_the_limit_of_descriptors, a_stop_lets_connections_finish], w)
            w.end()
        finish()
    elif reason := skip_reason():
        skip_all(reason)
    else:
        os.execvp(UNSHARE[0], [*UNSHARE, sys.executable, __file__, "--inside"])


if __name__ == "__main__":
    main()
