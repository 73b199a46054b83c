# SPDX-License-Identifier: ISC
"""The part of page.py in which hosts come and go under an open page. Each scene has its own cluster.

It also runs alone, with the names of scenes as arguments.
"""

import contextlib
import functools
import json
import os
import signal

import harness  # noqa: F401
from page_chromium import Chromium
from page_firefox import Firefox
from shifted import Clock, Host, check, found, run, until

BROWSER = {"chromium": Chromium, "firefox": Firefox}[os.environ.get("KITH_BROWSER", "chromium")]
FAST = ("-o", "timing.profile=local", "-o", "timing.restart-grace=1s")
SCROLL_DOWN = "document.querySelector('footer').scrollIntoView()"
HELPERS = """
    window.row = name => [...by('members').rows].find(r => r.cells[1].innerText === name);
    window.table = () => [...by('members').rows].map(r =>
        r.cells[0].innerText + ' ' + r.cells[1].innerText);
    window.isInView = element => {
        const box = element.getBoundingClientRect(), top = visualViewport.offsetTop;
        return box.height > 0 && box.top >= top && box.bottom <= top + visualViewport.height &&
            box.right <= visualViewport.width;
    };
"""


class Site:
    """A cluster, and a browser with the page of its host `first`."""

    def __init__(self, browser, *init_words):
        self.browser, self.clock = browser, Clock("all")
        self.first = found(self.clock, "first", *init_words)
        self.http = self.first.listen.replace(":15", ":16")
        self.start()
        self.open(self.http)

    def start(self, *seeds):
        self.first.start(*seeds, options=(*FAST, "-o", "http.listen=" + self.http))

    def open(self, address):
        self.browser.open(f"http://{address}/")
        until(lambda: self.browser.look(f"location.host === '{address}' && by('summary').innerText"))
        self.browser.look(HELPERS)

    def add(self, name, *admit_words, state=None):
        host = Host(state or name, self.clock)
        host.install(self.first.kith("admit", name, *admit_words).stdout)
        host.start(self.first, options=FAST)
        until(lambda: (m := self.first.member(name)).get("state") == "alive" and
              m["seen_age_ms"] is not None)
        return host

    def lists(self, claim, *rows):
        self.browser.shows(claim, f"table().sort().join() === {json.dumps(','.join(sorted(rows)))}")


def scene(function):
    @functools.wraps(function)
    def with_site():
        with contextlib.closing(BROWSER()) as browser:
            function(Site(browser), browser)
    return with_site


@scene
def refused_filter(site, browser):
    doomed = site.add("doomed")
    site.add("other")
    site.lists("all members are listed", "alive doomed", "alive first", "alive other")
    browser.type("filter", "state=<i>nap</i>")
    browser.shows("a refused filter shows its error, as text",
                  "by('all').innerText.includes('<i>nap</i>') && !document.querySelector('i')")
    doomed.stop()
    site.lists("the table goes on", "failed doomed", "alive first", "alive other")
    browser.shows("and so does the map", "document.querySelectorAll('#dots .bad').length === 1")
    browser.shows("and so do the changes", "by('changes').innerText.includes('doomed failed')")
    browser.shows("the error stays", "by('all').innerText.includes('unknown state')")
    browser.type("filter", "state=alive")
    browser.shows("until the filter is right",
                  "table().length === 2 && !/unknown/.test(by('all').innerText)")
    browser.look("samples.push(null)")
    browser.shows("any part that fails says so", "by('errors').innerText.includes('out of date')")
    site.add("late")
    browser.shows("and stops no other", "by('changes').innerText.includes('late joined') && !!row('late')")


