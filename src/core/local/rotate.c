/* SPDX-License-Identifier: ISC */
#include "core/local/rotate.h"

#include "base/cur.h"
#include "core/local/clocks.h"
#include "core/local/own.h"
#include "core/members/peer.h"
#include "core/members/ring.h"
#include "core/members/talk.h"
#include "core/members/trace.h"
#include "core/runtime/state.h"
#include "core/trust/self.h"
#include <string.h>

bool kith_rotate_init(struct kith_node *n)
{
	return kith_timer_init(n, &n->rotation->former, KITH_TIMER_FORMER, NULL);
}

void kith_rotate_fini(struct kith_node *n)
{
	kith_timer_fini(n, &n->rotation->former);
}

void kith_rotate(struct kith_node *n)
{
	struct kith_own *own = n->own;
	struct kith_own_secrets *s = own->secrets;
	uint32_t i;

	if (kith_own_is_started(n)) {
		s->former = s->session;
		kith_timer_set(n, &n->rotation->former, kith_us_add(n->now, KITH_FORMER_TIME));
	}
	kith_session_new(&s->session, &n->secret, &n->cid, &s->identity.mid);
	memcpy(own->body.session_pk, s->session.pk, sizeof(own->body.session_pk));
	n->own->session_since = n->now;
	n->rotation->deaf = 0;
	KITH_COUNT(n, sessions);
	for (i = 0; i < n->peers->count; i++)
		kith_talk_rotate(n, kith_ring_at(n, i));
}

/* Whoever hears us knows our session's id: it is as good as any random number. */
static kith_us end_of_life(const struct kith_node *n)
{
	const uint64_t sid = kith_get_u64(n->own->secrets->session.sid);

	return kith_us_add(n->own->session_since, KITH_REFRESH - (kith_us)(sid % (KITH_REFRESH / 4)));
}

kith_us kith_rotate_due(const struct kith_node *n)
{
	const kith_us at = end_of_life(n);

	return at > n->now ? at : kith_us_add(n->now, KITH_REFRESH);
}

void kith_rotate_old(struct kith_node *n)
{
	if (n->now >= end_of_life(n) && !kith_clocks_are_far(n))
		kith_rotate(n);
}

void kith_rotate_on_timer(struct kith_node *n, void *)
{
	kith_wipe(&n->own->secrets->former, sizeof(n->own->secrets->former));
}

/* --- evidence -------------------------------------------------------------------------------- */

/* Wrong evidence costs one more record. True: the caller signs it. */
static bool on_evidence(struct kith_node *n)
{
	struct kith_own *own = n->own;

	if (!kith_own_is_started(n) || own->is_over || n->now < n->rotation->evidence_next ||
	    kith_clocks_are_far(n))
		return false;
	n->rotation->evidence_next = kith_us_add(n->now, KITH_ROTATE_GAP);
	/* What was signed after the snapshot had numbers, too. */
	if (own->numbered < kith_now_unix_s(n))
		own->numbered = kith_now_unix_s(n);
	kith_trace(n, "rotate", own->peer, NULL);
	kith_rotate(n);
	return true;
}

bool kith_rotate_jumped(struct kith_node *n, int64_t by_ms)
{
	return (by_ms > KITH_ROTATE_JUMP_MS || by_ms < -KITH_ROTATE_JUMP_MS) && on_evidence(n);
}

void kith_rotate_answered(struct kith_node *n)
{
	n->rotation->deaf = 0;
}

void kith_rotate_deaf(struct kith_node *n)
{
	if (++n->rotation->deaf < KITH_ROTATE_DEAF)
		return;
	n->rotation->deaf = 0;
	if (on_evidence(n))
		kith_own_sign(n, KITH_OWN_START);
}

/* --- the former session ------------------------------------------------------------------------ */

bool kith_rotate_is_former(const struct kith_node *n, const uint8_t *rtag)
{
	return kith_timer_is_set(&n->rotation->former) &&
	       memcmp(rtag, n->own->secrets->former.sid, 3) == 0;
}

int kith_rotate_pair(struct kith_node *n, const struct kith_peer *p, struct kith_pair *pair)
{
	const struct kith_own_secrets *s = n->own->secrets;

	if (!kith_bucket_take(&n->rotation->packets, n->now, 100, 200))
		return KITH_EFULL;
	KITH_COUNT(n, key_agreements);
	return kith_pair_make(pair, &s->former, &n->cid, &s->identity.mid, &p->record->mid,
			      p->record->body.session_pk);
}
