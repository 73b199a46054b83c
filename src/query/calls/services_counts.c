/* SPDX-License-Identifier: ISC */
/* The call kith.counts: how many instances of each service are usable. */
#include "base/glob.h"
#include "directory/grade.h"
#include "query/calls/services.h"
#include "query/state/absence.h"

/* The order of the reply, so that its limit cuts off the healthy services first. */
enum share { NONE_USABLE, SOME_USABLE, ALL_USABLE, SHARES };

struct counts {
	uint32_t instances, usable;
};

static struct counts count(const struct kith_offer_range *range)
{
	struct counts c = {0};

	for (uint32_t i = 0; i < range->count; i++) {
		const struct kith_offer *o = kith_range_offer(range, i);

		c.instances += !o->route.is_duplicate;
		c.usable += kith_offer_is_usable(o);
	}
	return c;
}

/* A host that is offline or replaced is missed only by a service without any usable instance. */
static uint32_t count_retired(const struct kith_app *s, const struct kith_offer_range *range,
			      struct counts c)
{
	uint32_t retired = 0;

	for (uint32_t i = 0; c.usable < c.instances && i < range->count; i++) {
		const struct kith_offer *o = kith_range_offer(range, i);
		enum kith_absence absence;

		if (o->route.is_duplicate || kith_offer_is_usable(o))
			continue;
		absence = c.usable > 0 ? kith_absence_of(s, o->member) : KITH_ABSENCE_NONE;
		retired += absence == KITH_ABSENCE_OFFLINE || absence == KITH_ABSENCE_REPLACED ||
			   kith_absence_ends(s, o);
	}
	return retired;
}

static enum share share_of(struct counts c)
{
	if (c.usable == 0)
		return NONE_USABLE;
	return c.usable < c.instances ? SOME_USABLE : ALL_USABLE;
}

static void write_share(struct kith_request *r, enum share share, uint32_t *total)
{
	const struct kith_directory *d = r->s->host.directory;
	const struct kith_bytes glob = kith_arg_text(r, "name");
	struct kith_offer_range range;

	for (uint32_t rank = 0; rank < d->offer_count; rank += range.count) {
		const struct kith_bytes name = kith_directory_offer(d, rank)->service.name;
		struct counts c;

		range = kith_directory_offers(d, name);
		if (glob.len > 0 && !kith_glob_matches(glob, name))
			continue;
		c = count(&range);
		if (share_of(c) != share || ++*total > KITH_PAGE_MAX)
			continue;
		kith_write_map(&r->w);
		kith_write_key(&r->w, "name");
		kith_write_textn(&r->w, (const char *)name.p, name.len);
		kith_write_key_u64(&r->w, "instances", c.instances);
		kith_write_key_u64(&r->w, "usable", c.usable);
		kith_write_key_u64(&r->w, "retired", count_retired(r->s, &range, c));
		kith_write_end(&r->w);
	}
}

void kith_services_counts(struct kith_request *r)
{
	uint32_t total = 0;

	if (kith_directory_update(r->s->host.directory) != 0) {
		kith_reply_no_memory(r);
		return;
	}
	kith_reply_ok(r);
	kith_write_key_array(&r->w, "counts");
	for (enum share share = 0; share < SHARES; share++)
		write_share(r, share, &total);
	kith_write_end(&r->w);
	kith_write_key_u64(&r->w, "total", total);
	kith_reply_end(r);
}
