/* SPDX-License-Identifier: ISC */
/* The row kith.services: who offers what, as this node sees it, in pages. */
#include "api/calls/services.h"
#include "base/addr.h"
#include "base/glob.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/time.h"
#include "directory/directory_in.h"
#include "directory/external.h"
#include "directory/grade.h"
#include "directory/meta.h"
#include "directory/pause.h"
#include "directory/review.h"
#include "api/calls/cursor.h"
#include "api/request/wait.h"
#include "registry/overrides.h"
#include "api/state/absence.h"
#include "api/state/drift.h"
#include "api/state/filter.h"
#include "api/state/proof.h"

#include <stdlib.h>
#include <string.h>

/* --- which ----------------------------------------------------------------------------------- */

struct wanted {
	const struct kith_node *node;
	struct kith_bytes name; /* a glob; without bytes: any */
	struct kith_expr filter;
	bool has_unusable_too;
	bool adds_critical, adds_drained; /* to the answer, because the filter tests that field */
	bool wants_checkers; /* every checker's record of the external services, and no others */
	bool has_unproven;   /* the view is not confirmed, so a count has to visit each instance */
	bool is_lookup;      /* it narrows the usable instances, so its client may connect to them */
	uint32_t first, end; /* the ranks that can have the name */
	struct kith_sieve sieve;
};

static int read_wanted(struct kith_request *r, struct wanted *w, char why[KITH_EXPR_WHY_MAX])
{
	const int rc = kith_filter_read(&w->filter, &kith_filter_services,
					kith_value_get(r->args, "filter"), why);
	const bool may_add = rc == 0 && kith_value_is(kith_value_get(r->args, "all"), KITH_TREE_NIL);

	w->node = r->s->host.node;
	w->name = (struct kith_bytes){0};
	w->has_unusable_too = may_add && kith_expr_asks(&w->filter, "state");
	w->adds_critical = may_add && kith_expr_asks(&w->filter, "health");
	w->adds_drained = may_add && kith_expr_asks(&w->filter, "drained");
	w->wants_checkers = false;
	w->has_unproven = kith_node_is_unproven(w->node, NULL);
	(void)kith_value_bool(kith_value_get(r->args, "checkers"), &w->wants_checkers);
	(void)kith_value_bool(kith_value_get(r->args, "all"), &w->has_unusable_too);
	(void)kith_value_text(kith_value_get(r->args, "name"), &w->name);
	w->is_lookup = rc == 0 && !w->has_unusable_too && (w->name.len > 0 || w->filter.count > 0);
	return rc;
}

static bool has_name(const struct wanted *w, const struct kith_offer *offer)
{
	return w->name.len == 0 || kith_glob_matches(w->name, offer->service.name);
}

static bool matches(const void *ctx, const struct kith_offer *offer)
{
	const struct wanted *w = ctx;
	const struct kith_filter_offer object = {w->node, offer};

	return has_name(w, offer) && kith_expr_matches(&w->filter, &object);
}

/* Returns whether the instance is out for a field that the filter tests. The last health of a host
 * that is gone proves nothing, whereas its drain still holds. */
static bool is_added(const struct wanted *w, const struct kith_offer *o)
{
	return (w->adds_drained && o->service.maintenance) ||
	       (w->adds_critical && o->service.health == KITH_SERVICE_CRITICAL &&
		kith_offer_reason(o) > KITH_REASON_UNCONFIRMED);
}

static bool keeps(void *wanted, const struct kith_member *, const struct kith_offer *offer)
{
	return matches(wanted, offer);
}