@scene
def state_words(site, browser):
    browser.type("filter", "first*")
    laptop, stopped = site.add("laptop", "--absence", "sleep"), site.add("stopped")
    old, dead = site.add("twin", state="old"), site.add("dead")
    laptop.kith("register", "preview:80")
    site.first.kith("wait", "service preview>=1")
    site.lists("a filter hides the laptop", "alive first")
    laptop.stop()
    browser.shows("the changes still call it asleep", "by('changes').innerText.includes('laptop asleep')")
    browser.look("document.querySelector('#services summary').click()")
    browser.shows("and so does its instance", r"/laptop \S+ asleep/.test(by('services').innerText)")
    browser.look("by('survey').click()")
    browser.shows("and the survey", "by('fleet').innerText.includes('1 member · asleep')")
    text = browser.look("document.body.innerText")
    check("nothing calls it failed or offline", "failed" not in text and "offline" not in text, text)

    stopped.stop(signal.SIGTERM)
    for host in old, dead:
        host.stop()
    until(lambda: site.first.ask("status")["members"]["failed"] == 4)
    site.add("twin")
    rows = "alive first", "alive twin", "asleep laptop", "failed dead", "overdue stopped", "replaced twin"
    browser.type("filter", "")
    site.lists("each state has its word", *rows)
    listed = [" ".join(line.split()[:2]) for line in site.first.kith("members").stdout.splitlines()[1:]]
    check("kith members has the same words", sorted(listed) == list(rows), listed)
    browser.shows("and so have the changes", "by('changes').innerText.includes('stopped overdue')")
    for row in "asleep laptop", "overdue stopped", "replaced twin":
        browser.type("filter", "state=" + row.split()[0])
        site.lists(f"the filter finds {row}", row)
    browser.look("row('twin').querySelector('button').click()")
    browser.shows("a replaced member has a card of its own", "by('facts').innerText.includes('replaced')")

    laptop.start(site.first, options=FAST)
    until(lambda: site.first.sees(laptop))
    site.open(site.http)
    browser.shows("a past sleep keeps its word", "by('changes').innerText.includes('laptop asleep')")


def claim_fit(browser, *widths_px):
    for width in widths_px:
        browser.resize(width)
        sizes = browser.look("[document.documentElement, ...document.querySelectorAll('section')]"
                             ".map(e => [e.scrollWidth, e.clientWidth])")
        check(f"it fits into {width} px", sizes[0][0] <= width and all(a <= b for a, b in sizes), sizes)


@scene
def long_texts(site, browser):
    site.add("x" * 60).stop()
    site.first.kith("tag", "set", "note=<i>" + "y" * 200)
    site.first.kith("register", "z" * 60 + ":80")
    site.first.kith("drain", "z" * 60, "--reason", "<i>" + "w" * 77)
    browser.shows("a tag and a note stay text",
                  "table()[0].startsWith('failed') && "
                  "row('first').cells[6].textContent.includes('<i>y') && "
                  "by('drains').innerText.includes('<i>w') && !document.querySelector('i')")
    claim_fit(browser, 1024, 390)


@scene
def phone(site, browser):
    browser.resize(390)
    site.open(site.http)
    doomed = site.add("doomed")
    site.first.kith("register", "web:80")
    doomed.stop()
    browser.shows("the page has its trends", "!by('course').hidden && table()[0] === 'failed doomed'")
    claim_fit(browser, 390)

    browser.look(SCROLL_DOWN)
    check("the card is above the screen", browser.look("!isInView(by('name'))"))
    browser.look("by('members').querySelector('button').click()")
    browser.shows("a selected member's reason comes into view, with the focus",
                  "by('name').innerText.startsWith('doomed') && isInView(by('verdict-of')) && "
                  "by('who').contains(document.activeElement)")

    browser.look(SCROLL_DOWN)
    site.first.stop(signal.SIGTERM)
    browser.shows("without kithd, the warning is in view", "isInView(by('stale'))")
    browser.shows("and the title says stale", "document.title === 'stale · prod'")
    site.start()
    browser.shows("until kithd is back", "!document.title.includes('stale') && !by('stale').offsetHeight")
    browser.shows("an absent member was last seen before the restart",
                  r"/Last seen\s+before the restart/.test(by('facts').innerText) && "
                  "by('members').rows[0].cells[4].textContent === 'before the restart'")
    said = site.first.kith("why", doomed.name, code=None).stdout
    check("kith why agrees", "last seen     before the restart" in said, said)
    claim_fit(browser, 320, 768, 960, 1024, 1400)

    new = Host("new", site.clock)
    new.install(site.first.kith("admit", "new").stdout)
    new.start(site.first, options=FAST)
    until(lambda: new.member(doomed.name))
    said = new.kith("why", doomed.name, code=None).stdout
    check("but a new host has never seen it", "last seen     never" in said, said)


