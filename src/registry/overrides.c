/* SPDX-License-Identifier: ISC */
#include "registry/overrides.h"
#include "base/check.h"
#include "base/mem.h"
#include "base/search.h"
#include "base/time.h"
#include "registry/offers_in.h"

#include <string.h>

/* --- finding --- */

/* Returns the place where the id is, or would be. */
static uint32_t place_of(const struct kith_offers *o, const char *id)
{
	return KITH_LOWER_BOUND(i, o->overrides.count, strcmp(o->overrides.all[i]->id, id) < 0);
}

const struct kith_overridden *kith_overrides_at(const struct kith_offers *o, uint32_t i)
{
	return i < o->overrides.count ? o->overrides.all[i] : NULL;
}

const struct kith_overridden *kith_overrides_find(const struct kith_offers *o, const char *id)
{
	const struct kith_overridden *e = kith_overrides_at(o, place_of(o, id));

	return e != NULL && strcmp(e->id, id) == 0 ? e : NULL;
}

const struct kith_override *kith_override_of(const struct kith_offers *o, const char *id)
{
	const struct kith_overridden *e = kith_overrides_find(o, id);

	return e != NULL && !kith_override_is_empty(&e->override) ? &e->override : NULL;
}

const char *kith_timed_drain_reason(const struct kith_offers *o, const char *id)
{
	const struct kith_overridden *e = kith_overrides_find(o, id);

	return e != NULL && e->drained_until != 0 ? e->reason : NULL;
}

uint32_t kith_timed_drain_until_s(const struct kith_offers *o, const char *id)
{
	const struct kith_overridden *e = kith_overrides_find(o, id);

	return e != NULL ? e->drained_until_s : 0;
}

static size_t used_bytes(const struct kith_overridden *e)
{
	return offsetof(struct kith_overridden, override.edits) +
	       e->override.count * sizeof(struct kith_edit);
}

struct kith_overridden kith_overrides_copy(const struct kith_offers *o, const char *id)
{
	const struct kith_overridden *known = kith_overrides_find(o, id);
	struct kith_overridden copy = {};

	KITH_ASSERT(strlen(id) < sizeof(copy.id));
	memcpy(copy.id, id, strlen(id) + 1);
	if (known != NULL)
		memcpy(&copy, known, used_bytes(known));
	return copy;
}

/* --- changing --- */

static int insert_at(struct kith_offers *o, uint32_t place, size_t room_bytes)
{
	struct kith_overridden *e;
	void *all = (void *)o->overrides.all;

	if (o->overrides.count == KITH_OVERRIDES_MAX)
		return KITH_EFULL;
	if (!kith_mem_grow(&o->alloc, &all, &o->overrides.room, o->overrides.count + 1,
			   sizeof(struct kith_overridden *)))
		return KITH_ENOMEM;
	o->overrides.all = (struct kith_overridden **)all;
	e = kith_mem_new(&o->alloc, 1, room_bytes);
	if (e == NULL)
		return KITH_ENOMEM;
	e->room_bytes = room_bytes;
	for (uint32_t i = o->overrides.count++; i > place; i--)
		o->overrides.all[i] = o->overrides.all[i - 1];
	o->overrides.all[place] = e;
	return 0;
}

static int widen_at(struct kith_offers *o, uint32_t place, size_t room_bytes)
{
	struct kith_overridden *e = o->overrides.all[place];

	if (room_bytes <= e->room_bytes)
		return 0;
	e = o->alloc.realloc(o->alloc.ctx, e, room_bytes);
	if (e == NULL)
		return KITH_ENOMEM;
	e->room_bytes = room_bytes;
	o->overrides.all[place] = e;
	return 0;
}

static void remove_at(struct kith_offers *o, uint32_t place)
{
	kith_mem_free(&o->alloc, o->overrides.all[place]);
	o->overrides.count--;
	for (uint32_t i = place; i < o->overrides.count; i++)
		o->overrides.all[i] = o->overrides.all[i + 1];
}

void kith_overrides_free(struct kith_offers *o)
{
	while (o->overrides.count > 0)
		remove_at(o, o->overrides.count - 1);
	kith_mem_free(&o->alloc, (void *)o->overrides.all);
}

