/* SPDX-License-Identifier: ISC */
#include "api/broadcast/queries.h"
#include "base/mem.h"
#include "base/time.h"

enum {
	TIMEOUT_MS_PER_DIGIT = 3200, /* of the member count; Serf's default */
	LABEL_ID_LEN = 4,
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
	query.target_count = q->count = list->count;
	for (uint32_t i = 0; i < list->count; i++) {
		targets[i] = q->asked[i].mid = list->refs[i].mid;
		memcpy(q->asked[i].name, list->refs[i].name, strlen(list->refs[i].name) + 1);
	}
	if (query.timeout_ms == 0)
		query.timeout_ms = default_timeout_ms(r->s->host.node);
	q->timeout_ms = query.timeout_ms;
	query.targets = targets;
	rc = kith_node_query(r->s->host.node, r->t.now, &query, &q->token);
	kith_mem_free(&r->s->host.alloc, targets);
	return rc;
}

void kith_query_start(struct kith_request *r, const struct kith_query *query,
		      const struct kith_member_list *list, const struct kith_query_report *report)
{
	struct kith_broadcaster *s = r->c->conns->broadcasts;
	struct kith_running_query *q =
		kith_mem_new(&r->s->host.alloc, 1, sizeof(*q) + list->count * sizeof(q->asked[0]));
	const int rc = q != NULL ? send_query(r, *query, list, q) : KITH_ENOMEM;

	if (rc != 0) {
		kith_mem_free(&r->s->host.alloc, q);
		kith_sending_refuse(r, true, rc);
		return;
	}
	q->report = report;
	q->c = r->c;
	q->seq = r->seq;
	q->began = r->t.now;
	q->next = s->queries;
	s->queries = q;
	s->query_count++;
	r->s->has_work = true;
	report->begin(r, q);
}

bool kith_query_limit(struct kith_request *r, struct kith_query *query, int64_t timeout_ms,
		      uint64_t relays)
{
	if (timeout_ms < 0 || timeout_ms > KITH_QUERY_TIMEOUT_MS_MAX) {
		kith_reply_refuse(r, KITH_CALL_USAGE,
				  "the timeout of a query must be between 0 and one hour", "");
		return false;
	}
	query->timeout_ms = (uint32_t)timeout_ms;
	query->relays = relays < KITH_QUERY_RELAYS_MAX ? (uint8_t)relays : KITH_QUERY_RELAYS_MAX;
	return true;
}

const char *kith_query_label(const struct kith_running_query *q, uint32_t i,
			     char out[KITH_QUERY_LABEL_MAX])
{
	const char *name = q->asked[i].name;
	struct kith_text t;

	kith_text_init(&t, out, KITH_QUERY_LABEL_MAX);
	kith_text_str(&t, name);
	if ((i > 0 && strcmp(name, q->asked[i - 1].name) == 0) ||
	    (i + 1 < q->count && strcmp(name, q->asked[i + 1].name) == 0)) {
		kith_text_str(&t, "/");
		kith_text_hex(&t, q->asked[i].mid.b, LABEL_ID_LEN);
	}
	return out;
}

void kith_queries_detach(const struct kith_conn *c)
{
	for (struct kith_running_query *q = c->conns->broadcasts->queries; q != NULL; q = q->next)
		if (q->c == c)
			q->c = NULL;
}

static bool has_client(const struct kith_running_query *q)
{
	return q->c != NULL && !q->c->is_closed;
}

static void collect(struct kith_broadcaster *s, struct kith_running_query *q)
{
	struct kith_query_result result;

	q->resume_at = 0;
	for (int i = 0; i < RESULTS_PER_TURN; i++) {
		if (!kith_node_query_result_next(s->app->host.node, q->token, &result))
			return;
		if (result.outcome == KITH_OUTCOME_END) {
			q->is_over = true;
			q->resume_at = s->app->t.now + q->report->end_delay;
			return;
		}
		q->asked[result.target].has_acked = true;
		q->asked[result.target].has_answered = result.outcome != KITH_OUTCOME_ACK;
		if (has_client(q))
			q->report->result(q, &result);
	}
	q->resume_at = s->app->t.now + TURN_GAP;
}

static void destroy(struct kith_broadcaster *s, struct kith_running_query **at)
{
	struct kith_running_query *q = *at;

	*at = q->next;
	s->query_count--;
	kith_mem_free(&s->app->host.alloc, q);
}

void kith_queries_tick(struct kith_broadcaster *s)
{
	for (struct kith_running_query **at = &s->queries; *at != NULL;) {
		struct kith_running_query *q = *at;

		if (!q->is_over && s->app->t.now >= q->resume_at)
			collect(s, q);
		if (!q->is_over || s->app->t.now < q->resume_at) {
			at = &q->next;
			continue;
		}
		if (has_client(q))
			q->report->end(q);
		destroy(s, at);
	}
}

kith_us kith_queries_deadline(const struct kith_broadcaster *s)
{
	kith_us deadline = KITH_NEVER;

	for (const struct kith_running_query *q = s->queries; q != NULL; q = q->next)
		if (q->resume_at != 0)
			deadline = kith_us_min(deadline, q->resume_at);
	return deadline;
}

void kith_queries_fini(struct kith_broadcaster *s)
{
	while (s->queries != NULL)
		destroy(s, &s->queries);
}
