#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Runs the commands of kith-networks(7) and of its further recipes as printed, each in its network."""

import re
from shutil import which

from harness import Skip
import examples
from agents import SOURCE
from internet import REPLIES, Computer, Internet
from lab import check, run, scene, skip
from networks_page import LAPTOPS, PAGE, RECIPES, display, reading

# long_tunnels.py runs the first two recipes, and contrib/check.d/hubs.sh the last.
ELSEWHERE = "kith inside Nebula", "kith beside WireGuard", "Only port 443 is open"
CONTINUED = "MONITORING", "OPERATING A PARTIAL MESH", "Return to a full mesh"  # parts of other stories
SERVERS = {"east-1": "10.0.0.1", "east-2": "10.0.0.2", "west-1": "10.1.0.1", "west-2": "10.1.0.2"}
# The lab has neither packages nor systemd. The mount is private to the shell.
AS_INSTALLED = f"""
    mount -n -t tmpfs none /usr/share/doc && mkdir -p /usr/share/doc/kithd/examples &&
        cp -R {SOURCE.resolve()}/contrib/prometheus /usr/share/doc/kithd/examples || return
    apt() {{ test "$*" = 'install prometheus' && rm -f /etc/prometheus && mkdir /etc/prometheus; }}
    systemctl() {{
        test "$*" = 'restart prometheus' || {{ command systemctl "$@"; return; }}
        prometheus --config.file=/etc/prometheus/prometheus.yml --storage.tsdb.path=metrics \\
            >prometheus.log 2>&1 &
    }}"""


def open_ports(cloud):
    """The cloud's firewall admits only what the page's table lists. The lab's ssh needs no port."""
    rules = []
    rows = re.findall(r"^\.It (UDP and )?TCP (\d+) Ta (.*) Ta (.*)", PAGE.read_text(), re.M)
    for udp, port, server, sources in rows:
        match = f"meta l4proto {{ tcp, udp }} th dport {port}" if udp else f"tcp dport {port}"
        if server in SERVERS:
            match += f" ip daddr {SERVERS[server]}"
        if addresses := re.findall(r"[\d.]{7,}", sources):
            match += f" ip saddr {{ {', '.join(addresses)} }}"
        rules.append(f"{match} accept")
    cloud.filter(REPLIES, *rules, "ct status dnat drop")


def web_is_found_everywhere(reader):
    for host in *SERVERS, "ann", "bob":
        address = "10.1.0.2" if host.startswith("west") else "198.51.100.2"
        reader.type(host, "kith dns web.service",
                    f"NAME TTL TYPE DATA\nweb.service.kith.internal. 0 A {address}")
        reader.type(host, f"curl -m 9 http://{address}:8080/name", "web")


def monitor(reader):
    def answers(host, request, status):
        reader.type(host, f"curl -q -s -m 9 -o /dev/null -w '%{{http_code}}' {request}", status)

    def query(expression, shown):
        reader.type("east-2", f"promtool query instant http://localhost:9090 '{expression}'", shown)

    reader.steps = examples.transcript(PAGE, "MONITORING")
    settings = reader.read(before="apt ")
    for host, command, shown in settings:
        reader.type(host, command.replace("monitor = 192.0.2.2/32\n", ""), shown)
    answers("east-2", "10.0.0.1:5485/metrics", "200")
    answers("east-2", "198.51.100.1:5485/metrics", "401")  # without the public address, as the page warns
    for step in settings:
        reader.type(*step)
    answers("east-2", "198.51.100.1:5485/metrics", "200")
    answers("east-2", "-X POST 198.51.100.1:5485/kith/v1/stop", "403")
    answers("west-2", "10.1.0.1:5485/metrics", "401")
    if not which("prometheus") or not which("promtool"):
        skip("Prometheus scrapes both clouds", "prometheus is missing (Debian: prometheus)")
        return
    reader.prepare("east-2", AS_INSTALLED)
    reader.read()
    query('sum(up{instance=~"prod/west-[12]"})', "{} => 2 ...")
    query("count(up)", "{} => 4 ...")
    reader.type("east-2", "curl localhost:9090/api/v1/rules | grep -c KithMemberFailed", "1")


