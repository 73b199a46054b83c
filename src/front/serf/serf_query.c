/* SPDX-License-Identifier: ISC */
/* Serf's query and list-keys. */
#include "api/broadcast/queries.h"
#include "codec/pattern.h"
#include "front/serf/serf.h"
#include <stdio.h>

enum { NS_PER_MS = 1000000, KEYS_LISTED_MAX = 64 };
enum { NAMES_MAX = 1024 }; /* each is compared with every member */

/* Serf's filters: exact names, and tag patterns without anchors. */
struct serf_filter {
	struct kith_value names;
	struct kith_patterns patterns;
	struct kith_bytes keys[KITH_FILTER_TERMS_MAX];
	struct kith_pattern values[KITH_FILTER_TERMS_MAX];
	uint32_t tag_count;
};

static bool read_serf_filter(struct serf_filter *f, struct kith_value args, char *why, size_t size)
{
	const struct kith_value tags = kith_value_get(args, "FilterTags");
	struct kith_value_walk walk = kith_value_walk(tags);
	struct kith_bytes key, text = {0};
	struct kith_value value;
	const char *problem = "";

	f->names = kith_value_get(args, "FilterNodes");
	kith_patterns_init(&f->patterns);
	if (kith_value_count(tags) > KITH_FILTER_TERMS_MAX ||
	    kith_value_count(f->names) > NAMES_MAX) {
		snprintf(why, size, "a query takes at most %d tags and %d names",
			 KITH_FILTER_TERMS_MAX, NAMES_MAX);
		return false;
	}
	for (f->tag_count = 0; kith_value_pair(&walk, &key, &value); f->tag_count++) {
		(void)kith_value_text(value, &text);
		f->keys[f->tag_count] = key;
		if (kith_pattern_compile(&f->patterns, &f->values[f->tag_count], text, &problem) !=
		    0) {
			snprintf(why, size, "Failed to compile filter: %s", problem);
			return false;
		}
	}
	return true;
}

/* Serf's clients see a quarantined member as failed. */
static bool passes_serf(const void *ctx, const struct kith_member *m)
{
	const struct serf_filter *f = ctx;
	struct kith_value_walk walk = kith_value_walk(f->names);
	bool passes = kith_value_count(f->names) == 0;
	struct kith_value item;
	struct kith_bytes name;

	while (!passes && kith_value_next(&walk, &item))
		passes = kith_value_text(item, &name) && kith_bytes_are(name, m->name);
	for (uint32_t i = 0; passes && i < f->tag_count; i++)
		passes = kith_pattern_matches(&f->patterns, &f->values[i],
					      kith_serf_tag(m, f->keys[i]));
	return passes && strcmp(kith_serf_status(m), "alive") == 0;
}

static void start(struct kith_request *r, const struct kith_query *query,
		  const struct kith_query_report *report)
{
	char why[KITH_EXPR_WHY_MAX];
	struct kith_member_list list;
	struct serf_filter filter;

	if (!read_serf_filter(&filter, r->args, why, sizeof(why))) {
		kith_serf_refuse(r, why);
		return;
	}
	if (kith_member_list_init(&list, r->s, NULL, passes_serf, &filter) != 0)
		kith_reply_no_memory(r);
	else
		kith_query_start(r, query, &list, report);
	kith_member_list_fini(&list);
}

/* --- query --- */

static void serf_begin(struct kith_request *r, struct kith_running_query *q)
{
	q->wants_acks = kith_arg_flag(r, "RequestAck");
	kith_serf_done(r);
}

static void serf_record(const struct kith_running_query *q, const char *type, const char *from,
			struct kith_bytes payload)
{
	struct kith_writer w;

	kith_conn_begin(q->c, &w, q->seq, "");
	kith_write_map(&w);
	kith_write_key_text(&w, "From", from);
	kith_write_key(&w, "Payload");
	if (payload.len > 0)
		kith_write_bytes(&w, payload.p, payload.len);
	else
		kith_write_null(&w);
	kith_write_key_text(&w, "Type", type);
	kith_write_end(&w);
	(void)kith_write_done(&w);
	kith_conn_end(q->c, NULL);
}

static void serf_result(struct kith_running_query *q, const struct kith_query_result *result)
{
	const bool is_ack = result->outcome == KITH_OUTCOME_ACK;
	char label[KITH_QUERY_LABEL_MAX];

	if (is_ack ? q->wants_acks : result->outcome == KITH_OUTCOME_ANSWERED)
		serf_record(q, is_ack ? "ack" : "response",
			    kith_query_label(q, result->target, label), result->payload);
}

static void serf_end(struct kith_running_query *q)
{
	serf_record(q, "done", "", (struct kith_bytes){0});
}

/* Serf's client discards the records that it has not printed when "done" arrives. */
static const struct kith_query_report report_serf = {serf_begin, serf_result, serf_end,
						     200 * KITH_MS};

void kith_serf_query(struct kith_request *r)
{
	struct kith_query query = {.content = {.name = kith_arg_text(r, "Name"),
					       .payload = kith_arg_text(r, "Payload")}};
	int64_t timeout_ns = 0;

	(void)kith_value_i64(kith_value_get(r->args, "Timeout"), &timeout_ns);
	if (kith_sending_admit(r, true, query.content.name) &&
	    kith_query_limit(r, &query,
			     timeout_ns > 0 ? (timeout_ns - 1) / NS_PER_MS + 1 : timeout_ns,
			     kith_arg_u64(r, "RelayFactor", 0)))
		start(r, &query, &report_serf);
}

/* --- list-keys --- */

static void keys_begin(struct kith_request *r, struct kith_running_query *)
{
	static const struct kith_wait_kind until_end = {.step = NULL};

	kith_wait(r, &until_end, KITH_NEVER);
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
	struct kith_request *r = &q->c->request;
	char error[64] = "", label[KITH_QUERY_LABEL_MAX];
	unsigned answers = 0;

	for (uint32_t i = 0; i < q->count; i++)
		answers += q->asked[i].key_count > 0;
	if (answers < q->count)
		snprintf(error, sizeof(error), "%u/%u nodes reported success", answers,
			 (unsigned)q->count);
	kith_reply_head(r, error);
	kith_write_map(&r->w);
	kith_write_key_map(&r->w, "Keys");
	write_key_counts(&r->w, q);
	kith_write_end(&r->w);
	kith_write_key_map(&r->w, "Messages");
	for (uint32_t i = 0; i < q->count; i++)
		if (q->asked[i].key_count == 0)
			kith_write_key_text(&r->w, kith_query_label(q, i, label), "no answer");
	kith_write_end(&r->w);
	kith_write_key_u64(&r->w, "NumErr", 0);
	kith_write_key_u64(&r->w, "NumNodes", q->count);
	kith_write_key_u64(&r->w, "NumResp", answers);
	kith_write_end(&r->w);
	kith_reply_end(r);
}

static const struct kith_query_report report_keys = {keys_begin, keys_result, keys_end, 0};

void kith_serf_list_keys(struct kith_request *r)
{
	const struct kith_query query = {.content.name = kith_bytes_of(KITH_QUERY_KEYS)};

	start(r, &query, &report_keys);
}
