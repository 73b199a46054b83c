/* SPDX-License-Identifier: ISC */
#include "core/broadcast/outbox.h"

#include "base/check.h"
#include "base/cur.h"
#include "base/map.h"
#include "base/mem.h"
#include "core/broadcast/courier.h"
#include <string.h>

enum {
	DATAGRAMS_PER_TURN = 32,
	DIRECT_TRIES = 2, /* after so many without a direct reply, a relay is used too */
	BACKOFF_STEPS = 5
};

#define RETRY (150 * KITH_MS) /* times the number of tries, up to BACKOFF_STEPS */

struct target {
	struct kith_mid mid;
	kith_us due; /* KITH_NEVER: it has answered */
	uint8_t tries;
	uint8_t silent_tries; /* since the last direct reply, up to DIRECT_TRIES */
	bool has_acked, has_replied_directly;
};

struct result {
	struct kith_link link;
	struct kith_query_result value;
	uint8_t payload[];
};

struct outgoing {
	struct kith_link link, results;
	struct result *lent;	       /* to the host */
	struct kith_envelope envelope; /* points into raw */
	uint8_t raw[KITH_ENVELOPE_MAX];
	kith_us deadline;
	struct kith_map by_mid;
	uint32_t count, unanswered, cursor;
	struct target targets[] __attribute__((counted_by(count)));
};

static struct outgoing *outgoing_of(struct kith_link *link)
{
	return KITH_CONTAINER(link, struct outgoing, link);
}

static struct outgoing *find(const struct kith_node *n, uint32_t seq)
{
	const struct kith_link *all = &n->broadcasts->outbox;

	for (struct kith_link *link = all->next; link != all; link = link->next)
		if (outgoing_of(link)->envelope.seq == seq)
			return outgoing_of(link);
	return NULL;
}

static bool is_over(const struct kith_node *n, const struct outgoing *q)
{
	return q->unanswered == 0 || n->now >= q->deadline;
}

static void destroy(struct kith_node *n, struct outgoing *q)
{
	for (struct kith_link *link = q->results.next, *next; link != &q->results; link = next) {
		next = link->next;
		kith_mem_free(&n->alloc, KITH_CONTAINER(link, struct result, link));
	}
	n->broadcasts->outbox_count--;
	kith_list_remove(&q->link);
	kith_map_fini(&q->by_mid);
	kith_mem_free(&n->alloc, q->lent);
	kith_mem_free(&n->alloc, q);
}

static uint64_t key_of(const void *targets, uint32_t slot)
{
	return kith_get_u64(((const struct target *)targets)[slot].mid.b);
}

static int add_targets(struct kith_node *n, struct outgoing *q, const struct kith_query *query)
{
	uint64_t secret[2];

	secret[0] = kith_rng_next(&n->rng);
	secret[1] = kith_rng_next(&n->rng);
	q->count = q->unanswered = query->target_count;
	kith_map_init(&q->by_mid, &n->alloc, secret, key_of, q->targets);
	for (uint32_t i = 0; i < q->count; i++) {
		q->targets[i].mid = query->targets[i];
		if (!kith_map_put(&q->by_mid, key_of(q->targets, i), i))
			return KITH_ENOMEM;
	}
	return 0;
}

int kith_outbox_start(struct kith_node *n, const struct kith_query *query, uint32_t *token)
{
	struct kith_broadcasts *b = n->broadcasts;
	struct kith_envelope e = {
		.type = KITH_ENVELOPE_QUERY, .content = query->content, .relays = query->relays};
	struct outgoing *q;
	bool is_valid;

	if (b->outbox_count == KITH_QUERIES_OPEN_MAX || b->query_seq == UINT32_MAX - 1 ||
	    !kith_bucket_take(&b->queries_sent, n->now, KITH_QUERIES_PER_S, KITH_QUERIES_BURST))
		return KITH_EFULL;
	q = kith_mem_new(&n->alloc, 1, sizeof(*q) + query->target_count * sizeof(struct target));
	if (q == NULL)
		return KITH_ENOMEM;
	kith_list_init(&q->results);
	kith_list_append(&b->outbox, &q->link);
	b->outbox_count++;
	if (add_targets(n, q, query) != 0) {
		destroy(n, q);
		return KITH_ENOMEM;
	}
	*token = e.seq = ++b->query_seq;
	e.ltime = kith_ltime_next(n);
	is_valid = kith_envelope_read((struct kith_bytes){q->raw, kith_envelope_write(&e, q->raw)},
				      &q->envelope);
	KITH_ASSERT(is_valid);
	q->deadline = n->now + query->timeout_ms * KITH_MS;
	kith_timer_set_earlier(n, &b->ask, kith_us_max(n->now, b->next_ask));
	return 0;
}

/* Returns the next target that is due. Otherwise it lowers *wake to the time of the first. */
static struct target *next_due(const struct kith_node *n, struct outgoing *q, kith_us *wake)
{
	if (is_over(n, q))
		return NULL;
	*wake = kith_us_min(*wake, q->deadline);
	for (uint32_t i = 0; i < q->count; i++) {
		struct target *t = &q->targets[q->cursor];

		q->cursor = (q->cursor + 1) % q->count;
		if (t->due <= n->now)
			return t;
		*wake = kith_us_min(*wake, t->due);
	}
	return NULL;
}

