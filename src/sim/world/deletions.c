/* SPDX-License-Identifier: ISC */
#include "sim/world/deletions.h"

#include "sim/common/hash.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* One instance at one host. A version is epoch << 32 | seq, and 0 is none. */
struct instance {
	uint64_t key;
	uint64_t listed_version;  /* the last that the host listed */
	uint64_t deleted_version; /* the last that it removed after the owner had */
};

struct instances {
	struct instance *table; /* owned */
	uint32_t count;
};

struct deletions {
	uint32_t hosts;
	checker_fail_fn *fail;
	void *ctx;
	struct instances pairs[]; /* by host, then by owner */
};

struct deletions *deletions_new(uint32_t hosts, checker_fail_fn *fail, void *ctx)
{
	struct deletions *d = calloc(1, sizeof(*d) + sizeof(d->pairs[0]) * hosts * hosts);

	assert(d != NULL);
	d->hosts = hosts;
	d->fail = fail;
	d->ctx = ctx;
	return d;
}

void deletions_free(struct deletions *d)
{
	for (uint32_t i = 0; i < d->hosts * d->hosts; i++)
		free(d->pairs[i].table);
	free(d);
}

void deletions_forget(struct deletions *d, uint32_t host, uint32_t owner)
{
	d->pairs[host * d->hosts + owner].count = 0;
}

static struct instance *find_or_add(struct deletions *d, uint32_t host, uint32_t owner,
				    uint64_t key)
{
	struct instances *all = &d->pairs[host * d->hosts + owner];
	struct instance *table;

	for (uint32_t i = 0; i < all->count; i++)
		if (all->table[i].key == key)
			return &all->table[i];
	table = realloc(all->table, (all->count + 1) * sizeof(*table));
	assert(table != NULL);
	all->table = table;
	table[all->count] = (struct instance){.key = key};
	return &table[all->count++];
}

void deletions_check(struct deletions *d, uint32_t host, uint32_t owner, const char *id,
		     const struct kith_service *s)
{
	const uint64_t key = sim_hash(id, strlen(id));
	const struct instance *own = find_or_add(d, owner, owner, key);
	struct instance *here = find_or_add(d, host, owner, key);
	char text[240];

	if (s == NULL) {
		if (host == owner || own->deleted_version >= here->listed_version)
			here->deleted_version = here->listed_version;
		return;
	}
	here->listed_version = (uint64_t)s->epoch << 32 | s->seq;
	/* A renewed certificate can allow a record again that the previous one did not. */
	if (host == owner && here->listed_version == here->deleted_version)
		here->deleted_version = 0;
	if (here->listed_version > here->deleted_version ||
	    (here->listed_version == own->listed_version && own->deleted_version == 0))
		return;
	snprintf(text, sizeof(text),
		 "it lists the deleted instance %s of member %u again, as %u/%u", id, owner,
		 s->epoch, s->seq);
	d->fail(d->ctx, host, CHECKER_DELETED, text);
}
