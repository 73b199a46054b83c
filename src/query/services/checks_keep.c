/* SPDX-License-Identifier: ISC */
#include "query/services/checks_in.h"

#include "base/time.h"

void kith_checks_touch(struct kith_checks *c, struct group *g)
{
	for (uint32_t i = 0; i < g->count; i++)
		if (g->entries[i].shown.check.kind == KITH_CHECK_TTL)
			g->is_unsaved = c->has_unsaved = true;
}

const char *kith_checks_take_unsaved(struct kith_checks *c, uint32_t *at)
{
	while (c->has_unsaved && *at < c->count) {
		struct group *g = c->all[(*at)++];

		if (g->is_unsaved) {
			g->is_unsaved = false;
			return g->service;
		}
	}
	c->has_unsaved = false;
	return NULL;
}

void kith_checks_lease(struct kith_checks *c, kith_us slack)
{
	for (uint32_t g = 0; g < c->count; g++) {
		for (uint32_t i = 0; i < c->all[g]->count; i++) {
			struct entry *e = &c->all[g]->entries[i];

			if (e->has_report)
				e->shown.believed =
					e->due != KITH_NEVER ? kith_us_add(e->due, slack) : 0;
		}
	}
}
