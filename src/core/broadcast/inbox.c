/* SPDX-License-Identifier: ISC */
#include "core/broadcast/inbox.h"

#include "base/mem.h"
#include "core/broadcast/courier.h"
#include "core/broadcast/journal.h"
#include "core/broadcast/outbox.h"
#include "core/trust/self.h"
#include <string.h>

#define FIRST_READ_TIME (100 * KITH_MS) /* below the origin's first repeat */

struct incoming {
	struct kith_link link;
	struct kith_broadcast query;
	struct kith_envelope reply;
	kith_us arrived;
	uint8_t bytes[KITH_BROADCAST_BYTES_MAX]; /* name and payload; later the answer */
};

static struct incoming *incoming_of(struct kith_link *link)
{
	return KITH_CONTAINER(link, struct incoming, link);
}

static bool is_open(const struct kith_node *n, const struct incoming *q)
{
	return q->reply.outcome == KITH_OUTCOME_ACK && n->now < q->query.deadline;
}

static bool is_from(const struct incoming *q, const struct kith_peer *p)
{
	return memcmp(&q->query.origin, &p->record->mid, sizeof(struct kith_mid)) == 0 &&
	       q->query.epoch == p->record->epoch;
}

static void destroy(struct kith_node *n, struct incoming *q)
{
	kith_list_remove(&q->link);
	kith_mem_free(&n->alloc, q);
}

static struct kith_bytes copy_bytes(uint8_t *to, struct kith_bytes from)
{
	if (from.len > 0)
		memmove(to, from.p, from.len);
	return (struct kith_bytes){to, from.len};
}

/* A reply over the budget is dropped; the origin asks again. */
static void reply(struct kith_node *n, struct incoming *q)
{
	struct kith_peer *to = kith_peer_find(n, &q->query.origin);

	if (to == NULL || !is_from(q, to))
		return;
	if (to->is_self)
		kith_outbox_answer_in(n, to, &q->reply, true);
	else if (kith_bucket_take(&n->broadcasts->query_replies, n->now,
				  KITH_BROADCAST_REPLIES_PER_S, KITH_BROADCAST_REPLIES_BURST))
		kith_courier_direct(n, to, &q->reply);
	else
		KITH_LIMIT(n, EVENT_RATE);
}

static bool make_room(struct kith_node *n, const struct kith_peer *origin)
{
	const struct kith_link *all = &n->broadcasts->inbox;
	struct incoming *oldest_closed = NULL;
	uint32_t count = 0, of_origin = 0;

	for (struct kith_link *link = all->prev; link != all; link = link->prev, count++) {
		if (is_open(n, incoming_of(link)))
			of_origin += is_from(incoming_of(link), origin);
		else
			oldest_closed = incoming_of(link);
	}
	if (of_origin >= KITH_QUERIES_OPEN_MAX ||
	    (count == KITH_INBOX_MAX && oldest_closed == NULL))
		return false;
	if (count == KITH_INBOX_MAX)
		destroy(n, oldest_closed);
	return true;
}

static bool is_named(struct kith_bytes name, const char *text)
{
	return name.len == strlen(text) && memcmp(name.p, text, name.len) == 0;
}

uint8_t kith_inbox_right_for(struct kith_bytes name)
{
	return is_named(name, KITH_QUERY_ADMITTED) ? 0 : KITH_RIGHT_QUERY;
}

static void answer_built_in(const struct kith_node *n, struct incoming *q)
{
	const struct kith_bytes name = q->query.content.name;

	if (is_named(name, KITH_QUERY_PING) ||
	    (is_named(name, KITH_QUERY_ADMITTED) && !n->own->reads_inquiries)) {
		q->reply.outcome = KITH_OUTCOME_EMPTY;
	} else if (is_named(name, KITH_QUERY_KEYS)) {
		for (size_t i = 0; i < n->gate_count; i++)
			memcpy(q->bytes + i * KITH_KEY_ID_LEN, n->gates[i].id, KITH_KEY_ID_LEN);
		q->reply.outcome = KITH_OUTCOME_ANSWERED;
		q->reply.content.payload =
			(struct kith_bytes){q->bytes, n->gate_count * (size_t)KITH_KEY_ID_LEN};
	}
}

static bool charge(const struct kith_node *n, struct kith_event_log *log)
{
	return kith_bucket_take(&log->query_rate, n->now, 2 * KITH_QUERIES_PER_S,
				2 * KITH_QUERIES_BURST);
}

