/* SPDX-License-Identifier: ISC */
#include "core/detector/search.h"

#include "core/detector/queue.h"
#include "core/detector/reach.h"
#include "core/members/peer.h"
#include "core/runtime/state.h"
#include "core/trust/self.h"

static bool is_probed(const struct kith_node *n, const struct kith_peer *p)
{
	return kith_queue_covers(n, p, KITH_ROUND_PERIOD);
}

/* Probes the next successors that are neither suspected nor in a round at least as quick. */
static void probe_successors(struct kith_node *n, int count, enum kith_round_cause cause)
{
	struct kith_peer *p = n->own->peer;

	if (!n->search->is_on)
		return;
	while (count > 0 && (p = kith_ring_successor_of(n, p)) != NULL)
		if (!kith_queue_covers(n, p, kith_round_rules[cause].kind))
			count = kith_queue_round(n, p, cause) ? count - 1 : 0;
}

/* An overloaded node's regular round would connect only after several times its lag. */
void kith_search_successors(struct kith_node *n, bool was_refused)
{
	probe_successors(n, 2,
			 was_refused && kith_load_lag_us(n) > 0 ? KITH_CAUSE_REFUSAL
								: KITH_CAUSE_SUCCESSOR);
}

void kith_search_reported(struct kith_node *n, const struct kith_peer *suspect)
{
	if (kith_us_elapsed(n->search->reported_at, n->now) < n->timing.period ||
	    !kith_rtt_is_prompt(n, suspect) || kith_load_is_severe(n))
		return;
	n->search->reported_at = n->now;
	probe_successors(n, 1, KITH_CAUSE_SUCCESSOR);
}

/* The round of a reported member would end the search, because only a new silence continues it. */
void kith_search_zone(struct kith_node *n, const struct kith_peer *p)
{
	const uint32_t count = n->peers->count, at = kith_rng_below(&n->rng, count);
	uint32_t left = kith_budget_is_cut(n, p) ? 1 : KITH_ZONE_CONFIRMS, i;

	for (i = 0; i < count && left > 0; i++) {
		struct kith_peer *q = kith_ring_at(n, (at + i) % count);

		if (q == p || q->is_self || !kith_zone_is_same(n, q, p) ||
		    q->status != KITH_STATUS_ALIVE || kith_peer_case(q) != NULL || is_probed(n, q))
			continue;
		left = kith_queue_round(n, q, KITH_CAUSE_ZONE) ? left - 1 : 0;
	}
}

/* Returns the next member of the pass that is worth a probe, or NULL. That is a member in the zone
 * of `found`, or one that programs use if `found` is NULL. */
static struct kith_peer *next_of(struct kith_node *n, struct kith_search_pass *pass,
				 const struct kith_peer *found)
{
	if (!n->search->is_on || kith_load_is_severe(n))
		return NULL;
	if (n->now >= pass->until) {
		pass->at = kith_ring_seek(n, &n->own->peer->record->mid);
		pass->left = n->peers->count;
	}
	while (pass->left > 0) {
		struct kith_peer *p = kith_ring_at(n, pass->at++ % n->peers->count);

		pass->left--;
		pass->until = n->now + KITH_SEARCH_PERIODS * n->timing.period;
		if ((found != NULL ? p->zone == found->zone : p->is_relied_on) && !p->is_self &&
		    kith_peer_is_up(p) && kith_peer_case(p) == NULL &&
		    !kith_silence_doubts_path(p) && !is_probed(n, p))
			return p;
	}
	return NULL;
}

void kith_search_used(struct kith_node *n, const struct kith_peer *missed)
{
	const uint32_t sought = kith_zone_is_near(n, missed) ? n->zones->near : n->zones->far;
	struct kith_peer *p;

	/* The near members soon probe so few between them, and a search would only add traffic. */
	if (sought <= KITH_SEARCH_MEMBERS && sought <= 2 * n->zones->near)
		return;
	for (int i = 0; i < KITH_SEARCH_FANOUT && (p = next_of(n, &n->search->used, NULL)) != NULL;
	     i++)
		(void)kith_queue_round(n, p, KITH_CAUSE_USED);
}

void kith_search_relayed(struct kith_node *n, const struct kith_peer *found)
{
	struct kith_search *s = n->search;

	/* One member must not start search after search by ignoring direct probes at will. */
	if ((s->found_slot == found->slot && n->now < s->found_until) || kith_load_lag_us(n) > 0)
		return;
	s->found_slot = found->slot;
	s->found_until = n->now + KITH_SILENCE_MEMORY;
	if (s->found_zone != found->zone)
		s->zone.left = n->peers->count;
	s->found_zone = found->zone;
	for (int i = 0; i < KITH_SEARCH_RELAYED_FANOUT; i++) {
		struct kith_peer *p = next_of(n, &s->zone, found);
		struct kith_peer *used = next_of(n, &s->used_paths, NULL);

		if (used != NULL)
			kith_reach_doubt_path(n, used);
		if (p != NULL)
			kith_reach_doubt_path(n, p);
	}
}
