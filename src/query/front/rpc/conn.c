/* SPDX-License-Identifier: ISC */
#include "query/front/rpc/conn.h"
#include "base/check.h"
#include "base/mem.h"
#include "query/front/rpc/audit.h"
#include "query/front/rpc/join.h"

#include <string.h>

/* --- life ------------------------------------------------------------------------------------ */

enum { IN_SLACK = 64 << 10 }; /* what a host may read in one go past the end of a body */

struct kith_rpc_conn *kith_conn_new(struct kith_rpc *s, enum kith_rpc_kind kind, void *user)
{
	const struct kith_alloc *alloc = &s->host.alloc;
	struct kith_rpc_conn *c = kith_mem_new(alloc, 1, sizeof(*c));
	const struct kith_tree_limits limits = {.len = KITH_RPC_HEADER_MAX,
						.tokens = KITH_RPC_HEADER_TOKENS,
						.depth = KITH_RPC_DEPTH_MAX};

	if (c == NULL)
		return NULL;
	c->tree = kith_tree_new(alloc);
	if (c->tree == NULL) {
		kith_mem_free(alloc, c);
		return NULL;
	}
	c->server = s;
	c->kind = kind;
	c->user = user;
	c->has_key = kind != KITH_RPC_TCP || s->host.auth_key == NULL || s->host.auth_key[0] == '\0';
	c->next_sub_id = 1;
	c->pending_until = KITH_NEVER;
	kith_buf_init(&c->in, alloc, KITH_RPC_HEADER_MAX + KITH_RPC_BODY_MAX + IN_SLACK);
	kith_buf_init(&c->out, alloc, KITH_RPC_OUT_MAX);
	kith_tree_start(c->tree, &limits);
	return c;
}

static void drop_sub(struct kith_rpc *s, struct kith_sub *sub)
{
	s->stream_count -= !sub->is_monitor;
	kith_mem_free(&s->host.alloc, sub->follow);
}

static void drop_subs(struct kith_rpc_conn *c)
{
	for (uint32_t i = 0; i < c->sub_count; i++)
		drop_sub(c->server, &c->subs[i]);
	c->sub_count = 0;
}

void kith_conn_end_session(struct kith_rpc_conn *c)
{
	if (c->has_session)
		kith_offers_session_over(c->server->host.offers, c->server->t.now, c);
	c->has_session = false;
	drop_subs(c);
}

void kith_conn_free(struct kith_rpc_conn *c)
{
	const struct kith_alloc *alloc = &c->server->host.alloc;

	kith_conn_end_session(c);
	kith_audit_end(c, 0);
	kith_retry_end(&c->server->retries, &c->retry);
	kith_join_free(&c->join, alloc);
	kith_mem_free(alloc, c->changes_filter);
	kith_tree_free(&c->tree);
	kith_buf_fini(&c->in);
	kith_buf_fini(&c->out);
	kith_mem_free(alloc, c->marks);
	kith_mem_free(alloc, c);
}

void kith_conn_is_ready(struct kith_rpc_conn *c)
{
	if (!kith_list_has(&c->in_ready) && c->kind != KITH_RPC_ONCE) /* who has that one looks himself */
		kith_list_append(&c->server->ready, &c->in_ready);
}

void kith_conn_shut(struct kith_rpc_conn *c)
{
	kith_conn_end_session(c);
	c->pending = KITH_PENDING_NONE;
	c->pending_until = KITH_NEVER;
	kith_join_free(&c->join, &c->server->host.alloc);
	kith_retry_end(&c->server->retries, &c->retry);
	c->is_closed = true;
	kith_conn_is_ready(c);
}

static void say(struct kith_rpc *s, enum kith_rpc_level level, const char *text)
{
	if (s->host.log != NULL)
		s->host.log(s->host.ctx, level, text);
}

