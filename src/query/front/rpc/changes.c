/* SPDX-License-Identifier: ISC */
#include "query/front/rpc/changes.h"
#include "base/mem.h"
#include "base/time.h"
#include "query/front/rpc/conn.h"
#include "query/front/rpc/filter.h"
#include "query/front/rpc/members.h"
#include "query/front/rpc/native.h"
#include "query/front/rpc/reply.h"
#include "query/front/rpc/stream.h"
#include "query/codec/when.h"
#include "query/services/grade.h"

#include <string.h>

/* --- keeping --------------------------------------------------------------------------------- */

static struct kith_changed *at(const struct kith_rpc *s, uint32_t i)
{
	return &s->changed[(s->changed_at + i) % KITH_RPC_CHANGED_KEPT];
}

/* The slot of the next one; the oldest makes room. NULL: no memory. */
static struct kith_changed *next_slot(struct kith_rpc *s)
{
	void *all = s->changed;

	if (s->changed_count == KITH_RPC_CHANGED_KEPT) {
		s->changed_lost = at(s, 0)->index;
		s->changed_at = (s->changed_at + 1) % KITH_RPC_CHANGED_KEPT;
		return at(s, KITH_RPC_CHANGED_KEPT - 1);
	}
	if (!kith_mem_grow(&s->host.alloc, &all, &s->changed_room, s->changed_count + 1,
			   sizeof(*s->changed)))
		return NULL;
	s->changed = all;
	return at(s, s->changed_count++);
}

static void copy_name(const struct kith_rpc *s, const struct kith_mid *mid,
		      char out[KITH_NAME_MAX + 1])
{
	struct kith_member m;
	const char *name = kith_node_member(s->host.node, mid, &m) == 0
				   ? m.name : kith_stream_departed_name(s, mid);

	memset(out, 0, KITH_NAME_MAX + 1);
	memcpy(out, name, strnlen(name, KITH_NAME_MAX));
}

/* Whoever waits for this kind is answered at the end of the host's turn. */
static void wake(struct kith_rpc *s, enum kith_changed_kind kind)
{
	for (struct kith_link *link = s->conns.next; link != &s->conns; link = link->next) {
		const struct kith_rpc_conn *c = KITH_CONTAINER(link, struct kith_rpc_conn, in_conns);

		s->has_work |= c->pending == KITH_PENDING_CHANGES && (c->changes_kinds & 1u << kind) != 0;
	}
}

uint64_t kith_changes_news(struct kith_rpc *s, enum kith_changed_kind kind)
{
	const uint64_t index = kith_directory_next(s->host.directory, s->t.unix_ms);

	s->changed_of[kind] = index;
	wake(s, kind);
	return index;
}

void kith_changes_event(struct kith_rpc *s, const struct kith_event *e, enum kith_changed_kind kind)
{
	const uint64_t index = kith_changes_news(s, kind);
	struct kith_changed *c = next_slot(s);

	if (c == NULL) {
		s->changed_lost = index;
		return;
	}
	*c = (struct kith_changed){
		.index = index, .unix_ms = s->t.unix_ms, .kind = kind, .event = *e};
	copy_name(s, &e->mid, c->name);
	copy_name(s, &e->by, c->by_name);
}

void kith_changes_decided(struct kith_rpc *s, const struct kith_event *e, const struct kith_offer *o,
			  const char *breaker)
{
	struct kith_changed *c;

	kith_changes_event(s, e, KITH_CHANGED_SERVICE);
	if (o == NULL || s->changed_lost == s->changed_of[KITH_CHANGED_SERVICE]) /* not stored */
		return;
	c = at(s, s->changed_count - 1);
	c->event.health = o->service.health;
	c->event.maintenance = o->service.maintenance;
	c->breaker = breaker;
	c->is_usable = kith_offer_passes(o);
	if (o->route.is_held || o->service.silent || o->service.quarantined || o->service.unconfirmed)
		c->reason = kith_reason_word(kith_offer_reason(o));
}

void kith_changes_tick(struct kith_rpc *s)
{
	struct kith_member self;
	struct kith_view view;

	kith_node_view(s->host.node, &view);
	kith_node_self(s->host.node, &self);
	if (s->seen.own_seq != 0 && s->seen.changes != view.changes + view.service_changes &&
	    (view.quarantined > 0 || self.seq != s->seen.own_seq))
		s->changed_unlisted = kith_changes_news(s, KITH_CHANGED_MEMBER);
	s->seen.changes = view.changes + view.service_changes;
	s->seen.own_seq = self.seq;
}

