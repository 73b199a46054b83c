/* SPDX-License-Identifier: ISC */
#include "sim/swarm/swarm_rotation.h"

#include "sim/world/authorities.h"
#include "sim/world/rotation.h"

enum { GRACE_S = 30 * 86400 };

/* Returns the honest host with the latest announcement, or CLUSTER_ANY. */
static uint32_t find_entry(const struct swarm *s, uint32_t first)
{
	const struct cluster *c = s->cluster;
	uint32_t best = CLUSTER_ANY;

	for (uint32_t k = 0; k < c->count; k++) {
		const uint32_t i = (first + k) % c->count;

		if (cluster_is_running(c, i) && !s->is_leaving[i] && !c->nodes[i].is_revoked &&
		    c->nodes[i].insider == NULL &&
		    (best == CLUSTER_ANY ||
		     cluster_announcement(c, i).number > cluster_announcement(c, best).number))
			best = i;
	}
	return best;
}

/* The command insists that its daemon has the revocations. Returns whether there are any. */
static bool repeat_revocations(struct cluster *c, uint32_t entry)
{
	bool has_any = false;

	for (uint32_t i = 0; i < c->count; i++)
		if (c->nodes[i].is_revoked)
			has_any |= cluster_revoke(c, entry, i) == 0;
	return has_any;
}

static void advance(struct swarm *s, uint32_t first, uint32_t steps)
{
	struct cluster *c = s->cluster;
	const uint32_t i = find_entry(s, first);

	if (i != CLUSTER_ANY && c->nodes[i].started &&
	    cluster_announcement(c, i).number == c->key_number && cluster_is_step_confirmed(c, i)) {
		swarm_say(s, "n%02u receives the next step of a key rotation", i);
		repeat_revocations(c, i);
		steps -= cluster_rotate(c, i, CLUSTER_ROOT, GRACE_S) == 0;
	}
	if (steps > 0)
		swarm_later(s, cluster_now(c) + KITH_SECOND, advance, first, steps);
}

void swarm_rotate(struct swarm *s, struct kith_rng *r)
{
	const uint32_t steps = swarm_chance(r, 80) ? 3 : 1;

	advance(s, kith_rng_below(r, s->plan->hosts), steps);
}

/* The last step may have reached only a revoked host, which can still hand it to a member that has
 * not learnt of the revocation. That member would refuse the step before, so the operator repeats
 * the last. */
void swarm_rotation_stop(struct swarm *s)
{
	struct cluster *c = s->cluster;
	const uint32_t i = find_entry(s, 0);
	uint32_t latest = i;

	if (i == CLUSTER_ANY || cluster_announcement(c, i).number == 0 || !repeat_revocations(c, i))
		return;
	for (uint32_t k = 0; k < c->count; k++)
		if (cluster_is_running(c, k) &&
		    cluster_announcement(c, k).number > cluster_announcement(c, latest).number)
			latest = k;
	if (cluster_announce(c, i, cluster_announcement(c, latest), CLUSTER_ROOT) != 0)
		(void)cluster_announce(c, i, cluster_announcement(c, i), CLUSTER_ROOT);
}