void kith_conn_malformed(struct kith_rpc_conn *c)
{
	c->server->counters.malformed++;
	kith_conn_shut(c);
	say(c->server, KITH_RPC_WARN, "rpc: a client sent malformed data; connection closed");
}

/* --- output ---------------------------------------------------------------------------------- */

static size_t waiting(const struct kith_rpc_conn *c)
{
	return c->out.len - c->out_head;
}

size_t kith_conn_begin(struct kith_rpc_conn *c)
{
	KITH_ASSERT(!c->is_writing);
	c->is_writing = true;
	/* What is sent is dropped when it is at least half, so that a byte moves at most once more. */
	if (c->out_head > 0 && c->out_head >= c->out.len / 2) {
		kith_buf_skip(&c->out, c->out_head);
		c->out_head = 0;
	}
	return c->out.len;
}

/* Remembers where a record ends, to tell its queue when it is read. */
static bool mark(struct kith_rpc_conn *c, struct kith_sub *sub)
{
	void *marks = c->marks;

	if (c->mark_first > 0 && c->mark_first + c->mark_count == c->mark_room) {
		memmove(c->marks, c->marks + c->mark_first, c->mark_count * sizeof(*c->marks));
		c->mark_first = 0;
	}
	if (!kith_mem_grow(&c->server->host.alloc, &marks, &c->mark_room,
			   c->mark_first + c->mark_count + 1, sizeof(*c->marks)))
		return false;
	c->marks = marks;
	c->marks[c->mark_first + c->mark_count] = (struct kith_mark){
		.end = c->out_total + waiting(c), .sub_id = sub->id};
	c->mark_count++;
	sub->queued++;
	return true;
}

void kith_conn_end(struct kith_rpc_conn *c, size_t start, struct kith_sub *sub)
{
	bool is_lost = c->out.bad;

	KITH_ASSERT(c->is_writing && start <= c->out.len);
	c->is_writing = false;
	if (!is_lost && sub != NULL)
		is_lost = !mark(c, sub);
	if (is_lost) {
		kith_buf_cut(&c->out, start);
		if (sub == NULL)
			kith_conn_shut(c);
		else
			c->server->counters.records_lost++;
		return;
	}
	c->server->counters.records += sub != NULL;
	if (waiting(c) >= KITH_RPC_OUT_HIGH)
		c->is_choked = true;
	kith_conn_is_ready(c);
}

void kith_conn_write_head(struct kith_writer *w, uint64_t seq, const char *error)
{
	kith_write_map(w);
	kith_write_key_text(w, "Error", error);
	kith_write_key_u64(w, "Seq", seq);
	kith_write_end(w);
}

size_t kith_rpc_output(const struct kith_rpc_conn *c, const uint8_t **p)
{
	const bool is_held = c->pending == KITH_PENDING_KEPT || c->retry.stage == KITH_RETRY_STORING_RESULT;
	const size_t len = is_held ? 0 : waiting(c);

	*p = len > 0 ? c->out.p + c->out_head : NULL;
	return len;
}

static struct kith_sub *sub_by_id(struct kith_rpc_conn *c, uint32_t id)
{
	for (uint32_t i = 0; i < c->sub_count; i++)
		if (c->subs[i].id == id)
			return &c->subs[i];
	return NULL;
}

void kith_rpc_consume(struct kith_rpc_conn *c, struct kith_rpc_time t, size_t len)
{
	KITH_ASSERT(len <= waiting(c));
	c->server->t = t;
	c->out_head += len;
	c->out_total += len;
	while (c->mark_count > 0 && c->marks[c->mark_first].end <= c->out_total) {
		struct kith_sub *sub = sub_by_id(c, c->marks[c->mark_first].sub_id);

		if (sub != NULL && --sub->queued == 0)
			sub->lost = 0;
		c->mark_first++;
		c->mark_count--;
	}
	if (c->mark_count == 0)
		c->mark_first = 0;
	if (waiting(c) == 0) {
		kith_buf_cut(&c->out, 0);
		c->out_head = 0;
		kith_buf_trim(&c->out, KITH_CONN_BUFFER_KEPT);
	}
	if (c->is_choked && waiting(c) < KITH_RPC_OUT_LOW) {
		c->is_choked = false;
		c->has_work = c->server->has_work = true;
		kith_conn_is_ready(c);
	}
}

