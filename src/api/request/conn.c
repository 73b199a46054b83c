/* SPDX-License-Identifier: ISC */
#include "api/request/conn.h"
#include "base/check.h"
#include "base/mem.h"

#include <string.h>

/* --- life ------------------------------------------------------------------------------------ */

struct kith_conn *kith_conn_next(const struct kith_conns *conns, const struct kith_conn *c)
{
	struct kith_link *link = c != NULL ? c->in_conns.next : conns->all.next;

	return link != &conns->all ? KITH_CONTAINER(link, struct kith_conn, in_conns) : NULL;
}

static void drop_sub(struct kith_conn *c, struct kith_sub *sub)
{
	c->conns->stream_count -= !sub->is_monitor;
	c->conns->monitor_count -= sub->is_monitor;
	kith_mem_free(&c->request.s->host.alloc, sub->follow);
}

void kith_conn_end_session(struct kith_conn *c)
{
	kith_change_end_session(&c->request, c->request.s->t.now);
	while (c->sub_count > 0)
		drop_sub(c, &c->subs[--c->sub_count]);
}

void kith_conn_is_ready(struct kith_conn *c)
{
	if (!kith_list_has(&c->in_ready))
		kith_list_append(&c->conns->ready, &c->in_ready);
}

void kith_conn_shut(struct kith_conn *c)
{
	kith_conn_end_session(c);
	kith_request_end(&c->request, 0, (struct kith_bytes){0});
	c->is_closed = true;
	kith_conn_is_ready(c);
}

void kith_conn_fini(struct kith_conn *c)
{
	kith_conn_shut(c);
	kith_list_remove(&c->in_conns);
	kith_list_remove(&c->in_stalled);
	kith_list_remove(&c->in_ready);
	kith_buf_fini(&c->out);
	kith_mem_free(&c->request.s->host.alloc, c->marks);
}

/* --- output ---------------------------------------------------------------------------------- */

static size_t waiting(const struct kith_conn *c)
{
	return c->out.len - c->out_head;
}

void kith_conn_begin(struct kith_conn *c, struct kith_writer *w, uint64_t seq, const char *error)
{
	KITH_ASSERT(!c->is_writing);
	c->is_writing = true;
	/* What is sent is dropped when it is at least half, so that a byte moves at most once more. */
	if (c->out_head > 0 && c->out_head >= c->out.len / 2) {
		kith_buf_skip(&c->out, c->out_head);
		c->out_head = 0;
	}
	c->start = c->out.len;
	kith_write_init(w, &kith_form_msgpack, &c->out);
	kith_write_map(w);
	kith_write_key_text(w, "Error", error);
	kith_write_key_u64(w, "Seq", seq);
	kith_write_end(w);
}

/* Remembers where a record ends, to tell its queue when it is read. */
static bool mark(struct kith_conn *c, struct kith_sub *sub)
{
	void *marks = c->marks;

	if (c->mark_first > 0 && c->mark_first + c->mark_count == c->mark_room) {
		memmove(c->marks, c->marks + c->mark_first, c->mark_count * sizeof(*c->marks));
		c->mark_first = 0;
	}
	if (!kith_mem_grow(&c->request.s->host.alloc, &marks, &c->mark_room,
			   c->mark_first + c->mark_count + 1, sizeof(*c->marks)))
		return false;
	c->marks = marks;
	c->marks[c->mark_first + c->mark_count] = (struct kith_mark){
		.end = c->out_total + waiting(c), .sub_id = sub->id};
	c->mark_count++;
	sub->queued++;
	return true;
}

void kith_conn_end(struct kith_conn *c, struct kith_sub *sub)
{
	bool is_lost = c->out.bad;

	KITH_ASSERT(c->is_writing && c->start <= c->out.len);
	c->is_writing = false;
	if (!is_lost && sub != NULL)
		is_lost = !mark(c, sub);
	if (is_lost) {
		kith_buf_cut(&c->out, c->start);
		c->request.s->counters.replies_lost += sub == NULL;
		c->request.s->counters.records_lost += sub != NULL;
		if (sub == NULL)
			kith_conn_shut(c);
		return;
	}
	c->request.s->counters.records += sub != NULL;
	if (waiting(c) >= KITH_RPC_OUT_HIGH)
		c->is_choked = true;
	kith_conn_is_ready(c);
}

static struct kith_sub *sub_by_id(struct kith_conn *c, uint32_t id)
{
	for (uint32_t i = 0; i < c->sub_count; i++)
		if (c->subs[i].id == id)
			return &c->subs[i];
	return NULL;
}

void kith_conn_consume(struct kith_conn *c, size_t len)
{
	KITH_ASSERT(len <= waiting(c));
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
		c->request.s->has_work = true;
		kith_conn_is_ready(c);
	}
}

/* --- subscriptions --------------------------------------------------------------------------- */

struct kith_sub *kith_conn_sub(struct kith_conn *c, uint64_t seq, bool is_monitor)
{
	for (uint32_t i = 0; i < c->sub_count; i++)
		if (c->subs[i].seq == seq && c->subs[i].is_monitor == is_monitor)
			return &c->subs[i];
	return NULL;
}

struct kith_sub *kith_conn_subscribe(struct kith_conn *c, uint64_t seq, bool is_monitor,
				     uint32_t mask)
{
	struct kith_sub *sub;

	if (c->sub_count == sizeof(c->subs) / sizeof(c->subs[0]))
		return NULL;
	sub = &c->subs[c->sub_count++];
	*sub = (struct kith_sub){
		.seq = seq, .id = ++c->last_sub_id, .is_monitor = is_monitor, .mask = mask};
	c->conns->stream_count += !is_monitor;
	c->conns->monitor_count += is_monitor;
	return sub;
}

void kith_conn_unsubscribe(struct kith_conn *c, uint64_t seq)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < c->sub_count; i++) {
		if (c->subs[i].seq != seq)
			c->subs[kept++] = c->subs[i];
		else
			drop_sub(c, &c->subs[i]);
	}
	c->sub_count = kept;
}

bool kith_conn_may_queue(struct kith_conn *c, struct kith_sub *sub)
{
	uint32_t room = sub->is_monitor ? KITH_RPC_MONITOR_QUEUE : KITH_RPC_STREAM_QUEUE;

	if (sub->queued < room && waiting(c) < KITH_RPC_RECORDS_BYTES)
		return true;
	c->request.s->counters.records_lost++;
	/* A log line about a lost log line would be lost as well, and so on. */
	if (sub->lost++ == 0 && !sub->is_monitor)
		kith_app_log(c->request.s, KITH_RPC_WARN,
			     "rpc: a client does not read its stream; events are dropped");
	return false;
}
