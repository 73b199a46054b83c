/* SPDX-License-Identifier: ISC */
#include "core/detector/search.h"

#include "core/detector/queue.h"
#include "core/members/peer.h"
#include "core/runtime/state.h"
#include "core/trust/self.h"

static bool is_probed(const struct kith_node *n, const struct kith_peer *p)
{
	return kith_queue_covers(n, p, KITH_ROUND_PERIOD);
}

/* Probes the next successors that are neither suspected nor being probed. */
static void probe_successors(struct kith_node *n, int count)
{
	struct kith_peer *p = n->own->peer;

	if (!n->search->is_on)
		return;
	while (count > 0 && (p = kith_ring_successor_of(n, p)) != NULL)
		if (!is_probed(n, p))
			count = kith_queue_round(n, p, KITH_CAUSE_SUCCESSOR) ? count - 1 : 0;
}

void kith_search_successors(struct kith_node *n)
{
	probe_successors(n, 2);
}

void kith_search_reported(struct kith_node *n, const struct kith_peer *suspect)
{
	if (kith_us_elapsed(n->search->reported_at, n->now) < n->timing.period ||
	    !kith_rtt_is_prompt(n, suspect) || kith_load_is_severe(n))
		return;
	n->search->reported_at = n->now;
	probe_successors(n, 1);
}

void kith_search_zone(struct kith_node *n, const struct kith_peer *p)
{
	const uint32_t count = n->peers->count, at = kith_rng_below(&n->rng, count);
	uint32_t left = kith_budget_is_cut(n, p) ? 1 : KITH_ZONE_CONFIRMS, i;

	for (i = 0; i < count && left > 0; i++) {
		struct kith_peer *q = kith_ring_at(n, (at + i) % count);

		if (q == p || q->is_self || !kith_zone_is_same(n, q, p) ||
		    !kith_ring_is_unsuspected(q) || is_probed(n, q))
			continue;
		left = kith_queue_round(n, q, KITH_CAUSE_ZONE) ? left - 1 : 0;
	}
}