/* --- subscriptions --------------------------------------------------------------------------- */

struct kith_sub *kith_conn_sub(struct kith_rpc_conn *c, uint64_t seq, bool is_monitor)
{
	for (uint32_t i = 0; i < c->sub_count; i++)
		if (c->subs[i].seq == seq && c->subs[i].is_monitor == is_monitor)
			return &c->subs[i];
	return NULL;
}

struct kith_sub *kith_conn_subscribe(struct kith_rpc_conn *c, uint64_t seq, bool is_monitor,
				     uint32_t mask)
{
	struct kith_sub *sub;

	if (c->sub_count == sizeof(c->subs) / sizeof(c->subs[0]))
		return NULL;
	sub = &c->subs[c->sub_count++];
	*sub = (struct kith_sub){
		.seq = seq, .id = c->next_sub_id++, .is_monitor = is_monitor, .mask = mask};
	c->server->stream_count += !is_monitor;
	return sub;
}

void kith_conn_unsubscribe(struct kith_rpc_conn *c, uint64_t seq)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < c->sub_count; i++) {
		if (c->subs[i].seq != seq)
			c->subs[kept++] = c->subs[i];
		else
			drop_sub(c->server, &c->subs[i]);
	}
	c->sub_count = kept;
}

bool kith_conn_may_queue(struct kith_rpc_conn *c, struct kith_sub *sub)
{
	uint32_t room = sub->is_monitor ? KITH_RPC_MONITOR_QUEUE : KITH_RPC_STREAM_QUEUE;

	if (sub->queued < room && waiting(c) < KITH_RPC_RECORDS_BYTES)
		return true;
	c->server->counters.records_lost++;
	/* A log line about a lost log line would be lost as well, and so on. */
	if (sub->lost++ == 0 && !sub->is_monitor)
		say(c->server, KITH_RPC_WARN,
		    "rpc: a client does not read its stream; events are dropped");
	return false;
}

/* --- requests -------------------------------------------------------------------------------- */

struct kith_request kith_conn_request(struct kith_rpc_conn *c, struct kith_rpc_time t)
{
	return (struct kith_request){
		.s = c->server, .c = c, .t = t, .call = c->call, .seq = c->seq};
}

struct kith_request kith_conn_pending(struct kith_rpc_conn *c, struct kith_rpc_time t)
{
	KITH_ASSERT(c->pending != KITH_PENDING_NONE);
	return kith_conn_request(c, t);
}

void kith_conn_settled(struct kith_rpc_conn *c)
{
	c->pending = KITH_PENDING_NONE;
	c->pending_until = KITH_NEVER;
	c->has_work = c->server->has_work = true;
	kith_conn_is_ready(c);
}

bool kith_conn_is_answered(const struct kith_rpc_conn *c)
{
	return c->pending == KITH_PENDING_NONE;
}

bool kith_rpc_wants_input(const struct kith_rpc_conn *c)
{
	/* A long wait reads on, to notice a client that is gone; but no second request ahead. */
	return !c->is_closed && !c->has_eof && !c->is_choked && !kith_retry_is_waiting(&c->retry) &&
	       (c->pending == KITH_PENDING_NONE ||
		(c->pending == KITH_PENDING_CHANGES && c->in.len == 0));
}

bool kith_rpc_is_closed(const struct kith_rpc_conn *c)
{
	return c->is_closed;
}

void kith_rpc_set_caller(struct kith_rpc_conn *c, struct kith_rpc_caller caller)
{
	c->caller = caller;
}

void *kith_rpc_user(const struct kith_rpc_conn *c)
{
	return c->user;
}
