/* SPDX-License-Identifier: ISC */
/*
 * A deletion ends with the process that signed it. A member that has missed the deletion would list
 * the service for 30 s once it learns of the restart, so the next process signs the latest
 * deletions again.
 */
#include "base/time.h"
#include "query/services/offers_in.h"

#include <stdlib.h>
#include <string.h>

/* Members keep a deletion for this long, too. */
#define LIFE (3600 * KITH_SECOND)

/* A node signs this many records at once. Deletions go first, so more would delay live services. */
enum { BURST = 512 };

static int compare_id(const void *id, const void *offer)
{
	return strcmp(id, (*(struct kith_definition *const *)offer)->id);
}

/* offers.c calls this file, so this file does not call it back. */
static bool is_offered(const struct kith_offers *o, const char *id)
{
	return o->count > 0 &&
	       bsearch(id, o->all, o->count, sizeof(struct kith_definition *), compare_id) != NULL;
}

/* Returns the id's place, or the count if it has none. */
static uint32_t place_of(const struct kith_withdrawals *all, const char *id)
{
	uint32_t place = 0;

	while (place < all->count && strcmp(all->table[place].id, id) != 0)
		place++;
	return place;
}

void kith_withdrawals_add(struct kith_offers *o, const char *id, kith_us at)
{
	struct kith_withdrawals *all = &o->withdrawals;
	uint32_t place = place_of(all, id);

	if (place == KITH_WITHDRAWALS_MAX) {
		place = 0;
		for (uint32_t i = 1; i < all->count; i++)
			if (all->table[i].at < all->table[place].at)
				place = i;
	} else if (place == all->count) {
		all->count++;
	}
	memcpy(all->table[place].id, id, strlen(id) + 1);
	all->table[place].at = at;
}

/* Older releases read this entry as a service that is no longer configured. */
int kith_withdrawals_entry(const struct kith_offers *o, uint32_t *place, struct kith_buf *buf)
{
	while (*place < o->withdrawals.count) {
		const struct kith_withdrawal *one = &o->withdrawals.table[(*place)++];
		const kith_us age_us = o->machine.uptime_us - one->at;
		struct kith_writer w;

		if (age_us >= LIFE || is_offered(o, one->id))
			continue;
		kith_buf_cut(buf, 0);
		kith_write_init(&w, &kith_form_msgpack, buf);
		kith_write_map(&w);
		kith_write_key_text(&w, "id", one->id);
		kith_write_key_u64(&w, "withdrawn_unix_ms",
				   (uint64_t)(o->machine.unix_ms - age_us / KITH_MS));
		kith_write_end(&w);
		return kith_write_done(&w) ? 1 : KITH_ENOMEM;
	}
	return 0;
}

void kith_withdrawals_restore(struct kith_offers *o, kith_us now, const char *id,
			      struct kith_value entry)
{
	const uint64_t unix_ms = (uint64_t)o->machine.unix_ms;
	uint64_t then_ms;

	if (!kith_value_u64(kith_value_get(entry, "withdrawn_unix_ms"), &then_ms)) {
		kith_withdrawals_add(o, id, now);
		/* The members have no deletion yet. */
		(void)!kith_node_service_retract(o->node, now, id);
	} else if (then_ms >= unix_ms) {
		kith_withdrawals_add(o, id, now);
	} else if (unix_ms - then_ms < LIFE / KITH_MS) {
		kith_withdrawals_add(o, id, now - (kith_us)(unix_ms - then_ms) * KITH_MS);
	}
}

void kith_offers_repeat_withdrawals(struct kith_offers *o, kith_us now)
{
	uint32_t records = o->count;

	for (uint32_t i = 0; i < o->withdrawals.count && records < BURST; i++) {
		const char *id = o->withdrawals.table[i].id;

		if (is_offered(o, id))
			continue;
		(void)!kith_node_service_retract(o->node, now, id);
		records++;
	}
}