def laptops_and_cloud_hosts(lab):
    east, west = lab.net.cloud("10.0.0.", "192.0.2."), lab.net.cloud("10.1.0.", "198.51.100.")
    places = {"east-1": (east, 1), "east-2": (east, 2), "west-1": (west, 1), "west-2": (west, 2),
              "admin": (east, 9), "ann": (lab.net.home("192.168.1."), 20),
              "bob": (lab.net.home("192.168.1."), 31)}
    open_ports(east)
    open_ports(west)
    with reading(lab, LAPTOPS, places) as reader:
        reader.prepare("west-2", "mkdir www; echo web >www/name; python3 -m http.server -d www 8080 &")
        reader.read_for_both_laptops(before="kith dns")
        reader.read()
        web_is_found_everywhere(reader)
        reader.type("ann", "kith members | awk '{ print $2, $NF }'",
                    "NAME REACH\nann -\nbob relayed\n" + "\n".join(f"{name} direct" for name in SERVERS))
        reader.type("bob", "kith register preview:3000", "")
        reader.type("ann", "kith services preview --all",
                    "...\nunreachable preview bob - 192.168.1.31:3000 ...")
        reader.type("east-1", "kith status | sed -n '/ a hub/p'; echo end", "end")
        reader.type("ann", "kith event stolen || echo refused", "...\nrefused")
        monitor(reader)
        web_is_found_everywhere(reader)
        reader.steps = examples.transcript(PAGE, "OPERATING A PARTIAL MESH")
        reader.read()
        for laptop in "ann", "bob":
            reader.type(laptop, "kith status -v | grep -oE '(192.0.2|198.51.100).[12]:5484' | sort -u",
                        "192.0.2.2:5484\n198.51.100.2:5484")
            reader.type(laptop, "kith members addr=192.0.2.2", "...\nalive east-2 ... direct")
        reader.type("admin", "kith authority seeds", "192.0.2.2\n198.51.100.2")
        reader.type("east-2", "kith status --all", "healthy: 4 of 4 members are healthy\n...")


def hub_keeps_its_pings_in(lab):
    places = {"hub": (lab.net.routed("192.0.2."), 1), "ann": (lab.net.home("192.168.1."), 20),
              "bob": (lab.net.home("192.168.1."), 31)}
    with reading(lab, "DESCRIPTION", places) as reader:
        hook = "table netdev t { chain c { type filter hook egress device lo priority 0; }; }"
        if reader.shells["hub"].run(f"nft --check '{hook}'")[0] != 0:
            raise Skip("nftables has no egress hook here")
        rule = display("table netdev").replace("eth0", "kith0").replace(" drop", " counter drop")
        reader.prepare("hub", f"nft -f - <<'EOF'\n{rule}EOF")
        reader.prepare("hub", "kith init prod --no-member --mesh partial --seed 192.0.2.1")
        for name in places:
            reader.prepare("hub", f"kith admit {name} --ssh root@{name}")
        reader.type("hub", "kith members | grep -c ' nat$'", "2")
        reader.type("hub", "nft list ruleset | grep -c 'counter packets [1-9]'", "1")
        reader.type("hub", "kith status --all", "healthy: 3 of 3 members are healthy\n...")
        reader.type("hub", "kith status | sed -n '/send_failed/p'; echo end", "end")


def hub_without_its_address(lab):
    """The reader has written the private addresses."""
    cloud = lab.net.cloud("10.0.0.", "192.0.2.")
    places = {"cloud-1": (cloud, 1), "cloud-2": (lab.net.cloud("10.1.0.", "198.51.100."), 2)}
    with reading(lab, "DESCRIPTION", places) as reader:
        reader.prepare("cloud-1", "kith init prod --no-member --mesh partial "
                                  "--seed 192.0.2.1 --seed 198.51.100.2")
        for name, cure in ("cloud-1", "to its public address"), ("cloud-2", "= 198.51.100.2:5484"):
            reader.prepare(name, "printf '[network]\\nadvertise = kith0\\n' >/etc/kith/conf.d/card.conf")
            admit = f"kith admit {name} --ssh root@{name} -t 3s"
            for host, command in ("cloud-1", admit), (name, "kith status"):
                printed = reader.shells[host].run(command)[1].read_text()
                check(f"{command} names the cure for {name}", "set network.advertise " + cure in printed,
                      printed)


