/* SPDX-License-Identifier: ISC */
#include "api/state/feed.h"

#include "api/state/drift.h"
#include "api/state/filter.h"
#include "base/glob.h"
#include "base/mem.h"
#include "base/time.h"
#include "directory/directory_in.h"
#include "directory/grade.h"
#include "directory/pause.h"
#include "directory/review.h"

/* --- rows --- */

static int order_by_key(const void *key, struct kith_ranked *item)
{
	return memcmp(key, &KITH_CONTAINER(item, struct kith_feed_row, by_key)->key,
		      sizeof(struct kith_feed_key));
}

static struct kith_feed_key key_of(const struct kith_mid *member, const struct kith_service *s)
{
	struct kith_feed_key key = {.member = *member};

	if (s != NULL)
		memcpy(key.service, s->key, sizeof(key.service));
	return key;
}

static struct kith_feed_row *first_of(const struct kith_link *queue)
{
	return KITH_CONTAINER(queue->next, struct kith_feed_row, in_queue);
}

static void dequeue(struct kith_feed *f, struct kith_feed_row *row)
{
	f->removal_count -= kith_list_has(&row->in_queue) && !row->is_dirty;
	row->is_dirty = false;
	kith_list_remove(&row->in_queue);
}

static void drop_row(struct kith_feed *f, struct kith_feed_row *row)
{
	if (row->version > f->forgotten)
		f->forgotten = row->version;
	dequeue(f, row);
	kith_list_remove(&row->by_version);
	kith_list_remove(&row->by_move);
	kith_ranked_remove(&f->rows, order_by_key, &row->key);
	kith_mem_free(&f->app->host.alloc, row);
	f->app->feeds.row_count--;
}

/* A rotation makes each row the root before it goes. */
void kith_feeds_free_rows(struct kith_app *s, uint32_t count_max)
{
	struct kith_ranked *root = s->feeds.dropped;

	while (root != NULL && count_max > 0) {
		struct kith_ranked *next = root->child[root->child[0] == NULL];

		if (root->child[0] != NULL) {
			root->child[0] = next->child[1];
			next->child[1] = root;
		} else {
			kith_mem_free(&s->host.alloc,
				      KITH_CONTAINER(root, struct kith_feed_row, by_key));
			count_max--;
		}
		root = next;
	}
	s->feeds.dropped = root;
}

static void drop_rows(struct kith_feed *f)
{
	struct kith_ranked **end = &f->rows;

	f->app->feeds.row_count -= kith_ranked_count(f->rows);
	while (*end != NULL)
		end = &(*end)->child[1];
	*end = f->app->feeds.dropped;
	f->app->feeds.dropped = f->rows;
	f->rows = NULL;
	f->forgotten = f->version;
	f->removal_count = 0;
	kith_list_init(&f->by_version);
	kith_list_init(&f->by_move);
	kith_list_init(&f->dirty);
	kith_list_init(&f->removals);
}

/* Returns NULL if the row is absent and not to be added, or if adding it breaks the feed. */
static struct kith_feed_row *row_of(struct kith_feed *f, struct kith_feed_key key, bool adds)
{
	struct kith_ranked *item = kith_ranked_find(f->rows, order_by_key, &key);
	struct kith_feed_row *row = NULL;

	if (item != NULL)
		return KITH_CONTAINER(item, struct kith_feed_row, by_key);
	if (!adds || f->is_broken)
		return NULL;
	if (f->app->feeds.row_count < KITH_FEED_ROWS_MAX)
		row = kith_mem_new(&f->app->host.alloc, 1, sizeof(*row));
	if (row == NULL) {
		f->is_broken = true;
		f->app->counters.watches_over_limit++;
		return NULL;
	}
	row->key = key;
	kith_ranked_add(&f->rows, order_by_key, &key, &row->by_key);
	f->app->feeds.row_count++;
	return row;
}

/* The jitter of a local network would reach every client after each scan. */
static bool has_moved(uint32_t before_us, uint32_t after_us)
{
	const uint32_t less_us = before_us < after_us ? before_us : after_us;
	const uint32_t gap_us = (before_us < after_us ? after_us : before_us) - less_us;

	return gap_us > KITH_MS && gap_us > less_us / 8;
}

