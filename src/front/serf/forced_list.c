/* SPDX-License-Identifier: ISC */
#include "front/serf/forced_list.h"

#include "base/mem.h"

#define LISTED_FOR (24 * 3600 * KITH_SECOND) /* Serf's tombstone_timeout */

struct kith_forced {
	struct kith_member member;
	char name[KITH_NAME_MAX + 1];
	uint8_t tags[KITH_TAGS_MAX];
};

/* The array moves, so the pointers are set at each use. */
const struct kith_member *kith_forced_at(const struct kith_serf *s, uint32_t i)
{
	struct kith_forced *f = &s->forced[i];

	f->member.name = f->name;
	f->member.tags.p = f->tags;
	return &f->member;
}

const struct kith_member *kith_forced_next(const struct kith_serf *s, uint32_t *cursor)
{
	while (*cursor < s->forced_count) {
		const struct kith_member *m = kith_forced_at(s, (*cursor)++);

		if (s->app->t.now - m->since < LISTED_FOR)
			return m;
	}
	return NULL;
}

bool kith_forced_find(const struct kith_serf *s, const struct kith_mid *mid, uint32_t *i)
{
	for (*i = 0; *i < s->forced_count; ++*i)
		if (memcmp(&kith_forced_at(s, *i)->mid, mid, sizeof(*mid)) == 0)
			return true;
	return false;
}

void kith_forced_remove(struct kith_serf *s, uint32_t i)
{
	struct kith_forced *f = &s->forced[i];

	memmove(f, f + 1, (--s->forced_count - i) * sizeof(*f));
}

void kith_forced_add(struct kith_serf *s, const struct kith_member *m)
{
	void *all = s->forced;
	struct kith_forced *f;

	if (!kith_mem_grow(&s->app->host.alloc, &all, &s->forced_room, s->forced_count + 1,
			   sizeof(*f)))
		return;
	s->forced = all;
	f = &s->forced[s->forced_count++];
	f->member = *m;
	f->member.zone = "";
	f->member.certificate = (struct kith_bytes){0};
	f->member.status = KITH_STATUS_LEFT;
	f->member.since = s->app->t.now;
	memcpy(f->name, m->name, strlen(m->name) + 1);
	if (m->tags.len > 0)
		memcpy(f->tags, m->tags.p, m->tags.len);
}