static struct incoming *admit(struct kith_node *n, const struct kith_peer *origin,
			      const struct kith_envelope *e)
{
	struct kith_event_log *log =
		kith_journal_open(n, origin->certificate, origin->record->epoch);
	struct incoming *q;

	if (log == NULL || !kith_window_check(&log->queries, e->seq))
		return NULL;
	if (!charge(n, log) || !make_room(n, origin)) {
		KITH_DROP(n, record_quota);
		return NULL;
	}
	q = kith_mem_new(&n->alloc, 1, sizeof(*q));
	if (q == NULL)
		return NULL;
	kith_window_commit(&log->queries, e->seq);
	kith_ltime_witness(n, e->ltime);
	q->query = (struct kith_broadcast){
		.index = ++n->broadcasts->inbox_index,
		.origin = log->origin,
		.epoch = log->epoch,
		.seq = e->seq,
		.ltime = e->ltime,
		.content.name = copy_bytes(q->bytes, e->content.name),
		.content.payload = copy_bytes(q->bytes + e->content.name.len, e->content.payload),
		.deadline = n->now + e->timeout_ms * KITH_MS,
	};
	q->reply = (struct kith_envelope){.type = KITH_ENVELOPE_ANSWER, .seq = e->seq};
	q->arrived = n->now;
	answer_built_in(n, q);
	kith_list_append(&n->broadcasts->inbox, &q->link);
	return q;
}

/* Repeats are free only with the right to query, because their replies come from a shared budget. */
static bool may_repeat(struct kith_node *n, const struct kith_peer *origin)
{
	struct kith_event_log *log;

	if (origin->certificate->c.rights & KITH_RIGHT_QUERY)
		return true;
	log = kith_journal_open(n, origin->certificate, origin->record->epoch);
	if (log != NULL && charge(n, log))
		return true;
	KITH_DROP(n, record_quota);
	return false;
}

void kith_inbox_query_in(struct kith_node *n, struct kith_peer *origin,
			 const struct kith_envelope *e)
{
	const struct kith_link *all = &n->broadcasts->inbox;
	struct incoming *q = NULL;

	if (kith_inbox_right_for(e->content.name) & ~origin->certificate->c.rights)
		return;
	for (struct kith_link *link = all->prev; link != all && q == NULL; link = link->prev)
		if (incoming_of(link)->query.seq == e->seq && is_from(incoming_of(link), origin))
			q = incoming_of(link);
	if (q == NULL)
		q = admit(n, origin, e);
	else if (!may_repeat(n, origin))
		return;
	if (q == NULL)
		return;
	if (!n->own->reads_queries && is_open(n, q) && n->now - q->arrived >= FIRST_READ_TIME)
		q->reply.outcome = KITH_OUTCOME_EMPTY;
	q->reply.relays = e->relays;
	reply(n, q);
}

bool kith_inbox_next(const struct kith_node *n, uint64_t after, struct kith_broadcast *out)
{
	const struct kith_link *all = &n->broadcasts->inbox;
	bool found = false;

	for (struct kith_link *link = all->prev;
	     link != all && incoming_of(link)->query.index > after; link = link->prev) {
		const struct incoming *q = incoming_of(link);
		const struct kith_peer *origin =
			is_open(n, q) ? kith_peer_find(n, &q->query.origin) : NULL;

		if (origin == NULL)
			continue;
		*out = q->query;
		out->certificate = &origin->certificate->c;
		found = true;
	}
	return found;
}

int kith_inbox_answer(struct kith_node *n, uint64_t index, const struct kith_query_result *answer)
{
	const struct kith_link *all = &n->broadcasts->inbox;

	for (struct kith_link *link = all->prev; link != all; link = link->prev) {
		struct incoming *q = incoming_of(link);

		if (q->query.index != index || n->now >= q->query.deadline)
			continue;
		if (!is_open(n, q))
			return KITH_ESTATE;
		q->reply.outcome = (uint8_t)answer->outcome;
		q->reply.exit_status = answer->exit_status;
		q->reply.content.payload = copy_bytes(q->bytes, answer->payload);
		reply(n, q);
		return 0;
	}
	return KITH_ENOTFOUND;
}

void kith_inbox_expire(struct kith_node *n, kith_us until)
{
	const struct kith_link *all = &n->broadcasts->inbox;

	for (struct kith_link *link = all->next, *next; link != all; link = next) {
		next = link->next;
		if (incoming_of(link)->query.deadline <= until)
			destroy(n, incoming_of(link));
	}
}
