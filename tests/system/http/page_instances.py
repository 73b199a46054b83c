# SPDX-License-Identifier: ISC
"""The part of page.py about single instances, the proxy and the keyboard. Each scene has its own cluster.

It also runs alone, with the names of scenes as arguments.
"""

import http.server
import json
import os
import signal
import socket
import subprocess
import threading
from contextlib import suppress
from pathlib import Path

from harness import Process
from page_operations import HEADER, includes, open_row
from page_scenes import scene
from shifted import check, run, until

TTL = "--check-ttl", "1h", "--check-initial", "passing"


def has_line(text, pattern):
    return f"RegExp({json.dumps(pattern)}, 'm').test({text})"


@scene
def weights(site, browser):
    kith = site.first.kith
    for n in 1, 2:
        kith("register", f"web:{n}", "--id", f"warm-{n}", "--weight", "100")
    kith("register", "web:3", "--id", "cold", "--weight", "100", "--warm-up", "20m")
    web = open_row(browser, "web") + ".innerText"
    browser.shows("an instance that warms up says so, and each has its part of the calls",
                  has_line(web, "^cold .* weight 100, warming up, so 1 for now, 0.5 % of the calls$") +
                  " && " + has_line(web, "^warm-1 .* passing, weight 100, 50 % of the calls$"))
    kith("override", "cold", "--weight", "768")
    browser.shows("an override shows its whole weight, and why less counts",
                  includes(web, "weight 768 (overridden), warming up, so 7.7 for now"))
    kith("deregister", "cold")
    kith("register", "web:4", "--id", "canary", "--share", "5%")
    browser.shows("a share shows", has_line(web, "^canary .* passing, share 5 %, 5 % of the calls$"))


@scene
def names(site, browser):
    kith = site.first.kith
    for n in range(3):
        kith("register", "worker", "--id", f"w{n}", *TTL)
    kith("check", "w1", "fail")
    browser.shows("the failing id is in its row",
                  has_line(open_row(browser, "worker") + ".innerText", r"^w1 on first \S+ critical"))
    browser.shows("and in the header", includes(HEADER, "w1 on first: critical"))
    browser.shows("and in the changes",
                  has_line("by('changes').innerText", "worker/w1 on first .*critical"))
    kith("register", "shop:80", "--id", "shop-1", "--meta", "container=shop-1")
    browser.shows("a container has its name",
                  includes(open_row(browser, "shop") + ".innerText", "container shop-1 on first"))
    site.add("other", "--external").kith("register", "six:9000", "--addr", "fd00::5")
    browser.shows("an IPv6 address has brackets",
                  includes(open_row(browser, "six") + ".innerText", "[fd00::5]:9000"))


@scene
def drained(site, browser):
    other = site.add("other")
    other.kith("register", "db:80")
    other.kith("drain", "--reason", "reboot")
    browser.shows("the headline names a service whose only instance is drained",
                  "by('verdict').innerText.trim() === 'db has only drained instances' && "
                  "!by('verdict').querySelector('.ok')")
    browser.look("by('survey').click()")
    browser.shows("the survey has words", "/host.* drained/.test(by('fleet').innerText) && "
                                          "!by('fleet').textContent.includes('_')")
    other.stop()
    browser.shows("a failure and a drain stay apart",
                  includes(open_row(browser, "db") + ".innerText", "failed, also drained: reboot"))
    listed = site.first.kith("services", "--all").stdout
    check("also in kith services", "also drained: reboot" in listed, listed)


@scene
def superseded(site, browser):
    class Primary(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200 if self.path in primaries else 503)
            self.end_headers()

        def log_message(self, *_):
            pass

    primaries = {"/old"}
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Primary) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        for port, name in enumerate(("old", "new"), 1):
            site.first.kith("register", f"db:{port}", "--id", name, "--sole-tag", "primary",
                            "--check-interval", "200ms",
                            "--check-tag", f"primary=http://127.0.0.1:{server.server_port}/{name}")
        site.first.kith("wait", "service db==1 where tag=primary")
        until(lambda: "untagged" in site.first.kith("check", code=None).stdout)
        primaries.add("/new")
        browser.shows("a former primary is marked",
                      has_line(open_row(browser, "db") + ".innerText", "^old on .*superseded as primary"))
        server.shutdown()


@scene
def proxy(site, browser):
    check("without a proxy, its section is hidden", browser.look("by('proxy').hidden"))
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    process = Process([os.environ["top_builddir"] + "/kith", "-q", "--socket", "first.sock", "proxy",
                       f"{port}=web"], stderr=subprocess.DEVNULL)
    browser.shows("a mapping shows", includes("by('mappings').innerText", f"{port}=web: 0 open"))
    with socket.create_connection(("127.0.0.1", port)) as client, suppress(ConnectionError):
        client.recv(1)
    browser.shows("and so does a client that got no instance",
                  includes("by('mappings').innerText", "1 failed") +
                  " && !by('mappings').querySelector('.ok')")
    process.end()


@scene
def crowd(site, browser):
    sections = "".join(f"[service.app-{n}]\nport = 80\n" for n in range(300))
    other = site.add("other")
    Path("none.conf").write_text(sections)
    other.kith("reload")
    Path("none.conf").write_text("")
    other.kith("drain")
    site.first.kith("register", "zoo:80", "--id", "zoo-1", *TTL)
    site.first.kith("register", "zoo:81", "--id", "zoo-2", *TTL)
    site.first.kith("check", "zoo-2", "fail")
    browser.shows("a failure goes before 300 drained services",
                  "by('services').children.length === 301 && by('services').innerText.startsWith('zoo') && "
                  "by('summary').innerText.includes('1 of 302')")

    stops = 0
    while stops < 10 and not browser.look("by('members').contains(document.activeElement)"):
        browser.press("Tab")
        stops += 1
    check("a few keys reach the members", stops < 10, stops)
    browser.look("by('search').focus()")
    for key in "Tab", "ArrowDown", "Enter":
        browser.press(key)
    row = "by('services').children[1]"
    has_ring = (f"{row}?.contains(document.activeElement) && "
                "document.activeElement.matches(':focus-visible') && "
                "parseFloat(getComputedStyle(document.activeElement).outlineOffset) <= -2")
    browser.shows("the arrow keys reach a service, whose ring lies inside it", f"{row}.open && {has_ring}")

    name = browser.look(f"{row}.key")
    site.first.stop(signal.SIGTERM)
    Path("first/kept").unlink()
    other.process.send_signal(signal.SIGSTOP)
    site.start(other)
    browser.shows("a restart hides the row", f"!by('services').items.has('{name}')")
    other.process.send_signal(signal.SIGCONT)
    browser.shows("the focus returns with it", has_ring.replace(row, f"by('services').items.get('{name}')"))

    browser.resize(390)
    sizes = browser.look("[...document.querySelectorAll('button, summary, input, a')]"
                         ".filter(e => e.offsetHeight).map(e => Math.min(e.offsetWidth, e.offsetHeight))")
    check("on a phone, each control measures 44 px", len(sizes) > 300 and min(sizes) >= 44,
          sorted(sizes)[:5])


SCENES = weights, names, drained, superseded, proxy, crowd

if __name__ == "__main__":
    run(*SCENES)
