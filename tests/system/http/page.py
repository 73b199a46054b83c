#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""The status page in a browser: page.py URL PID-OF-ITS-KITHD PID-OF-WEB-3 URL-OF-BIG DIR.

Of the cluster web-1, web-2 and web-3, whose page is web-1's. contrib/check.d/page.sh makes it,
with its sockets in DIR.
"""

import functools
import os
import signal
import subprocess
import sys

from harness import check
import page_instances
import page_operations
import page_scenes
import page_sites
from shifted import run


def visit_big(browser, url):
    browser.resize(800)
    browser.open(url)
    browser.shows("it counts all instances", "by('summary').innerText.includes('10,501 of 10,502 instances')")
    browser.shows("the worst service is first", r"/^zoo\s+501 of 502/.test(by('services').innerText)")
    browser.shows("its one lost instance is found",
                  r"/^zoo: 1 of 502 instances out\s+zoo-999 on big: critical/.test(by('lost').innerText)")
    browser.shows("a cut list says so", "by('found').innerText.includes('1,000 services (1 more')")
    browser.shows("and so do the members and the map",
                  "['count', 'caption'].every(id => by(id).innerText.includes('500 members (101 more'))")
    browser.look("document.querySelector('#services summary').click()")
    browser.shows("an opened service begins with its worst instance",
                  r"/500 instances \(2 more not shown\)\s+zoo-999 on big \S+:999 critical/.test(by('services').innerText)")
    browser.look("by('search').focus()")
    browser.insert("S999")
    browser.shows("the search finds any service", r"/^s999\s+10 of 10\s*$/.test(by('services').innerText)")
    browser.shows("a change shows its result",
                  r"/zoo\/zoo-\d+ on big \w+: (passing|critical)/.test(by('changes').innerText)")
    hosts = [{"x": x, "y": 0, "m": {"id": x, "zone": zone}} for x, zone in ((100, "a"), (150, "b"), (330, "c"))]
    check("no zone's name covers a host", browser.look(
        f"drawZones({hosts}); [...by('names').children].map(t => new DOMMatrix(t.style.transform))"
        f".every(at => {hosts}.every(h => Math.hypot(h.x - at.e, h.y - at.f) > 20))"))


def ask(directory, host, *words):
    subprocess.run([os.environ["top_builddir"] + "/kith", "--socket", f"{directory}/{host}.sock", "-q",
                    *words], check=True, stdout=subprocess.DEVNULL)


def lose_instances(browser, directory):
    kith = functools.partial(ask, directory)
    kith("web-1", "drain", "web", "--reason", "<b>new disk</b>")
    kith("web-2", "register", "web", "--port", "80", "--check-ttl", "1h")
    browser.shows("lost instances come first, although the host is healthy",
                  r"/^\s*web has lost instances\s+web: 1 of 3 instances out/.test(document.body.innerText) && "
                  "by('summary').innerText.startsWith('web-1 in test is healthy')")
    browser.shows("each has its host and cause, as text",
                  "by('lost').innerText.includes('web-2: critical') && "
                  "by('drains').innerText === 'web on web-1 is drained: <b>new disk</b>'")
    kith("web-2", "register", "queue", "--port", "81", "--check-ttl", "1h")
    browser.shows("a service without any instance leads",
                  r"/^\s*2 services have lost instances\s+queue: 1 of 1/.test(document.body.innerText)")
    kith("web-2", "deregister", "queue")
    kith("web-2", "register", "cache", "--port", "82", "--check-ttl", "1h", "--fail-open")
    browser.shows("so does one that stays in the answers only because it fails open",
                  r"/^cache: .* fails open\s+web-2: critical/.test(by('lost').innerText)")
    browser.shows("its closed row does not look healthy",
                  "by('services').items.get('cache').querySelector('summary .bad') !== null")
    kith("web-1", "register", "cache", "--port", "82", "--fail-open")
    browser.shows("until one instance passes", "by('lost').innerText.includes('cache: 1 of 2 instances out')")
    kith("web-1", "deregister", "cache")
    kith("web-2", "deregister", "cache")
    kith("web-2", "register", "web", "--port", "80")
    kith("web-1", "undrain", "web")
    browser.shows("the host's state returns with the instances",
                  "by('verdict').innerText.includes('is healthy') && by('lost').innerText === ''")
    kith("web-2", "drain")
    browser.shows("a drained host is shown", r"/drained\s+web-2/.test(by('members').innerText)")
    kith("web-2", "undrain")
    browser.shows("until its drain ends", "!by('members').innerText.includes('drained')")


def override(browser, directory):
    kith = functools.partial(ask, directory, "web-1", "override", "web")
    toggle = "by('services').items.get('web').querySelector('summary').click()"
    kith("--weight", "7")
    browser.shows("an override is noted", "by('problems').innerText.includes('web is overridden: weight 7')")
    browser.look(toggle)
    browser.shows("and marks its instance", r"/web-1 \S+ passing, weight 7 \(overridden\)/.test(by('services').innerText)")
    kith("--reset")
    browser.shows("until it is reset", "!document.body.innerText.includes('overridden')")
    browser.look(toggle)


def scale_down(browser, directory):
    kith = functools.partial(ask, directory)
    kith("web-2", "register", "db", "--port", "83")
    kith("web-1", "forget", "web-3", "--everywhere")
    kith("web-1", "wait", "service db>=1")
    with open(f"{directory}/web-2.pid") as file:
        pid = int(file.read())
    os.kill(pid, signal.SIGPWR)
    kith("web-1", "wait", "service db==0")
    os.kill(pid, signal.SIGTERM)
    browser.shows("an orderly shutdown is a loss only for a service without another instance",
                  r"/^db: 1 of 1 instance out\s+web-2: offline$/"
                  ".test(by('lost').innerText)")


def tell(url, own_pid, other_pid, big_url, directory):
    browser = page_scenes.BROWSER(runs_scripts=False)
    verdict = "document.getElementById('verdict').innerText"
    rows = "document.querySelectorAll('#members tr')"

    browser.open(url)
    browser.shows("without scripts the members are a table", f"{rows}.length === 3")
    browser.close()
    browser = page_scenes.BROWSER()
    browser.open(url)
    browser.shows("it begins with the verdict", f"{verdict}.trim() === 'web-1 in test is healthy'")
    browser.look("document.getElementById('survey').click()")
    browser.shows("it asks all members on request",
                  "/members? · healthy/.test(document.getElementById('fleet').innerText)")
    browser.shows("each member is on the map", "document.querySelectorAll('#dots .dot').length === 3")
    browser.shows("the service is listed", "document.getElementById('services').innerText.startsWith('web')")

    lose_instances(browser, directory)
    override(browser, directory)

    typed = "document.getElementById('filter').value = '{}'; " \
        "document.getElementById('filter').dispatchEvent(new Event('input', {{bubbles: true}}))"
    browser.look(typed.format("web-2"))
    browser.shows("a filter leaves those that match", f"{rows}.length === 1")
    browser.look(typed.format("state=nothing"))
    browser.shows("a wrong one is told", "document.getElementById('refused').innerText.includes('nothing')")
    browser.look(typed.format(""))
    browser.shows("without one all are back", f"{rows}.length === 3")

    browser.look("[...document.querySelectorAll('#members button')].find(b => b.innerText === 'web-2').focus()")
    browser.press("Enter")
    browser.shows("the keyboard chooses a member", "document.getElementById('name').innerText === 'web-2'")

    browser.shows("lines tell how the last minutes went",
                  "document.querySelectorAll('#lines polyline[points]').length === 4")
    browser.look("samples.forEach(s => s.sums.forEach(sum => sum.fill(1e15)))")
    browser.shows("and begin anew where kithd counts less than before",
                  "samples.every(s => s.sums.every(([what]) => what < 1e15))")

    browser.resize(360)
    browser.shows("it fits on a phone", "document.documentElement.scrollWidth <= 360")

    os.kill(other_pid, signal.SIGKILL)
    browser.shows("who fails is told without a reload",
                  f"by('summary').innerText.includes('degraded') && {rows}[0].innerText.includes('failed')")
    browser.shows("and so is its instance", "by('lost').innerText.includes('web-3: failed')")
    scale_down(browser, directory)
    check("nothing was asked of others", all(u.startswith((url, "about:", "data:")) for u in browser.asked()),
          browser.asked())
    check("the console is empty", not browser.complaints(), browser.complaints())

    os.kill(own_pid, signal.SIGSTOP)
    browser.shows("when kithd does not answer it says so", "by('stale').offsetHeight > 0")
    os.kill(own_pid, signal.SIGCONT)
    browser.shows("until it does", "by('stale').offsetHeight === 0")
    visit_big(browser, big_url)
    browser.open("about:blank")
    page_sites.visit_all(browser, check)
    browser.close()


tell(sys.argv[1], int(sys.argv[2]), int(sys.argv[3]), sys.argv[4], sys.argv[5])
del sys.argv[1:]  # they would select scenes
run(*page_scenes.SCENES, *page_operations.SCENES, *page_instances.SCENES)