static uint8_t count_relays(const struct target *t, uint8_t requested)
{
	if (t->silent_tries == DIRECT_TRIES)
		return requested > 0 ? requested : 1;
	return t->has_replied_directly ? 0 : requested;
}

void kith_outbox_send(struct kith_node *n, void (*ask_self)(struct kith_node *, struct kith_peer *,
							    const struct kith_envelope *))
{
	struct kith_broadcasts *b = n->broadcasts;
	kith_us wake = KITH_NEVER;
	uint32_t sent = 0;

	for (uint32_t i = 0; i < b->outbox_count && sent < DATAGRAMS_PER_TURN; i++) {
		struct outgoing *q = outgoing_of(b->outbox.next);
		struct target *t;

		kith_list_remove(&q->link); /* the queries take turns */
		kith_list_append(&b->outbox, &q->link);
		while (sent < DATAGRAMS_PER_TURN && (t = next_due(n, q, &wake)) != NULL) {
			struct kith_peer *to = kith_peer_find(n, &t->mid);
			struct kith_envelope e = q->envelope;

			e.timeout_ms = (uint32_t)((q->deadline - n->now) / KITH_MS);
			e.relays = count_relays(t, e.relays);
			t->silent_tries += t->silent_tries < DIRECT_TRIES;
			t->tries += t->tries < BACKOFF_STEPS;
			t->due = n->now + RETRY * t->tries;
			sent += 1u + e.relays;
			if (to != NULL && to->is_self)
				ask_self(n, to, &e);
			else if (to != NULL)
				kith_courier_direct(n, to, &e);
		}
	}
	b->next_ask = n->now + KITH_BROADCAST_PACE * sent / DATAGRAMS_PER_TURN;
	if (wake != KITH_NEVER)
		kith_timer_set(n, &b->ask,
			       sent < DATAGRAMS_PER_TURN ? kith_us_max(wake, b->next_ask)
							 : b->next_ask);
}

static bool add_result(struct kith_node *n, struct outgoing *q, struct kith_query_result value)
{
	struct result *r = kith_mem_new(&n->alloc, 1, sizeof(*r) + value.payload.len);

	if (r == NULL)
		return false;
	if (value.payload.len > 0)
		memcpy(r->payload, value.payload.p, value.payload.len);
	r->value = value;
	r->value.payload.p = r->payload;
	kith_list_append(&q->results, &r->link);
	n->broadcasts->results++;
	return true;
}

void kith_outbox_answer_in(struct kith_node *n, const struct kith_peer *origin,
			   const struct kith_envelope *e, bool is_direct)
{
	const struct kith_mid *mid = &origin->record->mid;
	struct kith_query_result r = {.outcome = KITH_OUTCOME_ACK};
	struct outgoing *q = find(n, e->seq);
	struct target *t;

	if (q == NULL || is_over(n, q))
		return;
	r.target = kith_map_get(&q->by_mid, kith_get_u64(mid->b));
	if (r.target == KITH_MAP_NONE)
		return;
	t = &q->targets[r.target];
	if (memcmp(&t->mid, mid, sizeof(*mid)) != 0 || t->due == KITH_NEVER)
		return;
	if (is_direct) {
		t->has_replied_directly = true;
		t->silent_tries = 0;
	}
	t->has_acked = t->has_acked || add_result(n, q, r);
	r.outcome = (enum kith_outcome)e->outcome;
	r.exit_status = e->exit_status;
	r.payload = e->content.payload;
	if (t->has_acked && r.outcome != KITH_OUTCOME_ACK && add_result(n, q, r)) {
		t->due = KITH_NEVER;
		q->unanswered--;
	}
}

bool kith_outbox_next(struct kith_node *n, uint32_t token, struct kith_query_result *out)
{
	struct outgoing *q = find(n, token);

	if (q == NULL)
		return false;
	if (!kith_list_is_empty(&q->results)) {
		kith_mem_free(&n->alloc, q->lent);
		q->lent = KITH_CONTAINER(q->results.next, struct result, link);
		kith_list_remove(&q->lent->link);
		*out = q->lent->value;
		return true;
	}
	if (!is_over(n, q))
		return false;
	destroy(n, q);
	n->broadcasts->results++;
	*out = (struct kith_query_result){.outcome = KITH_OUTCOME_END};
	return true;
}

uint64_t kith_outbox_results(const struct kith_node *n)
{
	const struct kith_link *all = &n->broadcasts->outbox;
	uint64_t count = n->broadcasts->results;

	for (struct kith_link *link = all->next; link != all; link = link->next)
		count += is_over(n, outgoing_of(link));
	return count;
}

void kith_outbox_fini(struct kith_node *n)
{
	while (n->broadcasts->outbox_count > 0)
		destroy(n, outgoing_of(n->broadcasts->outbox.next));
}
