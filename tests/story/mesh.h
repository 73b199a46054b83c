/* SPDX-License-Identifier: ISC */
/* story/mesh.h: a partial mesh of hubs, then servers, then laptops that each have a NAT. */
#ifndef KITH_STORY_MESH_H
#define KITH_STORY_MESH_H

#include "story/story.h"

#include "base/addr.h"
#include "core/node/node.h"
#include "sim/world/process.h"
#include "sim/world/topology.h"

#include <kith/mesh.h>

#define ONE_WAY (10 * MS)
#define AT_ONCE (10 * ONE_WAY) /* a few round trips, and far less than a period */

static inline void mesh_place(struct cluster *c, uint32_t i, uint32_t site)
{
	topology_place(&c->net, i, site, 30 * S);
}

/* No process runs yet. */
static inline struct cluster *mesh_new(uint32_t hubs, uint32_t servers, uint32_t laptops)
{
	struct cluster_opts o;
	struct cluster *c;

	cluster_opts_init(&o, cluster_seed(1));
	o.is_mesh_partial = o.share = true;
	o.weather.delay_us = ONE_WAY;
	c = cluster_new(hubs + servers + laptops, &o);
	for (uint32_t i = 0; i < c->count; i++) {
		c->nodes[i].seed_hosts = (1u << hubs) - 1;
		if (i >= hubs + servers)
			mesh_place(c, i, i);
	}
	return c;
}

static inline void mesh_start(struct cluster *c, uint32_t i)
{
	cluster_restart(c, i);
	cluster_set_seeds(c, i);
}

/* Starts the hosts that do not run yet, and outlasts their patience. */
static inline struct cluster *mesh_settle(struct cluster *c)
{
	for (uint32_t i = 0; i < c->count; i++)
		if (!cluster_is_running(c, i))
			mesh_start(c, i);
	cluster_wait_all_see_all(c, 10 * S);
	cluster_run(c, 17 * S);
	return c;
}

static inline struct cluster *mesh_running(uint32_t hubs, uint32_t servers, uint32_t laptops)
{
	return mesh_settle(mesh_new(hubs, servers, laptops));
}

/* Counts the rounds that the hosts from `first` to before `end` have started for that cause. */
static inline uint64_t mesh_rounds(struct cluster *c, uint32_t first, uint32_t end,
				   enum kith_round_cause cause)
{
	uint64_t sum = 0;

	for (uint32_t i = first; i < end; i++)
		sum += cluster_node(c, i)->round_queue->started[cause];
	return sum;
}

/* The hosts from `first` on have this period. */
static inline struct cluster *mesh_with_period(struct cluster *c, uint32_t first, kith_us period_us)
{
	for (uint32_t i = 0; i < first; i++)
		mesh_start(c, i);
	c->opts.timing.period = period_us;
	return mesh_settle(c);
}

static inline struct kith_peer *mesh_peer(struct cluster *c, uint32_t at, uint32_t who)
{
	return kith_peer_find(cluster_node(c, at), &c->nodes[who].mid);
}

static inline enum kith_reach mesh_reach(struct cluster *c, uint32_t from, uint32_t to)
{
	return kith_node_reach(cluster_node(c, from), &c->nodes[to].mid);
}

struct mesh_path {
	uint32_t from, to;
	enum kith_reach reach;
};

static inline bool mesh_has_reach(struct cluster *c, void *arg)
{
	const struct mesh_path *p = arg;

	return mesh_peer(c, p->from, p->to) != NULL && mesh_reach(c, p->from, p->to) == p->reach;
}

static inline void mesh_wait_reach(struct cluster *c, uint32_t from, uint32_t to,
				   enum kith_reach reach, kith_us within_us)
{
	cluster_wait(c, within_us, mesh_has_reach, &(struct mesh_path){from, to, reach},
		     "the link has that state");
}

/* Counts the datagrams of one host, or CLUSTER_ANY, to one address, or to all with family 0. */
struct mesh_meter {
	uint32_t from;
	struct kith_addr to;
	uint32_t count;
};

static inline void mesh_count(void *ctx, const struct net_sent *s)
{
	struct mesh_meter *m = ctx;

	m->count += !s->stream && (m->from == CLUSTER_ANY || m->from == s->host) &&
		    (m->to.family == 0 || kith_addr_eq(&m->to, &s->to));
}

static inline uint32_t mesh_sent(struct cluster *c, uint32_t from, struct kith_addr to,
				 kith_us during_us)
{
	struct mesh_meter m = {from, to, 0};

	c->sniff = mesh_count;
	c->sniff_ctx = &m;
	cluster_run(c, during_us);
	c->sniff = NULL;
	return m.count;
}

/* Runs until the host has sent a datagram to that address. */
static inline void mesh_wait_sent(struct cluster *c, uint32_t from, struct kith_addr to,
				  kith_us within_us)
{
	for (; mesh_sent(c, from, to, ONE_WAY) == 0; within_us -= ONE_WAY)
		assert_true(within_us > 0);
}

/* Starts a probe now, instead of waiting for its turn. */
static inline void mesh_probe(struct cluster *c, uint32_t from, uint32_t to)
{
	process_tick(&c->nodes[from]);
	assert_true(
		kith_queue_round(cluster_node(c, from), mesh_peer(c, from, to), KITH_CAUSE_HINT));
	process_tick(&c->nodes[from]);
}

#endif
