/* SPDX-License-Identifier: ISC */
/*
 * The indexes of a directory: both snapshots are in the same order, so that one walk through the two finds
 * what was added, changed and removed. All of one comparison gets one index: who has the answer of that
 * index has all of it.
 */
#include "query/services/directory.h"

#include <stdlib.h>
#include <string.h>

/* --- what is visible ------------------------------------------------------------------------- */

static bool is_same(struct kith_bytes a, struct kith_bytes b)
{
	return a.len == b.len && (a.len == 0 || memcmp(a.p, b.p, a.len) == 0);
}

/* As much of a member as those see who ask for what it offers. */
static bool is_same_host(const struct kith_member *x, const struct kith_member *y)
{
	return x->status == y->status && x->quarantined == y->quarantined &&
	       strcmp(x->name, y->name) == 0 && strcmp(x->zone, y->zone) == 0 &&
	       x->addr_count == y->addr_count &&
	       memcmp(x->addrs, y->addrs, x->addr_count * sizeof(*x->addrs)) == 0 &&
	       is_same(x->tags, y->tags);
}

/* Its record is renewed every now and then: that alone is no news. */
static bool is_same_member(const struct kith_member *x, const struct kith_member *y)
{
	return is_same_host(x, y) && x->epoch == y->epoch && x->since == y->since &&
	       x->proto_min == y->proto_min && x->proto_max == y->proto_max &&
	       memcmp(x->version, y->version, sizeof(x->version)) == 0 && x->rights == y->rights &&
	       x->certificate_not_after == y->certificate_not_after &&
	       memcmp(x->issuer, y->issuer, sizeof(x->issuer)) == 0;
}

static bool is_same_offer(const struct kith_offer *x, const struct kith_offer *y)
{
	const struct kith_service *a = &x->service, *b = &y->service;

	return a->port == b->port && a->weight == b->weight && a->maintenance == b->maintenance &&
	       a->health == b->health && a->health_since == b->health_since && is_same(a->note, b->note) &&
	       is_same(a->addrs, b->addrs) && is_same(a->ports, b->ports) && is_same(a->tags, b->tags) &&
	       is_same(a->meta, b->meta) && is_same_host(x->member, y->member);
}

static struct kith_bytes name_at(const struct kith_directory *d, uint32_t place)
{
	const char *name = d->by_name[place]->name;

	return (struct kith_bytes){(const uint8_t *)name, strlen(name)};
}

/* --- walking --------------------------------------------------------------------------------- */

/* Two sorted lists at once; order < 0: the new one has something that the former one lacks. */
static void compare_members(struct kith_directory *d, const struct kith_directory *former, uint64_t index)
{
	uint32_t i = 0, j = 0;

	while (i < d->member_count || j < former->member_count) {
		const struct kith_member *new = i < d->member_count ? &d->members[i] : NULL;
		const struct kith_member *old = j < former->member_count ? &former->members[j] : NULL;
		const int order = new == NULL ? 1 : old == NULL ? -1
						: memcmp(&new->mid, &old->mid, sizeof(new->mid));
		const bool has_changed = order != 0 || !is_same_member(new, old);

		if (order <= 0)
			d->indexes[i] = (struct kith_member_index){
				has_changed ? index : former->indexes[j].self,
				order == 0 ? former->indexes[j].offers : d->last.services_removed, false};
		if (order > 0)
			d->last.members_removed = index;
		if (has_changed)
			d->last.members = index;
		i += order <= 0;
		j += order >= 0;
	}
}

/* Names that are new get their index with their offers. */
static void compare_names(struct kith_directory *d, const struct kith_directory *former)
{
	uint32_t j = 0;

	for (uint32_t i = 0; i < d->name_count; i++) {
		const struct kith_bytes name = d->names[i].first->service.name;
		int order = 1;

		while (j < former->name_count &&
		       (order = kith_fold_compare(former->names[j].first->service.name, name)) < 0)
			j++;
		if (j < former->name_count && order == 0)
			d->names[i].index = former->names[j].index;
	}
}

