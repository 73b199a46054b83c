/* SPDX-License-Identifier: ISC */
/* The row kith.pick: which instances of a service a key belongs to (base/rendezvous.h). */
#include "query/calls/services.h"
#include "base/rendezvous.h"
#include "directory/early.h"
#include "directory/external.h"
#include "directory/grade.h"
#include "query/request/wait.h"
#include "query/state/filter.h"

static void answer(struct kith_request *r, const struct kith_selection *selection,
		   const struct kith_rendezvous *best, uint32_t count)
{
	kith_reply_ok(r);
	kith_write_key_array(&r->w, "picked");
	for (uint32_t i = 0; i < count; i++) {
		const struct kith_offer o =
			kith_selected(selection, kith_range_offer(&selection->range, best[i].place));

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

static void pick(struct kith_request *r, struct kith_bytes key, const struct wanted *w, uint32_t most)
{
	const struct kith_offer_range range = kith_directory_offers(r->s->host.directory, w->name);
	struct kith_selection selection = {range, matches, w, .purpose = KITH_FOR_KEYS};
	struct kith_rendezvous best[KITH_PICKED_MAX];
	uint32_t count = 0;

	kith_select(r->s->host.directory, &selection);
	for (uint32_t i = 0; i < range.count; i++) {
		const struct kith_offer *o = kith_range_offer(&range, i);
		const struct kith_service *s = &o->service;
		const struct kith_mid owner = kith_instance_owner(s);

		if (kith_selects(&selection, o))
			kith_rendezvous_add(best, &count, most,
					    kith_rendezvous_cost(key, &owner, s->id, s->weight), i);
	}
	/* A lone host knows only its own instances, which would get every key. */
	if ((count > 0 && !kith_early_is_alone(r->s->host.directory)) ||
	    !kith_wait_withholds_empty(r))
		answer(r, &selection, best, count);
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
