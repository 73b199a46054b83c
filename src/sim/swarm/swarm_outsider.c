/* SPDX-License-Identifier: ISC */
#include "sim/swarm/swarm_outsider.h"

#include "sim/world/faults.h"
#include "sim/world/topology.h"

void swarm_garbage(struct swarm *s, struct kith_rng *r)
{
	const uint32_t to = kith_rng_below(r, s->plan->hosts);
	const size_t len = (size_t)swarm_between(r, 1, KITH_DATAGRAM_MAX);
	struct kith_addr from = cluster_addr(s->cluster, kith_rng_below(r, s->plan->hosts));
	uint8_t bytes[KITH_DATAGRAM_MAX] = {0};
	size_t i;

	for (i = 0; i < len; i++)
		bytes[i] = (uint8_t)kith_rng_next(r);
	bytes[0] &= 3; /* or most are dropped at the first byte */
	cluster_inject(s->cluster, &from, to, bytes, len);
}

/* An attacker who carries a datagram into a site makes a path, and the answers may then show it. */
static bool would_enter_site(const struct cluster *c, const struct kith_addr *from, uint32_t to)
{
	for (uint32_t i = 0; i < c->count; i++)
		if (topology_hides(&c->net, i, to) && cluster_had_addr(c, i, from))
			return true;
	return false;
}

void swarm_replay(struct swarm *s, struct kith_rng *r)
{
	const struct swarm_old *o = &s->old[kith_rng_below(r, SWARM_REPLAYS)];
	const uint32_t to = kith_rng_below(r, s->plan->hosts);

	if (o->len > 0 && !would_enter_site(s->cluster, &o->from, to))
		cluster_inject(s->cluster, &o->from, to, o->bytes, o->len);
}

static void babble(struct swarm *s, uint32_t k, uint32_t seed)
{
	uint8_t bytes[512];
	struct kith_rng r;
	size_t i;

	swarm_knob(&r, seed, "babble");
	for (i = 0; i < sizeof(bytes); i++)
		bytes[i] = (uint8_t)kith_rng_next(&r);
	cluster_stranger_send(s->strangers[k], bytes, 1 + kith_rng_below(&r, sizeof(bytes)));
}

static void hang_up(struct swarm *s, uint32_t k, uint32_t)
{
	cluster_stranger_hang_up(s->strangers[k]);
}

/* Two draws, one after the other: compilers differ in the order of arguments and of factors. */
static void babble_later(struct swarm *s, struct kith_rng *r, uint32_t k)
{
	const kith_us after = swarm_between(r, 0, KITH_SECOND);
	const uint32_t what = (uint32_t)kith_rng_next(r);

	swarm_later(s, cluster_now(s->cluster) + after, babble, k, what);
}

/* More than one source may have at once. */
void swarm_stranger(struct swarm *s, struct kith_rng *r)
{
	const uint32_t k = kith_rng_below(r, SWARM_STRANGERS),
		       to = kith_rng_below(r, s->plan->hosts);
	uint32_t times = swarm_chance(r, 10) ? 100 : 1;

	for (; times > 0; times--)
		cluster_stranger_connect(s->strangers[k], to);
	if (swarm_chance(r, 60))
		babble_later(s, r, k);
	if (swarm_chance(r, 60))
		swarm_later(s,
			    cluster_now(s->cluster) +
				    swarm_between(r, KITH_SECOND, 10 * KITH_SECOND),
			    hang_up, k, 0);
}
