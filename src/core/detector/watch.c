/* SPDX-License-Identifier: ISC */
#include "core/detector/watch.h"

#include "core/detector/beat.h"
#include "core/detector/period.h"
#include "core/detector/probe.h"
#include "core/detector/rounds.h"
#include "core/mesh/mesh.h"

/* The timer rests between its runs, so that a hub does not walk the members for each branch. */
void kith_watch_on_timer(struct kith_node *n, void *)
{
	kith_us next_at = KITH_NEVER;

	for (uint32_t i = 0; i < n->peers->count; i++) {
		struct kith_peer *p = kith_ring_at(n, i);
		const kith_us at = kith_mesh_watch_at(n, p);

		if (at > n->now)
			next_at = kith_us_min(next_at, at);
		else if (kith_queue_round(n, p, KITH_CAUSE_WATCH))
			kith_mesh_on_watched(n, p);
	}
	if (next_at != KITH_NEVER)
		kith_timer_set(n, &n->period->watch,
			       kith_us_max(next_at, n->now + kith_mesh_least_slack_us(n)));
}

void kith_watch_on_period(struct kith_node *n)
{
	struct kith_peer *hub;

	if (!kith_mesh_is_partial(n))
		return;
	kith_beat_on_period(n);
	hub = kith_mesh_next_hub(n);
	if (hub != NULL && kith_rounds_of(n, hub, KITH_ROUND_PERIOD) == NULL)
		kith_probe_begin(n, hub, KITH_CAUSE_PERIOD);
	kith_watch_on_timer(n, NULL);
}
