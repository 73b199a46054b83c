/* SPDX-License-Identifier: ISC */
#include "api/state/revoked.h"

#include "api/state/members.h"
#include "base/mem.h"
#include "base/text.h"

#include <string.h>

static bool is_same(const uint8_t id[16], const struct kith_mid *mid)
{
	return memcmp(id, mid->b, sizeof(mid->b)) == 0;
}

static bool find_authority(const struct kith_node *node, const struct kith_mid *id,
			   struct kith_authority *a)
{
	uint32_t cursor = 0;

	while (kith_node_authorities(node, &cursor, a))
		if (is_same(a->id, id))
			return true;
	return false;
}

static enum kith_revoked_cause cause_of(const struct kith_node *node, const struct kith_event *e,
					const struct kith_mid *issuer)
{
	struct kith_revoked revocation;
	struct kith_authority a;
	uint32_t cursor = 0;

	while (kith_node_revocations(node, &cursor, &revocation))
		if (is_same(revocation.target.b, &e->mid) && is_same(revocation.by, &e->by))
			return KITH_REVOKED_MEMBER;
	if (!find_authority(node, issuer, &a) || !a.is_retired)
		return KITH_REVOKED_SCOPE;
	return (a.scope.flags & KITH_VOUCH_TICKET) != 0 ? KITH_REVOKED_TICKET
							: KITH_REVOKED_AUTHORITY;
}

static struct kith_revoked_member *entry_of(const struct kith_app *s, const struct kith_mid *mid)
{
	for (uint32_t i = 0; i < s->revoked_count; i++)
		if (is_same(s->revoked[i].mid.b, mid))
			return &s->revoked[i];
	return NULL;
}

static void drop(struct kith_app *s, struct kith_revoked_member *entry)
{
	if (entry == NULL)
		return;
	s->revoked_count--;
	memmove(entry, entry + 1, (size_t)(s->revoked + s->revoked_count - entry) * sizeof(*entry));
}

void kith_revoked_event(struct kith_app *s, const struct kith_event *e)
{
	struct kith_revoked_member entry = {.mid = e->mid, .since = s->t.now};
	void *all = s->revoked;
	struct kith_member m;

	if (e->kind == KITH_EVENT_REAPED || kith_node_member(s->host.node, &e->mid, &m) != 0)
		return;
	if (e->kind == KITH_EVENT_REVOKED || m.status != KITH_STATUS_LEFT)
		drop(s, entry_of(s, &e->mid));
	if (e->kind != KITH_EVENT_REVOKED)
		return;
	memcpy(entry.name, m.name, strnlen(m.name, KITH_NAME_MAX));
	memcpy(entry.authority.b, m.issuer, sizeof(entry.authority.b));
	entry.cause = cause_of(s->host.node, e, &entry.authority);
	if (entry.cause == KITH_REVOKED_MEMBER)
		entry.authority = e->by;
	if (s->revoked_count == KITH_REVOKED_KEPT)
		drop(s, s->revoked);
	if (!kith_mem_grow(&s->host.alloc, &all, &s->revoked_room, s->revoked_count + 1,
			   sizeof(entry)))
		return;
	s->revoked = all;
	s->revoked[s->revoked_count++] = entry;
}

/* Returns 0 for no match, 1 for one and more for several. A name means its latest bearer. */
static uint32_t search(const struct kith_app *s, struct kith_bytes text,
		       struct kith_revoked_member *found)
{
	struct kith_revoked revocation;
	uint32_t cursor = 0, count = 0;
	struct kith_authority a;

	for (uint32_t i = s->revoked_count; i-- > 0;) {
		if (kith_member_name_matches(s->revoked[i].name, text)) {
			*found = s->revoked[i];
			return 1;
		}
		if (kith_member_id_matches(&s->revoked[i].mid, text)) {
			*found = s->revoked[i];
			count++;
		}
	}
	while (kith_node_revocations(s->host.node, &cursor, &revocation)) {
		if (!kith_member_id_matches(&revocation.target, text) ||
		    (count > 0 && is_same(revocation.target.b, &found->mid)) ||
		    find_authority(s->host.node, &revocation.target, &a))
			continue;
		*found = (struct kith_revoked_member){.mid = revocation.target,
						      .since = KITH_NEVER,
						      .cause = KITH_REVOKED_MEMBER};
		memcpy(found->authority.b, revocation.by, sizeof(revocation.by));
		count++;
	}
	return count;
}

uint32_t kith_revoked_find(const struct kith_app *s, struct kith_bytes text,
			   struct kith_revoked_member *found)
{
	struct kith_member m;
	const int rc = kith_member_find(s, text, &m);
	const struct kith_revoked_member *entry = rc == 0 ? entry_of(s, &m.mid) : NULL;

	if (entry == NULL)
		return rc == KITH_ENOTFOUND ? search(s, text, found) : 0;
	*found = *entry; /* the node lists it as left until its next tick */
	return 1;
}
