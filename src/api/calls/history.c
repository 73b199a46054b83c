/* SPDX-License-Identifier: ISC */
/* The row kith.history. The daemon searches the files. */
#include "api/calls/app.h"
#include "api/calls/native.h"
#include "codec/when.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { LIMIT_DEFAULT = 1000, LIMIT_MAX = 10000 };

static const char disk_hint[] = "check the disk of the state directory";

/* Reads a Unix time, or else an age. */
static int64_t read_unix_ms(const struct kith_request *r, const char *unix_name, const char *name,
			    int64_t absent)
{
	uint64_t unix_ms, age_ms;

	if (kith_value_u64(kith_value_get(r->args, unix_name), &unix_ms))
		return unix_ms < INT64_MAX ? (int64_t)unix_ms : INT64_MAX;
	if (!kith_value_u64(kith_value_get(r->args, name), &age_ms))
		return absent;
	return age_ms < (uint64_t)r->t.unix_ms ? r->t.unix_ms - (int64_t)age_ms : 0;
}

static bool read_query(const struct kith_request *r, struct kith_history_query *q, char *why,
		       size_t size)
{
	struct kith_bytes name = {(const uint8_t *)"*", 1};
	uint64_t limit = LIMIT_DEFAULT;

	(void)kith_value_text(kith_value_get(r->args, "name"), &name);
	(void)kith_value_u64(kith_value_get(r->args, "limit"), &limit);
	snprintf(q->name, sizeof(q->name), "%.*s", (int)name.len, (const char *)name.p);
	q->from_unix_ms = read_unix_ms(r, "since_unix_ms", "since_ms", INT64_MIN);
	q->to_unix_ms = read_unix_ms(r, "until_unix_ms", "until_ms", INT64_MAX);
	q->limit = (uint32_t)limit;
	if (name.len == 0 || name.len >= sizeof(q->name) || !kith_text_is_line(name.p, name.len))
		snprintf(why, size, "'%.40s' is not a name: use 1 to %d bytes of text", q->name,
			 KITH_HISTORY_FIELD_BYTES);
	else if (limit == 0 || limit > LIMIT_MAX)
		snprintf(why, size, "a limit of %" PRIu64 " is out of range: use 1 to %d", limit,
			 LIMIT_MAX);
	else if (q->from_unix_ms > q->to_unix_ms)
		snprintf(why, size, "'since' must be earlier than the end of the period");
	else
		return true;
	return false;
}

static void step(struct kith_request *r)
{
	if (kith_wait_is_over(r))
		kith_reply_refuse(r, KITH_CALL_TIMEOUT,
				  "cannot read the history: the disk does not respond", disk_hint);
}

static const struct kith_wait_kind search = {.step = step};

void kith_history_start(struct kith_request *r)
{
	struct kith_history_query *q = kith_wait_data(r, sizeof(*q));
	const struct kith_rpc_host *host = &r->s->host;
	char why[160];

	if (q == NULL)
		return;
	if (!read_query(r, q, why, sizeof(why))) {
		kith_reply_refuse(r, KITH_CALL_USAGE, why, "");
	} else if (host->search == NULL || !host->search(host->ctx)) {
		kith_reply_refuse(r, KITH_CALL_NOT_OFFERED, "the history is off in this kithd",
				  "set history.max-kib above 0 in kith.conf, then: kith reload");
	} else {
		q->ticket = r->wait.ticket = ++r->s->next_ticket;
		kith_wait(r, &search, KITH_RPC_KEPT_WAIT);
	}
}

bool kith_history_next_query(struct kith_app *s, struct kith_history_query *q)
{
	const struct kith_request *r = kith_wait_next(s, NULL, &search);

	if (r != NULL)
		*q = *(const struct kith_history_query *)r->wait.data;
	return r != NULL;
}

static void write_field(struct kith_writer *w, const char *key, const char *text)
{
	if (*text == '\0')
		kith_write_key_null(w, key);
	else if (strcmp(key, "uid") == 0)
		kith_write_key_u64(w, key, strtoull(text, NULL, 10));
	else
		kith_write_key_text(w, key, text);
}

static void write_entry(struct kith_writer *w, struct kith_bytes line)
{
	char texts[KITH_HISTORY_LINE_BYTES], when[KITH_WHEN_TEXT];
	struct kith_history_entry e;

	if (!kith_history_parse(line, texts, &e))
		return;
	kith_write_map(w);
	kith_write_key_text(w, "at", kith_when_rfc3339(e.unix_ms, when));
#define X(name) write_field(w, #name, e.name);
	KITH_HISTORY_FIELDS(X)
#undef X
	kith_write_end(w);
}

/* Writes the time only if the query asks for a period that starts earlier. */
static void write_reach(struct kith_request *r, const char *key, int64_t unix_ms)
{
	const struct kith_history_query *q = r->wait.data;
	char when[KITH_WHEN_TEXT];

	if (q->from_unix_ms != INT64_MIN && q->from_unix_ms < unix_ms)
		kith_write_key_text(&r->w, key, kith_when_rfc3339(unix_ms, when));
}

void kith_history_found(struct kith_app *s, struct kith_rpc_time t, uint64_t ticket,
			struct kith_bytes lines, uint64_t total, struct kith_history_reach reach,
			const char *error)
{
	struct kith_request *r = kith_wait_next(s, NULL, &search);

	if (r == NULL || r->wait.ticket != ticket)
		return;
	r->t = t;
	if (error != NULL) {
		kith_reply_error(r, KITH_CALL_DISK, error, disk_hint);
	} else {
		kith_reply_ok(r);
		kith_write_key_array(&r->w, "history");
		while (lines.len > 0)
			write_entry(&r->w, kith_history_take_line(&lines));
		kith_write_end(&r->w);
		kith_write_key_u64(&r->w, "total", total);
		write_reach(r, "begins", reach.oldest_unix_ms);
		write_reach(r, "churn_begins", reach.complete_unix_ms);
	}
	kith_reply_end(r);
}