/* Updates the directory and confines the walks. Returns false without memory. */
static bool prepare(struct kith_request *r, struct wanted *w)
{
	struct kith_directory *d = r->s->host.directory;
	char text[KITH_EXPR_TEXT_MAX + 2];
	struct kith_offer_range range;

	if (!kith_services_are_known(r))
		return false;
	range = kith_filter_is_glob(w->name) ? (struct kith_offer_range){.count = d->offer_count}
					     : kith_directory_offers(d, w->name);
	kith_review_asked(d, &range);
	w->first = range.rank;
	w->end = range.rank + range.count;
	w->sieve = (struct kith_sieve){.directory = d, .keeps = keeps, .ctx = w};
	kith_filter_sieve(&w->sieve, w->name, &w->filter,
			  kith_filter_join(kith_value_get(r->args, "filter"), text), r->t.now);
	return true;
}

/* Reports the query to the directory. */
static bool awaits_tests(struct kith_request *r, const struct wanted *w)
{
	struct kith_directory *d = r->s->host.directory;
	bool is_pending = false;

	if (kith_filter_is_glob(w->name))
		kith_review_asked_all(d, w->name);
	if (!w->is_lookup)
		return false;
	for (uint32_t rank = w->first; (rank = kith_sieve_offer(&w->sieve, rank, w->end)) < w->end;) {
		const struct kith_offer *o = kith_directory_offer(d, rank++);
		struct kith_offer_range range;

		if (is_added(w, o) || !matches(w, o))
			continue;
		is_pending |= kith_directory_look_up(d, o->service.name, r->t.now);
		range = kith_directory_offers(d, o->service.name);
		rank = range.rank + range.count;
	}
	return kith_wait_for_tests(r, is_pending);
}

struct counts {
	uint32_t total, silent, unsteady, quarantined, unproven, untested, closed, closed_kept;
};

/* A walk over the directory, which decides about each name when it gets there. */
struct walk {
	struct kith_directory *d;
	const struct wanted *wanted;
	/* The last has all other omitted instances that keep their keys, also unreachable ones. */
	enum { ANSWER, SILENT, QUARANTINED } lists; /* or those that only this doubt keeps out */
	struct kith_selection answer, steady, keyed;
	uint32_t next; /* rank */
	struct counts counts;
	const uint32_t *slice_began; /* if not NULL, it stops before a name once the slice is spent */
	kith_us counted_at; /* not 0: the caller wants only a count, as a wait does */
	bool heeds_ports;   /* so, and this host has no instance of the present name */
	uint32_t listed_of_name; /* so far */
};

/* Returns whether the listing has this record. One that includes the unusable instances shows the
 * decision for the whole service. */
static bool is_listed(struct walk *k, const struct kith_offer *offer, struct kith_offer *shown)
{
	bool is_in, is_steady, has_keys;

	*shown = *offer;
	if (k->wanted->wants_checkers)
		return kith_is_external(&offer->service) && matches(k->wanted, offer);
	if (k->wanted->has_unusable_too || is_added(k->wanted, offer)) {
		shown->route = kith_routing_instance(k->d, offer)->route;
		return k->lists == ANSWER && kith_selection_lists(&k->answer, offer);
	}
	is_in = kith_selects(&k->answer, offer);
	is_steady = k->answer.range.is_routed ? kith_selects(&k->steady, offer) : is_in;
	has_keys = k->answer.range.is_routed ? kith_selects(&k->keyed, offer) : is_in;
	*shown = kith_selected(&k->answer, offer);
	shown->route.is_unsteady = !has_keys;
	k->counts.silent += is_steady && !is_in;
	k->counts.unsteady += is_in && !is_steady;
	k->counts.closed += !is_in && offer->is_closed && kith_selection_lists(&k->answer, offer);
	k->counts.unproven += is_steady && kith_node_is_unproven(k->wanted->node, &offer->service.owner);
	if (is_steady && k->heeds_ports) {
		k->counts.untested += kith_closed_is_pending(k->d, offer, k->counted_at);
		k->counts.closed_kept += offer->is_closed && !offer->route.is_held;
	}
	k->counts.quarantined += has_keys && !is_steady && !is_in;
	if (k->lists == QUARANTINED)
		return has_keys && !is_steady && !is_in;
	return k->lists == SILENT ? is_steady && !is_in : is_in;
}

