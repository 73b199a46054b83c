#!/usr/bin/env python3
# SPDX-License-Identifier: ISC
"""Services at outside host names, with dnsmasq as the name server in private namespaces."""

import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile

from harness import Process, end_all, finish, run_cases, skip_all
from interop import BUILD, Daemon, until

UNSHARE = ["unshare", "--map-root-user", "--net", "--mount"]
SILENT_PORT = 5399


class World:
    def __init__(self, home):
        self.hosts, self.log, conf = (pathlib.Path(home, name) for name in ("hosts", "queries", "resolv"))
        conf.write_text("nameserver 127.0.0.1\nsearch service.kith.internal\n")
        subprocess.run(["mount", "--bind", conf, "/etc/resolv.conf"], check=True)
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        self.hosts.write_text("")
        self.kithd = Daemon(home)
        self.kithd.kith("renew", "a", "--service", "*", "--external", "--authority", "test.authority")
        self.port = re.search(r"dns\.listen addr=127.0.0.1:(\d+)", self.kithd.log())[1]
        with open(self.log, "w") as log:
            self.dnsmasq = Process(
                ["dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts",
                 "--log-queries", "--log-facility=-", "--local=/test/", f"--addn-hosts={self.hosts}",
                 f"--server=/silent/127.0.0.1#{SILENT_PORT}",
                 f"--server=/kith.internal/127.0.0.1#{self.port}"], stderr=log)

    def loads(self):
        return self.log.read_text().count(f"read {self.hosts}")

    def publish(self, name, *addresses):
        until(self.loads)
        before = self.loads()
        self.hosts.write_text("".join(f"{address} {name}.test\n" for address in addresses))
        self.dnsmasq.send_signal(signal.SIGHUP)
        until(lambda: self.loads() > before)

    def register(self, name, host=None):
        self.kithd.kith("register", name, "--port", "80", "--addr", host or f"{name}.test")
        until(lambda: self.dig(name, "SRV")[0] == "NOERROR")

    def register_all(self, name, hosts, port=80):
        services = [{"name": name, "id": f"{name}{i}", "address": host, "port": port}
                    for i, host in enumerate(hosts)]
        (self.kithd.home / "all.json").write_text(json.dumps({"services": services}))
        self.kithd.kith("register", "--file", "all.json")
        self.kithd.kith("wait", f"service {name}>={len(hosts)}")

    def reasons(self, name, kind):
        """Returns the reasons of kith dns -v, in the order of registration, and the answer's records."""
        dns = self.kithd.json(f"/kith/v1/dns/{name}.service?type={kind}")["dns"]
        instances = sorted(dns["instances"], key=lambda each: int(each["id"].removeprefix(name)))
        return [each["why"] for each in instances], [each["data"] for each in dns["answers"]]

    def ask(self, name, *options, kind="service"):
        return subprocess.Popen(["dig", "@127.0.0.1", "-p", self.port, "+tries=1", "+noall", "+comments",
                                 "+answer", f"{name}.{kind}.kith.internal", *options],
                                stdout=subprocess.PIPE, text=True)

    def dig(self, name, *options):
        return answer(self.ask(name, *options))


def answer(dig):
    text = dig.communicate()[0]
    return re.findall(r"status: (\w+)", text) + sorted(re.findall(r"\sIN\s+\w+\s+(.*)", text))


def the_first_query_gets_the_addresses(w):
    for name in "notcp", "tcp":
        w.publish(name, "192.0.2.1", "192.0.2.2", "2001:db8::1")
        w.register(name)
        assert w.dig(name, f"+{name}") == ["NOERROR", "192.0.2.1", "192.0.2.2"]
        assert w.dig(name, "AAAA") == ["NOERROR", "2001:db8::1"]
        assert w.dig(name, "SRV") == ["NOERROR", f"1 1 80 {name}.test."]


def a_failover_list_resolves_its_provider(w):
    w.publish("provider", "192.0.2.9")
    w.register("provider")
    w.kithd.conf.write_text("[failover.pay]\ntry = absent\ntry = provider\n")
    w.kithd.kith("reload")
    assert answer(w.ask("pay", kind="query")) == ["NOERROR", "192.0.2.9"]


def an_unknown_host_is_servfail_until_it_resolves(w):
    w.register("late")
    assert w.dig("late") == ["SERVFAIL"]
    assert w.dig("late", "TXT") == ["NOERROR"]
    w.publish("late", "192.0.2.3")
    until(lambda: w.dig("late") == ["NOERROR", "192.0.2.3"])
    assert w.dig("late", "AAAA") == ["NOERROR"]


def a_refresh_replaces_the_addresses_unless_it_fails(w):
    w.register("db")
    for address in "192.0.2.4", "192.0.2.5":
        w.publish("db", address)
        w.kithd.kith("reload")
        until(lambda: w.dig("db") == ["NOERROR", address])
    w.publish("db")
    w.kithd.kith("reload")
    assert w.dig("db") == ["NOERROR", "192.0.2.5"]


def served_domains_are_never_looked_up(w):
    w.register("loop", "loop.service.kith.internal")
    assert w.dig("loop") == ["NOERROR"]
    w.register("chain", "db.service.kith.internal")
    assert w.dig("chain") == ["NOERROR", "192.0.2.5"]
    assert w.dig("none") == ["NXDOMAIN"]
    assert not re.search(r"query.*kith\.internal", w.log.read_text()), w.log.read_text()


