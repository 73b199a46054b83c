/* SPDX-License-Identifier: ISC */
#include "query/front/rpc/query_report.h"

#include "base/text.h"
#include "query/codec/utf8.h"
#include "query/front/rpc/conn.h"
#include "query/front/rpc/members.h"
#include "query/front/rpc/reply.h"
#include <stdio.h>

enum { LABEL_ID_LEN = 4, LABEL_MAX = KITH_NAME_MAX + 2 * LABEL_ID_LEN + 2, KEYS_LISTED_MAX = 64 };

/* Returns the member's name, or NAME/ID if the query asks several of that name. */
static const char *label_of(const struct kith_running_query *q, uint32_t i, char out[LABEL_MAX])
{
	const char *name = q->asked[i].name;
	struct kith_text t;

	kith_text_init(&t, out, LABEL_MAX);
	kith_text_str(&t, name);
	if ((i > 0 && strcmp(name, q->asked[i - 1].name) == 0) ||
	    (i + 1 < q->count && strcmp(name, q->asked[i + 1].name) == 0)) {
		kith_text_str(&t, "/");
		kith_text_hex(&t, q->asked[i].mid.b, LABEL_ID_LEN);
	}
	return out;
}

static size_t begin_record(const struct kith_running_query *q, struct kith_writer *w)
{
	const size_t start = kith_conn_begin(q->c);

	kith_write_init(w, &kith_form_msgpack, &q->c->out);
	kith_conn_write_head(w, q->seq, "");
	kith_write_map(w);
	return start;
}

static void end_record(const struct kith_running_query *q, struct kith_writer *w, size_t start)
{
	kith_write_end(w);
	(void)kith_write_done(w);
	kith_conn_end(q->c, start, NULL);
}

/* --- query --- */

static void serf_begin(struct kith_request *r, const struct kith_running_query *q)
{
	(void)q;
	kith_reply_done(r);
}

static void serf_record(const struct kith_running_query *q, const char *type, const char *from,
			struct kith_bytes payload)
{
	struct kith_writer w;
	const size_t start = begin_record(q, &w);

	kith_write_key_text(&w, "From", from);
	kith_write_key(&w, "Payload");
	if (payload.len > 0)
		kith_write_bytes(&w, payload.p, payload.len);
	else
		kith_write_null(&w);
	kith_write_key_text(&w, "Type", type);
	end_record(q, &w, start);
}

static void serf_result(struct kith_running_query *q, const struct kith_query_result *result)
{
	const bool is_ack = result->outcome == KITH_OUTCOME_ACK;
	char label[LABEL_MAX];

	if (is_ack ? q->wants_acks : result->outcome == KITH_OUTCOME_ANSWERED)
		serf_record(q, is_ack ? "ack" : "response", label_of(q, result->target, label),
			    result->payload);
}

static void serf_end(struct kith_running_query *q)
{
	serf_record(q, "done", "", (struct kith_bytes){0});
}

/* Serf's client discards the records that it has not printed when "done" arrives. */
const struct kith_query_report kith_report_serf = {serf_begin, serf_result, serf_end,
						   200 * KITH_MS};

/* --- kith.query --- */

static void native_begin(struct kith_request *r, const struct kith_running_query *q)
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
	const size_t start = begin_record(q, &w);
	char label[LABEL_MAX], base64[KITH_BROADCAST_BYTES_MAX / 3 * 4 + 5];

	kith_write_key_text(&w, "node", label_of(q, result->target, label));
	kith_write_key_id(&w, "id", &q->asked[result->target].mid);
	kith_write_key_text(&w, "result", word);
	kith_write_key_u64(&w, "elapsed_us", (uint64_t)(q->c->server->t.now - q->began));
	if (result->outcome == KITH_OUTCOME_FAILED)
		kith_write_key_u64(&w, "exit", result->exit_status);
	kith_write_key(&w, "output");
	kith_write_textn(&w, payload.len > 0 ? (const char *)payload.p : "", payload.len);
	if (payload.len > 0 && !kith_utf8_is_text(payload.p, payload.len)) {
		kith_base64_write(payload.p, payload.len, base64);
		kith_write_key_text(&w, "output_base64", base64);
	}
	end_record(q, &w, start);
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

const struct kith_query_report kith_report_native = {native_begin, native_result, native_end, 0};

/* --- list-keys --- */

static void keys_begin(struct kith_request *r, const struct kith_running_query *q)
{
	(void)q;
	r->c->pending = KITH_PENDING_KEYS;
}

static void keys_result(struct kith_running_query *q, const struct kith_query_result *result)
{
	struct kith_query_target *member = &q->asked[result->target];

	if (result->outcome != KITH_OUTCOME_ANSWERED || result->payload.len > sizeof(member->keys))
		return;
	memcpy(member->keys, result->payload.p, result->payload.len);
	member->key_count = (uint8_t)(result->payload.len / KITH_KEY_ID_LEN);
}

static void write_key_counts(struct kith_writer *w, const struct kith_running_query *q)
{
	const uint8_t *ids[KEYS_LISTED_MAX];
	uint32_t holders[KEYS_LISTED_MAX] = {0}, count = 0;
	char hex[2 * KITH_KEY_ID_LEN + 1];

	for (const struct kith_query_target *member = q->asked; member < q->asked + q->count;
	     member++) {
		for (uint32_t k = 0; k < member->key_count; k++) {
			uint32_t i = 0;

			while (i < count && memcmp(ids[i], member->keys[k], KITH_KEY_ID_LEN) != 0)
				i++;
			if (i == KEYS_LISTED_MAX)
				continue;
			count += i == count;
			ids[i] = member->keys[k];
			holders[i]++;
		}
	}
	for (uint32_t i = 0; i < count; i++) {
		kith_hex_write(ids[i], KITH_KEY_ID_LEN, hex);
		kith_write_key_u64(w, hex, holders[i]);
	}
}

static void keys_end(struct kith_running_query *q)
{
	struct kith_request r = kith_conn_pending(q->c, q->c->server->t);
	char error[64] = "", label[LABEL_MAX];
	unsigned answers = 0;

	for (uint32_t i = 0; i < q->count; i++)
		answers += q->asked[i].key_count > 0;
	if (answers < q->count)
		snprintf(error, sizeof(error), "%u/%u nodes reported success", answers,
			 (unsigned)q->count);
	kith_reply_head(&r, error);
	kith_write_map(&r.w);
	kith_write_key_map(&r.w, "Keys");
	write_key_counts(&r.w, q);
	kith_write_end(&r.w);
	kith_write_key_map(&r.w, "Messages");
	for (uint32_t i = 0; i < q->count; i++)
		if (q->asked[i].key_count == 0)
			kith_write_key_text(&r.w, label_of(q, i, label), "no answer");
	kith_write_end(&r.w);
	kith_write_key_u64(&r.w, "NumErr", 0);
	kith_write_key_u64(&r.w, "NumNodes", q->count);
	kith_write_key_u64(&r.w, "NumResp", answers);
	kith_write_end(&r.w);
	kith_reply_end(&r);
	if (!q->c->is_closed)
		kith_conn_settled(q->c);
}

const struct kith_query_report kith_report_keys = {keys_begin, keys_result, keys_end, 0};
