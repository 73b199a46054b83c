/* SPDX-License-Identifier: ISC */
#include "query/broadcast/inquiry.h"

#include "query/broadcast/sending.h"
#include "query/services/signers.h"

#include <stdio.h>

enum { WITNESSES_MAX = 16, TIMEOUT_MS = 1000, BACKOFF_STEPS = 3 };
#define RETRY_US (2 * KITH_SECOND)
#define FREE_US (600 * KITH_SECOND)

enum kith_name_verdict kith_inquiry_judge(struct kith_inquiry *q, struct kith_app *s,
					  const struct kith_broadcast *b)
{
	const struct kith_admitted *admitted = &s->host.directory->admitted;
	const char *name = b->certificate->name;
	const struct kith_mid *owner = kith_admitted_find(admitted, kith_bytes_of(name));

	if (!kith_signer_is_ticket(s->host.node, b->certificate->issuer))
		return KITH_NAME_OWN;
	if (owner != NULL && memcmp(owner, &b->origin, sizeof(*owner)) == 0)
		return KITH_NAME_OWN;
	if (owner != NULL || admitted->is_incomplete)
		return KITH_NAME_FOREIGN;
	for (size_t i = 0; i < KITH_FREE_NAMES_MAX; i++)
		if (s->t.now < q->free_names[i].until && strcmp(q->free_names[i].name, name) == 0)
			return KITH_NAME_OWN;
	if (!kith_inquiry_is_running(q)) {
		memcpy(q->name, name, sizeof(q->name));
		q->failures = 0;
		q->retry_at = s->t.now;
	}
	return KITH_NAME_PENDING;
}

struct kith_bytes kith_inquiry_answer(struct kith_app *s, struct kith_bytes name)
{
	const struct kith_mid *owner = kith_admitted_find(&s->host.directory->admitted, name);

	return owner != NULL ? (struct kith_bytes){owner->b, sizeof(owner->b)}
			     : (struct kith_bytes){0};
}

/* Starts at a rank that follows the clock, so that hosts and attempts differ in their choice. */
static uint32_t pick_witnesses(const struct kith_app *s, struct kith_mid witnesses[WITNESSES_MAX])
{
	const struct kith_directory *d = s->host.directory;
	uint32_t count = 0;

	for (uint32_t i = 0; i < d->member_count && count < WITNESSES_MAX; i++) {
		const struct kith_member *m = kith_directory_by_id(
			d, (uint32_t)(((uint64_t)s->t.now + i) % d->member_count));

		if (!m->self && m->status != KITH_STATUS_FAILED && m->status != KITH_STATUS_LEFT &&
		    m->proto_max >= KITH_PROTOCOL_SEALED &&
		    !kith_signer_is_ticket(s->host.node, m->issuer))
			witnesses[count++] = m->mid;
	}
	return count;
}

static void conclude(struct kith_inquiry *q, kith_us free_until)
{
	memcpy(q->free_names[q->next_free].name, q->name, sizeof(q->name));
	q->free_names[q->next_free].until = free_until;
	q->next_free = (q->next_free + 1) % KITH_FREE_NAMES_MAX;
	q->name[0] = '\0';
}

static void ask(struct kith_inquiry *q, struct kith_app *s)
{
	struct kith_mid witnesses[WITNESSES_MAX];
	struct kith_query query = {
		.content = {.name = kith_bytes_of(KITH_QUERY_ADMITTED),
			    .payload = kith_bytes_of(q->name)},
		.targets = witnesses,
		.timeout_ms = (uint32_t)TIMEOUT_MS << q->failures,
	};

	q->retry_at = s->t.now + (RETRY_US << q->failures);
	if (!kith_is_ready(&s->host.directory->readiness) ||
	    kith_directory_update(s->host.directory) != 0)
		return;
	q->witnesses = q->silent = query.target_count = pick_witnesses(s, witnesses);
	if (q->witnesses == 0)
		conclude(q, s->t.now + RETRY_US);
	else if (kith_node_query(s->host.node, s->t.now, &query, &q->token) != 0)
		q->token = 0;
}

/* A silent witness may know the name, so a verdict without it lasts only briefly. */
static void end_query(struct kith_inquiry *q, struct kith_app *s)
{
	char line[KITH_RPC_LOG_LINE_MAX];

	q->token = 0;
	if (q->silent < q->witnesses) {
		conclude(q, s->t.now + (q->silent == 0 ? FREE_US : RETRY_US));
		return;
	}
	if (q->failures == 0) {
		snprintf(line, sizeof(line),
			 "a handler waits, because no admitted member has answered whether the "
			 "name %s "
			 "is free; see kith status",
			 q->name);
		kith_app_log(s, KITH_RPC_WARN, line);
	}
	q->failures += q->failures < BACKOFF_STEPS;
}

void kith_inquiry_tick(struct kith_inquiry *q, struct kith_app *s)
{
	struct kith_directory *d = s->host.directory;
	struct kith_query_result r;
	struct kith_mid owner;

	if (kith_inquiry_deadline(q) <= s->t.now)
		ask(q, s);
	while (q->token != 0 && kith_node_query_result_next(s->host.node, q->token, &r)) {
		if (r.outcome == KITH_OUTCOME_END)
			end_query(q, s);
		else if (r.outcome != KITH_OUTCOME_ACK)
			q->silent--;
		if (r.outcome == KITH_OUTCOME_ANSWERED && r.payload.len == sizeof(owner)) {
			memcpy(&owner, r.payload.p, sizeof(owner));
			kith_admitted_add(&d->admitted, d->alloc, kith_bytes_of(q->name), &owner);
		}
	}
}

kith_us kith_inquiry_deadline(const struct kith_inquiry *q)
{
	return kith_inquiry_is_running(q) && q->token == 0 ? q->retry_at : KITH_NEVER;
}
