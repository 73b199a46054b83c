/* SPDX-License-Identifier: ISC */
/* The row kith.query, and the records of its results. */
#include "api/broadcast/queries.h"
#include "codec/utf8.h"

static void native_begin(struct kith_request *r, struct kith_running_query *q)
{
	kith_reply_ok(r);
	kith_write_key_u64(&r->w, "asked", q->count);
	kith_write_key_u64(&r->w, "timeout_ms", q->timeout_ms);
	kith_reply_end(r);
}

static void native_record(const struct kith_running_query *q, const char *word,
			  const struct kith_query_result *result)
{
	const struct kith_bytes payload = result->payload;
	struct kith_writer w;
	char label[KITH_QUERY_LABEL_MAX], base64[KITH_BROADCAST_BYTES_MAX / 3 * 4 + 5];

	kith_conn_begin(q->c, &w, q->seq, "");
	kith_write_map(&w);
	kith_write_key_text(&w, "node", kith_query_label(q, result->target, label));
	kith_write_key_id(&w, "id", &q->asked[result->target].mid);
	kith_write_key_text(&w, "result", word);
	kith_write_key_u64(&w, "elapsed_us", (uint64_t)(q->c->request.s->t.now - q->began));
	if (result->outcome == KITH_OUTCOME_FAILED)
		kith_write_key_u64(&w, "exit", result->exit_status);
	kith_write_key(&w, "output");
	kith_write_textn(&w, payload.len > 0 ? (const char *)payload.p : "", payload.len);
	if (payload.len > 0 && !kith_utf8_is_text(payload.p, payload.len)) {
		kith_base64_write(payload.p, payload.len, base64);
		kith_write_key_text(&w, "output_base64", base64);
	}
	kith_write_end(&w);
	(void)kith_write_done(&w);
	kith_conn_end(q->c, NULL);
}

static void native_result(struct kith_running_query *q, const struct kith_query_result *result)
{
	static const char *const words[] = {
		[KITH_OUTCOME_ACK] = "ack",
		[KITH_OUTCOME_ANSWERED] = "answered",
		[KITH_OUTCOME_EMPTY] = "empty",
		[KITH_OUTCOME_FAILED] = "failed",
	};

	native_record(q, words[result->outcome], result);
}

static void native_end(struct kith_running_query *q)
{
	for (uint32_t i = 0; i < q->count && !q->c->is_closed; i++)
		if (!q->asked[i].has_answered)
			native_record(q, q->asked[i].has_acked ? "timeout" : "unreached",
				      &(struct kith_query_result){.target = i});
}

static const struct kith_query_report report_native = {native_begin, native_result, native_end, 0};

struct targets {
	const struct kith_app *app;
	const struct kith_expr *filter;
};

static bool is_target(const void *ctx, const struct kith_member *m)
{
	const struct targets *targets = ctx;

	return m->status != KITH_STATUS_FAILED && m->status != KITH_STATUS_LEFT &&
	       kith_filter_selects(targets->filter, targets->app, m);
}

void kith_native_query(struct kith_request *r)
{
	struct kith_query query = {.content = {.name = kith_arg_text(r, "name"),
					       .payload = kith_arg_text(r, "payload")}};
	struct kith_bytes text = kith_bytes_of("");
	struct kith_member_list list = {.alloc = &r->s->host.alloc};
	char why[KITH_EXPR_WHY_MAX];
	struct kith_expr filter;
	const struct targets targets = {r->s, &filter};
	int64_t timeout_ms = 0;

	(void)kith_value_text(kith_value_get(r->args, "filter"), &text);
	(void)kith_value_i64(kith_value_get(r->args, "timeout_ms"), &timeout_ms);
	if (!kith_sending_admit(r, true, query.content.name) ||
	    !kith_query_limit(r, &query, timeout_ms, kith_arg_u64(r, "relays", 0)))
		return;
	if (kith_expr_parse(&filter, &kith_filter_members, text, why) != 0)
		kith_reply_refuse(r, KITH_CALL_USAGE, why, "see man kith-filter");
	else if (kith_member_list_init(&list, r->s, NULL, is_target, &targets) != 0)
		kith_reply_no_memory(r);
	else if (list.count == 0)
		kith_reply_refuse(r, KITH_CALL_NOT_FOUND,
				  "no live member matches the filter; nothing was sent",
				  "list them: kith members");
	else
		kith_query_start(r, &query, &list, &report_native);
	kith_member_list_fini(&list);
}
