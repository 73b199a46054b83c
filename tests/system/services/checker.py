#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""A healthy service passes its check: trusted certificates, odd responses, and a checker that is late."""

import base64
import contextlib
import gzip
import os
import pathlib
import re
import shutil
import select
import signal
import socket
import ssl
import subprocess
import tempfile
import threading
import time

from harness import Process, Skip, case, finish, skip_all
from interop import BUILD, PATIENCE_S, Daemon, until

PROGRAM = os.environ.setdefault("KITH_CHECK", f"{BUILD}/kith-check")
OK = b"HTTP/1.1 200 OK\r\n"
EMPTY = OK + b"Content-Length: 0\r\n\r\n"
FAILED, SKIPPED, LACKS_TEXT = 0, 1, 1000  # the statuses of fetch/words.h
WANTS_UP = "contains=" + b"UP".hex()
# Stops its process before each of the first two connections to PORT.
STOPPER_C = """#include <netinet/in.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>
int connect(int fd, const struct sockaddr *to, socklen_t len) {
    static int stops;
    if (to->sa_family == AF_INET && ((struct sockaddr_in *)to)->sin_port == htons(PORT) && stops++ < 2)
        raise(SIGSTOP);
    return syscall(SYS_connect, fd, to, len);
}
"""


def openssl(*words):
    return subprocess.run(["openssl", *words], check=True, capture_output=True, text=True).stdout.strip()


def certify(name):
    """Makes NAME.pem for 127.0.0.1, and returns a server's TLS context for it."""
    openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj",
            f"/CN={name}", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", f"{name}.key",
            "-out", f"{name}.pem")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(f"{name}.pem", f"{name}.key")
    return tls


def pem(name):
    return pathlib.Path(f"{name}.pem").read_text()


def serve(respond, tls=None):
    """Calls respond(connection, request) for each client, then waits for its end. Returns the URL."""
    listener = socket.create_server(("127.0.0.1", 0))

    def talk(client):
        with contextlib.suppress(OSError), tls.wrap_socket(client, True) if tls else client as peer:
            respond(peer, peer.recv(4096))
            while peer.recv(4096):
                pass

    def accept():
        while True:
            threading.Thread(target=talk, args=[listener.accept()[0]], daemon=True).start()

    threading.Thread(target=accept, daemon=True).start()
    return f"http{'s' if tls else ''}://127.0.0.1:{listener.getsockname()[1]}/"


def sends(response, closes=False):
    def respond(peer, _):
        peer.sendall(response)
        if closes:
            peer.shutdown(socket.SHUT_WR)
    return respond


class Checker:
    """kith-check alone."""

    def __init__(self, stack, *wrapper, **environment):
        self.socket, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)
        self.socket.settimeout(PATIENCE_S)
        with theirs:
            self.process = Process([*wrapper, PROGRAM], stdin=theirs, env={**os.environ, **environment})
        stack.enter_context(self.process)
        stack.callback(self.process.kill)

    def send(self, url, words="", timeout_ms=3600000, is_insecure=False):
        self.socket.send(f"1 {timeout_ms} {is_insecure:d} GET {url} {words}\n".encode())

    def receive(self):
        _, status, text = self.socket.recv(8192).decode().split(" ", 2)
        return int(status), text

    def ask(self, *args, **options):
        self.send(*args, **options)
        return self.receive()

    def bytes_read(self):
        return int(pathlib.Path(f"/proc/{self.process.pid}/io").read_text().split()[1])


def the_bundle_is_read_once_and_after_each_change(stack):
    first, second = (serve(sends(EMPTY), certify(name)) for name in ("first", "second"))
    bundle, padding = pathlib.Path("bundle"), "# padding\n" * 50000
    checker = Checker(stack, SSL_CERT_FILE="bundle")
    assert checker.ask(first) == (FAILED, "cannot load the trusted certificates from bundle")
    assert checker.ask(first, is_insecure=True)[0] == 200
    bundle.write_text(padding + pem("first"))
    assert checker.ask(first)[0] == 200
    before = checker.bytes_read()
    assert [checker.ask(url)[0] for url in (second, first, second)] == [FAILED, 200, FAILED]
    assert checker.ask(first, "handshake")[0] == 200
    assert checker.bytes_read() - before < len(padding) < before
    bundle.write_text(pem("second"))
    assert [checker.ask(url)[0] for url in (first, second)] == [FAILED, 200]


def a_trusted_certificate_needs_no_root(stack):
    certify("root")
    openssl("req", "-new", "-key", "root.key", "-subj", "/CN=leaf", "-out", "leaf.csr")
    pathlib.Path("leaf.ext").write_text("subjectAltName=IP:127.0.0.1\n")
    openssl("x509", "-req", "-in", "leaf.csr", "-CA", "root.pem", "-CAkey", "root.key", "-set_serial", "1",
            "-extfile", "leaf.ext", "-out", "leaf.pem")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain("leaf.pem", "root.key")
    assert Checker(stack, SSL_CERT_FILE="leaf.pem").ask(serve(sends(EMPTY), tls))[0] == 200


