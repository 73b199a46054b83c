/* SPDX-License-Identifier: ISC */
/* Decides when a member is forgotten, and runs the periodic sweep of the table. */
#include "core/members/peer.h"

#include "core/members/isolation.h"
#include "core/members/lost.h"
#include "core/members/tomb.h"
#include "core/runtime/state.h"
#include "core/trust/trust.h"
#include "core/trust/words.h"

/* A ticket's hosts return under new names, so their old entries are of little use. */
kith_us kith_member_lingers(const struct kith_node *n, const struct kith_member_body *body)
{
	return (body->flags & KITH_MEMBER_EPHEMERAL) != 0
		       ? kith_us_min(n->reap_after, KITH_EPHEMERAL_LISTED)
		       : n->reap_after;
}

kith_us kith_peer_lingers(const struct kith_node *n, const struct kith_peer *p)
{
	return kith_member_lingers(n, &p->record->body);
}

bool kith_peer_is_over(const struct kith_node *n, const struct kith_peer *p)
{
	return (int64_t)p->record->expires + KITH_RECORD_SLACK_S < (int64_t)kith_now_unix_s(n) ||
	       kith_trust_is_over(n, &p->certificate->c);
}

void kith_peer_note_due(struct kith_node *n, const struct kith_peer *p)
{
	struct kith_peers *ps = n->peers;

	if (p->is_self)
		return;
	if (p->status == KITH_STATUS_FAILED || p->status == KITH_STATUS_LEFT)
		ps->gone_due =
			kith_us_min(ps->gone_due, kith_us_add(p->since, kith_peer_lingers(n, p)));
	if (p->record->expires < ps->expiry_due_s)
		ps->expiry_due_s = p->record->expires;
	if (p->certificate->c.not_after < ps->expiry_due_s)
		ps->expiry_due_s = p->certificate->c.not_after;
}

kith_us kith_peers_next_sweep(const struct kith_node *n)
{
	return n->now + KITH_SWEEP - kith_wall_unix_ms(n) * KITH_MS % KITH_SWEEP;
}

/* Failed and left members are due after some time, and any member when it has expired. All members
 * forget at the same full minute, so that their digests stay equal in between. */
static bool is_due(const struct kith_node *n, const struct kith_peer *p)
{
	if ((p->status == KITH_STATUS_FAILED ? !n->retains_failed
					     : p->status == KITH_STATUS_LEFT) &&
	    kith_peers_next_sweep(n) - KITH_SWEEP - p->since >= kith_peer_lingers(n, p))
		return true;
	return kith_peer_is_over(n, p);
}

static void forget(struct kith_node *n, struct kith_peer *p)
{
	if (p->status != KITH_STATUS_LEFT && p->record->body.addr_count > 0 &&
	    n->peer_hooks->is_reachable(n, p))
		kith_lost_add(n,
			      &(struct kith_lost_addr){.addr = p->record->body.addrs[p->addr_index],
						       .has_stopped = kith_peer_is_stopped(p),
						       .since = n->now});
	kith_peer_reap(n, p);
}

/* Walks the table only if a member may be due, and then recomputes the next deadlines. */
static void reap_due(struct kith_node *n)
{
	struct kith_peers *ps = n->peers;
	uint32_t slot;

	if (n->now < ps->gone_due &&
	    (int64_t)ps->expiry_due_s + KITH_RECORD_SLACK_S >= (int64_t)kith_now_unix_s(n))
		return;
	ps->gone_due = KITH_NEVER;
	ps->expiry_due_s = UINT32_MAX;
	for (slot = 0; slot < kith_slab_end(&ps->table); slot++) {
		struct kith_peer *p = kith_peer_at(n, slot);

		if (p == NULL || p->is_self)
			continue;
		if (is_due(n, p))
			forget(n, p);
		else
			kith_peer_note_due(n, p);
	}
}

static void forget_future(struct kith_node *n)
{
	const int64_t latest_s =
		(int64_t)kith_now_unix_s(n) + KITH_RECORD_FUTURE_S + KITH_RECORD_SLACK_S;
	uint32_t slot;

	for (slot = 0; slot < kith_slab_end(&n->peers->table); slot++) {
		struct kith_peer *p = kith_peer_at(n, slot);
		struct kith_mid mid;

		if (p == NULL || p->is_self || (int64_t)p->record->expires < latest_s)
			continue;
		mid = p->record->mid;
		kith_peer_reap(n, p);
		kith_tomb_open(n, &mid);
	}
}

void kith_peers_forget_future(struct kith_node *n)
{
	n->peers->forgets_future = true;
	kith_timer_set_earlier(n, &n->peers->sweep, n->now);
}

void kith_peer_forget_soon(struct kith_node *n, struct kith_peer *p)
{
	p->since = kith_us_min(p->since, n->now - kith_peer_lingers(n, p) - KITH_SWEEP);
	kith_peer_note_due(n, p);
	kith_timer_set_earlier(n, &n->peers->sweep, n->now);
}

void kith_peers_sweep(struct kith_node *n)
{
	reap_due(n);
	if (n->peers->forgets_future)
		forget_future(n);
	n->peers->forgets_future = false;
	kith_isolation_sweep(n);
	kith_tombs_sweep(n);
	kith_words_sweep(n);
	if (n->peers->count > 1 || n->tombs->count > 0 || n->words->count > 0 || n->lost->count > 0)
		kith_timer_set(n, &n->peers->sweep, kith_peers_next_sweep(n));
}
