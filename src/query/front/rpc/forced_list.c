/* SPDX-License-Identifier: ISC */
#include "query/front/rpc/forced_list.h"

#include "base/mem.h"

#define LISTED_FOR (24 * 3600 * KITH_SECOND) /* Serf's tombstone_timeout */

struct kith_forced {
	struct kith_member member;
	char name[KITH_NAME_MAX + 1];
	uint8_t tags[KITH_TAGS_MAX];
};

/* The array moves, so the pointers are set at each use. */
const struct kith_member *kith_forced_at(const struct kith_rpc *s, uint32_t i)
{
	struct kith_forced *f = &s->broadcasts.forced[i];

	f->member.name = f->name;
	f->member.tags.p = f->tags;
	return &f->member;
}

const struct kith_member *kith_forced_next(const struct kith_rpc *s, uint32_t *cursor)
{
	while (*cursor < s->broadcasts.forced_count) {
		const struct kith_member *m = kith_forced_at(s, (*cursor)++);

		if (s->t.now - m->since < LISTED_FOR)
			return m;
	}
	return NULL;
}

bool kith_forced_find(const struct kith_rpc *s, const struct kith_mid *mid, uint32_t *i)
{
	for (*i = 0; *i < s->broadcasts.forced_count; ++*i)
		if (memcmp(&kith_forced_at(s, *i)->mid, mid, sizeof(*mid)) == 0)
			return true;
	return false;
}

void kith_forced_remove(struct kith_rpc *s, uint32_t i)
{
	struct kith_forced *f = &s->broadcasts.forced[i];

	memmove(f, f + 1, (--s->broadcasts.forced_count - i) * sizeof(*f));
}

void kith_forced_add(struct kith_rpc *s, const struct kith_member *m)
{
	struct kith_rpc_broadcasts *b = &s->broadcasts;
	void *all = b->forced;
	struct kith_forced *f;

	if (!kith_mem_grow(&s->host.alloc, &all, &b->forced_room, b->forced_count + 1, sizeof(*f)))
		return;
	b->forced = all;
	f = &b->forced[b->forced_count++];
	f->member = *m;
	f->member.zone = "";
	f->member.certificate = (struct kith_bytes){0};
	f->member.status = KITH_STATUS_LEFT;
	f->member.since = s->t.now;
	memcpy(f->name, m->name, strlen(m->name) + 1);
	if (m->tags.len > 0)
		memcpy(f->tags, m->tags.p, m->tags.len);
}

void kith_forced_fini(struct kith_rpc *s)
{
	kith_mem_free(&s->host.alloc, s->broadcasts.forced);
}