def a_host_name_that_does_not_resolve_hides_no_other(w):
    w.publish("here", "192.0.2.7")
    hosts = ["here.test", "gone.test", "gone.node.kith.internal", "gone.service.kith.internal"]
    w.register_all("mixed", hosts)
    w.register_all("alias", hosts, port=0)
    assert w.dig("mixed") == ["NOERROR", "192.0.2.7"]
    assert w.dig("alias") == ["NOERROR", "192.0.2.7", "here.test."]
    assert w.dig("mixed", "AAAA") == ["NOERROR"]
    for _ in range(20):
        assert w.reasons("mixed", "A") == (["named"] + ["unresolved"] * 3, ["192.0.2.7"])
        assert w.reasons("mixed", "AAAA") == (["type"] + ["unresolved"] * 3, [])
        assert w.reasons("alias", "A")[1] == ["here.test.", "192.0.2.7"]
        reasons, records = w.reasons("alias", "AAAA")
        assert records == ["here.test."] and reasons == ["named"] + ["unresolved"] * 3
    w.register_all("lost", hosts[1:])
    assert w.dig("lost") == ["SERVFAIL"]
    assert w.reasons("lost", "A") == (["unresolved"] * 3, [])


def an_alias_names_one_instance(w):
    w.register_all("twins", ["here.test", "db.test"], port=0)
    for kind in "A", "ANY", "SRV":
        assert sorted(w.reasons("twins", kind)[0]) == ["alias", "named"], kind


def an_answer_follows_sixteen_host_names(w):
    w.register_all("many", ["here.test"] * 18)
    assert sorted(w.reasons("many", "A")[0]) == ["limit"] * 2 + ["named"] * 16


def a_host_name_without_an_answer_outlasts_no_client(w):
    with socket.socket(type=socket.SOCK_DGRAM) as silent:
        silent.bind(("127.0.0.1", SILENT_PORT))
        w.register_all("half", ["here.test", "db.silent"])
        assert w.dig("half", "AAAA", "+time=1") == ["NOERROR"]  # the patience of libnss_kith
        assert w.dig("half", "+time=1") == ["NOERROR", "192.0.2.7"]


def only_instances_in_the_answer_are_called_named(w):
    w.register_all("dual", ["192.0.2.1", "2001:db8::1", "here.test", "192.0.2.2"])
    assert w.reasons("dual", "A")[0] == ["named", "type", "hostname", "named"]
    assert w.reasons("dual", "AAAA")[0] == ["type", "named", "hostname", "type"]
    assert w.reasons("dual", "ANY")[0] == ["named", "named", "hostname", "named"]
    assert w.reasons("dual", "SRV")[0] == ["named"] * 4
    assert w.reasons("dual", "TXT")[0] == ["type"] * 4
    w.kithd.conf.write_text("[dns]\nmax-addresses = 1\n")
    w.kithd.kith("reload")
    reasons, records = w.reasons("dual", "A")
    wanted = ["named", "limit"] if records == ["192.0.2.1"] else ["limit", "named"]
    assert reasons[::3] == wanted and reasons.count("named") == 1, (reasons, records)
    assert reasons[2] == "hostname", reasons
    w.kithd.conf.write_text("")
    w.kithd.kith("reload")


def a_full_answer_over_tcp_is_not_truncated(w):
    hosts = [f"h{i:03}." + ".".join(["x" * 60] * 4) for i in range(250)]
    w.register_all("huge", hosts)
    text = w.ask("huge", "SRV", "+tcp").communicate()[0]
    assert "flags: qr aa rd;" in text, text[:200]
    reasons, records = w.reasons("huge", "SRV")
    named = {f"1 1 80 {host}." for host, why in zip(hosts, reasons) if why == "named"}
    assert named == set(records) == set(re.findall(r"\sSRV\s+(.*)", text)) and len(named) > 230
    assert reasons.count("limit") == 250 - len(named) > 0
    assert w.kithd.json("/kith/v1/stats")["stats"]["dns"]["partial"] == 2


def a_silent_name_server_blocks_nothing(w):
    w.register("slow")
    w.dnsmasq.send_signal(signal.SIGSTOP)
    w.kithd.kith("reload")
    waiting = [w.ask("slow"), w.ask("slow", "+tcp")]
    assert w.dig("db") == ["NOERROR", "192.0.2.5"]
    assert [answer(dig) for dig in waiting] == [["SERVFAIL"]] * 2
    w.kithd.process.terminate()
    assert w.kithd.process.wait() == 0


def run(cases):
    with tempfile.TemporaryDirectory() as home:
        run_cases(cases, World(home))
        end_all()
    finish()


def main():
    if sys.argv[1:] == ["--inside"]:
        run([the_first_query_gets_the_addresses, an_unknown_host_is_servfail_until_it_resolves,
             a_refresh_replaces_the_addresses_unless_it_fails, served_domains_are_never_looked_up,
             a_failover_list_resolves_its_provider, a_host_name_that_does_not_resolve_hides_no_other,
             an_alias_names_one_instance, an_answer_follows_sixteen_host_names,
             a_host_name_without_an_answer_outlasts_no_client,
             only_instances_in_the_answer_are_called_named, a_full_answer_over_tcp_is_not_truncated,
             a_silent_name_server_blocks_nothing])
    elif re.search(b"no (DNS|HTTP)", subprocess.check_output([f"{BUILD}/kithd", "-VV"])):
        skip_all("by design: kithd is built without DNS or HTTP")
    elif not all(map(shutil.which, ["dnsmasq", "dig", "ip", "unshare"])):
        skip_all("one of dnsmasq, dig, ip and unshare is missing")
    elif subprocess.call([*UNSHARE, "true"]):
        skip_all("no network namespace can be made")
    else:
        os.execvp(UNSHARE[0], [*UNSHARE, sys.executable, __file__, "--inside"])


if __name__ == "__main__":
    main()
