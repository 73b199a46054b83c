/* SPDX-License-Identifier: ISC */
#include "query/front/rpc/respond.h"

#include "base/mem.h"
#include "query/front/rpc/conn.h"
#include "query/front/rpc/follow.h"
#include "query/front/rpc/reply.h"
#include "query/front/rpc/sending.h"

/* A query that waits for handlers. The node bounds their number. */
struct kith_awaited {
	struct kith_awaited *next;
	uint64_t index;
	kith_us deadline;
	uint32_t handlers, streams;
	struct kith_query_result fallback;
	uint8_t failure[KITH_BROADCAST_BYTES_MAX];
};

static void expire(struct kith_rpc *s, kith_us until)
{
	for (struct kith_awaited **at = &s->broadcasts.awaited; *at != NULL;) {
		struct kith_awaited *a = *at;

		if (a->deadline > until) {
			at = &a->next;
			continue;
		}
		*at = a->next;
		kith_mem_free(&s->host.alloc, a);
	}
}

static struct kith_awaited *find(const struct kith_rpc *s, uint64_t index)
{
	struct kith_awaited *a = s->broadcasts.awaited;

	while (a != NULL && a->index != index)
		a = a->next;
	return a;
}

static int answer(struct kith_rpc *s, uint64_t index, const struct kith_query_result *result)
{
	const int rc = kith_node_query_answer(s->host.node, s->t.now, index, result);
	struct kith_awaited *a = find(s, index);

	if (rc == 0 && a != NULL)
		a->deadline = 0;
	s->has_work = true; /* the origin may be this host */
	return rc;
}

static void conclude(struct kith_rpc *s, const struct kith_awaited *a)
{
	if (a->handlers == 0 && (a->streams == 0 || a->fallback.outcome == KITH_OUTCOME_FAILED))
		(void)answer(s, a->index, &a->fallback);
}

static void offer(struct kith_rpc *s, const struct kith_broadcast *query)
{
	struct kith_awaited *a = kith_mem_new(&s->host.alloc, 1, sizeof(*a));

	if (a == NULL)
		return;
	a->index = query->index;
	a->deadline = query->deadline;
	a->fallback.outcome = KITH_OUTCOME_EMPTY;
	a->next = s->broadcasts.awaited;
	s->broadcasts.awaited = a;
	for (struct kith_follower f = {0}; kith_follow_next(s, &f);) {
		const uint32_t matches = kith_follow_matches(f.sub->follow, "query", query);

		if (matches == 0)
			continue;
		if (*f.sub->follow->handler != '\0')
			a->handlers += matches;
		else
			a->streams++;
		if (kith_conn_may_queue(f.c, f.sub))
			kith_follow_write(&f, KITH_TELL_QUERY, query, matches);
	}
	conclude(s, a);
}

void kith_respond_tick(struct kith_rpc *s)
{
	struct kith_broadcast query;

	while (kith_node_query_next(s->host.node, s->broadcasts.query_index, &query)) {
		s->broadcasts.query_index = query.index;
		if (query.ltime > s->broadcasts.query_ltime)
			s->broadcasts.query_ltime = query.ltime;
		s->counters.queries++;
		kith_sending_log(s, KITH_RPC_DEBUG, "received query", &query);
		offer(s, &query);
	}
	expire(s, s->t.now);
}

void kith_serf_respond(struct kith_request *r)
{
	struct kith_query_result result = {.outcome = KITH_OUTCOME_ANSWERED};
	uint64_t index = 0;
	int rc;

	(void)kith_value_u64(kith_value_get(r->args, "ID"), &index);
	(void)kith_value_bytes(kith_value_get(r->args, "Payload"), &result.payload);
	rc = answer(r->s, index, &result);
	if (rc == 0)
		kith_reply_done(r);
	else if (rc == KITH_ETOOBIG)
		kith_reply_refuse(
			r, KITH_CALL_TOO_BIG,
			"failed to respond to key query: response exceeds limit of 1024 bytes", "");
	else if (rc == KITH_ESTATE)
		kith_reply_refuse(r, KITH_CALL_REFUSED,
				  "failed to respond to key query: response already sent", "");
	else
		kith_reply_refuse(r, KITH_CALL_NOT_FOUND, "No pending queries matching ID", "");
}

void kith_native_respond(struct kith_request *r)
{
	struct kith_query_result result = {.outcome = KITH_OUTCOME_ANSWERED};
	uint64_t index = 0, status = 0;
	struct kith_awaited *a;

	(void)kith_value_u64(kith_value_get(r->args, "id"), &index);
	(void)kith_value_u64(kith_value_get(r->args, "exit"), &status);
	(void)kith_value_bytes(kith_value_get(r->args, "payload"), &result.payload);
	if (status > UINT8_MAX || result.payload.len > KITH_BROADCAST_BYTES_MAX) {
		kith_reply_refuse(r, KITH_CALL_TOO_BIG,
				  "'exit' exceeds 255, or 'payload' exceeds 1024 bytes", "");
		return;
	}
	a = find(r->s, index);
	if (a == NULL || a->handlers == 0) {
		kith_reply_refuse(r, KITH_CALL_NOT_FOUND,
				  "the query is already answered, or past its deadline", "");
		return;
	}
	a->handlers--;
	if (status != 0 && a->fallback.outcome != KITH_OUTCOME_FAILED) {
		if (result.payload.len > 0)
			memcpy(a->failure, result.payload.p, result.payload.len);
		a->fallback.outcome = KITH_OUTCOME_FAILED;
		a->fallback.exit_status = (uint8_t)status;
		a->fallback.payload = (struct kith_bytes){a->failure, result.payload.len};
	}
	if (status == 0 && result.payload.len > 0)
		(void)answer(r->s, index, &result);
	else
		conclude(r->s, a);
	kith_reply_ok(r);
	kith_reply_end(r);
}

void kith_respond_fini(struct kith_rpc *s)
{
	expire(s, KITH_NEVER);
}