def two_clouds_in_a_full_mesh(lab):
    """A laptop joins them too. Its home has the addresses of the first cloud."""
    places = {"cloud-1": (lab.net.cloud("10.0.0.", "192.0.2."), 1),
              "cloud-2": (lab.net.cloud("10.1.0.", "198.51.100."), 2), "ann": (lab.net.home("10.0.0."), 20)}
    with reading(lab, "DESCRIPTION", places) as reader:
        reader.prepare("cloud-1", "kith init prod --no-member --seed 192.0.2.1 --seed 198.51.100.2")
        for name in "cloud-1", "cloud-2":
            reader.prepare("cloud-1", f"kith admit {name} --ssh root@{name}")
            reader.prepare(name, "kith register web:80")
        for name, address in ("cloud-1", "192.0.2.1"), ("cloud-2", "198.51.100.2"):
            for asker in "cloud-1", "cloud-2":
                reader.type(asker, f"kith dns {name}.node", f"...\n... A {address}")
        reader.type("cloud-2", "kith status --all", "healthy: 2 of 2 members are healthy\n...")
        cure = "kith authority seeds --mesh partial"
        printed = reader.shells["cloud-1"].run("kith admit ann --ssh root@ann")[1].read_text()
        check("the admission of the laptop names the cure", cure in printed, printed)
        reader.prepare("ann", "kith register preview:3000")
        for name in "ann", "cloud-1":
            reader.type(name, f"kith status | tr -s ' \\n' '  ' | grep -c '{cure}'; true", "1")
        reader.type("cloud-1", "kith services preview --all", "...\n... preview ann ...")
        for name in "preview.service", "ann.node":
            reader.type("cloud-1", f"kith dns {name} 2>&1 | sed -n '/10.0.0.20/p'; echo end", "end")


def another_port_for_a_hub(lab):
    cloud = lab.net.routed("192.0.2.")
    places = {"east-1": (cloud, 1), "admin": (cloud, 9), "ann": (lab.net.home("192.168.1."), 20),
              "bob": (lab.net.home("192.168.1."), 31)}
    with reading(lab, "Another port for a hub", places) as reader:
        reader.prepare("admin", "kith init prod --no-member --mesh partial --seed 192.0.2.1")
        for name in "east-1", "ann", "bob":
            reader.prepare("admin", f"kith admit {name} --ssh root@{name}")
        reader.read()
        reader.type("ann", "kith members east-1", "...\nalive east-1 - 192.0.2.1:5494 ... direct")
        reader.type("ann", "kith status --all", "healthy: 3 of 3 members are healthy\n...")


def office_forwards_a_port(lab):
    """The router has no hairpin NAT."""
    office = lab.net.home("192.168.7.")
    outer = office.outer("192.168.7.")
    office.translate("prerouting",
                     "iifname wan meta l4proto { tcp, udp } th dport 5494 dnat to 192.168.7.5:5484")
    office.run("nft", "insert rule inet lab filter_forward ct status dnat accept")
    places = {"hub": (lab.net.routed("192.0.2."), 1), "server": (office, 5), "desk": (office, 6)}
    with reading(lab, "DESCRIPTION", places) as reader:
        setting = display("[network]\nadvertise = 192.168.7.5").replace("192.0.2.7", outer)
        reader.prepare("server", f"cat >/etc/kith/conf.d/office.conf <<EOF\n{setting}EOF")
        reader.prepare("hub", "kith init prod --no-member --mesh partial --seed 192.0.2.1")
        for name in places:
            reader.prepare("hub", f"kith admit {name} --ssh root@{name}")
        reader.prepare("server", "kith register web:80")
        for name, address in ("hub", outer), ("desk", "192.168.7.5"):
            reader.type(name, "kith dns web.service",
                        f"NAME TTL TYPE DATA\nweb.service.kith.internal. 0 A {address}")