void kith_changes_fini(struct kith_rpc *s)
{
	kith_mem_free(&s->host.alloc, s->changed);
}

/* --- answering ------------------------------------------------------------------------------- */

static const char *const kinds[] = {
#define X(upper, lower) [KITH_CHANGED_##upper] = #lower,
	KITH_CHANGED_KINDS(X)
#undef X
};

unsigned kith_changes_kind(struct kith_bytes word)
{
	for (int i = 0; i < KITH_CHANGED_KIND_COUNT; i++)
		if (kith_bytes_are(word, kinds[i]))
			return 1u << i;
	return 0;
}

static void write_status(struct kith_writer *w, const char *key, bool is_known,
			 enum kith_status status)
{
	if (is_known)
		kith_write_key_text(w, key, kith_status_name(status));
	else
		kith_write_key_null(w, key);
}

static void write_member_change(struct kith_writer *w, const struct kith_changed *c)
{
	static const struct kith_mid nobody;
	const struct kith_event *e = &c->event;

	kith_write_key_text(w, "node", c->name);
	kith_write_key_id(w, "id", &e->mid);
	write_status(w, "from", e->kind != KITH_EVENT_JOINED, e->from);
	write_status(w, "to", e->kind != KITH_EVENT_REAPED, e->to);
	kith_write_key_text(w, "cause", kith_event_name(e->kind));
	kith_write_key(w, "by");
	/* What a member's own record says needs no other witness. */
	if (memcmp(&e->by, &nobody, sizeof(nobody)) == 0 || memcmp(&e->by, &e->mid, sizeof(e->mid)) == 0)
		kith_write_null(w);
	else
		kith_write_name_and_id(w, c->by_name, &e->by);
	kith_write_key_u64(w, "evidence", e->evidence);
	kith_write_key_u64(w, "need", e->need);
}

const char *kith_changed_word(enum kith_service_change change)
{
	static const char *const words[] = {
		[KITH_SERVICE_ADDED] = "added",
		[KITH_SERVICE_CHANGED] = "changed",
		[KITH_SERVICE_REMOVED] = "removed",
	};

	return words[change];
}

static void write_service_change(struct kith_writer *w, const struct kith_changed *c)
{
	kith_write_key_text(w, "service", c->event.service);
	kith_write_key_text(w, "id", c->event.service_id);
	kith_write_key_text(w, "node", c->name);
	kith_write_key_id(w, "node_id", &c->event.mid);
	kith_write_key_text(w, "change", kith_changed_word(c->event.change));
	kith_write_key_text(w, "health", kith_service_health_name(c->event.health));
	kith_write_key_bool(w, "maintenance", c->event.maintenance);
	if (c->breaker != NULL)
		kith_write_key_text(w, "breaker", c->breaker);
	if (c->reason != NULL) {
		kith_write_key_text(w, "reason", c->reason);
		kith_write_key_bool(w, "usable", c->is_usable);
	}
}

static void write_change(struct kith_writer *w, const struct kith_changed *c)
{
	char when[KITH_WHEN_TEXT];

	kith_write_map(w);
	kith_write_key_u64(w, "index", c->index);
	kith_write_key_text(w, "at", kith_when_rfc3339(c->unix_ms, when));
	kith_write_key_text(w, "kind", kinds[c->kind]);
	if (c->kind == KITH_CHANGED_MEMBER)
		write_member_change(w, c);
	else
		write_service_change(w, c);
	kith_write_end(w);
}

static bool is_wanted(const struct kith_rpc *s, const struct kith_changed *c, uint64_t from,
		      unsigned wanted, const struct kith_expr *filter)
{
	const struct kith_filter_change object = {s->host.node, c};

	return c->index > from && (wanted & 1u << c->kind) != 0 &&
	       (filter == NULL || kith_expr_matches(filter, &object));
}

uint64_t kith_changes_since(const struct kith_rpc *s, uint64_t from, unsigned wanted,
			    const struct kith_expr *filter)
{
	uint64_t last = 0;
	uint32_t i = s->changed_count;

	for (int kind = 0; kind < KITH_CHANGED_KIND_COUNT; kind++)
		if ((wanted & 1u << kind) != 0 && s->changed_of[kind] > last)
			last = s->changed_of[kind];
	if (last <= from || filter == NULL || from < s->changed_lost || i == 0 ||
	    at(s, i - 1)->index <= from)
		return last;
	while (i-- > 0 && at(s, i)->index > from)
		if (is_wanted(s, at(s, i), from, wanted, filter))
			return at(s, i)->index;
	return 0;
}