static int order_of_name(const void *key, const void *item)
{
	return kith_fold_compare(((const struct kith_service *)key)->name,
				 ((const struct kith_offer_range *)item)->first->service.name);
}

static int order_of_owner(const void *key, const void *item)
{
	return memcmp(&((const struct kith_service *)key)->owner, &((const struct kith_member *)item)->mid,
		      sizeof(struct kith_mid));
}

/* Something happened to a service, whose last offer may be gone, or its owner. */
static void touch(struct kith_directory *d, const struct kith_service *s, uint64_t index)
{
	struct kith_offer_range *name =
		bsearch(s, d->names, d->name_count, sizeof(*d->names), order_of_name);
	const struct kith_member *owner =
		bsearch(s, d->members, d->member_count, sizeof(*d->members), order_of_owner);

	d->last.services = index;
	if (name != NULL)
		name->index = index;
	if (owner != NULL)
		d->indexes[owner - d->members].offers = index;
}

static void compare_offers(struct kith_directory *d, const struct kith_directory *former, uint64_t index)
{
	uint32_t i = 0, j = 0;

	while (i < d->offer_count || j < former->offer_count) {
		struct kith_offer *new = i < d->offer_count ? &d->offers[i] : NULL;
		const struct kith_offer *old = j < former->offer_count ? &former->offers[j] : NULL;
		const int order = new == NULL ? 1 : old == NULL ? -1
						: kith_directory_order(&new->service, &old->service);
		const bool has_changed = order != 0 || !is_same_offer(new, old);

		if (order <= 0)
			new->index = has_changed ? index : old->index;
		if (has_changed)
			touch(d, order <= 0 ? &new->service : &old->service, index);
		if (order > 0)
			d->last.services_removed = index;
		if (order != 0 || !is_same(new->service.tags, old->service.tags))
			d->last.names = index;
		i += order <= 0;
		j += order >= 0;
	}
}

/* So many from this one on have its name. */
static uint32_t count_namesakes(const struct kith_directory *d, uint32_t at)
{
	const struct kith_bytes name = name_at(d, at);
	uint32_t end = at + 1;

	while (end < d->member_count && kith_fold_compare(name_at(d, end), name) == 0)
		end++;
	return end - at;
}

/* Members of one name share the last of their indexes, and a new one when one of them is gone: who asks for
 * the name is answered by the one that is best off, which may be another one then. */
static void share_indexes(struct kith_directory *d, const struct kith_directory *former, uint64_t index)
{
	uint32_t j = 0, count;

	for (uint32_t i = 0; i < d->member_count; i += count) {
		struct kith_member_index last = {0};
		int order = 1;

		count = count_namesakes(d, i);
		while (j < former->member_count &&
		       (order = kith_fold_compare(name_at(former, j), name_at(d, i))) < 0)
			j++;
		if (j < former->member_count && order == 0 && count_namesakes(former, j) > count)
			last = (struct kith_member_index){index, index, false};
		for (uint32_t k = i; k < i + count; k++) {
			const struct kith_member_index each = d->indexes[d->by_name[k] - d->members];

			last.self = each.self > last.self ? each.self : last.self;
			last.offers = each.offers > last.offers ? each.offers : last.offers;
		}
		for (uint32_t k = i; k < i + count; k++) {
			d->indexes[d->by_name[k] - d->members] = last;
			last.is_hidden = true;
		}
	}
}

void kith_directory_compare(struct kith_directory *d, const struct kith_directory *former)
{
	const uint64_t index = d->index + 1;

	compare_members(d, former, index);
	compare_names(d, former);
	compare_offers(d, former, index);
	share_indexes(d, former, index);
	if (d->last.members == index || d->last.services == index)
		d->index = index;
}
