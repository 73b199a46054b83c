/* SPDX-License-Identifier: ISC */
/*
 * The call kith.watch: the watches of one connection.
 *
 * A reply brings the client up to date. At the next change kithd pushes one more record, and then
 * waits for the next call. A client whose socket is empty is therefore current, and one that does
 * not read costs nothing. With "any_change", every rise of the index counts as a change.
 *
 * An item of "set" opens a watch, or closes it if the item has only an "id". A reply has:
 * - "batches": each has its watch's "id"; see Batches in kith-api(7). A "minor" batch only updates
 *   round trips. "closed" means an invalid filter or a limit of feed.h; the client then downloads
 *   whole answers.
 * - "current": if it is false, the client must call again at once.
 * - "cause": why the host is not ready. There are no batches until then.
 */
#include "api/calls/services.h"
#include "api/calls/watch.h"
#include "api/state/filter.h"
#include "base/mem.h"
#include "base/refusals.h"

struct slot {
	struct kith_watch watch; /* without a feed until the client has learnt that it is closed */
	uint64_t id;
};

struct kith_watcher {
	struct slot *slots; /* owned */
	uint32_t count, room;
	uint64_t seq;	/* of the last call */
	uint64_t index; /* in the last reply */
	bool wants_index, is_armed, was_ready;
};

static bool is_refused(const struct slot *s)
{
	return s->watch.feed == NULL || s->watch.feed->is_broken;
}

static bool has_news(const struct slot *s)
{
	return is_refused(s) || kith_watch_has_news(&s->watch);
}

static void close_slot(struct kith_watcher *w, struct slot *s)
{
	kith_feed_leave(s->watch.feed);
	*s = w->slots[--w->count];
}

void kith_watcher_free(struct kith_conn *c)
{
	struct kith_watcher *w = c->watcher;

	if (w == NULL)
		return;
	while (w->count > 0)
		close_slot(w, w->slots);
	kith_mem_free(&c->request.s->host.alloc, w->slots);
	kith_mem_free(&c->request.s->host.alloc, w);
	c->watcher = NULL;
}

/* Returns false if more batches are due than one message takes, or a snapshot is incomplete. */
static bool write_batches(struct kith_request *r, struct kith_watcher *w)
{
	bool is_filling = false;
	uint32_t rows = 0;

	/* Backwards, because closing a slot moves the last one. */
	for (uint32_t i = w->count; i-- > 0 && rows < KITH_PAGE_MAX;) {
		struct slot *s = &w->slots[i];

		is_filling |= !is_refused(s) && !s->watch.feed->is_filled;
		if (!has_news(s) && (s->watch.has_more || s->watch.moves == s->watch.feed->moves))
			continue;
		kith_write_map(&r->w);
		kith_write_key_u64(&r->w, "id", s->id);
		if (!has_news(s))
			kith_write_key_bool(&r->w, "minor", true);
		if (is_refused(s)) {
			kith_write_key_bool(&r->w, "closed", true);
			close_slot(w, s);
		} else {
			rows += kith_watch_write(&s->watch, r, KITH_PAGE_MAX);
		}
		kith_write_end(&r->w);
	}
	return rows < KITH_PAGE_MAX && !is_filling;
}

static void write_news(struct kith_request *r, struct kith_watcher *w, bool may_arm)
{
	const struct kith_directory *d = r->s->host.directory;

	w->was_ready = kith_is_ready(d);
	w->index = d->index;
	if (!w->was_ready)
		kith_write_key_text(&r->w, "cause", d->unready);
	kith_write_key_array(&r->w, "batches");
	w->is_armed = (!w->was_ready || write_batches(r, w)) && may_arm;
	kith_write_end(&r->w);
	kith_write_key_bool(&r->w, "current", w->is_armed);
}

static bool is_due(const struct kith_directory *d, const struct kith_watcher *w)
{
	if (!w->was_ready || (w->wants_index && w->index != d->index))
		return true;
	for (uint32_t i = 0; i < w->count; i++)
		if (has_news(&w->slots[i]))
			return true;
	return false;
}

