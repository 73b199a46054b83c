/* SPDX-License-Identifier: ISC */
#include "sim/world/lookup.h"

#include <string.h>

uint32_t cluster_index(const struct cluster *c, const struct kith_mid *mid)
{
	struct cluster_name *name = NULL;

	HASH_FIND(hh, c->by_mid, mid, sizeof(*mid), name);
	return name != NULL ? name->index : CLUSTER_ANY;
}

bool cluster_is_running(const struct cluster *c, uint32_t i)
{
	return c->nodes[i].node != NULL && !c->net.hosts[i].stopped;
}

struct kith_node *cluster_node(struct cluster *c, uint32_t i)
{
	return c->nodes[i].node;
}

struct kith_addr cluster_addr(const struct cluster *c, uint32_t i)
{
	return c->net.hosts[i].addrs[0];
}

bool cluster_had_addr(const struct cluster *c, uint32_t i, const struct kith_addr *a)
{
	const struct net_host *h = &c->net.hosts[i];
	struct kith_addr past;
	uint8_t k;

	for (k = 0; k < h->addr_count; k++) {
		past = h->addrs[k];
		for (;; past.ip[1] -= NET_PLANES_MAX) {
			if (memcmp(&past, a, sizeof(past)) == 0)
				return true;
			if (past.ip[1] < NET_PLANES_MAX)
				break;
		}
	}
	return false;
}

kith_us cluster_now(const struct cluster *c)
{
	return c->world.now;
}

kith_us cluster_clock(const struct cluster *c, uint32_t i)
{
	const struct cluster_node *n = &c->nodes[i];
	kith_us elapsed = c->world.now - n->world_base;

	/* To the microsecond: in coarser steps a slow clock would go back at each of them. */
	return n->clock_base + elapsed + elapsed / KITH_SECOND * n->drift_ppm +
	       elapsed % KITH_SECOND * n->drift_ppm / KITH_SECOND;
}
