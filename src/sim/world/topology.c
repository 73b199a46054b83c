/* SPDX-License-Identifier: ISC */
#include "sim/world/topology.h"

#include "base/addr.h"

#include <assert.h>
#include <stdlib.h>

enum { PORT_SHIFT = 30000 };

void topology_place(struct net *net, uint32_t host, uint32_t first, kith_us forget_us)
{
	struct net_host *h = &net->hosts[host];

	net->changes++;
	h->site = first + 1;
	h->forget_us = forget_us;
	free(h->flows_until);
	h->flows_until = calloc(net->room, sizeof(*h->flows_until));
	assert(h->flows_until != NULL);
}

void topology_rebind(struct net *net, uint32_t host)
{
	struct net_host *h = &net->hosts[host];

	topology_place(net, host, h->site - 1, h->forget_us);
	h->rebinds++;
}

void topology_block_udp(struct net *net, uint32_t host, bool is_blocked)
{
	net->changes++;
	net->hosts[host].lacks_udp = is_blocked;
}

bool topology_blocks_udp(const struct net *net, uint32_t from, uint32_t to)
{
	const struct net_host *a = &net->hosts[from], *b = &net->hosts[to];

	return (a->lacks_udp || b->lacks_udp) && a->site != b->site;
}

static bool enters_site(const struct net_host *from, const struct net_host *to)
{
	return to->site != 0 && to->site != from->site && (from->site != 0 || to->forget_us > 0);
}

bool topology_hides(const struct net *net, uint32_t from, uint32_t to)
{
	return enters_site(&net->hosts[from], &net->hosts[to]) && !net->hosts[to].is_forwarded;
}

bool topology_drops(const struct net *net, uint32_t from, uint32_t to)
{
	return !net->hosts[to].rejects && topology_hides(net, from, to);
}

static uint16_t port_shift(const struct net_host *h)
{
	return (uint16_t)((h->keeps_port ? 0 : PORT_SHIFT) + h->rebinds);
}

/* Only outgoing datagrams refresh a flow, as RFC 4787, section 4.3, allows. */
bool topology_passes(struct net *net, uint32_t from, uint32_t to, struct kith_addr *source,
		     struct kith_addr *destination)
{
	const struct net_host *a = &net->hosts[from], *b = &net->hosts[to];
	const uint16_t port = b->addrs[0].port;

	if (topology_blocks_udp(net, from, to))
		return false;
	if (a->forget_us > 0 && enters_site(b, a)) {
		a->flows_until[to] = net->world->now + a->forget_us;
		source->port += port_shift(a);
	}
	if (!enters_site(a, b) || (b->is_forwarded && destination->port == port))
		return true;
	if (destination->port != (uint16_t)(port + port_shift(b)) ||
	    net->world->now >= b->flows_until[from])
		return false;
	destination->port = port;
	return true;
}

void topology_translate(struct net *net, uint32_t host, struct kith_addr outer, uint32_t realm)
{
	struct net_host *h = &net->hosts[host];

	net->changes++;
	net->has_outer = true;
	h->outer = outer;
	h->realm = realm;
	h->has_hairpin = true;
}

int topology_find_outer(const struct net *net, const struct kith_addr *a)
{
	for (uint32_t i = 0; net->has_outer && i < net->count; i++)
		if (kith_addr_same_host(&net->hosts[i].outer, a))
			return (int)i;
	return -1;
}

bool topology_routes(const struct net *net, uint32_t from, uint32_t to,
		     const struct kith_addr *destination, struct kith_addr *source)
{
	const struct net_host *a = &net->hosts[from], *b = &net->hosts[to];
	const bool is_to_outer = kith_addr_same_host(destination, &b->outer);
	const bool is_inside =
		a->realm == b->realm && a->site == b->site && (a->realm | a->site) != 0;

	if (source != NULL && a->outer.family != 0 && (is_to_outer || !is_inside))
		*source = kith_addr_make(a->outer.family, a->outer.ip, source->port);
	return is_to_outer ? !is_inside || b->has_hairpin : b->realm == 0 || a->realm == b->realm;
}
