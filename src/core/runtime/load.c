/* SPDX-License-Identifier: ISC */
#include "core/runtime/load.h"

#include "core/runtime/state.h"

void kith_load_sample(struct kith_node *n, kith_us late_us)
{
	struct kith_load *l = &n->load;
	const kith_us due = n->now - late_us;
	const kith_us memory_us = KITH_LAG_PERIODS * n->timing.period;

	if (late_us < KITH_LAG_MIN || !KITH_USES(n, SHEDDING))
		return;
	/* One delay is a pause, however many inputs waited through it. */
	if (kith_load_lag_us(n) > 0 ||
	    (l->late_at != 0 && due >= l->late_at && due - l->late_at < memory_us)) {
		l->lag_us = kith_us_min(kith_us_max(late_us, kith_load_lag_us(n) * 3 / 4),
					KITH_LAG_MAX);
		l->overloaded_until = kith_us_add(n->now, memory_us + 2 * l->lag_us);
		if (late_us >= n->timing.probe_timeout)
			l->severe_until = kith_us_add(l->overloaded_until, KITH_LAG_SEVERE_HOLD);
	}
	l->late_at = n->now;
}

kith_us kith_load_lag_us(const struct kith_node *n)
{
	return n->now < n->load.overloaded_until ? n->load.lag_us : 0;
}

bool kith_load_is_severe(const struct kith_node *n)
{
	return n->now < n->load.severe_until;
}

kith_us kith_load_allowance_us(const struct kith_node *n)
{
	return kith_load_is_severe(n) ? KITH_LAG_ALLOWANCE : 0;
}

bool kith_load_may_gossip(struct kith_node *n)
{
	const kith_us lag_us = kith_load_lag_us(n);

	return lag_us == 0 || (lag_us < KITH_PAUSE &&
			       kith_bucket_take(&n->load.gossip, n->now, 1, KITH_LAG_GOSSIP_BURST));
}

void kith_load_count_join(struct kith_node *n)
{
	if (KITH_USES(n, SHEDDING) &&
	    !kith_bucket_take(&n->load.joins, n->now, KITH_JOIN_GOSSIP_RATE,
			      KITH_JOIN_GOSSIP_BURST))
		n->load.mass_join_until =
			kith_us_add(n->now, n->timing.gossip_tick + 4 * kith_load_lag_us(n));
}

bool kith_load_is_mass_join(const struct kith_node *n)
{
	return n->now < n->load.mass_join_until;
}
