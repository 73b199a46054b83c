/* SPDX-License-Identifier: ISC */
#include "core/members/evidence.h"

#include "base/mem.h"
#include "core/members/ledger.h"
#include "core/members/peer.h"
#include "core/runtime/state.h"
#include "core/trust/fact.h"
#include "core/trust/rumor.h"
#include <string.h>

struct kith_case *kith_evidence_open(struct kith_node *n, struct kith_peer *p)
{
	struct kith_case *c = kith_peer_case(p);

	if (c != NULL || kith_ledger(n, p) == NULL)
		return c;
	c = kith_mem_new(&n->alloc, 1, sizeof(*c));
	if (c == NULL || !kith_timer_init(n, &c->timer, KITH_TIMER_CASE, p)) {
		kith_mem_free(&n->alloc, c);
		return NULL;
	}
	c->peer = p;
	c->suspect_at = c->refused_at = c->looked_at = KITH_NEVER;
	c->expressed_at = c->tripled_at = c->stalled_at = KITH_NEVER;
	p->ledger->kase = c;
	n->suspects->cases++;
	return c;
}

static void discharge(struct kith_node *n, struct kith_held *h)
{
	struct kith_peer *by = h->is_charged ? kith_peer_find(n, &h->by) : NULL;

	if (by != NULL && by->suspicions_live > 0)
		by->suspicions_live--;
	h->is_charged = false;
}

void kith_evidence_discharge(struct kith_node *n, struct kith_case *c)
{
	for (int i = 0; i < c->held_count; i++)
		discharge(n, &c->held[i]);
}

static void release(struct kith_node *n, struct kith_held *h)
{
	discharge(n, h);
	kith_rumor_drop(n, &h->rumor, h->record);
	kith_fact_unref(n, h->record);
}

void kith_evidence_drop(struct kith_node *n, struct kith_case *c, int i)
{
	struct kith_held *last = &c->held[c->held_count - 1];

	release(n, &c->held[i]);
	c->held[i] = *last;
	memset(last, 0, sizeof(*last));
	c->held_count--;
}

void kith_evidence_close(struct kith_node *n, struct kith_peer *p)
{
	struct kith_case *c = kith_peer_case(p);

	if (c == NULL)
		return;
	while (c->held_count > 0)
		release(n, &c->held[--c->held_count]);
	kith_timer_fini(n, &c->timer);
	kith_mem_free(&n->alloc, c);
	p->ledger->kase = NULL;
	n->suspects->cases--;
	kith_timer_stop(n, &p->ledger->reprobe);
}

struct kith_held *kith_evidence_held_by(struct kith_case *c, const struct kith_mid *by)
{
	int i;

	for (i = 0; i < c->held_count; i++)
		if (memcmp(c->held[i].by.b, by->b, sizeof(by->b)) == 0)
			return &c->held[i];
	return NULL;
}

struct kith_held *kith_evidence_hold(struct kith_node *n, struct kith_case *c,
				     const struct kith_mid *by, const struct kith_suspicion *s,
				     struct kith_fact *record, uint32_t expires)
{
	struct kith_held *h = kith_evidence_held_by(c, by);
	struct kith_peer *suspector = kith_peer_find(n, by);
	const int64_t life_s = (int64_t)expires - kith_now_unix_s(n);
	int i;

	for (i = 0; h == NULL && c->held_count == KITH_SUSPICIONS_PER_TARGET && i < c->held_count;
	     i++)
		if (c->held[i].is_cleared)
			kith_evidence_drop(n, c, i);
	if (h == NULL && c->held_count == KITH_SUSPICIONS_PER_TARGET)
		return NULL;
	if (h == NULL) {
		h = &c->held[c->held_count++];
		/* The limit per suspector does not apply to the local node. */
		h->is_charged =
			suspector != NULL && !suspector->is_self && kith_peer_is_up(c->peer);
		if (h->is_charged)
			suspector->suspicions_live++;
	}
	kith_fact_ref(record);
	kith_rumor_drop(n, &h->rumor, h->record);
	kith_fact_unref(n, h->record);
	h->record = record;
	h->by = *by;
	h->kind = s->kind;
	h->path = s->path;
	h->is_own = suspector != NULL && suspector->is_self;
	h->is_cleared = false;
	h->came = n->now;
	h->until = kith_us_add(n->now, life_s > 0 ? life_s * KITH_SECOND : 0);
	return h;
}

void kith_evidence_weigh(const struct kith_node *n, const struct kith_peer *p, uint8_t *evidence,
			 uint8_t *need)
{
	const uint32_t present = kith_peers_present(n);
	const uint32_t others = present - (kith_peer_is_up(p) && present > 0 ? 1 : 0);
	const struct kith_case *c = kith_peer_case(p);
	uint32_t sum = 0;
	int i;

	for (i = 0; c != NULL && i < c->held_count; i++)
		sum += kith_evidence_counts(&c->held[i]) ? 1 : 0;
	*need = others >= 3 ? 3 : 2; /* min(3, max(2, others)) */
	if (c != NULL && c->own_rounds > 0)
		sum = c->own_rounds + (c->has_witness && sum < *need - 1u ? *need - 1u : sum);
	if (c != NULL && c->is_adopted && sum < *need)
		sum = *need;
	*evidence = (uint8_t)(sum > UINT8_MAX ? UINT8_MAX : sum);
}

const struct kith_held *kith_evidence_first(const struct kith_case *c)
{
	const struct kith_held *first = NULL;
	int i;

	for (i = 0; i < c->held_count; i++)
		if (!c->held[i].is_cleared && (first == NULL || c->held[i].came < first->came))
			first = &c->held[i];
	return first;
}

bool kith_evidence_is_unreported(const struct kith_peer *p)
{
	const struct kith_case *c = kith_peer_case(p);

	return p->status == KITH_STATUS_FAILED && c != NULL && c->own_quiet && !c->has_witness &&
	       kith_evidence_first(c) == NULL;
}

uint32_t kith_evidence_refusals(const struct kith_case *c)
{
	uint32_t sum = 0;
	int i;

	for (i = 0; i < c->held_count; i++)
		sum += kith_evidence_counts(&c->held[i]) &&
				       c->held[i].kind == KITH_SUSPICION_REFUSAL
			       ? 1
			       : 0;
	return sum;
}
