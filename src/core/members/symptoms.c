/* SPDX-License-Identifier: ISC */
#include "core/members/symptoms.h"

#include "core/members/peer.h"
#include "core/runtime/state.h"
#include <string.h>

bool kith_symptom_is_current(const struct kith_node *n, const struct kith_symptom *s)
{
	const struct kith_peer *p = s->count > 0 ? kith_peer_find(n, &s->mid) : NULL;

	return p != NULL && p->status == KITH_STATUS_ALIVE && p->since <= s->last &&
	       kith_us_elapsed(s->last, n->now) < (s->kind == KITH_SYMPTOM_DUPLICATE
							   ? KITH_DUPLICATE_LIFE
							   : KITH_SYMPTOM_LIFE);
}

struct kith_symptom *kith_symptom_find(const struct kith_node *n, const struct kith_mid *mid,
				       enum kith_symptom_kind kind)
{
	for (uint32_t i = 0; i < KITH_SYMPTOMS_MAX; i++) {
		struct kith_symptom *s = &n->symptoms->table[i];

		if (s->count > 0 && s->kind == kind && memcmp(&s->mid, mid, sizeof(*mid)) == 0 &&
		    kith_symptom_is_current(n, s))
			return s;
	}
	return NULL;
}

static struct kith_symptom *spare_entry(struct kith_node *n)
{
	struct kith_symptom *oldest = &n->symptoms->table[0];

	for (uint32_t i = 0; i < KITH_SYMPTOMS_MAX; i++) {
		struct kith_symptom *s = &n->symptoms->table[i];

		if (!kith_symptom_is_current(n, s))
			return s;
		if (s->last < oldest->last)
			oldest = s;
	}
	return oldest;
}

void kith_symptom_add(struct kith_node *n, const struct kith_mid *mid, enum kith_symptom_kind kind)
{
	struct kith_symptom *s = kith_symptom_find(n, mid, kind);

	if (s == NULL) {
		s = spare_entry(n);
		*s = (struct kith_symptom){.mid = *mid, .kind = kind};
	}
	s->count++;
	s->last = n->now;
}

void kith_symptom_clear(struct kith_node *n, const struct kith_mid *mid,
			enum kith_symptom_kind kind)
{
	struct kith_symptom *s = kith_symptom_find(n, mid, kind);

	if (s != NULL)
		s->count = 0;
}

/* A failure counts only if the member answers directly, as far as this node knows. The path may
 * still be cut or slow, so it only opens an entry, which a ping has to confirm. */
void kith_symptom_on_dial(struct kith_node *n, const struct kith_mid *mid, bool is_accepted)
{
	const struct kith_peer *p = kith_peer_find(n, mid);

	if (is_accepted)
		kith_symptom_clear(n, mid, KITH_SYMPTOM_NO_TCP);
	else if (p != NULL && kith_peer_case(p) == NULL &&
		 (p->ledger == NULL || p->ledger->helper == 0) &&
		 kith_symptom_find(n, mid, KITH_SYMPTOM_NO_TCP) == NULL)
		kith_symptom_add(n, mid, KITH_SYMPTOM_NO_TCP);
}

/* Refusals in quick succession count once, because the process may just be restarting. */
void kith_symptom_on_udp_only(struct kith_node *n, const struct kith_mid *mid)
{
	const struct kith_symptom *known = kith_symptom_find(n, mid, KITH_SYMPTOM_NO_TCP);

	if (known == NULL || kith_us_elapsed(known->last, n->now) >= KITH_SYMPTOM_DIAL_GAP)
		kith_symptom_add(n, mid, KITH_SYMPTOM_NO_TCP);
}

/* A member that still cannot connect repeats its report with its next ack. */
void kith_symptom_on_incoming(struct kith_node *n)
{
	for (uint32_t i = 0; i < KITH_SYMPTOMS_MAX; i++)
		if (n->symptoms->table[i].kind == KITH_SYMPTOM_NO_TCP_THERE)
			n->symptoms->table[i].count = 0;
}
