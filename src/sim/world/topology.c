/* SPDX-License-Identifier: ISC */
#include "sim/world/topology.h"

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

bool topology_hides(const struct net *net, uint32_t from, uint32_t to)
{
	const struct net_host *a = &net->hosts[from], *b = &net->hosts[to];

	return b->site != 0 && b->site != a->site && (a->site != 0 || b->forget_us > 0);
}

/* Only outgoing datagrams refresh a flow, as RFC 4787, section 4.3, allows. */
bool topology_passes(struct net *net, uint32_t from, uint32_t to, struct kith_addr *source,
		     struct kith_addr *destination)
{
	const struct net_host *a = &net->hosts[from], *b = &net->hosts[to];

	if (topology_hides(net, from, to)) {
		destination->port -= PORT_SHIFT;
		return destination->port == b->addrs[0].port &&
		       net->world->now < b->flows_until[from];
	}
	if (topology_hides(net, to, from)) {
		a->flows_until[to] = net->world->now + a->forget_us;
		source->port += PORT_SHIFT;
	}
	return true;
}