def the_hashed_directory_is_trusted_beside_the_bundle(stack):
    if not os.path.exists("/etc/debian_version"):
        raise Skip("only Debian's libcurl is known to use /etc/ssl/certs")
    if re.search(r"libcurl\S* => /(?!(usr/)?lib/)", subprocess.getoutput(f"ldd '{PROGRAM}'")):
        raise Skip("by design: this build has its own libcurl, with other default certificates")
    if subprocess.run(["unshare", "-rm", "true"], capture_output=True).returncode != 0:
        raise Skip("no mount namespace can be made")
    bundled, hashed = (serve(sends(EMPTY), certify(name)) for name in ("bundled", "hashed"))
    os.mkdir("certs")
    pathlib.Path("certs/ca-certificates.crt").write_text(pem("bundled"))
    entry = pathlib.Path("certs", openssl("x509", "-hash", "-noout", "-in", "hashed.pem") + ".0")
    checker = Checker(stack, "unshare", "-rm", "sh", "-c", 'mount --bind certs /etc/ssl/certs && exec "$0"',
                      SSL_CERT_FILE="", SSL_CERT_DIR="")
    assert [checker.ask(url)[0] for url in (bundled, hashed)] == [200, FAILED]
    entry.write_text(pem("hashed"))
    assert [checker.ask(url)[0] for url in (bundled, hashed)] == [200, 200]
    entry.unlink()
    assert [checker.ask(url)[0] for url in (bundled, hashed)] == [200, FAILED]


def the_environment_names_trusted_directories(stack):
    urls = [serve(sends(EMPTY), certify(name)) for name in ("one", "two", "three")]
    for name in "one", "two":
        os.mkdir(name)
        pathlib.Path(name, "README").write_text("no certificate")
        pathlib.Path(name, "own.pem").write_text(pem(name))
    checker = Checker(stack, SSL_CERT_DIR="one::missing:two")
    assert [checker.ask(url)[0] for url in urls] == [200, 200, FAILED]
    checker = Checker(stack, SSL_CERT_DIR="one", SSL_CERT_FILE="three.pem")
    assert [checker.ask(url)[0] for url in urls] == [200, FAILED, 200]
    os.unlink("one/own.pem")
    assert checker.ask(urls[0])[0] == FAILED


def the_status_decides_whatever_the_body_does(stack):
    checker, short = Checker(stack), b"Content-Length: 40\r\n\r\nok"
    for response, closes, status in [(OK + short, True, 200),
                                     (OK + b"Transfer-Encoding: chunked\r\n\r\nno chunk\r\n", False, 200),
                                     (OK + b"\r\n" + b"x" * 9000, False, 200),
                                     (b"HTTP/1.1 429 Busy\r\n" + short, True, 429),
                                     (b"HTTP/1.1 103 Early Hints\r\n\r\n" + EMPTY, False, 200),
                                     (b"HTTP/1.1 103 Early Hints\r\n\r\n", True, FAILED)]:
        assert checker.ask(serve(sends(response, closes)))[0] == status, response[:80]
    endless = serve(sends(OK + b"\r\nso far"))
    assert checker.ask(endless) == (200, "HTTP/1.1 200 OK\nso far")
    echo = serve(lambda peer, request: sends(OK + b"\r\n" + request, True)(peer, request))
    assert "\r\nConnection: close\r\n" in checker.ask(echo)[1]
    moved = serve(sends(f"HTTP/1.1 302 Found\r\nlocation:\t{echo}a b?c d \r\n\r\n".encode()))
    assert "GET /a%20b?c+d HTTP" in checker.ask(moved)[1]


def the_server_can_finish_its_body(stack):
    checker, piece = Checker(stack), b"x" * 65536
    for head in OK, f"HTTP/1.1 302 Found\r\nLocation: {serve(sends(EMPTY))}\r\n".encode():
        finished = threading.Event()

        def respond(peer, _):
            peer.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, len(piece))
            peer.sendall(head + b"Content-Length: %d\r\n\r\n" % (32 * len(piece)) + 32 * piece)
            finished.set()

        assert checker.ask(serve(respond))[0] == 200 and finished.wait(PATIENCE_S)

    def flood(peer, _):
        peer.sendall(OK + b"\r\n")
        while True:
            peer.sendall(piece)

    assert checker.ask(serve(flood))[0] == 200


