/* SPDX-License-Identifier: ISC */
/* The row kith.pick: which instances of a service a key belongs to (base/rendezvous.h). */
#include "api/calls/services.h"
#include "base/mem.h"
#include "directory/candidates.h"
#include "directory/early.h"
#include "directory/memo.h"
#include "api/request/wait.h"
#include "api/state/filter.h"

#include <string.h>

static void answer(struct kith_request *r, const struct kith_selection *selection,
		   const struct kith_rendezvous *best, uint32_t count)
{
	kith_reply_ok(r);
	kith_write_key_array(&r->w, "picked");
	for (uint32_t i = 0; i < count; i++) {
		const struct kith_offer o =
			kith_selected(selection, kith_range_offer(&selection->range, best[i].place));

		kith_closed_note_answer(r->s->host.directory, &o, r->t.now);
		kith_write_service(r, &o);
	}
	kith_write_end(&r->w);
	kith_reply_end(r);
}

struct wanted {
	const struct kith_node *node;
	struct kith_bytes name;
	struct kith_expr filter;
};

/* The directory disregards letter case, and names do not. */
static bool matches(const void *ctx, const struct kith_offer *o)
{
	const struct wanted *w = ctx;
	const struct kith_filter_offer object = {w->node, o};

	return kith_bytes_equal(o->service.name, w->name) && kith_expr_matches(&w->filter, &object);
}

/* The memo of one name and filter. */
struct candidates {
	struct kith_selection selection; /* only its floor lasts */
	uint32_t count;
	struct kith_rendezvous_candidate all[];
};

static size_t size_of(uint32_t count)
{
	return sizeof(struct candidates) + count * sizeof(struct kith_rendezvous_candidate);
}

/* The caller frees the result. Returns NULL without memory. */
static struct candidates *select_candidates(struct kith_directory *d, struct kith_offer_range range,
					    const struct wanted *w)
{
	struct candidates *c = kith_mem_bytes(d->alloc, size_of(range.count));

	if (c == NULL)
		return NULL;
	c->selection = (struct kith_selection){range, matches, w, .purpose = KITH_FOR_KEYS};
	kith_select(d, &c->selection);
	c->count = kith_candidates_list(&c->selection, c->all);
	return c;
}

static void pick_among(struct kith_request *r, struct candidates *c, struct kith_offer_range range,
		       struct kith_bytes key, uint32_t most)
{
	struct kith_rendezvous best[KITH_PICKED_MAX];
	const uint32_t count = kith_rendezvous_pick(kith_rendezvous_key(key), c->all, c->count, best, most);

	c->selection.range = range; /* other services move its rank */
	/* A lone host knows only its own instances, which would get every key. */
	if ((count > 0 && !kith_early_is_alone(r->s->host.directory)) ||
	    !kith_wait_withholds_empty(r))
		answer(r, &c->selection, best, count);
}

static void pick(struct kith_request *r, struct kith_bytes key, const struct wanted *w, uint32_t most)
{
	struct kith_directory *d = r->s->host.directory;
	const struct kith_offer_range range = kith_directory_offers(d, w->name);
	char filter[KITH_EXPR_TEXT_MAX + 2], query[KITH_FILTER_KEY_SIZE];
	const struct kith_memo_key memo_key = {
		w->name,
		kith_filter_key(d, w->name, &w->filter,
				kith_filter_join(kith_value_get(r->args, "filter"), filter), query),
		.user = KITH_MEMO_PICK};
	const bool may_keep = memo_key.tag.len > 0;
	struct candidates *c = may_keep ? kith_memo_find(d, &memo_key) : NULL, *memo;

	if (c != NULL) {
		pick_among(r, c, range, key, most);
		return;
	}
	c = select_candidates(d, range, w);
	if (c == NULL) {
		kith_reply_no_memory(r);
		return;
	}
	memo = may_keep ? kith_memo_add(d, &memo_key, size_of(c->count)) : NULL;
	if (memo != NULL)
		memcpy(memo, c, size_of(c->count));
	pick_among(r, c, range, key, most);
	kith_mem_free(d->alloc, c);
}

void kith_services_pick(struct kith_request *r)
{
	struct wanted w = {.node = r->s->host.node, .name = kith_arg_text(r, "name")};
	const uint64_t most = kith_arg_u64(r, "count", 1);
	char why[KITH_EXPR_WHY_MAX];

	if (most < 1 || most > KITH_PICKED_MAX)
		kith_reply_refuse(r, KITH_CALL_USAGE, "kith.pick: 'count' must be 1 to 16", "");
	else if (kith_filter_read(&w.filter, &kith_filter_services, kith_value_get(r->args, "filter"),
				  why) != 0)
		kith_reply_refuse(r, KITH_CALL_USAGE, why, "see kith-filter(7)");
	else if (!kith_services_are_known(r))
		kith_reply_no_memory(r);
	else if (!kith_wait_for_service(r, w.name))
		pick(r, kith_arg_text(r, "key"), &w, (uint32_t)most);
}
