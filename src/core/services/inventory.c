/* SPDX-License-Identifier: ISC */
#include "core/services/inventory.h"

#include <string.h>

enum { LAST_BYTE = KITH_SERVICE_KEY - 1, HEAD_BYTES = KITH_SERVICE_KEY + 1 };

int kith_inventory_page(const uint8_t key[KITH_SERVICE_KEY])
{
	static const uint8_t zero[LAST_BYTE];

	return memcmp(key, zero, sizeof(zero)) == 0 && key[LAST_BYTE] < KITH_INVENTORY_PAGES
		       ? key[LAST_BYTE]
		       : -1;
}

/* The fragments of a service differ only in the last byte, so that byte spreads them evenly. */
int kith_inventory_page_for(const uint8_t key[KITH_SERVICE_KEY])
{
	return 1 + key[LAST_BYTE] % (KITH_INVENTORY_PAGES - 1);
}

static const struct kith_service_record *find_page(const struct kith_service_entries *os, int page)
{
	const uint8_t key[KITH_SERVICE_KEY] = {[LAST_BYTE] = (uint8_t)page};
	const struct kith_service_entry *o =
		os != NULL && os->deleted > 0 ? kith_catalogue_seek(os, key) : NULL;

	return o != NULL && (o->record->flags & KITH_INVENTORY_FLAGS) == KITH_INVENTORY_FLAGS
		       ? o->record
		       : NULL;
}

/* Only page 0 covers the keys of pages, so it replaces the others when an inventory shrinks. */
static const struct kith_service_record *newest_page(const struct kith_service_entries *os,
						     const uint8_t key[KITH_SERVICE_KEY])
{
	const struct kith_service_record *all = find_page(os, 0);
	const struct kith_service_record *eighth =
		kith_inventory_page(key) < 0 ? find_page(os, kith_inventory_page_for(key)) : NULL;

	return eighth != NULL && (all == NULL || eighth->seq > all->seq) ? eighth : all;
}

uint32_t kith_inventory_seq(const struct kith_service_entries *os,
			    const uint8_t key[KITH_SERVICE_KEY])
{
	const struct kith_service_record *page = newest_page(os, key);

	return page != NULL ? page->seq : 0;
}

bool kith_inventory_omits(const struct kith_service_entries *os,
			  const uint8_t key[KITH_SERVICE_KEY], uint32_t seq)
{
	const struct kith_service_record *page = newest_page(os, key);

	if (page == NULL || page->seq <= seq)
		return false;
	for (size_t at = HEAD_BYTES; at + KITH_SERVICE_KEY <= page->body_len;
	     at += KITH_SERVICE_KEY)
		if (memcmp(page->fact.raw.p + page->body_at + at, key, KITH_SERVICE_KEY) == 0)
			return false;
	return true;
}

uint32_t kith_inventory_outdated(const struct kith_service_entries *os)
{
	uint32_t pages = 0;

	for (uint32_t i = 0; os != NULL && i < os->count; i++) {
		const struct kith_service_record *s = os->table[i].record;

		if (kith_offer_is_deleted(&os->table[i]) && kith_inventory_page(s->key) < 0 &&
		    kith_inventory_seq(os, s->key) < s->seq)
			pages |= 1u << kith_inventory_page_for(s->key);
	}
	return pages;
}

size_t kith_inventory_begin(uint8_t body[KITH_PARTS_BODY], int page)
{
	memset(body, 0, LAST_BYTE);
	body[LAST_BYTE] = (uint8_t)page;
	body[KITH_SERVICE_KEY] = KITH_INVENTORY_FLAGS;
	return HEAD_BYTES;
}

size_t kith_inventory_add(uint8_t body[KITH_PARTS_BODY], size_t len,
			  const uint8_t key[KITH_SERVICE_KEY])
{
	if (body[LAST_BYTE] != 0 && body[LAST_BYTE] != kith_inventory_page_for(key))
		return len;
	if (len + KITH_SERVICE_KEY > KITH_PARTS_BODY)
		return 0;
	memcpy(body + len, key, KITH_SERVICE_KEY);
	return len + KITH_SERVICE_KEY;
}
