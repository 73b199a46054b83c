/* SPDX-License-Identifier: ISC */
#include "sim/swarm/swarm_mesh.h"

#include "sim/world/topology.h"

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
