/* SPDX-License-Identifier: ISC */
#include "base/search.h"
#include "registry/checks_in.h"

#include <string.h>

uint32_t kith_checks_place(const struct kith_checks *c, const char *service, bool *is_there)
{
	const uint32_t at = KITH_LOWER_BOUND(i, c->count, strcmp(c->all[i]->service, service) < 0);

	*is_there = at < c->count && strcmp(c->all[at]->service, service) == 0;
	return at;
}

const struct kith_checked *kith_checks_at(const struct kith_checks *c, uint32_t i)
{
	for (uint32_t g = 0; g < c->count; g++) {
		if (i < c->all[g]->count)
			return &c->all[g]->entries[i].shown;
		i -= c->all[g]->count;
	}
	return NULL;
}

const struct kith_checked *kith_checks_of(const struct kith_checks *c, const char *service,
					  uint32_t i)
{
	bool is_there;
	const uint32_t place = kith_checks_place(c, service, &is_there);

	return is_there && i < c->all[place]->count ? &c->all[place]->entries[i].shown : NULL;
}

struct entry *kith_checks_entry(const struct kith_checks *c, const char *id, uint64_t token,
				struct group **of)
{
	for (uint32_t g = 0; g < c->count; g++) {
		*of = c->all[g];
		for (uint32_t i = 0; i < (*of)->count; i++) {
			struct entry *e = &(*of)->entries[i];

			if (id != NULL ? strcmp(e->shown.check.id, id) == 0 : e->token == token)
				return e;
		}
	}
	return NULL;
}

const struct kith_checked *kith_checks_find(const struct kith_checks *c, const char *id)
{
	struct group *of;
	const struct entry *e = kith_checks_entry(c, id, 0, &of);

	return e != NULL ? &e->shown : NULL;
}

uint16_t kith_checked_passes(const struct kith_checked *checked)
{
	const struct entry *e = (const struct entry *)checked; /* its first member */

	return e->is_better ? e->row : 0;
}

bool kith_checks_verdict(const struct kith_checks *c, const char *service, struct kith_verdict *out)
{
	bool is_there;
	const uint32_t place = kith_checks_place(c, service, &is_there);

	if (is_there)
		*out = c->all[place]->verdict;
	return is_there;
}

bool kith_checks_grant_tag(const struct kith_checks *c, const char *service,
			   const struct kith_check *check)
{
	const struct kith_checked *known;

	for (uint32_t i = 0; (known = kith_checks_of(c, service, i)) != NULL; i++)
		if (strcmp(known->check.id, check->id) == 0 &&
		    strcmp(known->check.tag, check->tag) == 0)
			return known->health == KITH_SERVICE_PASSING;
	return false;
}

uint64_t kith_checks_revision(const struct kith_checks *c)
{
	return c->revision;
}

const char *kith_checks_changed(const struct kith_checks *c, uint64_t since, uint32_t *at)
{
	if (c->dropped > since)
		return (*at)++ == 0 ? "" : NULL;
	while (*at < c->count) {
		const struct group *g = c->all[(*at)++];

		if (g->revision > since)
			return g->service;
	}
	return NULL;
}

uint64_t kith_checks_counted(const struct kith_checks *c, enum kith_check_kind kind,
			     enum kith_service_health health)
{
	return c->counted[kind][health];
}

struct group *kith_checks_group(const struct kith_checks *c, const char *service)
{
	bool is_there;
	const uint32_t place = kith_checks_place(c, service, &is_there);

	return is_there ? c->all[place] : NULL;
}
