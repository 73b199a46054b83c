/* SPDX-License-Identifier: ISC */
#include "sim/world/mirror.h"

#include "base/bytes.h"
#include "sim/common/hash.h"

#include <assert.h>
#include <kith/service.h>
#include <stdio.h>
#include <stdlib.h>

struct mirror_row {
	uint64_t key, content;
	bool is_in_table;
	UT_hash_handle hh;
};

static uint64_t key_of(const struct kith_mid *owner, struct kith_bytes id)
{
	return sim_hash_word(sim_hash(owner->b, sizeof(owner->b)), sim_hash(id.p, id.len));
}

static uint64_t content_of(const struct kith_service *s)
{
	return sim_hash_word(sim_hash(s->tags.p, s->tags.len),
			     (uint64_t)s->port << 32 | (uint64_t)s->weight << 16 |
				     (uint64_t)s->health << 1 | s->maintenance);
}

/* NOLINTBEGIN(readability-function-cognitive-complexity, clang-analyzer-unix.Malloc): uthash */
static struct mirror_row *find(const struct mirror *m, uint64_t key)
{
	struct mirror_row *row;

	HASH_FIND(hh, m->rows, &key, sizeof(key), row);
	return row;
}

static void put(struct mirror *m, uint64_t key, uint64_t content)
{
	struct mirror_row *row = find(m, key);

	if (row == NULL) {
		row = calloc(1, sizeof(*row));
		assert(row != NULL);
		row->key = key;
		HASH_ADD(hh, m->rows, key, sizeof(key), row);
	}
	row->content = content;
}

static void drop(struct mirror *m, struct mirror_row *row)
{
	HASH_DEL(m->rows, row);
	free(row);
}
/* NOLINTEND(readability-function-cognitive-complexity, clang-analyzer-unix.Malloc) */

void mirror_clear(struct mirror *m)
{
	while (m->rows != NULL)
		drop(m, m->rows);
}

void mirror_read(struct mirror *m, const struct kith_node *node, bool includes_failed)
{
	struct kith_service s;

	mirror_clear(m);
	for (uint64_t cursor = 0; kith_node_services(node, &cursor, &s);)
		if (includes_failed || s.status != KITH_STATUS_FAILED)
			put(m, key_of(&s.owner, s.id), content_of(&s));
}

void mirror_event(struct mirror *m, const struct kith_node *node, const struct kith_event *e)
{
	const struct kith_bytes id = kith_bytes_of(e->service_id);
	struct mirror_row *row;
	struct kith_service s;

	if (e->kind != KITH_EVENT_SERVICE)
		return;
	row = find(m, key_of(&e->mid, id));
	if (e->change == KITH_SERVICE_REMOVED && row != NULL)
		drop(m, row);
	else if (e->change == KITH_SERVICE_ADDED || row != NULL)
		put(m, key_of(&e->mid, id),
		    kith_node_service(node, &e->mid, id, &s) == 0 ? content_of(&s) : 0);
}

const char *mirror_compare(struct mirror *m, const struct kith_node *node, char *text, size_t size)
{
	struct mirror_row *row;
	struct kith_service s;
	struct kith_member self;

	kith_node_self(node, &self);
	if (self.status == KITH_STATUS_LEFT)
		return NULL;
	for (row = m->rows; row != NULL; row = row->hh.next)
		row->is_in_table = false;
	for (uint64_t cursor = 0; kith_node_services(node, &cursor, &s);) {
		row = find(m, key_of(&s.owner, s.id));
		if (row != NULL)
			row->is_in_table = true;
		if ((row != NULL && row->content == content_of(&s)) || s.quarantined ||
		    s.status == KITH_STATUS_FAILED || s.status == KITH_STATUS_LEFT)
			continue;
		snprintf(text, size, "no event has reported the %s instance %.*s of %s",
			 row == NULL ? "new" : "changed", (int)s.id.len, s.id.p, s.node);
		return text;
	}
	for (row = m->rows; row != NULL; row = row->hh.next)
		if (!row->is_in_table)
			return "an instance has left the table without an event";
	return NULL;
}