/* The loop asks for the first end in every turn, so only a change may walk the table. */
static void note_first_end(struct kith_offers *o)
{
	o->overrides.first_end = KITH_NEVER;
	for (uint32_t i = 0; i < o->overrides.count; i++) {
		const kith_us end = o->overrides.all[i]->drained_until;

		if (end != 0)
			o->overrides.first_end = kith_us_min(o->overrides.first_end, end);
	}
}

int kith_overrides_store(struct kith_offers *o, const struct kith_overridden *e)
{
	const uint32_t place = place_of(o, e->id);
	const int rc = kith_overrides_find(o, e->id) == NULL ? insert_at(o, place, used_bytes(e))
							     : widen_at(o, place, used_bytes(e));

	if (rc != 0)
		return rc;
	const size_t room_bytes = o->overrides.all[place]->room_bytes;

	memcpy(o->overrides.all[place], e, used_bytes(e));
	o->overrides.all[place]->room_bytes = room_bytes;
	note_first_end(o);
	return 0;
}

void kith_overrides_prune(struct kith_offers *o, const char *id)
{
	const struct kith_overridden *e = kith_overrides_find(o, id);

	if (e != NULL && kith_override_is_empty(&e->override) && e->drained_until == 0)
		remove_at(o, place_of(o, id));
}

/* --- across a restart --- */

/* The uptime ends with a reboot, so a drain ends by the wall clock. "left_ms" bounds the drain if that
 * clock is behind at the next start. */
void kith_overrides_write_entry(const struct kith_offers *o, const struct kith_overridden *e,
				struct kith_writer *w)
{
	const int64_t left_ms = kith_us_max(0, e->drained_until - o->machine.uptime_us) / KITH_MS;

	kith_write_map(w);
	kith_write_key_map(w, "override");
	kith_write_key_text(w, "id", e->id);
	kith_override_write(w, &e->override);
	if (e->drained_until != 0) {
		kith_write_key_text(w, "reason", e->reason);
		kith_write_key_u64(w, "left_ms", (uint64_t)left_ms);
		kith_write_key_u64(w, "until_unix_ms", (uint64_t)(o->machine.unix_ms + left_ms));
	}
	kith_write_end(w);
	kith_write_end(w);
}

/* A drain that is over ends in the first tick, like any other. */
static void restore_end(const struct kith_offers *o, kith_us now, struct kith_value map,
			struct kith_overridden *e)
{
	const uint64_t unix_ms = (uint64_t)o->machine.unix_ms;
	uint64_t left_ms, until_ms;

	if (!kith_value_u64(kith_value_get(map, "left_ms"), &left_ms) ||
	    !kith_value_u64(kith_value_get(map, "until_unix_ms"), &until_ms))
		return;
	if (left_ms > KITH_TIMED_DRAIN_MS_MAX)
		left_ms = KITH_TIMED_DRAIN_MS_MAX;
	if (until_ms < unix_ms + left_ms)
		left_ms = until_ms > unix_ms ? until_ms - unix_ms : 0;
	e->drained_until = kith_us_max(1, kith_us_add(now, (kith_us)left_ms * KITH_MS));
	e->drained_until_s = (uint32_t)(until_ms / 1000);
}

int kith_overrides_restore(struct kith_offers *o, kith_us now, const char *id, const char *reason,
			   struct kith_value map)
{
	struct kith_overridden wanted = kith_overrides_copy(o, id);
	char why[KITH_OVERRIDE_WHY_BYTES];
	int rc;

	KITH_ASSERT(strlen(reason) < sizeof(wanted.reason));
	if (!kith_text_is_valid(id, strlen(id)) || !kith_text_is_line(reason, strlen(reason)) ||
	    kith_override_read(map, &wanted.override, why) != 0)
		return KITH_EMALFORMED;
	restore_end(o, now, map, &wanted);
	memcpy(wanted.reason, reason, strlen(reason) + 1);
	rc = kith_overrides_store(o, &wanted);
	kith_overrides_prune(o, id);
	return rc;
}
