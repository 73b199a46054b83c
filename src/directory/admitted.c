/* SPDX-License-Identifier: ISC */
#include "directory/admitted.h"

#include "base/mem.h"
#include "directory/directory_in.h"

static struct kith_admitted_name *entry_of(struct kith_ranked *item)
{
	return item != NULL ? KITH_CONTAINER(item, struct kith_admitted_name, link) : NULL;
}

static int order(const void *name, struct kith_ranked *item)
{
	return kith_fold_compare(*(const struct kith_bytes *)name,
				 kith_bytes_of(entry_of(item)->name));
}

void kith_admitted_add(struct kith_admitted *a, const struct kith_alloc *alloc,
		       struct kith_bytes name, const struct kith_mid *mid)
{
	struct kith_admitted_name *e = entry_of(kith_ranked_find(a->names, order, &name));

	if (e == NULL) {
		const uint32_t count = kith_ranked_count(a->names);

		if (count < KITH_ADMITTED_MAX)
			e = kith_mem_new(alloc, 1, sizeof(*e) + name.len + 1);
		/* A full set counts too, so that a restart does not clear the mark. */
		a->is_incomplete |= e == NULL || count + 1 == KITH_ADMITTED_MAX;
		if (e == NULL)
			return;
		memcpy(e->name, name.p, name.len);
		kith_ranked_add(&a->names, order, &name, &e->link);
	}
	a->changes += memcmp(&e->mid, mid, sizeof(*mid)) != 0;
	e->mid = *mid;
}

const struct kith_mid *kith_admitted_find(const struct kith_admitted *a, struct kith_bytes name)
{
	const struct kith_admitted_name *e = entry_of(kith_ranked_find(a->names, order, &name));

	return e != NULL ? &e->mid : NULL;
}

const struct kith_admitted_name *kith_admitted_at(const struct kith_admitted *a, uint32_t rank)
{
	return rank < kith_ranked_count(a->names) ? entry_of(kith_ranked_at(a->names, rank)) : NULL;
}

void kith_admitted_fini(struct kith_admitted *a, const struct kith_alloc *alloc)
{
	while (a->names != NULL) {
		struct kith_admitted_name *e = entry_of(a->names);
		const struct kith_bytes name = kith_bytes_of(e->name);

		kith_ranked_remove(&a->names, order, &name);
		kith_mem_free(alloc, e);
	}
}
