# SPDX-License-Identifier: ISC
"""The part of page.py in which the browser has tunnels to kithd, and shows a page of another site."""

import contextlib
import select
import socketserver
import tempfile
import threading

from http_browsers import CHECKS, DRAIN, LISTENERS, SECRET, Daemon


def tunnel(daemon, listener, is_proxy=False):
    """Returns a port that forwards like ssh -L, but answers /site itself, as a site does before it
    rebinds its name. A proxy replaces the name in the Host header."""
    class Relay(socketserver.BaseRequestHandler):
        def handle(self):
            with contextlib.suppress(OSError), daemon.dial(listener) as far:
                ends = {self.request: far, far: self.request}
                while data := (source := select.select(list(ends), [], [])[0][0]).recv(65536):
                    if data.startswith(b"GET /site "):
                        source.sendall(b"HTTP/1.0 200 OK\r\nContent-Type: text/html\r\n\r\nnews")
                        return
                    if is_proxy:
                        data = data.replace(b"Host: news.example", b"Host: localhost")
                    ends[source].sendall(data)

    server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay)
    server.daemon_threads = True
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server.server_address[1]


def visit_site(browser, check, daemon, listener, is_proxy):
    port = tunnel(daemon, listener, is_proxy)
    way = f"{'a proxy' if is_proxy else 'a tunnel'} to {listener}"
    browser.open(f"http://news.example:{port}/site")
    browser.shows(f"another site reaches {way}",
                  f"location.port == {port} && document.body.innerText == 'news'")
    sent = [browser.look(f"fetch('{origin}{DRAIN}', {{method: 'POST', mode: 'no-cors', "
                         "body: JSON.stringify({on: true})}).then(r => r.type)")
            for origin in ("", f"http://localhost:{port}")]
    check("it cannot drain the host", sent == ["basic", "opaque"] and daemon.is_undrained(), sent)
    for disguise in {}, {"User-Agent": "node", "Accept-Language": "", "Sec-Fetch-Mode": "cors"}:
        text = browser.look(f"fetch('{CHECKS}', {{headers: {disguise}, referrer: ''}}).then(r => r.text())")
        check(f"it reads {'no secret' if is_proxy else 'nothing'}{' in disguise' if disguise else ''}",
              SECRET not in text and ('"checks"' if is_proxy else "not_allowed") in text, text)


def visit_page(browser, check, daemon, listener):
    port = tunnel(daemon, listener)
    browser.events.clear()
    browser.open(f"http://localhost:{port}/")
    browser.shows(f"the page works through {listener}",
                  f"location.port == {port} && samples.length > 0 && "
                  "by('services').innerText.includes('db')")
    check("none of its requests is refused", not browser.complaints(), browser.complaints())
    check("it offers no button that is refused",
          browser.look("fetch('kith/v1/fleet').then(r => r.ok)"))
    browser.open("about:blank")


def visit_all(browser, check):
    with tempfile.TemporaryDirectory(prefix="kith-test.") as home:
        daemon = Daemon(home)
        try:
            for listener in "page.sock", "http.sock", "http":
                visit_page(browser, check, daemon, listener)
            for listener in LISTENERS:
                for is_proxy in False, True:
                    visit_site(browser, check, daemon, listener, is_proxy)
        finally:
            daemon.end()
