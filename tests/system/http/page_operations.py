# SPDX-License-Identifier: ISC
"""The part of page.py in which an operator drains, restarts and searches. Each scene has its own cluster.

It also runs alone, with the names of scenes as arguments.
"""

import json
import signal
from pathlib import Path

import harness  # noqa: F401
from page_scenes import SCROLL_DOWN, claim_fit, scene
from shifted import check, run, until

HEADER = "document.querySelector('header').innerText"


def open_row(browser, name):
    row = f"by('services').items?.get('{name}')"
    until(lambda: browser.look(f"!!{row}"))
    browser.look(f"{row}.querySelector('summary').click()")
    return row


def includes(text, value):
    return f"{text}.includes({json.dumps(value)})"


@scene
def drains(site, browser):
    timed, bare, checked, heavy = (site.add(name) for name in ("timed", "bare", "checked", "heavy"))
    for host in timed, heavy:
        host.kith("register", "web:80")
    timed.kith("drain", "--duration", "2h")
    heavy.kith("override", "web", "--weight", "7")
    end = timed.ask("override")["overrides"][0]["drained_until"]
    until_text = "drained until " + browser.look(f"new Date('{end}').toLocaleString([], {{hour12: false}})")
    web = open_row(browser, "web") + ".innerText"
    browser.shows("the header has the end of another host's drain",
                  includes(HEADER, "timed is " + until_text))
    browser.shows("and so has its instance", includes(web, until_text))
    browser.look("row('timed').querySelector('button').click()")
    browser.shows("and so has its card", includes("by('who').innerText", until_text))
    browser.shows("another host's weight is marked as overridden",
                  rf"/heavy \S+ passing, weight 7 \(overridden\)/.test({web})")
    heavy.kith("override", "web", "--reset")
    heavy.kith("override", "web", "--tag", "canary")
    browser.shows("an override of tags does not mark the weight",
                  rf"/heavy \S+ passing, overridden/.test({web}) && !{web}.includes('weight')")

    bare.kith("drain", "--reason", "<i>new disk</i>")
    browser.shows("a host without services shows its reason",
                  includes(HEADER, "bare is drained: <i>new disk</i>"))

    checked.kith("register", "db", "--port", "81", "--check-ttl", "1h")
    checked.kith("check", "db", "warn", "--note", "slow replica")
    db = open_row(browser, "db") + ".innerText"
    browser.shows("an instance shows its check's output", includes(db, "slow replica"))
    browser.shows("the header counts the warning", includes(HEADER, "1 warning"))
    checked.kith("drain")
    browser.shows("a drain without a reason shows none",
                  rf"/checked \S+ drained$/.test({db}.trim()) && /^checked is drained$/m.test({HEADER}) && "
                  "!document.body.innerText.includes('slow replica')")


@scene
def drain_and_crash(site, browser):
    planned, doomed, idle = (site.add(name) for name in ("planned", "doomed", "idle"))
    for n in range(3):
        site.add(f"other-{n}")  # so that the failures do not isolate the first host
    for n in range(6):
        planned.kith("register", f"app-{n}:80")
    for host in site.first, doomed:
        host.kith("register", "web:80")
    planned.kith("drain")
    browser.shows("a drain is no loss",
                  "by('summary').innerText.includes('2 of 8 instances') && by('lost').innerText === '' && "
                  "by('summary').innerText.includes('is healthy')")
    idle.stop()
    browser.shows("the crash of a host without services leads",
                  rf"/^\s*first in prod is degraded[^]*idle: [^]*planned is drained/.test({HEADER})")
    site.first.kith("forget", "idle")
    browser.shows("a member is forgotten, in plain words",
                  "by('changes').innerText.includes('idle forgotten')")
    doomed.stop()
    leads = rf"/^\s*web has lost instances\s+web: 1 of 2 instances out\s+doomed: failed/.test({HEADER})"
    browser.shows("so does the crash of one with a service", leads)
    planned.stop(signal.SIGTERM)
    browser.shows("also once the drained host is off",
                  f"table().includes('offline planned') && {leads} && "
                  f"{includes(HEADER, 'planned is drained')}")


@scene
def cut_off(site, browser):
    Path("none.conf").write_text("[answers]\nwhen-alone = keep\n")
    site.first.kith("reload")
    others = [site.add(f"web-{n}") for n in range(3)]
    for host in others:
        host.kith("register", "web:80")
    web = open_row(browser, "web")
    browser.shows("passing instances are green", f"{web}.querySelectorAll('.ok').length === 4")
    for host in others:
        host.process.send_signal(signal.SIGSTOP)
    browser.shows("stale instances look stale, and so does their row",
                  f"{web}.innerText.match(/stale/g)?.length === 4 && !{web}.querySelector('.ok')")
    browser.shows("the header counts them", includes(HEADER, "3 stale"))
    for host in others:
        host.process.send_signal(signal.SIGCONT)
    browser.shows("until the hosts answer again", f"{web}.querySelectorAll('.ok').length === 4")


