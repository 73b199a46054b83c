/* SPDX-License-Identifier: ISC */
/* The first pass numbers the entries and notes the last of each subject; the second copies them. */
#include "daemon/runtime/journal_latest.h"

#include "base/map.h"
#include "base/mem.h"
#include "codec/digest.h"
#include "daemon/runtime/journal_file.h"
#include "host/clock.h"

#include <errno.h>
#include <string.h>

/* An instance, or the departure of a member. */
struct subject {
	uint64_t key;
	uint32_t last; /* the number of its last entry, from 1 */
};

struct latest {
	struct subject *subjects;
	uint32_t room, number;
	struct kith_map index;
	struct kith_buf *lines;
	bool lacks_memory;
};

static uint64_t key_of_slot(const void *latest, uint32_t slot)
{
	return ((const struct latest *)latest)->subjects[slot].key;
}

/* A departure has neither service nor id. */
static uint64_t key_of(const char *node, const char *service, const char *id)
{
	return kith_digest_text(kith_digest_text(kith_digest_text(0, node), service), id);
}

static uint32_t last_of(const struct latest *l, uint64_t key)
{
	const uint32_t slot = kith_map_get(&l->index, key);

	return slot != KITH_MAP_NONE ? l->subjects[slot].last : 0;
}

static bool set_last(struct latest *l, uint64_t key)
{
	uint32_t slot = kith_map_get(&l->index, key);
	void *all = l->subjects;

	if (slot == KITH_MAP_NONE)
		slot = l->index.count;
	if (!kith_mem_grow(&kith_alloc_libc, &all, &l->room, slot + 1, sizeof(*l->subjects)))
		return false;
	l->subjects = all;
	l->subjects[slot] = (struct subject){.key = key, .last = l->number};
	return kith_map_put(&l->index, key, slot);
}

static void note(void *latest, struct kith_bytes, const struct kith_history_entry *e)
{
	struct latest *l = latest;

	l->number++;
	if (strcmp(e->kind, "service") == 0)
		l->lacks_memory |= !set_last(l, key_of(e->node, e->service, e->id));
	else if (strcmp(e->event, "left") == 0 || strcmp(e->event, "revoked") == 0)
		l->lacks_memory |= !set_last(l, key_of(e->node, "", ""));
}

static void copy(void *latest, struct kith_bytes, const struct kith_history_entry *e)
{
	struct latest *l = latest;
	struct kith_history_entry last = *e;
	char text[KITH_HISTORY_LINE_BYTES];

	if (++l->number != last_of(l, key_of(e->node, e->service, e->id)) ||
	    strcmp(e->kind, "service") != 0)
		return;
	if (l->number < last_of(l, key_of(e->node, "", ""))) {
		last.event = "removed";
		last.reason = "";
	}
	kith_buf_add(l->lines, text, kith_history_format(&last, text));
}

int kith_journal_latest(const char *dir, struct kith_bytes unwritten, struct kith_buf *lines)
{
	struct latest l = {.lines = lines};
	uint64_t secret[2];
	int error;

	kith_clock_entropy(secret, sizeof(secret));
	kith_map_init(&l.index, &kith_alloc_libc, secret, key_of_slot, &l);
	error = kith_journal_scan(dir, unwritten, note, &l);
	l.number = 0;
	if (error == 0 && !l.lacks_memory)
		error = kith_journal_scan(dir, unwritten, copy, &l);
	kith_map_fini(&l.index);
	kith_mem_free(&kith_alloc_libc, l.subjects);
	return l.lacks_memory || lines->bad ? ENOMEM : error;
}
