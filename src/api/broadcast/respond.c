/* SPDX-License-Identifier: ISC */
#include "api/broadcast/respond.h"
#include "base/mem.h"
#include "api/broadcast/follow.h"
#include "codec/summary.h"
#include "api/state/problems.h"

/* A query that waits for handlers. The node bounds their number. */
struct kith_awaited {
	struct kith_awaited *next;
	uint64_t index;
	kith_us deadline;
	uint32_t handlers, streams;
	bool awaits_inquiry; /* no stream has got the query yet */
	struct kith_query_result fallback;
	uint8_t failure[KITH_BROADCAST_BYTES_MAX];
};

static void expire(struct kith_broadcaster *s, kith_us until)
{
	for (struct kith_awaited **at = &s->awaited; *at != NULL;) {
		struct kith_awaited *a = *at;

		if (a->deadline > until) {
			at = &a->next;
			continue;
		}
		*at = a->next;
		kith_mem_free(&s->app->host.alloc, a);
	}
}

static struct kith_awaited *find(const struct kith_broadcaster *s, uint64_t index)
{
	struct kith_awaited *a = s->awaited;

	while (a != NULL && a->index != index)
		a = a->next;
	return a;
}

int kith_respond(struct kith_broadcaster *s, uint64_t index, const struct kith_query_result *result)
{
	const int rc = kith_node_query_answer(s->app->host.node, s->app->t.now, index, result);
	struct kith_awaited *a = find(s, index);

	if (rc == 0 && a != NULL)
		a->deadline = 0;
	s->app->has_work = true; /* the origin may be this host */
	return rc;
}

static void conclude(struct kith_broadcaster *s, const struct kith_awaited *a)
{
	if (a->handlers == 0 && (a->streams == 0 || a->fallback.outcome == KITH_OUTCOME_FAILED))
		(void)kith_respond(s, a->index, &a->fallback);
}

static void offer(struct kith_broadcaster *s, struct kith_awaited *a,
		  const struct kith_broadcast *query)
{
	a->awaits_inquiry = false;
	for (struct kith_follower f = {0}; kith_follow_next(s->conns, &f);)
		a->awaits_inquiry |= kith_follow_must_wait(s, f.sub->follow, "query", query);
	if (a->awaits_inquiry)
		return;
	for (struct kith_follower f = {0}; kith_follow_next(s->conns, &f);) {
		const uint32_t matches = kith_follow_matches(s, f.sub->follow, "query", query);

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

static void await_handlers(struct kith_broadcaster *s, const struct kith_broadcast *query)
{
	struct kith_awaited *a = kith_mem_new(&s->app->host.alloc, 1, sizeof(*a));

	if (a == NULL)
		return;
	a->index = query->index;
	a->deadline = query->deadline;
	a->fallback.outcome = KITH_OUTCOME_EMPTY;
	a->next = s->awaited;
	s->awaited = a;
	offer(s, a, query);
}

static void answer(struct kith_broadcaster *s, uint64_t index, struct kith_bytes payload)
{
	(void)kith_respond(
		s, index,
		&(struct kith_query_result){.outcome = KITH_OUTCOME_ANSWERED, .payload = payload});
}

void kith_respond_tick(struct kith_broadcaster *s)
{
	struct kith_broadcast query;

	for (struct kith_awaited *a = s->awaited; a != NULL; a = a->next)
		if (a->awaits_inquiry &&
		    kith_node_query_next(s->app->host.node, a->index - 1, &query) &&
		    query.index == a->index)
			offer(s, a, &query);
	while (kith_node_query_next(s->app->host.node, s->query_index, &query)) {
		s->query_index = query.index;
		if (query.ltime > s->query_ltime)
			s->query_ltime = query.ltime;
		s->app->counters.queries++;
		kith_sending_log(s->app, KITH_RPC_DEBUG, "received query", &query);
		if (kith_bytes_are(query.content.name, KITH_SUMMARY_QUERY))
			answer(s, query.index, kith_status_summary(s->app));
		else if (kith_bytes_are(query.content.name, KITH_QUERY_ADMITTED))
			answer(s, query.index, kith_inquiry_answer(s->app, query.content.payload));
		else
			await_handlers(s, &query);
	}
	expire(s, s->app->t.now);
}

void kith_native_respond(struct kith_request *r)
{
	struct kith_query_result result = {.outcome = KITH_OUTCOME_ANSWERED};
	uint64_t index = 0, status = 0;
	struct kith_broadcaster *s = r->c->conns->broadcasts;
	struct kith_awaited *a;

	(void)kith_value_u64(kith_value_get(r->args, "id"), &index);
	(void)kith_value_u64(kith_value_get(r->args, "exit"), &status);
	(void)kith_value_bytes(kith_value_get(r->args, "payload"), &result.payload);
	if (status > UINT8_MAX || result.payload.len > KITH_BROADCAST_BYTES_MAX) {
		kith_reply_refuse(r, KITH_CALL_TOO_BIG,
				  "'exit' exceeds 255, or 'payload' exceeds 1024 bytes", "");
		return;
	}
	a = find(s, index);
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
		(void)kith_respond(s, index, &result);
	else
		conclude(s, a);
	kith_reply_ok(r);
	kith_reply_end(r);
}

void kith_respond_fini(struct kith_broadcaster *s)
{
	expire(s, KITH_NEVER);
}