static void move_member(struct kith_feed *f, struct kith_feed_row *row, uint32_t rtt_us)
{
	const struct kith_feed_key first = key_of(&row->key.member, NULL);

	for (uint32_t i = kith_ranked_below(f->rows, order_by_key, &first);
	     i < kith_ranked_count(f->rows); i++) {
		struct kith_feed_row *each =
			KITH_CONTAINER(kith_ranked_at(f->rows, i), struct kith_feed_row, by_key);

		if (memcmp(&each->key.member, &first.member, sizeof(first.member)) != 0)
			break;
		each->rtt_us = rtt_us;
		kith_list_remove(&each->by_move);
	}
	row->move = ++f->moves;
	kith_list_append(&f->by_move, &row->by_move);
}

/* Stores the result for one key. A row that has changed moves to the end. */
static void put(struct kith_feed *f, struct kith_feed_key key, uint8_t flags, uint32_t rtt_us)
{
	struct kith_feed_row *row = row_of(f, key, flags != 0);

	if (row == NULL)
		return;
	if (flags != row->flags || (flags != 0 && row->is_dirty)) {
		row->flags = flags;
		row->rtt_us = flags != 0 ? rtt_us : row->rtt_us;
		row->version = ++f->version;
		kith_list_remove(&row->by_version);
		kith_list_append(&f->by_version, &row->by_version);
		f->app->feeds.changes++;
	} else if (flags != 0 && has_moved(row->rtt_us, rtt_us)) {
		move_member(f, row, rtt_us);
	}
	dequeue(f, row);
	if (row->version == 0) {
		drop_row(f, row);
	} else if (flags == 0) {
		kith_list_append(&f->removals, &row->in_queue);
		if (++f->removal_count > KITH_FEED_REMOVALS_KEPT)
			drop_row(f, first_of(&f->removals));
	}
}

struct kith_link *kith_feed_after(struct kith_feed *f, uint64_t version,
				  const struct kith_feed_key *hint)
{
	const struct kith_feed_row *row = hint != NULL ? row_of(f, *hint, false) : NULL;
	struct kith_link *at = &f->by_version;

	if (version == 0)
		return at->next;
	if (row != NULL && row->version == version)
		return row->by_version.next;
	while (at->prev != &f->by_version &&
	       KITH_CONTAINER(at->prev, struct kith_feed_row, by_version)->version > version)
		at = at->prev;
	return at;
}

/* --- judging --- */

static void judge_member(struct kith_feed *f, const struct kith_mid *mid)
{
	struct kith_member m;
	const bool is_listed = kith_node_member(f->app->host.node, mid, &m) == 0 &&
			       (f->lists_all || m.status != KITH_STATUS_LEFT) &&
			       (f->filter == NULL || kith_filter_selects(f->filter, f->app, &m));

	kith_pause_step(f->app->host.directory);
	put(f, key_of(mid, NULL), is_listed ? KITH_ROW_LISTED : 0, 0);
}

static bool has_name(const struct kith_feed *f, const struct kith_service *s)
{
	const struct kith_bytes name = f->query.name;

	if (f->query.ignores_case)
		return kith_fold_compare(name, s->name) == 0;
	return name.len == 0 || kith_glob_matches(name, s->name);
}

static bool matches(const void *feed, const struct kith_offer *o)
{
	const struct kith_feed *f = feed;
	const struct kith_filter_offer object = {f->app->host.node, o};

	return has_name(f, &o->service) &&
	       (f->filter == NULL || kith_expr_matches(f->filter, &object));
}

static void put_offer(struct kith_feed *f, const struct kith_offer *o, bool is_listed,
		      bool is_steady, bool is_held)
{
	struct kith_directory *d = f->app->host.directory;
	const uint8_t flags = (is_listed ? KITH_ROW_LISTED : 0) |
			      (is_steady ? KITH_ROW_STEADY : 0) |
			      (is_listed && is_held ? KITH_ROW_HELD : 0);

	if ((is_listed || o->is_vacant) && (f->query.name.len > 0 || f->filter != NULL)) {
		(void)kith_directory_look_up(d, o->service.name, f->app->t.now);
		kith_closed_note_answer(d, o, f->app->t.now);
	}
	put(f, key_of(&o->service.owner, &o->service), flags,
	    flags != 0 ? kith_near_rtt(&f->app->near, d, o->member) : 0);
}

/* The directory knows whether a whole service has a floor, but not whether a part of it has. */
static bool may_have_floor(const struct kith_feed *f, const struct kith_name_group *g)
{
	return g->is_routed && (f->filter != NULL || g->is_decided || g->is_mixed);
}

/* No floor omits such an instance, so its row does not depend on the others. */
static bool is_above_floor(const struct kith_offer *o)
{
	return !o->route.is_external && kith_offer_grade(o) == KITH_GRADE_PREFERRED;
}

static bool keeps(void *feed, const struct kith_member *, const struct kith_offer *o)
{
	return matches(feed, o);
}