@scene
def restart(site, browser):
    other = site.add("other")
    other.kith("register", "web:80")
    web = open_row(browser, "web")
    is_open = f"{web}?.open && {web}.innerText.includes('other')"
    browser.shows("a row is open", is_open)
    site.first.stop(signal.SIGTERM)
    browser.shows("without kithd, the page shows an error", "by('errors').innerText !== ''")
    browser.look("by('survey').click()")
    Path("first/kept").unlink()
    other.process.send_signal(signal.SIGSTOP)
    site.start(other)
    browser.shows("a restarted kithd lists no services at first", "by('what').hidden")
    other.process.send_signal(signal.SIGCONT)
    browser.shows("the row is still open when they return", is_open)
    browser.shows("and the error is gone", "!/fetch|out of date/.test(document.body.innerText)")


@scene
def tag_filter(site, browser):
    for n in range(3):
        site.add(f"host-{n}")
    site.first.kith("tag", "set", "role=web")
    browser.shows("the page is complete",
                  "!by('where').hidden && !by('course').hidden && table().length === 4")
    place = "Math.round(by('filter').getBoundingClientRect().top)"
    for width in 1400, 390:
        browser.resize(width)
        browser.look("by('filter').blur(); " + SCROLL_DOWN)
        places = [browser.look(place)]
        for text, claim in (("role", "table().length === 0"),
                            ("role=web", "by('refused').innerText.includes('write tag:role=web')"),
                            ("tag:role=web", "table().join() === 'alive first'"),
                            ("", "table().length === 4")):
            browser.type("filter", text)
            browser.shows(f"the filter '{text}' gets its answer", claim)
            places.append(browser.look(place))
        check(f"the field stays in its place at {width} px", max(places) - min(places) <= 1, places)


# Pairs of visible texts that cover each other, and texts that leave the screen.
OVERPRINTS = """(() => {
    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT), boxes = [];
    while (walker.nextNode()) {
        const node = walker.currentNode, range = new Range();
        range.selectNodeContents(node);
        if (node.data.trim() && node.parentElement.checkVisibility({visibilityProperty: true}) &&
            !node.parentElement.matches('details:not([open])'))
            boxes.push(...[...range.getClientRects()].map(box => ({node, box})));
    }
    const covers = (a, b) => Math.min(a.right, b.right) - Math.max(a.left, b.left) > 2 &&
        Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 6;
    return boxes.flatMap((a, i) => a.box.left < 0 || a.box.right > 390 ? [a.node.data]
        : boxes.slice(0, i).filter(b => b.node !== a.node && covers(a.box, b.box))
            .map(b => a.node.data + ' | ' + b.node.data));
})()"""


@scene
def long_names(site, browser):
    browser.resize(390)
    site.open(site.http)
    names = [f"frankfurt-production-payments-gateway-replica-number-{n}" for n in range(4)]
    hosts = [site.add(name, "--zone", f"europe-central-availability-{name[-1]}") for name in names]
    service = "paymentsgatewayreconciliationworkerforthenightlybatchjobs"
    for host in hosts:
        host.kith("register", service, "--port", "80", "--check-ttl", "1h")
        host.kith("check", service, "warn")
    hosts[0].kith("drain", "--duration", "1h", "--reason", "r" * 80)
    row = open_row(browser, service)
    browser.shows("all members are on the map", "spots.size === 5")
    hosts[1].stop()
    browser.look(f"row('{names[2]}').querySelector('button').click(); by('survey').click()")
    browser.shows("the page has long names in each part",
                  f"{row}.innerText.includes('failed') && !!by('fleet').querySelector('summary') && "
                  "!document.getAnimations().length")
    browser.look("by('changes').style.maxHeight = by('services').style.maxHeight = 'none'")
    found = browser.look(OVERPRINTS)
    check("no text covers another, or leaves the screen", found == [], found)
    check("the table needs no scrolling",
          browser.look("by('table').scrollWidth <= by('table').clientWidth"))
    claim_fit(browser, 390)


SCENES = drains, drain_and_crash, cut_off, restart, tag_filter, long_names

if __name__ == "__main__":
    run(*SCENES)
