# SPDX-License-Identifier: ISC
"""The resolvers of kith-dns(7). They forward to kithd on 127.0.0.1, and serve neighbours on `addresses`."""

from addresses.programs import LOOPBACK, Shell
from clients import recipe

PORTS = {"kithd": 5486, "unbound": 53, "dnsmasq": 53}


def start_unbound(workspace, host, addresses=()):
    shell = Shell(workspace, host)
    interfaces = " ".join(f"interface: {address}" for address in (LOOPBACK, *addresses))
    conf = shell.write("conf", recipe("kith-dns.7", "unbound") + f"""
server:
    {interfaces}
    access-control: 10.9.0.0/24 allow
    access-control: 2001:db8:9::/64 allow
    username: ""
    chroot: ""
    directory: "{shell.directory}"
    pidfile: ""
    use-syslog: no
    module-config: "iterator"
    local-zone: "." refuse
    local-zone: "kith.internal." transparent
""")
    shell.wait_listening(shell.spawn("unbound", "-d", "-c", conf), PORTS["unbound"])


def start_dnsmasq(workspace, host, addresses):
    shell = Shell(workspace, host)
    shell.write("conf", recipe("kith-dns.7", "dnsmasq"))
    process = shell.spawn("dnsmasq", "--no-daemon", "--conf-file=conf", "--no-resolv", "--no-hosts",
                          "--bind-interfaces", "--listen-address=" + ",".join(addresses))
    shell.wait_listening(process, PORTS["dnsmasq"], addresses[0])
