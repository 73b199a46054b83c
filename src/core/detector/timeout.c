/* SPDX-License-Identifier: ISC */
#include "core/detector/timeout.h"

#include "core/detector/dispute.h"
#include "core/detector/probe.h"
#include "core/detector/suspect.h"
#include "core/members/evidence.h"
#include "core/members/peer.h"
#include "core/members/talk.h"
#include "core/runtime/state.h"

/* An older release reports a stalled member at once, a newer one after the grace period. */
static bool has_waited(const struct kith_node *n, const struct kith_held *h)
{
	const struct kith_peer *by = kith_peer_find(n, &h->by);

	return by != NULL && (by->record->body.flags & KITH_MEMBER_GRACE) != 0;
}

kith_us kith_timeout_grace_end(const struct kith_node *n, const struct kith_case *c)
{
	const kith_us grace = KITH_GRACE_PERIODS * kith_us_min(n->timing.period, KITH_SECOND) +
			      kith_load_allowance_us(n);
	kith_us end = kith_us_add(c->stalled_at, grace);

	/* Reports count too: a full accept queue makes a stalled member look unreachable. */
	for (int i = 0; i < c->held_count; i++) {
		const struct kith_held *h = &c->held[i];

		if (kith_evidence_counts(h) && (h->path & KITH_PATH_TCP_ACCEPTED) != 0)
			end = kith_us_min(end, kith_us_add(h->came, has_waited(n, h) ? 0 : grace));
	}
	return end;
}

bool kith_timeout_in_grace(const struct kith_node *n, const struct kith_case *c)
{
	const kith_us end = c != NULL ? kith_timeout_grace_end(n, c) : KITH_NEVER;

	return end != KITH_NEVER && n->now < end && !c->own_refused;
}

static bool others_agree(const struct kith_node *n, const struct kith_case *c)
{
	uint8_t evidence, need;

	kith_evidence_weigh(n, c->peer, &evidence, &need);
	return evidence - c->own_rounds >= need - 1;
}

/* Others agree, the local link works, and the suspect has sent nothing. */
static bool is_unreachable(const struct kith_node *n, const struct kith_case *c)
{
	const struct kith_talk *talk = kith_talk_of(n, c->peer);

	if (talk != NULL && talk->heard != KITH_NEVER && talk->heard >= c->suspect_at)
		return false;
	return others_agree(n, c) && !c->own_quiet;
}

/* Other nodes may already consider it disputed, and then relay its refutation slowly. */
static bool has_refuted_lately(const struct kith_node *n, const struct kith_peer *p)
{
	const struct kith_dispute *d = &p->ledger->dispute;

	return d->times > 0 && kith_us_elapsed(d->refuted, n->now) < KITH_DISPUTE_MEMORY(n);
}

bool kith_timeout_is_short(const struct kith_node *n, const struct kith_case *c)
{
	return !kith_load_is_severe(n) && kith_probe_is_reliable(n) &&
	       !has_refuted_lately(n, c->peer) &&
	       (kith_timeout_grace_end(n, c) != KITH_NEVER || is_unreachable(n, c));
}

kith_us kith_timeout_due(const struct kith_node *n, const struct kith_case *c)
{
	const kith_us grace_end = kith_timeout_grace_end(n, c);
	const bool is_stalled = grace_end != KITH_NEVER;
	const kith_us from = is_stalled ? kith_us_max(c->suspect_at, grace_end) : c->suspect_at;
	/* The answers of a sound member may wait in the backlog of an overloaded node. */
	const kith_us usual = kith_suspect_patience(n) +
			      (is_stalled || !others_agree(n, c) ? kith_load_allowance_us(n) : 0);

	if (kith_is_disputed(n, c->peer))
		return kith_us_add(from, 2 * usual);
	/* A node that receives nothing is probably the faulty one. */
	if (c->own_quiet && kith_probe_is_doubtful(n))
		return kith_us_add(from, 3 * usual / 2);
	if (!kith_timeout_is_short(n, c))
		return kith_us_add(from, usual);
	if (is_stalled)
		return kith_us_add(from, 3 * n->timing.period / 2);
	return kith_us_add(from, kith_us_max(2 * n->timing.period, usual / 3));
}