def search(checker, coding, body):
    head = OK + b"Content-Encoding: %s\r\nContent-Length: %d\r\n\r\n" % (coding, len(body))
    return checker.ask(serve(sends(head + body)), WANTS_UP)[0]


def a_compressed_body_is_searched(stack):
    if "libz." not in subprocess.getoutput(f"ldd '{PROGRAM}'"):
        raise Skip("by design: this build has its own libcurl, without zlib")
    checker, up = Checker(stack), gzip.compress(b"UP " * 100, mtime=0)
    assert b"UP" not in up and search(checker, b"gzip", up) == 200
    assert search(checker, b"gzip", gzip.compress(b"DOWN", mtime=0)) == 200 + LACKS_TEXT


def a_plain_body_with_a_wrong_label_is_searched(stack):
    checker = Checker(stack)
    for coding in b"gzip", b"UTF-8":
        assert search(checker, coding, b"status: UP") == 200, coding
        assert search(checker, coding, b"status: DOWN") == 200 + LACKS_TEXT, coding
    requests = []

    def respond(peer, request):
        requests.append(request)
        peer.sendall(OK + b"Content-Encoding: br\r\nContent-Length: 2\r\n\r\nUP")

    assert checker.ask(serve(respond), WANTS_UP)[0] == 200 and len(requests) == 1, requests


def a_request_is_sent_as_it_was_meant(stack):
    kithd, requests = start_kithd(stack, "meant"), []
    url = serve(lambda peer, request: requests.append(request) or peer.sendall(EMPTY))
    kithd.kith("register", "web", "--check-http", url.replace("//", "//u:p@ss@"), "--check-method=POST")
    until(lambda: requests)
    assert base64.b64encode(b"u:p@ss") in requests[0]
    assert b"Content-Length: 0" in requests[0] and b"Content-Type" not in requests[0]


def grpc_offers_only_http2(stack):
    tls, chosen = certify("both"), []
    tls.set_alpn_protocols(["http/1.1", "h2"])

    def respond(peer, _):
        chosen.append(peer.selected_alpn_protocol())
        peer.shutdown(socket.SHUT_RDWR)

    checker, url = Checker(stack), serve(respond, tls)
    for words in "grpc", "":
        checker.ask(url, words, is_insecure=True)
    assert chosen == ["h2", "http/1.1"], chosen


def a_burst_is_answered_while_it_is_worked_off(stack):
    checker, refused = Checker(stack), "http://127.0.0.1:1/"
    checker.process.send_signal(signal.SIGSTOP)
    for target in [refused] * 40 + ["invalid"]:
        checker.send(target)
    checker.process.send_signal(signal.SIGCONT)
    assert "connect" in checker.receive()[1]


def a_timeout_counts_only_if_kith_check_kept_up(stack):
    checker, asked = Checker(stack), threading.Event()
    silent = serve(lambda *_: asked.set())
    checker.send(silent, timeout_ms=500)
    assert asked.wait(PATIENCE_S)
    checker.process.send_signal(signal.SIGSTOP)
    time.sleep(0.5)  # the fault: a pause as long as the timeout
    checker.process.send_signal(signal.SIGCONT)
    assert checker.receive() == (SKIPPED, "kith-check fell behind")
    until(lambda: checker.ask(silent, timeout_ms=200)[0] == FAILED)


def a_late_body_counts_only_if_kith_check_kept_up(stack):
    def respond(peer, _):
        peer.sendall(OK + b"Content-Length: 2\r\n\r\n")
        asked.set()

    checker, asked = Checker(stack), threading.Event()
    bodiless = serve(respond)
    checker.send(bodiless, WANTS_UP, timeout_ms=1000)
    assert asked.wait(PATIENCE_S)
    # kith-check reads the first head no later than that of this request.
    assert checker.ask(serve(sends(EMPTY)))[0] == 200
    checker.process.send_signal(signal.SIGSTOP)
    time.sleep(1)  # the fault: a pause as long as the timeout
    checker.process.send_signal(signal.SIGCONT)
    assert checker.receive() == (SKIPPED, "kith-check fell behind")
    until(lambda: checker.ask(bodiless, WANTS_UP, timeout_ms=200)[0] == 200 + LACKS_TEXT)


def start_kithd(stack, name):
    os.mkdir(name)
    kithd = Daemon(os.path.abspath(name))
    stack.callback(kithd.end)
    return kithd


def counter(kithd, name):
    return int(re.search(rf"^kith_checks_{name}_total (\d+)", kithd.ask("/metrics"), re.M)[1])


def a_server_does_not_see_a_tcp_check(stack):
    """A busy kithd may close too late, so one unseen check is enough."""
    def is_unseen():
        with socket.create_server(("127.0.0.1", 0)) as server:
            port = server.getsockname()[1]
            kithd.kith("register", f"db{port}", f"--check-tcp={port}", "--check-interval=1h")
            kithd.kith("wait", f"service db{port}>=1")
            return not select.select([server], [], [], 0)[0]

    kithd = start_kithd(stack, "unseen")
    until(is_unseen)


