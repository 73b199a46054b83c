/* SPDX-License-Identifier: ISC */
/* The row kith.changes: what happened since an index, and the wait for more (a long poll). */
#include "api/calls/native.h"
#include "api/state/changes.h"
#include "codec/when.h"

#include <string.h>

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
	kith_write_key_text(w, "kind", kith_changes_kind_word(c->kind));
	if (c->kind == KITH_CHANGED_MEMBER)
		write_member_change(w, c);
	else
		write_service_change(w, c);
	if (c->shown_state != NULL)
		kith_write_key_text(w, "shown_state", c->shown_state);
	kith_write_end(w);
}

struct poll {
	uint64_t from;
	unsigned kinds;            /* bits of enum kith_changed_kind */
	struct kith_expr *filter;  /* NULL: all of these kinds */
	struct kith_expr space[];
};

static void answer(struct kith_request *r, const struct poll *p)
{
	const struct kith_app *s = r->s;
	const struct kith_changed *c;

	kith_reply_ok(r);
	kith_write_key_array(&r->w, "changes");
	for (uint64_t at = p->from; (c = kith_changes_next(s, at, p->kinds, p->filter)) != NULL;
	     at = c->index)
		write_change(&r->w, c);
	kith_write_end(&r->w);
	kith_write_key_bool(&r->w, "lost",
			    kith_changes_are_lost(s, p->from, p->kinds) ||
				    p->from > s->host.directory->index);
	if (p->from < s->changed_unlisted)
		kith_write_key_bool(&r->w, "unlisted", true);
	kith_reply_end(r);
}

/* An index above ours is another life's: what happened since is not known. */
static bool has_news(const struct kith_app *s, const struct poll *p)
{
	return p->from > s->host.directory->index ||
	       kith_changes_since(s, p->from, p->kinds, p->filter) > p->from;
}

static void step(struct kith_request *r)
{
	struct poll *p = r->wait.data;

	if (kith_wait_is_over(r) || has_news(r->s, p)) {
		answer(r, p);
		return;
	}
	r->s->changed_awaited |= p->kinds;
	if (p->filter != NULL && kith_changes_newest(r->s) > 0) /* what was judged may be forgotten */
		p->from = kith_changes_newest(r->s);
}

static void begin(struct kith_request *r, uint64_t wait_ms)
{
	static const struct kith_wait_kind kind = {.step = step, .is_poll = true};

	kith_wait(r, &kind, (kith_us)wait_ms * KITH_MS);
	step(r);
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

void kith_native_changes(struct kith_request *r)
{
	const struct kith_value texts = kith_value_get(r->args, "filter");
	const bool has_filter = kith_value_count(texts) > 0;
	struct poll *p = kith_wait_data(r, sizeof(*p) + has_filter * sizeof(p->space[0]));
	const uint64_t wait_ms = kith_arg_u64(r, "wait_ms", 0);
	char why[KITH_EXPR_WHY_MAX];

	if (p == NULL)
		return;
	p->from = kith_arg_u64(r, "from", r->s->host.directory->index);
	p->filter = has_filter ? p->space : NULL;
	if (wait_ms > KITH_RPC_CHANGES_WAIT_MS)
		kith_reply_refuse(r, KITH_CALL_USAGE, "kith.changes: 'wait_ms' must be 0 to 600000", "");
	else if (!read_kinds(kith_value_get(r->args, "kinds"), &p->kinds))
		kith_reply_refuse(r, KITH_CALL_USAGE, "kith.changes: 'kinds' must be member or service", "");
	else if (has_filter && kith_filter_read(p->filter, &kith_filter_changes, texts, why) != 0)
		kith_reply_refuse(r, KITH_CALL_USAGE, why, "see kith-filter(7)");
	else if (wait_ms == 0)
		answer(r, p);
	else
		begin(r, wait_ms);
}
