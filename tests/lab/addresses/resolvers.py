# SPDX-License-Identifier: ISC
"""The resolvers of kith-dns(7). They forward to kithd on 127.0.0.1, and also serve other hosts."""

from addresses.programs import Shell
from clients import recipe

PORTS = {"kithd": 5486, "unbound": 53, "dnsmasq": 5353}


def start_unbound(workspace, host):
    shell = Shell(workspace, host)
    conf = shell.write("conf", recipe("kith-dns.7", "unbound") + f"""
server:
    interface: 0.0.0.0
    interface: ::0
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


def start_dnsmasq(workspace, host):
    shell, port = Shell(workspace, host), PORTS["dnsmasq"]
    shell.write("conf", recipe("kith-dns.7", "dnsmasq") + f"no-resolv\nno-hosts\nport={port}\n")
    shell.wait_listening(shell.spawn("dnsmasq", "--no-daemon", "--conf-file=conf"), port)
