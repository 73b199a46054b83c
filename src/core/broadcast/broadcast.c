/* SPDX-License-Identifier: ISC */
#include "core/broadcast/broadcast.h"

#include "base/mem.h"
#include "core/broadcast/inbox.h"
#include "core/broadcast/outbox.h"
#include "core/broadcast/sealed.h"
#include "core/broadcast/spread.h"
#include "core/ingest/entry.h"
#include "core/members/talk.h"
#include "core/runtime/features.h"

bool kith_broadcast_init(struct kith_node *n)
{
	struct kith_broadcasts *b;

	if (n->broadcasts != NULL)
		return true;
	b = n->broadcasts = kith_mem_new(&n->alloc, 1, sizeof(*b));
	if (b == NULL)
		return false;
	kith_list_init(&b->incomplete);
	kith_list_init(&b->inbox);
	kith_list_init(&b->outbox);
	if (!kith_timer_init(n, &b->sweep, KITH_TIMER_EVENT_SWEEP, b) ||
	    !kith_timer_init(n, &b->push, KITH_TIMER_EVENT_PUSH, b) ||
	    !kith_timer_init(n, &b->fetch, KITH_TIMER_EVENT_FETCH, b) ||
	    !kith_timer_init(n, &b->announce, KITH_TIMER_EVENT_ANNOUNCE, b) ||
	    !kith_timer_init(n, &b->ask, KITH_TIMER_QUERY, b)) {
		kith_broadcast_fini(n);
		return false;
	}
	kith_timer_set(n, &b->sweep, n->now + KITH_SWEEP);
	return true;
}

void kith_broadcast_fini(struct kith_node *n)
{
	struct kith_broadcasts *b = n->broadcasts;

	if (b == NULL)
		return;
	kith_inbox_expire(n, KITH_NEVER);
	kith_outbox_fini(n);
	kith_journal_fini(n);
	kith_timer_fini(n, &b->sweep);
	kith_timer_fini(n, &b->push);
	kith_timer_fini(n, &b->fetch);
	kith_timer_fini(n, &b->announce);
	kith_timer_fini(n, &b->ask);
	kith_mem_free(&n->alloc, b);
	n->broadcasts = NULL;
}

void kith_broadcast_on_sweep(struct kith_node *n, void *owner)
{
	struct kith_broadcasts *b = owner;

	kith_journal_sweep(n);
	kith_inbox_expire(n, n->now);
	kith_timer_set(n, &b->sweep, n->now + KITH_SWEEP);
}

void kith_broadcast_on_ask(struct kith_node *n, void *)
{
	kith_outbox_send(n, kith_inbox_query_in);
}

/* A relay verifies the envelope, because its target would blame the relay for a forgery. */
static void relay(struct kith_node *n, struct kith_peer *origin, struct kith_peer *target,
		  const struct kith_msg *m)
{
	if (kith_bucket_take(&n->broadcasts->query_replies, n->now, KITH_BROADCAST_REPLIES_PER_S,
			     KITH_BROADCAST_REPLIES_BURST / 2) &&
	    kith_courier_verify(n, origin, origin->certificate, m->blob))
		kith_courier_send(n, target, m);
}

/* After either end has replaced its session, the keys differ until its record arrives. The query's
 * origin then asks again. */
static bool unseal(struct kith_node *n, struct kith_peer *origin, struct kith_envelope *e,
		   struct kith_sealed_storage *storage)
{
	const struct kith_keys *keys = kith_talk_keys(n, origin);
	const int rc = keys != NULL ? kith_sealed_open(e, &keys->pair, storage) : KITH_EAUTH;

	if (rc == KITH_EAUTH)
		KITH_DROP(n, unknown_receiver);
	else if (rc != 0)
		KITH_DROP(n, record_malformed);
	return rc == 0;
}

static void envelope_in(struct kith_node *n, struct kith_peer *from, const struct kith_msg *m)
{
	struct kith_peer *origin, *target;
	struct kith_sealed_storage storage;
	struct kith_envelope e;

	if (!kith_envelope_read(m->blob, &e)) {
		KITH_DROP(n, record_malformed);
		return;
	}
	if (e.type == KITH_ENVELOPE_EVENT) {
		kith_spread_event_in(n, from, m, &e);
		return;
	}
	origin = kith_peer_find(n, &e.origin);
	target = kith_peer_find(n, &e.target);
	if (origin == NULL || target == NULL || origin == target ||
	    origin->status == KITH_STATUS_LEFT || e.epoch != origin->record->epoch ||
	    e.target_epoch != target->record->epoch)
		return;
	if (!target->is_self) {
		if (from == origin)
			relay(n, origin, target, m);
		return;
	}
	/* The session authenticates a direct answer. A query starts programs, and the thief of
	 * this node's session key could send one in the name of any peer. */
	if ((from != origin || e.type == KITH_ENVELOPE_QUERY || e.siv != NULL) &&
	    !kith_courier_verify(n, from, origin->certificate, m->blob))
		return;
	if (e.siv != NULL && !unseal(n, origin, &e, &storage))
		return;
	if (e.type == KITH_ENVELOPE_QUERY)
		kith_inbox_query_in(n, origin, &e);
	else
		kith_outbox_answer_in(n, origin, &e, from == origin);
}

void kith_broadcast_in(struct kith_node *n, struct kith_peer *from, const struct kith_msg *m)
{
	static void (*const handlers[])(struct kith_node *, struct kith_peer *,
					const struct kith_msg *) = {

		[KITH_MSG_RESEND] = kith_repair_fetch_in,
		[KITH_MSG_DIGEST] = kith_repair_digest_in,
		[KITH_MSG_HEADS] = kith_repair_heads_in,
		[KITH_MSG_ENVELOPE] = envelope_in,
		[KITH_MSG_SENDER] = kith_repair_sender_in,
	};

	if (m->kind < sizeof(handlers) / sizeof(handlers[0]) && handlers[m->kind] != NULL &&
	    KITH_USES(n, BROADCAST) && !kith_entry_is_from_convict(n, from) &&
	    kith_broadcast_init(n))
		handlers[m->kind](n, from, m);
}