def hub_and_spoke(lab):
    centre = lab.net.routed("10.0.0.")
    places = {"hq-1": (centre, 1), "hq-2": (centre, 2), "oslo": (lab.net.branch("10.1.0.", "10.0.0."), 1),
              "rome": (lab.net.branch("10.2.0.", "10.0.0."), 1)}
    with reading(lab, "HUB AND SPOKE", places) as reader:
        reader.form(list(places))
        for office in "oslo", "rome":
            reader.type(office, "kith register till:8080", "")
        reader.type("hq-1", "kith wait 'service till>=2'", "")
        reader.type("oslo", "kith dns till.service",
                    "NAME TTL TYPE DATA\ntill.service.kith.internal. 0 A 10.1.0.1")
        reader.type("oslo", "kith ping rome",
                    "rome 10.2.0.1:5484 direct no answer via hq-1 0.33 ms tcp not tried ...\n"
                    "it is up, and only a relay reaches it, which a partial mesh allows")
        reader.type("oslo", "kith status --all", "healthy: 4 of 4 members are healthy\n...")
        places["oslo"][0].filter("drop")
        reader.type("oslo", "kith status",
                    "isolated: this host reaches no hub cluster prod\nmembers 2 alive, 2 failed\n...")
        reader.type("oslo", "kith dns till.service | grep -o '10[.].*'", "10.1.0.1")


def a_fleet_of_branches(lab):
    centre = lab.net.routed("10.0.0.")
    shops = {f"shop-{number}": (lab.net.home("192.168.1."), 10) for number in (1, 2)}
    places = {"hq-1": (centre, 1), "hq-2": (centre, 2), "admin": (centre, 9), **shops}
    with reading(lab, "A fleet of branches", places) as reader:
        reader.form(["hq-1", "hq-2"])
        reader.prepare("admin", "mv ../hq-1/prod.* . && export KITH_VIA=root@hq-1")
        # The printer needs this right, as the recipe says.
        reader.steps = [(host, re.sub("^kith (authority pool|ticket)", r"\g<0> --external", command), shown)
                        for host, command, shown in reader.steps]
        reader.read(before="kith register")
        for shop in shops:
            reader.prepare(shop, "kith join ../admin/shop.join && systemctl start kithd && kith wait ready")
        reader.read(before="kith revoke")
        reader.type("shop-1", "kith dns printer.service", "...\n... A 192.168.1.50")
        reader.type("shop-2", "kith services printer --all", "...\nunreachable printer shop-1 ...")
        reader.read()
        pool = """$(kith -p authority list | awk '$2 == "pool" { print $1 }')"""
        reader.type("admin", f"kith revoke --ticket {pool}", "")
        reader.type("hq-1", "kith status --all", "healthy: 3 of 3 members are healthy\n...")
        reader.type("shop-1", "kith dns printer.service", "...\n... A 192.168.1.50")
        reader.type("shop-1", "kith event stolen || echo refused", "...\nrefused")


def a_dmz(lab):
    inner = lab.net.routed("10.0.0.")
    places = {"hq-1": (inner, 1), "hq-2": (inner, 2), "app": (inner, 3), "db": (inner, 4),
              "proxy": (lab.net.routed("192.0.2."), 1)}
    with reading(lab, "A DMZ", {**places, "firewall": (inner, None)}) as reader:
        reader.read(before="kith ")
        reader.form(list(places))
        reader.read()


def an_existing_cluster(lab):
    centre = lab.net.routed("10.0.0.")
    places = {"hq-1": (centre, 1), "hq-2": (centre, 2)}
    with reading(lab, "AN EXISTING CLUSTER", places) as reader:
        reader.form(list(places), mesh="full")
        reader.read()
        reader.type("hq-1", "kith config show | grep 'mesh.*partial'", "")
        reader.type("hq-2", "kith status --all", "")
        reader.steps = examples.transcript(RECIPES, "Return to a full mesh")
        for _, command, shown in reader.read()[1:]:
            reader.type("hq-2", command, shown)
        reader.type("hq-2", "kith members | grep -c REACH || true", "0")
        reader.type("hq-2", "kith status --all", "")


STORIES = [laptops_and_cloud_hosts, hub_keeps_its_pings_in, hub_without_its_address, hub_and_spoke,
           two_clouds_in_a_full_mesh, another_port_for_a_hub, office_forwards_a_port, a_fleet_of_branches,
           a_dmz, an_existing_cluster]
for text in PAGE, RECIPES:
    for heading in set(re.findall(r"^(?:\.Sh|##) (.*)", text.read_text(), re.M)) - {*ELSEWHERE, *CONTINUED}:
        has_story = heading.lower().replace(" ", "_") in (story.__name__ for story in STORIES)
        assert has_story or not examples.transcript(text, heading), f"{heading} has commands: add its story"
run(*(scene([story], hosts=7, cluster=False, network=Internet, host=Computer) for story in STORIES))
