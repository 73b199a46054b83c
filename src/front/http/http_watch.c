/* SPDX-License-Identifier: ISC */
#include "front/http/http_watch.h"
#include "base/text.h"
#include "api/calls/services.h"
#include "codec/json.h"
#include "front/http/http_accept.h"
#include "front/http/http_native.h"
#include "api/request/wait.h"

enum {
	HEARTBEAT_MS = 15000,
	HEARTBEAT_MS_MIN = 100,
	HEARTBEAT_MS_MAX = 600000,
	USER_QUERIES_MAX = 64,
	EVENT_BYTES_MAX = 60 << 10, /* the line readers of Go and asyncio stop at 64 KiB */
	EVENT_ROWS_MAX = 128,
	ANSWER_BYTES = 512 << 10 /* further events wait until the client has read these */
};

static const char limit_hint[] = "follow several services with one pattern, or use long polling";

bool kith_http_watch_is_due(const struct kith_http_call *c)
{
	return c->watch.feed->is_broken ||
	       (kith_is_ready(c->host->directory) && kith_watch_has_news(&c->watch));
}

void kith_http_watch_close(struct kith_http_call *c)
{
	kith_feed_leave(c->watch.feed);
	c->watch.feed = NULL;
	kith_list_remove(&c->in_streams);
}

static void refuse_full(struct kith_request *r)
{
	kith_reply_refuse(r, KITH_CALL_REFUSED, "kithd has no room to follow this query",
			  limit_hint);
}

/* The JSON has no line break, so it fits one data field. */
static void write_event(struct kith_http_call *c, uint32_t rows_max)
{
	kith_buf_add(&c->body, "data: ", 6);
	kith_write_init(&c->r.w, &kith_form_json, &c->body);
	kith_write_envelope(&c->r, true);
	(void)kith_watch_write(&c->watch, &c->r, rows_max);
	kith_write_end(&c->r.w);
	(void)kith_write_done(&c->r.w);
	kith_buf_add(&c->body, "\n\n", 2);
}

/* An event that turns out too long is written again with half the rows. One row always fits,
 * because it has about 9 KiB of text, and JSON needs at most six bytes for each byte. */
static void write_events(struct kith_http_call *c)
{
	uint32_t rows_max = EVENT_ROWS_MAX;

	for (;;) {
		const struct kith_watch before = c->watch;
		const size_t start = c->body.len;

		write_event(c, rows_max);
		if (c->body.len - start > EVENT_BYTES_MAX && rows_max > 1) {
			kith_buf_cut(&c->body, start);
			c->watch = before;
			rows_max /= 2;
		} else if (!kith_watch_has_news(&c->watch) || c->body.len >= ANSWER_BYTES ||
			   c->body.bad) {
			return;
		}
	}
}

static void write_comment(struct kith_buf *body, const char *text)
{
	kith_buf_add(body, ": ", 2);
	kith_buf_add(body, text, strlen(text));
	kith_buf_add(body, "\n\n", 2);
}

void kith_http_answer_events(struct kith_http_call *c, unsigned status)
{
	kith_http_answer(c, status, KITH_HTTP_EVENTS "; charset=utf-8");
	/* Without this, nginx holds the events until its buffer is full. */
	kith_http_header(c, "X-Accel-Buffering", "no");
}

bool kith_http_read_heartbeat(struct kith_http_call *c)
{
	const uint64_t heartbeat_ms = kith_arg_u64(&c->r, "heartbeat_ms", HEARTBEAT_MS);

	if (heartbeat_ms < HEARTBEAT_MS_MIN || heartbeat_ms > HEARTBEAT_MS_MAX) {
		kith_reply_refuse(&c->r, KITH_CALL_USAGE, "'heartbeat_ms' must be 100 to 600000",
				  "");
		return false;
	}
	c->heartbeat_us = (kith_us)heartbeat_ms * KITH_MS;
	return true;
}

static void answer(struct kith_http_call *c)
{
	const struct kith_directory *d = c->host->directory;

	if (c->watch.feed->is_broken) {
		refuse_full(&c->r);
		return;
	}
	kith_http_answer_events(c, 200);
	kith_http_header(c, "Cache-Control", "no-store");
	if (kith_is_ready(d))
		write_events(c);
	else
		write_comment(&c->body, d->unready);
}