static void begin_name(struct walk *k, struct kith_bytes name)
{
	k->answer = (struct kith_selection){.matches = matches, .ctx = k->wanted};
	k->answer.sieve = &k->wanted->sieve;
	k->answer.range = kith_directory_offers(k->d, name);
	k->listed_of_name = 0;
	k->heeds_ports = k->counted_at != 0 && k->answer.range.count > 1;
	for (uint32_t i = 0; k->heeds_ports && i < k->answer.range.count; i++)
		k->heeds_ports = !kith_range_offer(&k->answer.range, i)->member->self;
	if (k->wanted->has_unusable_too) /* no floor applies */
		return;
	k->steady = k->keyed = k->answer;
	k->steady.purpose = KITH_FOR_STEADY;
	k->keyed.purpose = KITH_FOR_KEYS;
	kith_select(k->d, &k->answer);
	kith_select(k->d, &k->steady);
	kith_select(k->d, &k->keyed);
}

/* Returns false at the end of the walk or of its slice. */
static bool next_listed(struct walk *k, struct kith_offer *shown)
{
	const struct wanted *w = k->wanted;
	const struct kith_offer_range *range = &k->answer.range;

	if (k->next < w->first)
		k->next = w->first;
	while ((k->next = kith_sieve_offer(&w->sieve, k->next, w->end)) < w->end) {
		const struct kith_offer *offer = kith_directory_offer(k->d, k->next);

		if (!has_name(w, offer)) {
			k->next++;
			continue;
		}
		if (k->next >= range->rank + range->count) {
			if (k->slice_began != NULL && range->count > 0 &&
			    kith_slice_is_spent(k->d, *k->slice_began))
				return false;
			begin_name(k, offer->service.name);
		}
		/* No doubt keeps an instance of an ordinary service out. */
		k->next = k->lists != ANSWER && !range->is_routed ? range->rank + range->count
								  : k->next + 1;
		if (is_listed(k, offer, shown)) {
			k->listed_of_name++;
			return true;
		}
	}
	return false;
}

/* Skips the rest of the present name if the directory has its count. Returns the skipped listings. */
static uint32_t skip_name(struct walk *k)
{
	const struct kith_offer_range *range = &k->answer.range;
	const struct wanted *w = k->wanted;

	if (w->filter.count > 0 || w->wants_checkers || range->is_routed || range->group->is_mixed ||
	    w->has_unproven || k->heeds_ports)
		return 0;
	k->next = range->rank + range->count;
	return (w->has_unusable_too ? range->count : range->group->graded[KITH_GRADE_PREFERRED]) -
	       k->listed_of_name;
}

/* --- counting -------------------------------------------------------------------------------- */

struct progress {
	struct counts counts;
	uint8_t name[KITH_SERVICE_NAME_MAX]; /* of the next service */
	size_t name_len;
};

/* Returns false without memory. */
static bool save_progress(struct kith_request *r, const struct walk *k)
{
	const struct kith_bytes name = kith_directory_offer(k->d, k->next)->service.name;
	struct progress *p =
		r->progress != NULL ? r->progress : kith_mem_bytes(&r->s->host.alloc, sizeof(*p));

	if (p == NULL)
		return false;
	KITH_ASSERT(name.len <= sizeof(p->name));
	*p = (struct progress){.counts = k->counts, .name_len = name.len};
	memcpy(p->name, name.p, name.len);
	r->progress = p;
	r->index = r->index != 0 ? r->index : k->d->index;
	return true;
}

/* Counts one slice of the matches, and returns false if the request then waits or is refused. A slice has
 * whole services, so that the count of each is that of one instant. */
