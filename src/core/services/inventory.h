/* SPDX-License-Identifier: ISC */
/*
 * core/services/inventory.h: an owner's signed list of the keys of the records that it offers
 * (kith-protocol(7), Deletions).
 *
 * An inventory proves that each earlier record with another key was deleted, in this epoch or an
 * earlier one. It thus replaces any number of deletions, and needs neither a running owner nor
 * trust in the member that delivers it.
 *
 * Each page is a deletion with a reserved key, so it spreads like any other.
 * Page 0 covers all keys. If they do not fit, each of the other pages covers an eighth of them.
 *
 *	0 zero[7] | 7 page u8 | 8 flags | 9 key[8] ...
 *
 * If over 114 keys belong on one page, which takes ids chosen for that purpose, the owner cannot
 * sign that page. Only its last KITH_SERVICES_DELETED deletions then keep older records out.
 */
#ifndef KITH_CORE_INVENTORY_H
#define KITH_CORE_INVENTORY_H

#include "core/services/catalogue.h"

enum {
	KITH_INVENTORY_PAGES = 9,
	KITH_INVENTORY_EIGHTHS = (1 << KITH_INVENTORY_PAGES) - 2, /* a bit for each page but 0 */
	KITH_INVENTORY_FLAGS = KITH_SERVICE_DELETED | KITH_SERVICE_LASTING | KITH_SERVICE_INVENTORY
};

/* Returns the page that this key is reserved for, or -1. */
int kith_inventory_page(const uint8_t key[KITH_SERVICE_KEY]);
/* Returns the page that covers this key, besides page 0. */
int kith_inventory_page_for(const uint8_t key[KITH_SERVICE_KEY]);
/* Returns the number of the newest page that covers the key, or 0. `os` may be NULL. */
uint32_t kith_inventory_seq(const struct kith_service_entries *os,
			    const uint8_t key[KITH_SERVICE_KEY]);
/* Returns whether a page later than `seq` omits the key. Pass 0 for a record of an earlier epoch.
 * `os` may be NULL. */
bool kith_inventory_omits(const struct kith_service_entries *os,
			  const uint8_t key[KITH_SERVICE_KEY], uint32_t seq);
/* Returns a bit for each eighth that the owner must sign before all its deletions can expire. */
uint32_t kith_inventory_outdated(const struct kith_service_entries *os);
/* Writes the body of an empty page, and returns its length. */
size_t kith_inventory_begin(uint8_t body[KITH_PARTS_BODY], int page);
/* Adds the key if the page covers it. Returns the new length, or 0 if the key does not fit. */
size_t kith_inventory_add(uint8_t body[KITH_PARTS_BODY], size_t len,
			  const uint8_t key[KITH_SERVICE_KEY]);

#endif
