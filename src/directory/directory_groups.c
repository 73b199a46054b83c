/* SPDX-License-Identifier: ISC */
#include "directory/directory_in.h"
#include "base/ascii.h"
#include "base/mem.h"

int kith_fold_compare(struct kith_bytes a, struct kith_bytes b)
{
	const size_t len = a.len < b.len ? a.len : b.len;

	for (size_t i = 0; i < len; i++)
		if (a.p[i] != b.p[i] && kith_ascii_lower(a.p[i]) != kith_ascii_lower(b.p[i]))
			return kith_ascii_lower(a.p[i]) - kith_ascii_lower(b.p[i]);
	return (a.len > b.len) - (a.len < b.len);
}

static struct kith_name_group *group_of(struct kith_ranked *item)
{
	return KITH_CONTAINER(item, struct kith_name_group, link);
}

static struct kith_bytes name_of(const struct kith_name_group *g)
{
	return (struct kith_bytes){(const uint8_t *)g->name, g->len};
}

static int order_by_name(const void *name, struct kith_ranked *item)
{
	return kith_fold_compare(*(const struct kith_bytes *)name, name_of(group_of(item)));
}

struct kith_name_group *kith_name_group_find(struct kith_ranked *set, struct kith_bytes name)
{
	struct kith_ranked *item = kith_ranked_find(set, order_by_name, &name);

	return item != NULL ? group_of(item) : NULL;
}

struct kith_name_group *kith_name_group_at(struct kith_ranked *set, uint32_t rank)
{
	return group_of(kith_ranked_at(set, rank));
}

struct kith_name_group *kith_name_group_join(struct kith_directory *d, struct kith_ranked **set,
					     struct kith_bytes name)
{
	struct kith_name_group *g = kith_name_group_find(*set, name);

	if (g == NULL) {
		g = kith_mem_new(d->alloc, 1, sizeof(*g) + name.len + 1);
		if (g == NULL)
			return NULL;
		memcpy(g->name, name.p, name.len);
		g->len = (uint32_t)name.len;
		g->offer_index = d->last.services_removed; /* the index of an unknown name */
		kith_ranked_add(set, order_by_name, &name, &g->link);
	}
	g->users++;
	return g;
}

void kith_name_group_leave(struct kith_directory *d, struct kith_ranked **set,
			   struct kith_name_group *g)
{
	struct kith_bytes name;

	if (g == NULL || --g->users > 0)
		return;
	name = name_of(g);
	kith_list_remove(&g->in_queue);
	kith_list_remove(&g->in_revisit);
	kith_ranked_remove(set, order_by_name, &name);
	kith_mem_free(d->alloc, g);
}

bool kith_directory_has_zone(const struct kith_directory *d, struct kith_bytes zone)
{
	return kith_name_group_find(d->sets.zones, zone) != NULL;
}

const char *kith_directory_zone(const struct kith_directory *d, uint32_t rank)
{
	return group_of(kith_ranked_at(d->sets.zones, rank))->name;
}