static bool count(struct kith_request *r, const struct wanted *w, bool is_for_wait, struct counts *out)
{
	const struct progress *p = r->progress;
	struct kith_directory *d = r->s->host.directory;
	const uint32_t began = d->pause.steps;
	struct walk k = {d, w, .slice_began = &began, .counted_at = is_for_wait ? r->t.now : 0};
	struct kith_offer offer;

	if (p != NULL) {
		k.counts = p->counts;
		k.next = kith_directory_service_rank(d, (struct kith_bytes){p->name, p->name_len});
	}
	while (next_listed(&k, &offer))
		k.counts.total += 1 + skip_name(&k);
	*out = k.counts;
	if (k.next == w->end || save_progress(r, &k))
		return !kith_wait_for_turn(r, k.next < w->end);
	kith_reply_no_memory(r);
	return false;
}

/* --- where a page begins --------------------------------------------------------------------- */

enum {
	CURSOR_MAX = KITH_SERVICE_NAME_MAX + KITH_NAME_MAX + 2 * 16 + KITH_SERVICE_ID_MAX + 4 +
		     KITH_CURSOR_COUNTS_BYTES
};

/* Behind this one. A cursor is "name TAB node TAB owner TAB id" and the counts: no control character is in
 * them. */
struct cursor {
	struct kith_service last;
	struct kith_cursor_counts counts;
	char node[KITH_NAME_MAX + 1];
};

static bool read_cursor(struct kith_bytes text, struct cursor *c)
{
	char hex[2 * sizeof(c->last.owner.b) + 1] = "";
	struct kith_bytes node, owner;

	*c = (struct cursor){.node = ""};
	if (!kith_cursor_take(&text, '\t', &c->last.name) || !kith_cursor_take(&text, '\t', &node) ||
	    !kith_cursor_take(&text, '\t', &owner) ||
	    !kith_cursor_read_end(text, '\t', &c->last.id, &c->counts) || node.len >= sizeof(c->node) ||
	    owner.len != sizeof(hex) - 1)
		return false;
	memcpy(c->node, node.p, node.len);
	memcpy(hex, owner.p, owner.len);
	c->last.node = c->node;
	return kith_hex_read(hex, c->last.owner.b, sizeof(c->last.owner.b)) == 0;
}

static void write_next(struct kith_request *r, const struct kith_service *last, const struct counts *n)
{
	char text[CURSOR_MAX];
	struct kith_text t;

	if (last == NULL) {
		kith_write_key_null(&r->w, "next");
		return;
	}
	kith_text_init(&t, text, sizeof(text));
	kith_text_mem(&t, (const char *)last->name.p, last->name.len);
	kith_text_str(&t, "\t");
	kith_text_str(&t, last->node);
	kith_text_str(&t, "\t");
	kith_text_hex(&t, last->owner.b, sizeof(last->owner.b));
	kith_text_str(&t, "\t");
	kith_text_mem(&t, (const char *)last->id.p, last->id.len);
	kith_cursor_write_counts(&t, '\t', (struct kith_cursor_counts){n->total, n->unproven});
	kith_write_key(&r->w, "next");
	kith_write_textn(&r->w, text, t.len);
}

/* --- writing --------------------------------------------------------------------------------- */

static void write_listed(struct kith_request *r, const struct wanted *w, const struct kith_offer *o)
{
	if (w->is_lookup)
		kith_closed_note_answer(r->s->host.directory, o, r->t.now);
	kith_write_service(r, o);
}

static void write_omitted(struct kith_request *r, const char *key, struct walk k, uint64_t limit)
{
	struct kith_offer offer;

	kith_write_key_array(&r->w, key);
	for (; limit > 0 && next_listed(&k, &offer); limit--)
		kith_write_service(r, &offer);
	kith_write_end(&r->w);
}

static void write_totals(struct kith_request *r, const struct wanted *w, const struct counts *n)
{
	kith_write_key_u64(&r->w, "total", n->total);
	if (n->closed > 0)
		kith_write_key_u64(&r->w, "closed", n->closed);
	kith_drift_write(&r->w, &w->filter);
}