static bool is_turn_spent(const struct kith_app *s)
{
	return s->feeds.rescanned >= s->host.directory->pause.slice_steps;
}

/* Leaves a row dirty if its instance has gone or no longer matches. Judges from place `from` on,
 * and returns the place where it stopped. Only a scan of everything stops early, and only that
 * judges the instances above the floor. */
static uint32_t scan_name(struct kith_feed *f, struct kith_offer_range range, uint32_t from,
			  bool is_scan)
{
	struct kith_directory *d = f->app->host.directory;
	struct kith_sieve sieve = {.directory = d, .keeps = keeps, .ctx = f};
	struct kith_selection answer = {
		.range = range, .matches = matches, .ctx = f, .sieve = &sieve};
	struct kith_selection steady = answer;
	/* A filter may move the floor without notice, and then all rows must change together. */
	const bool may_stop = is_scan && (f->filter == NULL || !range.is_routed);

	if (range.count == 0 ||
	    (!range.group->is_mixed && !has_name(f, &kith_range_offer(&range, 0)->service)))
		return range.count;
	/* A sieve is shared with the queries for that very spelling. */
	if (f->filter != NULL && f->unsieved_scans == 0 &&
	    !(f->query.ignores_case && range.group->is_mixed))
		kith_filter_sieve(&sieve,
				  f->query.ignores_case ? kith_range_offer(&range, 0)->service.name
							: f->query.name,
				  f->filter, f->query.filter, f->app->t.now);
	steady.purpose = KITH_FOR_KEYS;
	kith_select(d, &answer);
	kith_select(d, &steady);
	for (uint32_t i = may_stop ? from : 0; (i = kith_selection_next(&answer, i)) < range.count;
	     i++) {
		const struct kith_offer *o = kith_range_offer(&range, i);

		if (may_stop && is_turn_spent(f->app))
			return i;
		if (!is_scan && is_above_floor(o))
			continue;
		f->app->feeds.rescanned += is_scan;
		if (f->lists_all)
			put_offer(f, o, kith_selection_lists(&answer, o), kith_selects(&steady, o),
				  kith_routing_instance(d, o)->route.is_held);
		else
			put_offer(f, o, kith_selects(&answer, o), kith_selects(&steady, o),
				  kith_offer_grade(o) != KITH_GRADE_PREFERRED);
	}
	return range.count;
}

/* Without a floor, an instance's own grade decides. */
static void judge_offer(struct kith_feed *f, struct kith_feed_key key)
{
	struct kith_directory *d = f->app->host.directory;
	const struct kith_offer *o = kith_directory_find(d, &key.member, key.service);
	const struct kith_feed_row *row;

	if (o != NULL && matches(f, o)) {
		const struct kith_offer_range range = kith_directory_offers(d, o->service.name);

		kith_review_asked(d, &range);
		if (may_have_floor(f, range.group) && !is_above_floor(o))
			(void)scan_name(f, range, 0, false);
		else
			put_offer(f, o, f->lists_all || kith_offer_grade(o) == KITH_GRADE_PREFERRED,
				  kith_offer_may_have_keys(o), false);
	}
	row = row_of(f, key, false);
	if (row != NULL && row->is_dirty)
		put(f, key, 0, 0);
}

/* Judges the services that have changed under a floor. */
static void scan_floors(struct kith_feed *f)
{
	const struct kith_directory *d = f->app->host.directory;

	if (!kith_filter_is_glob(f->query.name)) {
		(void)scan_name(f, kith_directory_offers(d, f->query.name), 0, false);
		return;
	}
	for (uint32_t i = 0; i < d->name_count; i++) {
		const struct kith_name_group *g = kith_name_group_at(d->sets.service_names, i);

		if (g->floor_index > f->judged_index)
			(void)scan_name(f, kith_directory_offers(d, kith_bytes_of(g->name)), 0,
					false);
	}
}

/* Judges the member or the service at a rank of the directory, and returns the next rank. */
static uint32_t scan_step(struct kith_feed *f, uint32_t rank)
{
	const struct kith_directory *d = f->app->host.directory;
	struct kith_offer_range range;

	if (f->query.is_members) {
		judge_member(f, &kith_directory_by_id(d, rank)->mid);
		return rank + 1;
	}
	range = kith_directory_offers(d, kith_directory_offer(d, rank)->service.name);
	return range.rank + scan_name(f, range, rank - range.rank, true);
}

