/* SPDX-License-Identifier: ISC */
#include "core/detector/rounds.h"

#include "base/mem.h"
#include "core/runtime/state.h"

static bool awaits_ack(const struct kith_node *n, const struct kith_round *r)
{
	return r->in_use ||
	       (r->is_overdue && n->now - r->begun < KITH_LATE_ACK_PERIODS * n->timing.period);
}

struct kith_round *kith_rounds_spare(struct kith_node *n)
{
	struct kith_probes *ps = n->probes;
	struct kith_round *r, *oldest = NULL;

	for (uint32_t i = 0; i < ps->round_count; i++) {
		r = ps->rounds[i];
		if (!awaits_ack(n, r))
			return r;
		if (!r->in_use && (oldest == NULL || r->begun < oldest->begun))
			oldest = r;
	}
	r = ps->round_count < KITH_ROUNDS_MAX ? kith_mem_new(&n->alloc, 1, sizeof(*r)) : NULL;
	if (r == NULL || !kith_timer_init(n, &r->timer, KITH_TIMER_ROUND, r)) {
		kith_mem_free(&n->alloc, r);
		return oldest;
	}
	return ps->rounds[ps->round_count++] = r;
}

bool kith_probes_init(struct kith_node *n)
{
	n->probes->answered = n->probes->answered_on_port = KITH_NEVER;
	n->probes->next_seq = 16;
	return kith_rounds_spare(n) != NULL;
}

void kith_probes_fini(struct kith_node *n)
{
	while (n->probes->round_count > 0) {
		struct kith_round *r = n->probes->rounds[--n->probes->round_count];

		kith_timer_fini(n, &r->timer);
		kith_mem_free(&n->alloc, r);
	}
}

struct kith_round *kith_rounds_of(const struct kith_node *n, const struct kith_peer *p,
				  enum kith_round_kind kind)
{
	for (uint32_t i = 0; n->probes->running > 0 && i < n->probes->round_count; i++) {
		struct kith_round *r = n->probes->rounds[i];

		if (r->in_use && r->target == p && r->kind >= kind)
			return r;
	}
	return NULL;
}

bool kith_rounds_has(const struct kith_node *n, const struct kith_peer *p,
		     enum kith_round_kind kind)
{
	for (uint32_t i = 0; i < n->probes->round_count; i++) {
		const struct kith_round *r = n->probes->rounds[i];

		if (r->in_use && r->target == p && r->kind == kind)
			return true;
	}
	return false;
}

struct kith_round *kith_rounds_find(struct kith_node *n, const struct kith_peer *target,
				    uint32_t seq)
{
	uint32_t i;

	for (i = 0; i < n->probes->round_count; i++) {
		struct kith_round *r = n->probes->rounds[i];

		if (r->seq == (seq & ~UINT32_C(15)) && awaits_ack(n, r) &&
		    (target == NULL || r->target == target))
			return r;
	}
	return NULL;
}