def a_check_keeps_its_state_while_kith_check_stands_still(stack):
    kithd, pid = start_kithd(stack, "still"), pathlib.Path("pid").absolute()
    wrapper = pathlib.Path("wrapper").absolute()
    wrapper.write_text(f'#!/bin/sh\necho $$ >"{pid}"\nexec "{PROGRAM}"\n')
    wrapper.chmod(0o755)
    kithd.restart(KITH_CHECK=str(wrapper))
    kithd.kith("register", "web", f"--check-http={serve(sends(EMPTY))}", "--check-interval=100ms",
               "--check-timeout=1s")
    kithd.kith("wait", "service web>=1")
    os.kill(int(pid.read_text()), signal.SIGSTOP)
    until(lambda: counter(kithd, "http_starts") == 2)
    assert counter(kithd, "skipped") > 0 and re.search("check.skipped.*kith-check fell behind", kithd.log())
    assert counter(kithd, "http_critical") == 0


def a_check_fails_if_kith_check_keeps_exiting(stack):
    kithd = start_kithd(stack, "exiting")
    kithd.restart(KITH_CHECK="/bin/false")
    kithd.kith("register", "web", f"--check-http={serve(sends(EMPTY))}", "--check-timeout=100ms")
    until(lambda: counter(kithd, "http_critical") == 1)


def a_check_keeps_its_state_while_kithd_stands_still(stack):
    """kithd stops itself, because on a busy machine a signal from here can come after the timeout."""
    def has_stopped():
        return os.waitid(os.P_PID, kithd.process.pid, os.WSTOPPED | os.WNOHANG)

    kithd = start_kithd(stack, "paused")
    with socket.create_server(("127.0.0.1", 0), backlog=0) as full:
        stack.enter_context(socket.create_connection(full.getsockname()))
        port = full.getsockname()[1]
        # libtool's wrapper loads the library too, and its shell may have another libc than kithd.
        subprocess.run([*os.environ.get("CC", "cc").split(), "-shared", "-fPIC", "-nostdlib",
                        f"-DPORT={port}", "-o", "stopper.so", "-xc", "-"],
                       input=STOPPER_C, text=True, check=True)
        kithd.restart(LD_PRELOAD=os.path.abspath("stopper.so"))
        # kithd may stop before it answers.
        register = Process([f"{BUILD}/kith", "-qs", "paused/kithd.sock", "register", "web",
                            f"--check-tcp={port}", "--check-interval=1h", "--check-timeout=1s",
                            "--check-initial=passing"])
        stack.callback(register.end)
        until(has_stopped)
        time.sleep(1.6)  # the fault: a pause that outlasts the timeout
        kithd.process.send_signal(signal.SIGCONT)
        until(has_stopped)
    kithd.process.send_signal(signal.SIGCONT)
    # The retry finds the port closed, so only that may be the first failure.
    until(lambda: "service.unhealthy" in kithd.log())
    assert "health=critical" not in kithd.log().partition("kithd fell behind")[0]
    assert "Connection refused" in re.search("service.unhealthy.*", kithd.log())[0]


CASES = [the_bundle_is_read_once_and_after_each_change, a_trusted_certificate_needs_no_root,
         the_environment_names_trusted_directories,
         the_hashed_directory_is_trusted_beside_the_bundle, the_status_decides_whatever_the_body_does,
         the_server_can_finish_its_body, a_request_is_sent_as_it_was_meant,
         grpc_offers_only_http2, a_burst_is_answered_while_it_is_worked_off,
         a_timeout_counts_only_if_kith_check_kept_up, a_late_body_counts_only_if_kith_check_kept_up,
         a_compressed_body_is_searched, a_plain_body_with_a_wrong_label_is_searched,
         a_server_does_not_see_a_tcp_check,
         a_check_keeps_its_state_while_kith_check_stands_still, a_check_fails_if_kith_check_keeps_exiting,
         a_check_keeps_its_state_while_kithd_stands_still]


def main():
    versions = subprocess.check_output([f"{BUILD}/kithd", "-VV"], text=True)
    if not os.path.exists(PROGRAM) or re.search("^no (HTTP|DNS)", versions, re.M):
        skip_all("by design: kith is built without libcurl, HTTP or DNS")
    if not shutil.which("openssl"):
        skip_all("openssl is missing")
    with tempfile.TemporaryDirectory(prefix="kith-test.") as home:
        os.chdir(home)
        for function in CASES:
            with case(function), contextlib.ExitStack() as stack:
                function(stack)
    finish()


if __name__ == "__main__":
    main()
