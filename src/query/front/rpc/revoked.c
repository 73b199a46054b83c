/* SPDX-License-Identifier: ISC */
#include "query/front/rpc/revoked.h"

#include "base/mem.h"
#include "base/text.h"
#include "query/front/rpc/members.h"
#include "query/front/rpc/reply.h"

#include <string.h>

enum cause { CAUSE_MEMBER, CAUSE_TICKET, CAUSE_AUTHORITY, CAUSE_SCOPE };

struct kith_revoked_member {
	struct kith_mid mid;
	struct kith_mid authority; /* CAUSE_MEMBER: the revoker; otherwise the issuer */
	kith_us since;		   /* KITH_NEVER: unknown */
	enum cause cause;
	char name[KITH_NAME_MAX + 1]; /* "": unknown */
};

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

static enum cause cause_of(const struct kith_node *node, const struct kith_event *e,
			   const struct kith_mid *issuer)
{
	struct kith_revoked revocation;
	struct kith_authority a;
	uint32_t cursor = 0;

	while (kith_node_revocations(node, &cursor, &revocation))
		if (is_same(revocation.target.b, &e->mid) && is_same(revocation.by, &e->by))
			return CAUSE_MEMBER;
	if (!find_authority(node, issuer, &a) || !a.is_retired)
		return CAUSE_SCOPE;
	return (a.scope.flags & KITH_VOUCH_TICKET) != 0 ? CAUSE_TICKET : CAUSE_AUTHORITY;
}

static struct kith_revoked_member *entry_of(const struct kith_rpc *s, const struct kith_mid *mid)
{
	for (uint32_t i = 0; i < s->revoked_count; i++)
		if (is_same(s->revoked[i].mid.b, mid))
			return &s->revoked[i];
	return NULL;
}

static void drop(struct kith_rpc *s, struct kith_revoked_member *entry)
{
	if (entry == NULL)
		return;
	s->revoked_count--;
	memmove(entry, entry + 1, (size_t)(s->revoked + s->revoked_count - entry) * sizeof(*entry));
}

void kith_revoked_event(struct kith_rpc *s, const struct kith_event *e)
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
	if (entry.cause == CAUSE_MEMBER)
		entry.authority = e->by;
	if (s->revoked_count == KITH_REVOKED_KEPT)
		drop(s, s->revoked);
	if (!kith_mem_grow(&s->host.alloc, &all, &s->revoked_room, s->revoked_count + 1,
			   sizeof(entry)))
		return;
	s->revoked = all;
	s->revoked[s->revoked_count++] = entry;
}

void kith_revoked_fini(struct kith_rpc *s)
{
	kith_mem_free(&s->host.alloc, s->revoked);
}

/* Returns 0 for no match, 1 for one and more for several. A name means its latest bearer. */
static uint32_t search(const struct kith_rpc *s, struct kith_bytes text,
		       struct kith_revoked_member *found)
{
	struct kith_revoked revocation;
	uint32_t cursor = 0, count = 0;
	struct kith_authority a;

	for (uint32_t i = s->revoked_count; i-- > 0;) {
		if (kith_bytes_are(text, s->revoked[i].name)) {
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
		*found = (struct kith_revoked_member){
			.mid = revocation.target, .since = KITH_NEVER, .cause = CAUSE_MEMBER};
		memcpy(found->authority.b, revocation.by, sizeof(revocation.by));
		count++;
	}
	return count;
}

static void answer(struct kith_request *r, const struct kith_revoked_member *m)
{
	static const struct {
		const char *word, *text;
	} causes[] = {
		[CAUSE_MEMBER] = {"member", "it was revoked by authority "},
		[CAUSE_TICKET] = {"ticket", "it was revoked with its ticket "},
		[CAUSE_AUTHORITY] = {"authority", "it was revoked with its retired authority "},
		[CAUSE_SCOPE] = {"scope", "it is no longer inside the scope of its authority "},
	};
	struct kith_writer *w = &r->w;
	char message[128];
	struct kith_text t;

	kith_text_init(&t, message, sizeof(message));
	kith_text_str(&t, causes[m->cause].text);
	kith_text_hex(&t, m->authority.b, sizeof(m->authority.b));
	kith_reply_ok(r);
	kith_write_key_map(w, "member");
	kith_write_key_text(w, "name", m->name);
	kith_write_key_id(w, "id", &m->mid);
	kith_write_key_text(w, "state", kith_status_name(KITH_STATUS_LEFT));
	kith_write_key_when(r, "since", m->since);
	kith_write_key_age_ms(r, "state_age_ms", m->since);
	kith_write_end(w);
	kith_write_key_text(w, "verdict", "revoked");
	kith_write_key_text(w, "message", message);
	kith_write_key_text(w, "hint",
			    "to admit the host again: kith admit NAME, then kith join FILE into an "
			    "empty state directory");
	kith_write_key_map(w, "revoked");
	kith_write_key_text(w, "cause", causes[m->cause].word);
	kith_write_key_id(w, "authority", &m->authority);
	kith_write_end(w);
	kith_write_key_array(w, "why");
	kith_write_end(w);
	kith_reply_end(r);
}

bool kith_revoked_why(struct kith_request *r)
{
	const struct kith_revoked_member *entry;
	struct kith_revoked_member found;
	struct kith_bytes text = {0};
	struct kith_member m;
	uint32_t count;
	int rc;

	(void)kith_value_text(kith_value_get(r->args, "name"), &text);
	rc = kith_member_find(r->s->host.node, text, &m);
	entry = rc == 0 ? entry_of(r->s, &m.mid) : NULL;
	if (entry != NULL) { /* the node lists it as left until its next tick */
		answer(r, entry);
		return true;
	}
	count = rc == KITH_ENOTFOUND ? search(r->s, text, &found) : 0;
	if (count == 1)
		answer(r, &found);
	else if (count > 1)
		kith_reply_refuse(r, KITH_CALL_AMBIGUOUS,
				  "the ids of several revoked members begin with these digits",
				  "give the whole id");
	return count > 0;
}