/* Judges everything, in as many turns as it takes. */
static void scan(struct kith_feed *f)
{
	const struct kith_directory *d = f->app->host.directory;
	struct kith_offer_range all = {.count = f->query.is_members ? d->member_count
								    : d->offer_count};

	if (!f->query.is_members && !kith_filter_is_glob(f->query.name))
		all = kith_directory_offers(d, f->query.name);
	if (f->scan_rank < all.rank)
		f->scan_rank = all.rank;
	while (f->scan_rank < all.rank + all.count) {
		if (is_turn_spent(f->app))
			return;
		f->scan_rank = scan_step(f, f->scan_rank);
		f->app->feeds.rescanned++;
	}
	f->app->feeds.changes += !f->is_filled;
	f->is_filled = true;
	f->scan_rank = 0;
	f->unsieved_scans -= f->unsieved_scans > 0;
	f->scan_at = kith_drifts(f->filter) ? kith_drift_recheck_at(f->app->t.now)
					    : f->app->t.now + KITH_FEED_SCAN_S * KITH_SECOND;
}

/* A new feed gets a slice of its own, so that a small one is filled at once. */
static void begin_scan(struct kith_feed *f)
{
	const uint32_t by_others = f->app->feeds.rescanned;

	f->is_new = false;
	f->app->feeds.rescanned = 0;
	scan(f);
	f->app->feeds.rescanned += by_others;
}

static void update(struct kith_feed *f)
{
	const struct kith_directory *d = f->app->host.directory;
	const bool is_scan_due =
		!f->is_filled || (f->app->t.now >= f->scan_at && !is_turn_spent(f->app));

	if (!is_scan_due && kith_list_is_empty(&f->dirty) && !f->is_broken)
		return;
	if (f->has_floor && !f->is_new)
		scan_floors(f);
	if (f->is_new)
		begin_scan(f);
	else if (is_scan_due)
		scan(f);
	while (!kith_list_is_empty(&f->dirty)) {
		const struct kith_feed_key key = first_of(&f->dirty)->key;

		if (f->query.is_members)
			judge_member(f, &key.member);
		else
			judge_offer(f, key);
	}
	f->has_floor = false;
	if (!kith_directory_is_current(d))
		f->unsieved_scans = f->scan_rank > 0 ? 2 : 1;
	f->judged_index = d->index;
	if (!f->is_broken || f->scan_at == KITH_NEVER)
		return;
	drop_rows(f);
	f->is_filled = true;
	f->scan_at = KITH_NEVER;
	f->app->feeds.changes++;
}

/* --- all feeds --- */

static struct kith_feed *next_feed(const struct kith_app *s, const struct kith_feed *f)
{
	struct kith_link *link = f != NULL ? f->link.next : s->feeds.all.next;

	return link != &s->feeds.all ? KITH_CONTAINER(link, struct kith_feed, link) : NULL;
}

static void on_touch(void *app, const struct kith_mid *member, const struct kith_service *service)
{
	struct kith_app *s = app;
	const struct kith_directory *d = s->host.directory;
	struct kith_name_group *g =
		service != NULL ? kith_name_group_find(d->sets.service_names, service->name) : NULL;

	for (struct kith_feed *f = NULL; (f = next_feed(s, f)) != NULL;) {
		struct kith_feed_row *row;

		if (f->query.is_members != (service == NULL))
			continue;
		f->scan_rank -= f->scan_rank > 0; /* a removal lowers the later ranks */
		if (service != NULL && !has_name(f, service))
			continue;
		/* With several spellings, a removal can cause a floor without touching another row. */
		if (g != NULL && (g->is_mixed || may_have_floor(f, g))) {
			g->floor_index = kith_directory_pending(d);
			f->has_floor = true;
		}
		s->feeds.update_at = s->t.now;
		row = row_of(f, key_of(member, service), true);
		if (row == NULL)
			continue;
		dequeue(f, row);
		row->is_dirty = true;
		kith_list_append(&f->dirty, &row->in_queue);
	}
}

void kith_feeds_update(struct kith_app *s)
{
	struct kith_directory *d = s->host.directory;

	/* Without memory, the rows stay dirty until the next call. */
	if (kith_list_is_empty(&s->feeds.all) || kith_directory_follow(d, s->t.now) != 0 ||
	    s->t.now < s->feeds.update_at ||
	    kith_near_update(&s->near, d, (uint32_t)(s->t.unix_ms / 1000)) != 0)
		return;
	s->feeds.update_at = KITH_NEVER;
	s->feeds.has_drift = false;
	for (struct kith_feed *f = NULL; (f = next_feed(s, f)) != NULL;) {
		update(f);
		s->feeds.update_at = kith_us_min(s->feeds.update_at, f->scan_at);
		s->feeds.has_drift |= kith_drifts(f->filter);
	}
}

