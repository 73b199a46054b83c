/* SPDX-License-Identifier: ISC */
#include "core/ingest/expel.h"

#include "base/mem.h"
#include "base/time.h"
#include "core/detector/period.h"
#include "core/detector/suspect.h"
#include "core/local/join.h"
#include "core/local/partner.h"
#include "core/members/peer.h"
#include "core/members/tomb.h"
#include "core/members/trace.h"
#include "core/runtime/state.h"
#include "core/transport/stream.h"
#include "core/trust/fact.h"
#include "core/trust/self.h"
#include "core/trust/trust.h"
#include "core/trust/words.h"
#include <string.h>

void kith_expel_fini(struct kith_node *n)
{
	kith_mem_free(&n->alloc, n->expulsions->told);
	memset(n->expulsions, 0, sizeof(*n->expulsions));
}

static kith_us next_look(const struct kith_node *n)
{
	const kith_us judged = n->expulsions->judged;

	return judged == 0 ? n->now : kith_us_max(n->now, kith_us_add(judged, KITH_EXPEL_GAP));
}

void kith_expel_soon(struct kith_node *n)
{
	n->expulsions->is_due = true;
	kith_timer_set_earlier(n, &n->peers->sweep, next_look(n));
}

struct kith_authority_record *kith_expel_add_record(struct kith_node *n,
						    const struct kith_word_key *key,
						    const struct kith_record_head *h,
						    struct kith_fact *record)
{
	bool may_expel = false;
	struct kith_authority_record *w = kith_words_add(n, key, h, record, &may_expel);

	if (may_expel)
		kith_expel_soon(n);
	return w;
}

/* Another root than ours means that there may be words that we lack, until a synchronisation brought them:
 * it stays another one as long as we hold members whom the others have expelled. */
static bool may_lack(const struct kith_node *n, kith_us since)
{
	const struct kith_partners *s = n->partners;

	if (n->expulsions->has_verdict && n->expulsions->verdict_at >= since)
		return false;
	return !s->is_joined ||
	       (s->differs_since != KITH_NEVER && (s->synced == KITH_NEVER || s->synced < since));
}

/* Each retirement for itself: what an authority says of others does not prolong it. */
static bool waits_for_heir(const struct kith_node *n, const struct kith_cause *cause)
{
	const kith_us since = kith_us_elapsed(cause->retired, n->now);

	return cause->has_heir &&
	       (since < KITH_HEIR_WAIT || (since < KITH_HEIR_WAIT_MAX && may_lack(n, cause->retired)));
}

static bool is_any_waiting(const struct kith_node *n)
{
	uint32_t i;

	for (i = 0; i < n->trust->count; i++)
		if (n->trust->table[i].is.is_retired && waits_for_heir(n, &n->trust->table[i].cause))
			return true;
	return false;
}

bool kith_expel_is_out(const struct kith_node *n, const struct kith_certificate *c,
		       struct kith_cause *cause)
{
	return kith_trust_stands(n, c, cause) != 0 && !kith_trust_is_over(n, c) &&
	       !waits_for_heir(n, cause);
}

/* The tombstone hides the member's entries in the snapshot, which a later delegation would let load.
 * If that delegation may merely be late, as an heir's, the tombstone must not block the record. */
static void forget(struct kith_node *n, struct kith_peer *p)
{
	const struct kith_mid mid = p->record->mid;
	const uint32_t expires_s = p->record->expires;
	const bool is_outside_scope = kith_trust_stands(n, &p->certificate->c, NULL) == KITH_ESCOPE;

	kith_peer_reap(n, p);
	if (!is_outside_scope)
		kith_tomb_bury(n, &mid, 0, 0, expires_s);
}

static void forget_told(struct kith_node *n)
{
	struct kith_expulsions *ex = n->expulsions;
	struct kith_cause unused;

	while (ex->count > 0) {
		struct kith_peer *p = kith_peer_at(n, ex->told[--ex->count]);

		if (p != NULL && !p->is_self && kith_expel_is_out(n, &p->certificate->c, &unused))
			forget(n, p);
	}
}

/* Without memory to remember it for a tick it goes at once, and its host reads no name. */
static void expel(struct kith_node *n, struct kith_peer *p, const struct kith_cause *cause)
{
	struct kith_expulsions *ex = n->expulsions;
	const struct kith_mid mid = p->record->mid;
	void *told = ex->told;

	kith_peer_expelled(n, p, &cause->by);
	kith_suspect_disown(n, &mid);
	if (!kith_mem_grow(&n->alloc, &told, &ex->room, ex->count + 1, sizeof(*ex->told))) {
		forget(n, p);
		return;
	}
	ex->told = told;
	ex->told[ex->count++] = p->slot;
}

/* Ends all streams with whom has a certificate that counts no longer. */
static void end_untrusted_streams(struct kith_node *n)
{
	struct kith_link *l = n->streams->list.next;
	struct kith_cause unused;

	while (l != &n->streams->list) {
		struct kith_stream *s = KITH_CONTAINER(l, struct kith_stream, link);

		l = l->next;
		if (s->certificate != NULL && kith_expel_is_out(n, &s->certificate->c, &unused)) {
			kith_stream_end(n, s, KITH_SEED_UNTRUSTED, false);
			l = n->streams->list.next; /* whoever was told may have ended others */
		}
	}
}

/* The authority `by` has expelled us: the host is told, and nothing is signed any more. */
static void expel_self(struct kith_node *n, const struct kith_mid *by)
{
	struct kith_event e = {.kind = KITH_EVENT_REVOKED, .mid = n->own->secrets->identity.mid, .by = *by};

	n->own->is_over = n->expulsions->is_self_out = true;
	kith_period_stop(n);
	kith_join_stop(n);
	kith_trace(n, "revoked", n->own->peer, NULL);
	kith_out_event(n, &e);
}

void kith_expel_on_sweep(struct kith_node *n)
{
	struct kith_cause cause;
	uint32_t slot;

	forget_told(n);
	if (!n->expulsions->is_due)
		return;
	if (next_look(n) > n->now) {
		kith_timer_set_earlier(n, &n->peers->sweep, next_look(n));
		return;
	}
	n->expulsions->is_due = is_any_waiting(n);
	n->expulsions->judged = n->now;
	end_untrusted_streams(n);
	if (!n->own->is_over && kith_expel_is_out(n, &n->own->certificate->c, &cause))
		expel_self(n, &cause.by);
	for (slot = 0; slot < kith_slab_end(&n->peers->table); slot++) {
		struct kith_peer *p = kith_peer_at(n, slot);

		if (p != NULL && !p->is_self && kith_expel_is_out(n, &p->certificate->c, &cause))
			expel(n, p, &cause);
	}
	if (n->expulsions->is_due)
		kith_timer_set_earlier(n, &n->peers->sweep, kith_us_add(n->now, KITH_SECOND));
	if (n->expulsions->count > 0)
		kith_timer_set_earlier(n, &n->peers->sweep, n->now + 1);
}
