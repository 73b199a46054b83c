/* SPDX-License-Identifier: ISC */
/* story/no_udp.h: hubs, then servers with public addresses, then laptops whose NAT can drop UDP. */
#ifndef KITH_STORY_NO_UDP_H
#define KITH_STORY_NO_UDP_H

#include "story/nat.h"

#include "sim/world/nettcp.h"

/* No process runs yet. Each laptop has a site of its own. */
static inline struct cluster *hotel_new(uint32_t hubs, uint32_t servers, uint32_t laptops)
{
	struct cluster *c = with_seeds(true, hubs, hubs + servers + laptops);

	for (uint32_t i = hubs; i < c->count; i++) {
		if (i >= hubs + servers)
			mesh_place(c, i, i);
		topology_translate(&c->net, i, outer_of(i), i);
	}
	return c;
}

static inline void block_udp(struct cluster *c, uint32_t i)
{
	topology_block_udp(&c->net, i, true);
}

static inline struct cluster *hotel_settle(struct cluster *c)
{
	start_rest(c);
	cluster_wait_all_see_all(c, weather->within_us);
	cluster_run(c, 70 * S); /* outlasts the introductions of young sessions */
	return c;
}

static inline enum kith_fallback fallback_of(struct cluster *c, uint32_t at, uint32_t who)
{
	return kith_node_fallback(cluster_node(c, at), &c->nodes[who].mid);
}

struct fallback_claim {
	uint32_t at, who;
	enum kith_fallback fallback;
};

static inline bool has_fallback(struct cluster *c, void *arg)
{
	const struct fallback_claim *f = arg;

	return fallback_of(c, f->at, f->who) == f->fallback;
}

static inline kith_us wait_fallback(struct cluster *c, uint32_t at, uint32_t who,
				    enum kith_fallback fallback, kith_us within_us)
{
	return cluster_wait(c, within_us, has_fallback, &(struct fallback_claim){at, who, fallback},
			    "the path has that fallback");
}

static inline uint32_t connections_of(struct cluster *c, uint32_t hub)
{
	return cluster_node(c, hub)->fallback->accepted_count;
}

/* Returns the bytes with headers that a host sends in each second of that time. */
static inline uint64_t bytes_per_s(struct cluster *c, uint32_t i, kith_us during_us)
{
	const uint64_t before = c->net.hosts[i].wire_bytes_from;

	cluster_run(c, during_us);
	return (c->net.hosts[i].wire_bytes_from - before) * S / (uint64_t)during_us;
}

#endif
