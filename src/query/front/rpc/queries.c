/* SPDX-License-Identifier: ISC */
#include "query/front/rpc/queries.h"

#include "base/mem.h"
#include "base/time.h"
#include "query/front/rpc/query_report.h"
#include "query/front/rpc/query_targets.h"
#include "query/front/rpc/reply.h"
#include "query/front/rpc/sending.h"

enum {
	TIMEOUT_MS_PER_DIGIT = 3200, /* of the member count; Serf's default */
	NS_PER_MS = 1000000,
	RESULTS_PER_TURN = 64 /* Serf's client drops records beyond 128 unread ones */
};

#define TURN_GAP (10 * KITH_MS)

static uint32_t default_timeout_ms(const struct kith_node *node)
{
	uint32_t ms = TIMEOUT_MS_PER_DIGIT;
	struct kith_view view;

	kith_node_view(node, &view);
	for (uint32_t n = view.alive + view.suspect + view.restarting; n >= 10; n /= 10)
		ms += TIMEOUT_MS_PER_DIGIT;
	return ms;
}

static int send_query(struct kith_request *r, struct kith_query query,
		      const struct kith_member_list *list, struct kith_running_query *q)
{
	struct kith_mid *targets =
		kith_mem_new(&r->s->host.alloc, list->count + 1, sizeof(*targets));
	int rc;

	if (targets == NULL)
		return KITH_ENOMEM;
	for (uint32_t i = 0; i < list->count; i++) {
		targets[i] = q->asked[i].mid = list->refs[i].mid;
		memcpy(q->asked[i].name, list->refs[i].name, strlen(list->refs[i].name) + 1);
	}
	if (query.timeout_ms == 0)
		query.timeout_ms = default_timeout_ms(r->s->host.node);
	q->timeout_ms = query.timeout_ms;
	query.targets = targets;
	query.target_count = q->count = list->count;
	rc = kith_node_query(r->s->host.node, r->t.now, &query, &q->token);
	kith_mem_free(&r->s->host.alloc, targets);
	return rc;
}

static void start(struct kith_request *r, const struct kith_query *query,
		  const struct kith_query_report *report)
{
	struct kith_member_list list;
	struct kith_running_query *q;
	int rc;

	if (!kith_query_targets(r, &list))
		return;
	q = kith_mem_new(&r->s->host.alloc, 1, sizeof(*q) + list.count * sizeof(q->asked[0]));
	rc = q != NULL ? send_query(r, *query, &list, q) : KITH_ENOMEM;
	kith_member_list_fini(&list);
	if (rc != 0) {
		kith_mem_free(&r->s->host.alloc, q);
		kith_sending_refuse(r, true, rc);
		return;
	}
	(void)kith_value_bool(kith_value_get(r->args, "RequestAck"), &q->wants_acks);
	q->report = report;
	q->c = r->c;
	q->seq = r->seq;
	q->began = r->t.now;
	q->next = r->s->broadcasts.queries;
	r->s->broadcasts.queries = q;
	r->s->broadcasts.query_count++;
	r->s->has_work = true;
	report->begin(r, q);
}

void kith_queries_start(struct kith_request *r)
{
	const bool is_serf = r->call->kind == KITH_CALL_SERF;
	struct kith_query query = {0};
	uint64_t relays = 0;
	int64_t timeout = 0;

	if (!kith_sending_read(r, true, &query.content))
		return;
	(void)kith_value_u64(kith_sending_arg(r, "RelayFactor", "relays"), &relays);
	(void)kith_value_i64(kith_sending_arg(r, "Timeout", "timeout_ms"), &timeout);
	if (is_serf && timeout > 0)
		timeout = (timeout - 1) / NS_PER_MS + 1;
	if (timeout < 0 || timeout > KITH_QUERY_TIMEOUT_MS_MAX) {
		kith_reply_refuse(r, KITH_CALL_USAGE,
				  "the timeout of a query must be between 0 and one hour", "");
		return;
	}
	query.timeout_ms = (uint32_t)timeout;
	query.relays = relays < KITH_QUERY_RELAYS_MAX ? (uint8_t)relays : KITH_QUERY_RELAYS_MAX;
	start(r, &query, is_serf ? &kith_report_serf : &kith_report_native);
}

void kith_serf_list_keys(struct kith_request *r)
{
	const struct kith_query query = {
		.content.name = {(const uint8_t *)KITH_QUERY_KEYS, sizeof(KITH_QUERY_KEYS) - 1}};

	start(r, &query, &kith_report_keys);
}

void kith_queries_detach(const struct kith_rpc_conn *c)
{
	for (struct kith_running_query *q = c->server->broadcasts.queries; q != NULL; q = q->next)
		if (q->c == c)
			q->c = NULL;
}

static bool has_client(const struct kith_running_query *q)
{
	return q->c != NULL && !q->c->is_closed;
}

static void collect(struct kith_rpc *s, struct kith_running_query *q)
{
	struct kith_query_result result;

	q->resume_at = 0;
	for (int i = 0; i < RESULTS_PER_TURN; i++) {
		if (!kith_node_query_result_next(s->host.node, q->token, &result))
			return;
		if (result.outcome == KITH_OUTCOME_END) {
			q->is_over = true;
			q->resume_at = s->t.now + q->report->end_delay;
			return;
		}
		q->asked[result.target].has_acked = true;
		q->asked[result.target].has_answered = result.outcome != KITH_OUTCOME_ACK;
		if (has_client(q))
			q->report->result(q, &result);
	}
	q->resume_at = s->t.now + TURN_GAP;
}

static void destroy(struct kith_rpc *s, struct kith_running_query **at)
{
	struct kith_running_query *q = *at;

	*at = q->next;
	s->broadcasts.query_count--;
	kith_mem_free(&s->host.alloc, q);
}

void kith_queries_tick(struct kith_rpc *s)
{
	for (struct kith_running_query **at = &s->broadcasts.queries; *at != NULL;) {
		struct kith_running_query *q = *at;

		if (!q->is_over && s->t.now >= q->resume_at)
			collect(s, q);
		if (!q->is_over || s->t.now < q->resume_at) {
			at = &q->next;
			continue;
		}
		if (has_client(q))
			q->report->end(q);
		destroy(s, at);
	}
}

kith_us kith_queries_deadline(const struct kith_rpc *s)
{
	kith_us deadline = KITH_NEVER;

	for (const struct kith_running_query *q = s->broadcasts.queries; q != NULL; q = q->next)
		if (q->resume_at != 0)
			deadline = kith_us_min(deadline, q->resume_at);
	return deadline;
}

void kith_queries_fini(struct kith_rpc *s)
{
	while (s->broadcasts.queries != NULL)
		destroy(s, &s->broadcasts.queries);
}
