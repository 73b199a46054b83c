/* SPDX-License-Identifier: ISC */
#include "core/detector/rounds.h"

#include "base/mem.h"
#include "core/runtime/state.h"

struct kith_round *kith_rounds_spare(struct kith_node *n)
{
	struct kith_probes *ps = n->probes;
	struct kith_round *r;

	for (uint32_t i = 0; i < ps->round_count; i++)
		if (!ps->rounds[i]->in_use)
			return ps->rounds[i];
	r = ps->round_count < KITH_ROUNDS_MAX ? kith_mem_new(&n->alloc, 1, sizeof(*r)) : NULL;
	if (r == NULL || !kith_timer_init(n, &r->timer, KITH_TIMER_ROUND, r)) {
		kith_mem_free(&n->alloc, r);
		return NULL;
	}
	return ps->rounds[ps->round_count++] = r;
}

bool kith_probes_init(struct kith_node *n)
{
	n->probes->answered = KITH_NEVER;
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

static bool has_verdict(const struct kith_round *r)
{
	return r->kind != KITH_ROUND_PING && r->kind != KITH_ROUND_REACH;
}

struct kith_round *kith_rounds_express(struct kith_node *n, const struct kith_peer *p)
{
	uint32_t i;

	for (i = 0; i < n->probes->round_count; i++) {
		struct kith_round *r = n->probes->rounds[i];

		if (r->in_use && r->target == p && r->kind != KITH_ROUND_PERIOD && has_verdict(r))
			return r;
	}
	return NULL;
}

bool kith_probe_is_busy(const struct kith_node *n)
{
	return n->probes->running == KITH_ROUNDS_MAX;
}

bool kith_probe_is_probed(const struct kith_node *n, const struct kith_peer *p)
{
	uint32_t i;

	for (i = 0; i < n->probes->round_count; i++)
		if (n->probes->rounds[i]->in_use && n->probes->rounds[i]->target == p &&
		    has_verdict(n->probes->rounds[i]))
			return true;
	return false;
}

bool kith_probe_has_round(const struct kith_node *n, const struct kith_peer *p)
{
	for (uint32_t i = 0; i < n->probes->round_count; i++)
		if (n->probes->rounds[i]->in_use && n->probes->rounds[i]->target == p)
			return true;
	return false;
}

struct kith_round *kith_rounds_find(struct kith_node *n, const struct kith_peer *target,
				    uint32_t seq)
{
	uint32_t i;

	for (i = 0; i < n->probes->round_count; i++) {
		struct kith_round *r = n->probes->rounds[i];

		if (r->in_use && r->seq == (seq & ~UINT32_C(15)) &&
		    (target == NULL || r->target == target))
			return r;
	}
	return NULL;
}