/* An index above ours is another life's: what happened since is not known. */
static bool has_news(const struct kith_rpc *s, uint64_t from, unsigned wanted,
		     const struct kith_expr *filter)
{
	return from > s->host.directory->index || kith_changes_since(s, from, wanted, filter) > from;
}

static void answer(struct kith_request *r, uint64_t from, unsigned wanted, const struct kith_expr *filter)
{
	const struct kith_rpc *s = r->s;

	kith_reply_ok(r);
	kith_write_key_array(&r->w, "changes");
	for (uint32_t i = 0; i < s->changed_count; i++)
		if (is_wanted(s, at(s, i), from, wanted, filter))
			write_change(&r->w, at(s, i));
	kith_write_end(&r->w);
	kith_write_key_bool(&r->w, "lost", from < s->changed_lost || from > s->host.directory->index);
	if (from < s->changed_unlisted)
		kith_write_key_bool(&r->w, "unlisted", true);
	kith_reply_end(r);
}

/* The kinds that are asked for, all without. False: one is unknown. */
static bool read_kinds(struct kith_value list, unsigned *wanted)
{
	struct kith_value_walk walk = kith_value_walk(list);
	struct kith_bytes word = {0};
	struct kith_value item;

	*wanted = kith_value_count(list) > 0 ? 0 : (1u << KITH_CHANGED_KIND_COUNT) - 1;
	while (kith_value_next(&walk, &item)) {
		(void)kith_value_text(item, &word);
		if (kith_changes_kind(word) == 0)
			return false;
		*wanted |= kith_changes_kind(word);
	}
	return true;
}

/* A connection keeps its memory for a filter, since who watches asks again and again. */
static int read_filter(struct kith_request *r, char why[KITH_EXPR_WHY_MAX])
{
	const struct kith_value texts = kith_value_get(r->args, "filter");
	struct kith_rpc_conn *c = r->c;

	if (c->changes_filter == NULL && kith_value_count(texts) == 0)
		return 0;
	if (c->changes_filter == NULL)
		c->changes_filter = kith_mem_new(&r->s->host.alloc, 1, sizeof(*c->changes_filter));
	if (c->changes_filter == NULL) {
		memcpy(why, "kithd is out of memory", sizeof("kithd is out of memory"));
		return KITH_ENOMEM;
	}
	return kith_filter_read(c->changes_filter, &kith_filter_changes, texts, why);
}

void kith_native_changes(struct kith_request *r)
{
	uint64_t from = r->s->host.directory->index, wait_ms = 0;
	unsigned wanted;
	char why[KITH_EXPR_WHY_MAX];

	(void)kith_value_u64(kith_value_get(r->args, "from"), &from);
	(void)kith_value_u64(kith_value_get(r->args, "wait_ms"), &wait_ms);
	if (wait_ms > KITH_RPC_CHANGES_WAIT_MS) {
		kith_reply_refuse(r, KITH_CALL_USAGE, "kith.changes: 'wait_ms' must be 0 to 600000", "");
	} else if (!read_kinds(kith_value_get(r->args, "kinds"), &wanted)) {
		kith_reply_refuse(r, KITH_CALL_USAGE, "kith.changes: 'kinds' must be member or service", "");
	} else if (read_filter(r, why) != 0) {
		kith_reply_refuse(r, KITH_CALL_USAGE, why, "see kith-filter(7)");
	} else if (wait_ms == 0 || has_news(r->s, from, wanted, r->c->changes_filter)) {
		answer(r, from, wanted, r->c->changes_filter);
	} else {
		r->c->pending = KITH_PENDING_CHANGES;
		r->c->pending_until = kith_us_add(r->t.now, (kith_us)wait_ms * KITH_MS);
		r->c->changes_from = from;
		r->c->changes_kinds = wanted;
	}
}

void kith_changes_step(struct kith_rpc_conn *c, struct kith_rpc_time t)
{
	const struct kith_rpc *s = c->server;
	struct kith_request r;

	if (c->pending != KITH_PENDING_CHANGES)
		return;
	if (t.now < c->pending_until &&
	    !has_news(s, c->changes_from, c->changes_kinds, c->changes_filter)) {
		/* What was judged needs no second look, and may be forgotten. */
		if (c->changes_filter != NULL && s->changed_count > 0)
			c->changes_from = at(s, s->changed_count - 1)->index;
		return;
	}
	r = kith_conn_pending(c, t);
	answer(&r, c->changes_from, c->changes_kinds, c->changes_filter);
	if (!c->is_closed)
		kith_conn_settled(c);
}
