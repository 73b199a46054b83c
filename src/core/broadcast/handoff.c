/* SPDX-License-Identifier: ISC */
#include "core/broadcast/handoff.h"

#include "core/broadcast/courier.h"
#include "core/broadcast/journal.h"
#include "core/trust/self.h"

enum { OFFER_FANOUT = 3 };

#define OFFER_GAP (100 * KITH_MS)

static struct kith_event_log *local_log(const struct kith_node *n)
{
	const struct kith_peer *self = n->own->peer;

	if (n->broadcasts == NULL || self == NULL)
		return NULL;
	return kith_journal_find(n, &self->record->mid, self->record->epoch);
}

/* A member that is stopping too will not keep the events. */
void kith_handoff_confirm(struct kith_node *n, const struct kith_peer *from, uint32_t seq)
{
	struct kith_event_log *log = local_log(n);

	if (log != NULL && seq > log->confirmed && from->record->body.state == KITH_MEMBER_ALIVE)
		log->confirmed = seq < log->delivered ? seq : log->delivered;
}

uint32_t kith_handoff_unconfirmed(const struct kith_node *n)
{
	const struct kith_event_log *log = local_log(n);

	return log != NULL ? log->delivered - log->confirmed : 0;
}

void kith_handoff_begin(struct kith_node *n)
{
	if (n->broadcasts != NULL)
		n->broadcasts->handoff_index = n->broadcasts->last_index;
}

/* The last event also proves the log's length, so a member can report what it never gets. */
void kith_handoff_step(struct kith_node *n)
{
	const struct kith_event_log *log = local_log(n);
	struct kith_peer *to[OFFER_FANOUT];
	struct kith_msg last, request;
	uint32_t count;

	if (log == NULL || log->confirmed == log->delivered || n->now < n->broadcasts->next_offer)
		return;
	n->broadcasts->next_offer = n->now + OFFER_GAP;
	kith_journal_message(n, kith_journal_from(log, log->delivered), 0, &last);
	request = (struct kith_msg){.kind = KITH_MSG_RESEND,
				    .mid = log->origin.b,
				    .e = log->epoch,
				    .q = log->delivered};
	count = kith_ring_pick(n, to, 0, OFFER_FANOUT, NULL, KITH_ANYWHERE);
	for (uint32_t i = 0; i < count; i++) {
		struct kith_batch batch = {.to = to[i], .datagrams_left = 2};

		kith_batch_add(n, &batch, &last);
		kith_batch_add(n, &batch, &request);
		kith_batch_flush(n, &batch);
	}
}

bool kith_handoff_is_done(const struct kith_node *n)
{
	const struct kith_broadcasts *b = n->broadcasts;

	return b == NULL ||
	       (b->pushed_index >= b->handoff_index && kith_handoff_unconfirmed(n) == 0);
}