@scene
def rows(site, browser):
    last = site.add("web-last")
    site.add("db-1")
    browser.shows("a row is at the end", "table().at(-1) === 'alive web-last'")
    browser.look("row('web-last').querySelector('button').focus()")
    last.stop()
    browser.shows("it keeps the focus when it moves to the top",
                  "table()[0] === 'failed web-last' && row('web-last').contains(document.activeElement)")

    for text, *found_rows in (("B-L", "failed web-last"), ("LAST Db", "failed web-last", "alive db-1"),
                              ("F*", "alive first"), ("B- state=alive", "alive db-1"),
                              ("not (DB or irs)", "failed web-last"), ("name == first", "alive first"),
                              ("rtt >= 0ms and name not contains s", "alive db-1"),
                              ("zone is empty and WEB", "failed web-last")):
        browser.type("filter", text)
        site.lists(f"the members have a match for {text}", *found_rows)

    site.first.kith("register", "api:80")
    site.first.kith("register", "MailBox", "--port", "25", "--check-ttl", "1h")
    site.first.kith("check", "MailBox", "warn")
    browser.shows("a warning shows on its closed row, which comes first",
                  r"/^MailBox\s+1 of 1, 1 warning/.test(by('services').innerText) && "
                  "!!document.querySelector('#services details:not([open]) summary .warn')")
    marker = "getComputedStyle(document.querySelector('#services summary'), '::before')"
    check("the row has a marker", browser.look(f"parseFloat({marker}.borderLeftWidth) > 0"))
    browser.look("document.querySelector('#services summary').click()")
    browser.shows("which turns when the row opens", f"{marker}.rotate === '90deg'")
    for text, name in ("ilb", "MailBox"), ("AP", "api"), ("LBO", "MailBox"):
        browser.type("search", text)
        browser.shows(f"the search for {text} finds {name}",
                      f"[...by('services').items.keys()].join() === '{name}'")


@scene
def long_lists(site, browser):
    for n in range(7):
        site.first.kith("register", f"lost-{n}", "--port", "80", "--check-ttl", "1h")
    browser.shows("the lost services say how many more there are",
                  "by('lost').children.length === 5 && by('more-lost').innerText === 'and 2 more'")
    for n in range(50):
        site.first.kith("register", f"fine-{n}:80")
    browser.shows("and so do the changes", r"/and \d+ more$/.test(by('news').innerText)")
    evidence = [{"at": n, "kind": "round"} for n in range(11)]
    check("and the evidence", browser.look(
        f"drawFacts('x', 'failed', '', {{}}, {evidence}); by('who').innerText.includes('and 3 more')"))

    hosts = [{"x": n, "y": 0, "m": {"id": n, "zone": f"z{n}"}} for n in range(30)]
    tints = browser.look(f"drawZones({hosts}); [...by('zones').children]"
                         r".map(g => getComputedStyle(g).fill.match(/\d+/g).map(Number))")
    check("no zone is tinted red or amber", len(tints) == 30 and all(r < b for r, _, b in tints), tints)


SCENES = refused_filter, state_words, long_texts, phone, rows, long_lists

if __name__ == "__main__":
    run(*SCENES)
