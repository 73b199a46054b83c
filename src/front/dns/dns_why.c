/* SPDX-License-Identifier: ISC */
#include "front/dns/dns_why.h"
#include "base/check.h"
#include "base/mem.h"

#include <stdlib.h>

struct kith_dns_why_entry {
	const struct kith_offer *offer;
	enum kith_dns_why why;
};

static int by_offer(const void *a, const void *b)
{
	const uintptr_t x = (uintptr_t)((const struct kith_dns_why_entry *)a)->offer;
	const uintptr_t y = (uintptr_t)((const struct kith_dns_why_entry *)b)->offer;

	return (x > y) - (x < y);
}

static struct kith_dns_why_entry *find(const struct kith_dns_whys *w, const struct kith_offer *o)
{
	const struct kith_dns_why_entry wanted = {.offer = o};
	struct kith_dns_why_entry *e = bsearch(&wanted, w->all, w->count, sizeof(*e), by_offer);

	KITH_ASSERT(e != NULL);
	return e;
}

bool kith_dns_whys_begin(struct kith_dns_whys *w, const struct kith_offer_range *range)
{
	void *all = w->all;

	if (!kith_mem_grow(range->directory->alloc, &all, &w->room, range->count, sizeof(*w->all)))
		return false;
	w->all = all;
	for (w->count = 0; w->count < range->count; w->count++)
		w->all[w->count].offer = kith_range_offer(range, w->count);
	qsort(w->all, w->count, sizeof(*w->all), by_offer);
	kith_dns_whys_reset(w);
	return true;
}

void kith_dns_whys_reset(struct kith_dns_whys *w)
{
	for (uint32_t i = 0; i < w->count; i++)
		w->all[i].why = KITH_DNS_WHY_TYPE;
}

void kith_dns_whys_note(struct kith_dns_whys *w, const struct kith_offer *o, enum kith_dns_why why)
{
	struct kith_dns_why_entry *e = find(w, o);

	if (e->why == KITH_DNS_WHY_TYPE || why == KITH_DNS_WHY_NAMED)
		e->why = why;
}

const char *kith_dns_whys_word(const struct kith_dns_whys *w, const struct kith_offer *o)
{
	static const char *const words[] = {
#define X(upper, word, meaning) word,
		KITH_DNS_WHYS(X)
#undef X
	};

	return words[find(w, o)->why];
}