static void push(struct kith_app *s, struct kith_conn *c)
{
	struct kith_request record = {.s = s, .t = s->t};

	kith_conn_begin(c, &record.w, c->watcher->seq, "");
	kith_write_envelope(&record, true);
	write_news(&record, c->watcher, false);
	kith_write_end(&record.w);
	(void)kith_write_done(&record.w);
	kith_conn_end(c, NULL);
	/* No other client may learn of the change before this one can. */
	kith_list_remove(&c->in_ready);
	kith_list_append(c->conns->ready.next, &c->in_ready);
}

void kith_watchers_push(struct kith_app *s, struct kith_conns *conns)
{
	const struct kith_directory *d = s->host.directory;

	kith_feeds_update(s);
	if (!kith_is_ready(d) || conns->pushed == s->feeds.changes + d->index)
		return;
	conns->pushed = s->feeds.changes + d->index;
	for (struct kith_conn *c = NULL; (c = kith_conn_next(conns, c)) != NULL;)
		if (c->watcher != NULL && c->watcher->is_armed && !c->is_closed &&
		    is_due(d, c->watcher))
			push(s, c);
}

/* Applies one item of "set". A query that kithd cannot follow gets a slot without a feed. */
static int set(struct kith_request *r, struct kith_watcher *w, struct kith_value item)
{
	struct kith_feed_query query = {.user = r->access != KITH_ACCESS_FULL ? r->caller.uid + 1
									      : 0};
	struct kith_bytes kind = {0};
	char why[KITH_EXPR_WHY_MAX];
	struct slot slot = {0};
	void *slots = w->slots;

	(void)kith_value_u64(kith_value_get(item, "id"), &slot.id);
	for (uint32_t i = w->count; i-- > 0;)
		if (w->slots[i].id == slot.id)
			close_slot(w, &w->slots[i]);
	if (!kith_value_text(kith_value_get(item, "kind"), &kind))
		return 0;
	if (w->count == KITH_WATCHES_MAX)
		return KITH_EFULL;
	if (!kith_mem_grow(&r->s->host.alloc, &slots, &w->room, w->count + 1, sizeof(slot)))
		return KITH_ENOMEM;
	query.is_members = kith_bytes_are(kind, "members");
	(void)kith_value_bool(kith_value_get(item, "all"), &query.lists_all);
	(void)kith_value_text(kith_value_get(item, "name"), &query.name);
	(void)kith_value_text(kith_value_get(item, "filter"), &query.filter);
	(void)kith_value_bool(kith_value_get(item, "ignore_case"), &query.ignores_case);
	query.ignores_case &= !kith_filter_is_glob(query.name);
	if (query.is_members || kith_bytes_are(kind, "services"))
		(void)kith_feed_join(r->s, &query, &slot.watch.feed, why);
	w->slots = slots;
	w->slots[w->count++] = slot;
	return 0;
}

void kith_watcher_call(struct kith_request *r)
{
	struct kith_value_walk walk = kith_value_walk(kith_value_get(r->args, "set"));
	struct kith_watcher *w = r->c->watcher;
	struct kith_value item;
	int rc;

	if (r->c->is_reserve) {
		r->s->counters.watches_over_limit++;
		r->temporary = KITH_TEMPORARY_CONNECTIONS;
		kith_reply_refuse(
			r, KITH_CALL_REFUSED, KITH_REFUSAL_LIMIT " watching clients",
			"close idle clients, or raise kithd's limit of open files to 16384");
		return;
	}
	if (w == NULL && kith_wait_for_ready(r))
		return;
	if (w == NULL)
		w = r->c->watcher = kith_mem_new(&r->s->host.alloc, 1, sizeof(*w));
	rc = w != NULL && kith_services_are_known(r) ? 0 : KITH_ENOMEM;
	while (rc == 0 && kith_value_next(&walk, &item))
		rc = set(r, w, item);
	if (rc != 0)
		kith_watcher_free(r->c);
	if (rc == KITH_EFULL) {
		kith_reply_refuse(
			r, KITH_CALL_REFUSED, "kith.watch: a connection has at most 4096 watches",
			"follow several services with one pattern, or use another connection");
	} else if (rc != 0) {
		kith_reply_no_memory(r);
	} else {
		kith_feeds_update(r->s);
		w->seq = r->seq;
		w->wants_index = kith_arg_flag(r, "any_change");
		kith_reply_ok(r);
		write_news(r, w, true);
		kith_reply_end(r);
	}
}