/* The feeds are few and shared, so one application must not take them all. */
static bool is_over_quota(const struct kith_http_call *c)
{
	const struct kith_feed *feeds[USER_QUERIES_MAX];
	uint32_t count = 0;

	if (c->r.access == KITH_ACCESS_FULL || c->watch.feed->users > 1)
		return false;
	for (struct kith_link *at = c->streams->next; at != c->streams && count < USER_QUERIES_MAX;
	     at = at->next) {
		const struct kith_http_call *other =
			KITH_CONTAINER(at, struct kith_http_call, in_streams);
		uint32_t i = 0;

		if (other->r.access == KITH_ACCESS_FULL || other->r.caller.uid != c->r.caller.uid ||
		    other->r.caller.has_uid != c->r.caller.has_uid)
			continue;
		while (i < count && feeds[i] != other->watch.feed)
			i++;
		if (i == count)
			feeds[count++] = other->watch.feed;
	}
	return count == USER_QUERIES_MAX;
}

static int join(struct kith_http_call *c, bool is_members, char why[KITH_EXPR_WHY_MAX])
{
	struct kith_feed_query query = {.is_members = is_members,
					.lists_all = kith_arg_flag(&c->r, "all"),
					.name = kith_arg_text(&c->r, "name")};
	struct kith_value_walk walk = kith_value_walk(kith_value_get(c->r.args, "filter"));
	char filter[KITH_EXPR_TEXT_MAX + 2]; /* a filter that is cut stays too long */
	struct kith_value item;
	struct kith_bytes part;
	struct kith_text t;

	kith_text_init(&t, filter, sizeof(filter));
	while (kith_value_next(&walk, &item) && kith_value_text(item, &part)) {
		kith_text_str(&t, t.len > 0 ? "\n" : "");
		kith_text_mem(&t, (const char *)part.p, part.len);
	}
	query.filter = (struct kith_bytes){(const uint8_t *)filter, t.len};
	return kith_feed_join(c->r.s, &query, &c->watch.feed, why);
}

/* EventSource never connects again after an error status, so its stream opens before the host is
 * ready. Other clients may not expect a comment, and get the error of any lookup. */
static bool may_begin(struct kith_request *r)
{
	const char *accept = kith_http_call_of(r)->request.accept;

	if (kith_wait_for_ready(r))
		return false;
	return kith_http_prefers(accept, KITH_HTTP_EVENTS, KITH_HTTP_JSON) ||
	       !kith_reply_if_unready(r);
}

static void begin(struct kith_request *r, bool is_members)
{
	struct kith_http_call *c = kith_http_call_of(r);
	char why[KITH_EXPR_WHY_MAX];
	const int rc = kith_services_are_known(r) ? join(c, is_members, why) : KITH_ENOMEM;

	if (!kith_http_read_heartbeat(c))
		return;
	if (rc == KITH_EINVAL) {
		kith_reply_refuse(r, KITH_CALL_USAGE, why, "see kith-filter(7)");
	} else if (rc == KITH_EFULL) {
		refuse_full(r);
	} else if (rc != 0) {
		kith_reply_no_memory(r);
	} else if (is_over_quota(c)) {
		r->s->counters.watches_over_limit++;
		kith_reply_refuse(r, KITH_CALL_REFUSED,
				  "your user already follows 64 different queries", limit_hint);
	} else {
		kith_list_append(c->streams, &c->in_streams);
		kith_feeds_update(r->s);
		answer(c);
	}
}

void kith_http_watch(struct kith_http_call *c)
{
	if (c->watch.feed == NULL) {
		kith_http_native(c);
		return;
	}
	kith_feeds_update(c->r.s);
	if (c->is_over || kith_http_watch_is_due(c))
		answer(c);
	else
		kith_http_wait(c, c->until);
}

static void begin_services(struct kith_request *r)
{
	if (may_begin(r))
		begin(r, false);
}

static void begin_members(struct kith_request *r)
{
	if (may_begin(r))
		begin(r, true);
}

#define MAY(n, t) KITH_ARG(n, t, .is_required = false)
#define CALL(what, ...)                                                                            \
	{.name = "kith.watch_" #what,                                                              \
	 .kind = KITH_CALL_NATIVE,                                                                 \
	 .right = KITH_CALL_LOOK,                                                                  \
	 .access = KITH_ACCESS_READ,                                                               \
	 .run = begin_##what,                                                                      \
	 .args = KITH_ARGS(__VA_ARGS__, MAY("filter", TEXTS), MAY("heartbeat_ms", UINT))}

static const struct kith_call services = CALL(services, MAY("name", TEXT), MAY("all", BOOL));
static const struct kith_call members = CALL(members, MAY("all", BOOL));

const struct kith_http_route kith_http_watch_routes[] = {
	{KITH_HTTP_GET, "/kith/v1/watch/services", false, kith_http_watch,
	 "instances of services as server-sent events; the schema describes each event's data",
	 .call = &services},
	{KITH_HTTP_GET, "/kith/v1/watch/members", false, kith_http_watch,
	 "members as server-sent events; the schema describes each event's data", .call = &members},
	{.path = NULL},
};