void kith_feeds_tick(struct kith_app *s)
{
	s->feeds.rescanned = 0;
	kith_feeds_free_rows(s, KITH_FEED_FREED_ROWS);
}

kith_us kith_feeds_deadline(const struct kith_app *s)
{
	if (is_turn_spent(s) || s->feeds.dropped != NULL)
		return s->t.now;
	return s->feeds.has_drift && !kith_list_is_empty(&s->feeds.all)
		       ? kith_drift_recheck_at(s->t.now)
		       : KITH_NEVER;
}

static struct kith_feed *create(struct kith_app *s, const struct kith_feed_query *q)
{
	struct kith_feed *f =
		kith_mem_new(&s->host.alloc, 1, sizeof(*f) + q->name.len + q->filter.len);
	uint8_t *texts;

	if (f == NULL)
		return NULL;
	*f = (struct kith_feed){
		.app = s, .query = *q, .users = 1, .scan_at = s->t.now, .is_new = true};
	texts = (uint8_t *)(f + 1);
	f->query.name = kith_listed_copy(&texts, q->name);
	f->query.filter = kith_listed_copy(&texts, q->filter);
	f->lists_all = q->lists_all;
	kith_list_init(&f->by_version);
	kith_list_init(&f->by_move);
	kith_list_init(&f->dirty);
	kith_list_init(&f->removals);
	kith_list_append(&s->feeds.all, &f->link);
	s->feeds.update_at = s->t.now;
	s->host.directory->on_touch = on_touch;
	s->host.directory->on_touch_ctx = s;
	return f;
}

static int read_filter(struct kith_feed *f, char why[KITH_EXPR_WHY_MAX])
{
	if (f->query.filter.len == 0)
		return 0;
	f->filter = kith_mem_bytes(&f->app->host.alloc, sizeof(*f->filter));
	if (f->filter == NULL)
		return KITH_ENOMEM;
	if (kith_expr_parse(f->filter,
			    f->query.is_members ? &kith_filter_members : &kith_filter_services,
			    f->query.filter, why) != 0)
		return KITH_EINVAL;
	f->lists_all |= f->query.is_members && kith_expr_asks(f->filter, "state");
	return 0;
}

static bool is_same(const struct kith_feed_query *a, const struct kith_feed_query *b)
{
	return a->ignores_case == b->ignores_case && a->is_members == b->is_members &&
	       a->lists_all == b->lists_all && kith_bytes_equal(a->name, b->name) &&
	       kith_bytes_equal(a->filter, b->filter);
}

/* Counts the feeds that this user has created, or with 0 all of them. */
static bool has_room(const struct kith_app *s, const struct kith_feed_query *query, uint32_t user)
{
	const uint32_t share = user != 0 ? KITH_FEED_USER_SHARE : 1;
	uint32_t count = 0, filtered = 0;

	for (const struct kith_feed *f = NULL; (f = next_feed(s, f)) != NULL;) {
		if (user != 0 && f->query.user != user)
			continue;
		count++;
		filtered += f->filter != NULL;
	}
	return count < KITH_FEEDS_MAX / share &&
	       (query->filter.len == 0 || filtered < KITH_FEEDS_FILTERED_MAX / share);
}

int kith_feed_join(struct kith_app *s, const struct kith_feed_query *query, struct kith_feed **feed,
		   char why[KITH_EXPR_WHY_MAX])
{
	struct kith_feed *f = NULL;
	int rc;

	while ((f = next_feed(s, f)) != NULL) {
		if (is_same(&f->query, query) && !f->is_broken) {
			f->users++;
			*feed = f;
			return 0;
		}
	}
	if (query->name.len > KITH_EXPR_TEXT_MAX || !has_room(s, query, 0) ||
	    !has_room(s, query, query->user)) {
		s->counters.watches_over_limit++;
		return KITH_EFULL;
	}
	f = create(s, query);
	rc = f != NULL ? read_filter(f, why) : KITH_ENOMEM;
	if (rc == 0)
		*feed = f;
	else
		kith_feed_leave(f);
	return rc;
}

void kith_feed_leave(struct kith_feed *f)
{
	if (f == NULL || --f->users > 0)
		return;
	drop_rows(f);
	kith_list_remove(&f->link);
	if (kith_list_is_empty(&f->app->feeds.all))
		f->app->host.directory->on_touch = NULL;
	kith_mem_free(&f->app->host.alloc, f->filter);
	kith_mem_free(&f->app->host.alloc, f);
}
