/* SPDX-License-Identifier: ISC */
#include "registry/batch.h"
#include "base/mem.h"
#include "registry/offers_in.h"

#include <string.h>

enum { DEFINITIONS_MAX = 512 + 1 }; /* all services of a host, and its own checks */

void kith_batch_fini(struct kith_offer_batch *b)
{
	for (uint32_t i = 0; i < b->count; i++)
		kith_mem_free(b->alloc, b->all[i]);
	kith_mem_free(b->alloc, (void *)b->all);
}

/* Returns b->count if the batch lacks the id. */
static uint32_t index_of(const struct kith_offer_batch *b, const char *id)
{
	uint32_t i = 0;

	while (i < b->count && strcmp(b->all[i]->id, id) != 0)
		i++;
	return i;
}

static const struct kith_definition *registered(const struct kith_offer_batch *b, const char *id)
{
	return *id != '\0' ? kith_offers_find(b->offers, id) : b->offers->host;
}

static int store(struct kith_offer_batch *b, uint32_t index, const struct kith_definition *d)
{
	struct kith_definition *clone;
	void *all = (void *)b->all;

	if (index == DEFINITIONS_MAX)
		return KITH_EFULL;
	if (!kith_mem_grow(b->alloc, &all, &b->room, index + 1, sizeof(struct kith_definition *)))
		return KITH_ENOMEM;
	b->all = (struct kith_definition **)all;
	clone = kith_definition_clone(b->alloc, d);
	if (clone == NULL)
		return KITH_ENOMEM;
	kith_mem_free(b->alloc, b->all[index]);
	b->all[index] = clone;
	b->count += index == b->count;
	return 0;
}

int kith_batch_add_service(struct kith_offer_batch *b, const struct kith_definition *d)
{
	const uint32_t index = index_of(b, d->id);
	const int rc = index < b->count ? KITH_EINVAL : store(b, index, d);

	if (rc == 0) {
		b->all[index]->origin = KITH_OFFER_REGISTERED;
		b->all[index]->session = NULL;
	}
	return rc;
}

int kith_batch_add_check(struct kith_offer_batch *b, const char *service,
			 const struct kith_check *check)
{
	const uint32_t index = index_of(b, service);
	const struct kith_definition *old =
		index < b->count ? b->all[index] : registered(b, service);
	struct kith_definition d;
	int rc;

	if (old == NULL)
		return KITH_ENOTFOUND;
	kith_definition_copy(&d, old);
	rc = kith_definition_add_check(&d, check);
	return rc != 0 ? rc : store(b, index, &d);
}

int kith_batch_verify(const struct kith_offer_batch *b, uint32_t *failed)
{
	uint32_t records = 0;
	int rc = 0;

	for (uint32_t i = 0; i < b->count && rc == 0; i++) {
		*failed = i;
		if (b->all[i]->id[0] != '\0')
			rc = kith_offers_verify(b->offers, b->all[i], &records);
	}
	return rc;
}

int kith_batch_apply(const struct kith_offer_batch *b, kith_us now)
{
	int rc = 0;

	for (uint32_t i = 0; i < b->count && rc == 0; i++) {
		const struct kith_definition *d = b->all[i];

		rc = d->id[0] != '\0' ? kith_offers_put(b->offers, now, d, d->origin, d->session)
				      : kith_offers_put_host(b->offers, now, d);
	}
	return rc;
}

const char *kith_batch_change(const struct kith_offer_batch *b, uint32_t index)
{
	const struct kith_definition *d = b->all[index];

	return kith_definition_change(registered(b, d->id), d);
}
