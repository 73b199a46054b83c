# SPDX-License-Identifier: ISC
"""The axis "event". Each event has an owner of its own, so that one lab runs them all at once.

An event is a generator that takes the owner and its instances. The code before the first yield runs
before any member starts. Each further yield gives a state to wait for.
"""

from grid.judge import CALL_MARK, call
from grid.machines import Machine, nft
from grid.servers import STRANGER
from lab import PORT

EVENTS = {}


def event(function):
    EVENTS[function.__name__.replace("_", "-")] = function
    return function


@event
def none(_owner, _instances):
    yield


@event
def server_dies(owner, instances):
    yield
    for instance in instances:
        instance.die()
    if owner.is_embedded:
        owner.kill()  # the member is a part of the server


@event
def server_restarts(owner, instances):
    yield
    for instance in instances:
        instance.crash()
    if owner.is_embedded:
        owner.kill()
        owner.start()
    for instance in instances:
        instance.start()


@event
def firewall_closes(owner, _instances):
    owner.open_firewall()
    yield
    owner.close_firewall()


@event
def firewall_closes_all(owner, _instances):
    """No port is opened, but a small cluster's gossip goes on, because its datagrams pass as replies.

    A rule stands in for that here, since among this many hosts a flow can expire by chance."""
    owner.open_firewall()
    yield
    owner.close_firewall(gossip="udp")


@event
def firewall_opens(owner, _instances):
    owner.close_firewall()
    yield
    owner.open_firewall()


@event
def firewall_opens_only_udp(owner, instances):
    owner.close_firewall(udp_ports=[instance.port for instance in instances])
    yield


@event
def firewall_bars_laptop(owner, _instances):
    """The owner drops every packet from the laptop's site, and admits all other hosts."""
    nft(owner.namespace, f"""table inet bar {{ chain c {{ type filter hook input priority 0
        ip saddr {owner.world.remote["laptop"][0].outer(owner.address())} drop; }}; }}""")
    yield


@event
def kithd_is_denied(owner, _instances):
    """The owner's programs may connect to any port, and its kithd only to the gossip port.

    A mark stands in for the programs' user, because a user namespace has only one."""
    owner.open_firewall()
    nft(owner.namespace, f"""table inet egress {{ chain c {{ type filter hook output priority 0
        oif lo accept; meta mark {CALL_MARK} accept
        ct state new tcp dport != {PORT} {owner.world.refusal}; }}; }}""")
    yield


@event
def host_moves(owner, instances):
    """The owner gets other addresses, and a stranger gets its former ones."""
    yield
    number = owner.number
    owner.join_site(owner.site)
    stranger = Machine(owner.world, f"stranger-{number}")
    stranger.take_address(owner.site, number)
    owner.world.serve(stranger, STRANGER, instances)
    first = instances[0]
    yield lambda: call(stranger, (stranger.address(), first.port), first.server.is_udp) == STRANGER


@event
def public_address_changes(owner, _instances):
    yield
    former, owner.public = owner.public, f"{owner.site.public}{owner.number + 100}"
    nft(owner.site.namespace, f"""table ip moved {{
        chain gone {{ type filter hook prerouting priority -300; ip daddr {former} drop; }}
        chain inward {{ type nat hook prerouting priority -110
            ip daddr {owner.public} dnat to {owner.address("4")}; }}
        chain outward {{ type nat hook postrouting priority 90
            ip saddr {owner.address("4")} oifname wan snat to {owner.public}
            ip saddr {owner.address("4")} ct status dnat snat to {owner.public}; }}; }}""")
    owner.site.run("conntrack", "--flush")


def add_public_addresses(owner, addresses, rule):
    """The router forwards these addresses to the owner too. The rule chooses the source of its flows."""
    nft(owner.site.namespace, f"""table ip several{owner.number} {{
        chain inward {{ type nat hook prerouting priority -110
            ip daddr {{ {", ".join(addresses)} }} dnat to {owner.address()}; }}
        chain outward {{ type nat hook postrouting priority 90
            ip saddr {owner.address()} oifname wan {rule}; }}; }}""")


@event
def nat_has_two_uplinks(owner, _instances):
    """The second seed sees the owner at another address than all other hosts do."""
    second = f"{owner.site.public}{owner.number + 100}"
    add_public_addresses(owner, [second], f"ip daddr {owner.world.seeds[1].address()} snat to {second}")
    yield


@event
def nat_has_a_pool(owner, _instances):
    """The owner's flows take three addresses in turn."""
    pool = [f"{owner.site.public}{owner.number + offset}" for offset in (0, 100, 200)]
    turns = ", ".join(f"{turn} : {address}" for turn, address in enumerate(pool))
    add_public_addresses(owner, pool, f"snat to numgen inc mod {len(pool)} map {{ {turns} }}")
    yield


@event
def nat_is_one_to_one(owner, _instances):
    """The owner starts in a cloud of its own, so a lab can have only one such owner."""
    owner.join_site(owner.world.cloud("10.2.0.", "198.51.100."))
    yield


@event
def nat_forwards_ports(owner, _instances):
    """The public address of the whole site leads to the owner, so a lab can have only one such owner."""
    owner.public = owner.site.outer(owner.address())
    owner.site.forward_ports(owner.address())
    yield


@event
def tunnel_comes_late(owner, _instances):
    table = f"table ip late{owner.number}"
    nft(owner.site.namespace, f"""{table} {{ chain c {{ type filter hook forward priority 0
        iifname tun ip daddr {owner.address()} drop; oifname tun ip saddr {owner.address()} drop; }}; }}""")
    yield
    nft(owner.site.namespace, f"delete {table}")


@event
def cut_heals(owner, _instances):
    yield
    owner.disconnect()
    yield lambda: owner.world.seeds[0].succeeds("wait", f"member {owner.name} failed", "--for", "0s")
    owner.reconnect()


@event
def kithd_restarts(owner, _instances):
    yield
    owner.restart()
