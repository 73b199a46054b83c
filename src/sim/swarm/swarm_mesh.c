/* SPDX-License-Identifier: ISC */
#include "sim/swarm/swarm_mesh.h"

#include "base/addr.h"
#include "sim/world/hubs.h"
#include "sim/world/topology.h"

#include <inttypes.h>

void swarm_mesh_build(struct swarm *s, uint64_t seed, uint32_t hubs)
{
	struct cluster *c = s->cluster;
	uint32_t nat_percent, open_percent;
	struct kith_rng r;

	swarm_knob(&r, seed, "sites");
	nat_percent = 50 * kith_rng_below(&r, 3);
	open_percent = (uint32_t)swarm_up_to(&r, 100);
	c->opts.is_mesh_partial = true;
	for (uint32_t first = hubs, end; first < c->count; first = end) {
		const int64_t forget_s =
			swarm_chance(&r, nat_percent) ? swarm_between(&r, 30, 120) : 0;

		end = first + 1 + (uint32_t)swarm_up_to(&r, 4);
		if (swarm_chance(&r, open_percent))
			continue;
		for (uint32_t i = first; i < end && i < c->count; i++) {
			topology_place(&c->net, i, first, forget_s * KITH_SECOND);
			swarm_say(s, "n%02u is in the site of n%02u%s", i, first,
				  forget_s > 0 ? ", behind NAT" : "");
		}
	}
}

/* Operators also forget a host of a site, or give the setting to a server or a hub. */
void swarm_mesh_meter(struct swarm *s, uint64_t seed)
{
	struct cluster *c = s->cluster;
	bool is_site_metered = false;
	uint32_t percent;
	struct kith_rng r;

	swarm_knob(&r, seed, "metered");
	percent = 50 + 50 * kith_rng_below(&r, 2);
	for (uint32_t i = 0; i < c->count; i++) {
		const uint32_t site = c->net.hosts[i].site;

		if (site == 0 || site == i + 1)
			is_site_metered = site != 0 && swarm_chance(&r, percent);
		c->nodes[i].is_metered = is_site_metered != swarm_chance(&r, 15);
		if (c->nodes[i].is_metered)
			swarm_say(s, "n%02u is metered", i);
	}
}

static void block_udp(struct swarm *s, uint32_t first, uint32_t is_blocked)
{
	struct net *net = &s->cluster->net;

	swarm_say(s, "the site of n%02u %s UDP", first, is_blocked ? "loses" : "regains");
	for (uint32_t i = first; i < net->count; i++)
		if (net->hosts[i].site == first + 1)
			topology_block_udp(net, i, is_blocked);
}

/* Only a NAT that changes the address gives its hosts the mark, without which they do not fall back. */
static void translate_site(struct cluster *c, uint32_t first)
{
	for (uint32_t i = first; i < c->count && c->net.hosts[i].site == first + 1; i++) {
		const struct kith_addr outer = {
			.family = 4, .port = CLUSTER_PORT, .ip = {203, 0, 113, (uint8_t)(i + 1)}};

		topology_place(&c->net, i, first, 30 * KITH_SECOND);
		topology_translate(&c->net, i, outer, 0);
	}
}

void swarm_mesh_block_udp(struct swarm *s, uint64_t seed, kith_us within_us)
{
	struct cluster *c = s->cluster;
	struct kith_rng r;

	swarm_knob(&r, seed, "no UDP");
	for (uint32_t first = 0; first < c->count; first++) {
		kith_us at = cluster_now(c);

		if (c->net.hosts[first].site != first + 1 || swarm_chance(&r, 30))
			continue;
		translate_site(c, first);
		if (within_us > 0 && swarm_chance(&r, 50)) {
			at += swarm_between(&r, 0, within_us);
			swarm_later(s, at, block_udp, first, true);
		} else {
			block_udp(s, first, true);
		}
		if (within_us > 0 && swarm_chance(&r, 25))
			swarm_later(s, at + swarm_between(&r, 1, within_us), block_udp, first,
				    false);
	}
}

static uint64_t pick_public_host(const struct cluster *c, struct kith_rng *r)
{
	uint32_t i = kith_rng_below(r, c->count);

	while (c->net.hosts[i].site != 0)
		i = (i + 1) % c->count;
	return UINT64_C(1) << i;
}

void swarm_change_hubs(struct swarm *s, struct kith_rng *r)
{
	struct cluster *c = s->cluster;
	const uint32_t entry = kith_rng_below(r, c->count);
	uint64_t hubs;

	if (!cluster_is_running(c, entry))
		return;
	hubs = pick_public_host(c, r);
	hubs |= pick_public_host(c, r);
	swarm_say(s, "n%02u receives the hubs %" PRIx64, entry, hubs);
	if (c->opts.is_mesh_partial)
		cluster_sign_hubs(c, hubs);
	else
		cluster_sign_conversion(c, hubs);
	(void)cluster_publish_hubs(c, entry);
}

static bool has_running_hub(const struct cluster *c, uint32_t i)
{
	struct kith_seed seed;

	for (uint32_t cursor = 0; kith_node_seeds(c->nodes[i].node, &cursor, &seed);)
		for (uint32_t k = 0; k < c->count; k++)
			if (cluster_is_running(c, k) && !c->nodes[k].is_revoked &&
			    c->net.hosts[k].site == 0 &&
			    kith_addr_eq(&seed.addr, &c->net.hosts[k].addrs[0]))
				return true;
	return false;
}

/* The hubs were changed without regard for the members that lag. So the operator runs kith join on
 * the public hosts, and on a branch only if all its hubs are gone, as kith-networks(7) prescribes. */
void swarm_hubs_stop(struct swarm *s)
{
	struct cluster *c = s->cluster;

	if (c->hubs.len == 0)
		return;
	cluster_sign_hubs(c, 1);
	(void)cluster_publish_hubs(c, 0);
	for (uint32_t i = 1; i < c->count; i++)
		if (cluster_is_running(c, i) && (c->nodes[i].seed_hosts & 1) == 0 &&
		    (c->net.hosts[i].site == 0 || !has_running_hub(c, i)))
			cluster_join(c, i, 0);
}