/* For callers that must not follow a mere failed probe, and those that compute picks. */
static void write_steady(struct kith_request *r, const struct wanted *w, const struct counts *n,
			 uint64_t limit)
{
	struct kith_directory *d = r->s->host.directory;

	if (n->silent > 0 || n->unsteady > 0)
		kith_write_key_u64(&r->w, "steady_total", n->total + n->silent - n->unsteady);
	if (n->closed_kept > 0)
		kith_write_key_u64(&r->w, "closed_kept", n->closed_kept);
	if (n->untested > 0)
		kith_write_key_u64(&r->w, "untested", n->untested);
	if (n->silent > 0)
		write_omitted(r, "silent", (struct walk){d, w, .lists = SILENT}, limit);
	if (n->quarantined > 0)
		write_omitted(r, "quarantined", (struct walk){d, w, .lists = QUARANTINED}, limit);
}

/* A withheld service has no record, so no filter applies to it. */
static void write_withheld(struct kith_request *r, const struct kith_offers *offers)
{
	const struct kith_definition *d;
	struct kith_withheld why;
	uint32_t count = 0;

	for (uint32_t i = 0; offers != NULL && (d = kith_offers_at(offers, i)) != NULL; i++) {
		if (d->obstacle == 0)
			continue;
		if (count++ == 0)
			kith_write_key_map(&r->w, "withheld");
		kith_offers_explain(offers, d, &why);
		kith_write_key_text(&r->w, d->id, why.message);
	}
	if (count > 0)
		kith_write_end(&r->w);
}

/* Without counts in `n`, which suits only a first page, it counts on its way. */
static void write_page(struct kith_request *r, const struct wanted *wanted, const struct cursor *after,
		       const struct counts *n, uint64_t limit)
{
	struct walk k = {r->s->host.directory, wanted,
			 .counted_at = n == NULL && limit == 1 ? r->t.now : 0};
	struct kith_service last = {.node = ""};
	struct kith_offer offer;

	kith_reply_ok(r);
	kith_write_key_array(&r->w, "services");
	k.next = after != NULL ? kith_directory_offer_rank(k.d, &after->last) : 0;
	while ((n == NULL || k.counts.total <= limit) && next_listed(&k, &offer)) {
		if (after != NULL && kith_directory_order(&offer.service, &after->last) <= 0)
			continue;
		if (++k.counts.total > limit) {
			k.counts.total += skip_name(&k);
			continue;
		}
		write_listed(r, wanted, &offer);
		last = offer.service;
	}
	n = n != NULL ? n : &k.counts;
	kith_write_end(&r->w);
	write_totals(r, wanted, n);
	kith_proof_write(&r->w, r->s, n->unproven);
	if (after == NULL)
		write_steady(r, wanted, n, limit);
	if (after == NULL && (wanted->has_unusable_too || wanted->adds_critical || wanted->adds_drained))
		write_withheld(r, r->s->host.offers);
	write_next(r, k.counts.total > limit ? &last : NULL, n);
	kith_reply_end(r);
}

/* --- the nearest ones ------------------------------------------------------------------------ */

struct distance {
	uint32_t rtt_us, place;
	struct kith_decision route;
};

static int order_of_distances(const void *a, const void *b)
{
	const struct distance *x = a, *y = b;

	if (x->rtt_us != y->rtt_us)
		return x->rtt_us < y->rtt_us ? -1 : 1;
	return x->place < y->place ? -1 : 1;
}

static void write_nearest(struct kith_request *r, const struct wanted *wanted, uint64_t limit)
{
	struct kith_directory *d = r->s->host.directory;
	struct walk k = {.d = d, .wanted = wanted};
	struct kith_offer offer;
	struct distance *all = kith_mem_new(&r->s->host.alloc, wanted->end - wanted->first + 1u,
					    sizeof(*all));
	uint32_t total = 0;

	if (all == NULL) {
		kith_reply_no_memory(r);
		return;
	}
	while (next_listed(&k, &offer))
		all[total++] = (struct distance){kith_near_rtt(&r->s->near, d, offer.member), k.next - 1,
						 offer.route};
	qsort(all, total, sizeof(*all), order_of_distances);
	kith_reply_ok(r);
	kith_write_key_array(&r->w, "services");
	for (uint32_t i = 0; i < total && i < limit; i++) {
		offer = *kith_directory_offer(d, all[i].place);
		offer.route = all[i].route;
		write_listed(r, wanted, &offer);
	}
	kith_write_end(&r->w);
	k.counts.total = total;
	write_totals(r, wanted, &k.counts);
	write_next(r, NULL, NULL);
	kith_reply_end(r);
	kith_mem_free(&r->s->host.alloc, all);
}

/* --- the row --------------------------------------------------------------------------------- */

bool kith_services_are_known(struct kith_request *r)
{
	const uint32_t unix_s = (uint32_t)(r->t.unix_ms / 1000);

	return kith_directory_update(r->s->host.directory) == 0 &&
	       kith_near_update(&r->s->near, r->s->host.directory, unix_s) == 0;
}

static bool is_withheld(struct kith_request *r, const struct wanted *wanted)
{
	struct walk k = {.d = r->s->host.directory, .wanted = wanted};
	struct kith_offer first;

	return !kith_is_ready(k.d) && !next_listed(&k, &first) && kith_wait_withholds_empty(r);
}

/* Returns true if the request waits before it can count or write. */
static bool is_held(struct kith_request *r, const struct wanted *w)
{
	return r->progress == NULL &&
	       (kith_wait_for_turn(r, !kith_sieve_prime(&w->sieve, 0, w->first, w->end)) ||
		awaits_tests(r, w) || is_withheld(r, w));
}

static void answer_page(struct kith_request *r, const struct wanted *w, const struct cursor *after,
			uint64_t limit)
{
	const struct kith_directory *d = r->s->host.directory;
	struct counts n = {};

	if (after != NULL)
		n = (struct counts){.total = after->counts.total, .unproven = after->counts.unproven};
	if (n.total > 0 && kith_is_ready(d))
		write_page(r, w, after, &n, limit);
	else if (is_held(r, w))
		return;
	else if (after == NULL && r->progress == NULL &&
		 (w->end - w->first <= d->pause.slice_steps || !kith_filter_is_glob(w->name)))
		write_page(r, w, NULL, NULL, limit);
	else if (count(r, w, limit == 1 && after == NULL, &n))
		write_page(r, w, after, &n, limit);
}

void kith_services_list(struct kith_request *r)
{
	bool is_near = false;
	struct kith_bytes after_text = {0};
	uint64_t limit = KITH_PAGE_MAX;
	char why[KITH_EXPR_WHY_MAX];
	struct wanted wanted;
	struct cursor after;
	bool has_after;

	(void)kith_value_u64(kith_value_get(r->args, "limit"), &limit);
	(void)kith_value_bool(kith_value_get(r->args, "near"), &is_near);
	has_after = kith_value_text(kith_value_get(r->args, "after"), &after_text);
	if (limit < 1 || limit > KITH_PAGE_MAX)
		kith_reply_refuse(r, KITH_CALL_USAGE, "kith.services: 'limit' must be 1 to 1000", "");
	else if (has_after && !read_cursor(after_text, &after))
		kith_reply_refuse(r, KITH_CALL_USAGE,
				  "kith.services: 'after' must be the 'next' of the previous page", "");
	else if (has_after && is_near)
		kith_reply_refuse(r, KITH_CALL_USAGE, "kith.services: 'near' returns one page; omit 'after'", "");
	else if (read_wanted(r, &wanted, why) != 0)
		kith_reply_refuse(r, KITH_CALL_USAGE, why, "see kith-filter(7)");
	else if (!prepare(r, &wanted))
		kith_reply_no_memory(r);
	else if (!is_near)
		answer_page(r, &wanted, has_after ? &after : NULL, limit);
	else if (!is_held(r, &wanted))
		write_nearest(r, &wanted, limit);
}
