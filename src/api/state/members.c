/* SPDX-License-Identifier: ISC */
#include "api/state/members.h"
#include "base/addr.h"
#include "base/check.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/time.h"
#include "directory/pause.h"
#include "codec/when.h"

#include <stdlib.h>
#include <string.h>

/* --- list ------------------------------------------------------------------------------------ */

static int by_name(const void *a, const void *b)
{
	const struct kith_member_ref *x = a, *y = b;
	int order = strcmp(x->name, y->name);

	return order != 0 ? order : memcmp(x->mid.b, y->mid.b, sizeof(x->mid.b));
}

static bool next_member(const struct kith_app *s, const struct kith_sieve *sieve, uint32_t *cursor,
			struct kith_member *m)
{
	const struct kith_directory *d = s->host.directory;

	if (sieve == NULL || sieve->slot == NULL)
		return kith_node_members(s->host.node, cursor, m);
	while ((*cursor = kith_sieve_member(sieve, *cursor)) < d->member_count)
		if (kith_node_member(s->host.node, &kith_directory_by_name(d, (*cursor)++)->mid, m) == 0)
			return true;
	return false;
}

static bool add_member(struct kith_member_list *list, const struct kith_member *m)
{
	void *refs = list->refs;

	if (!kith_mem_grow(list->alloc, &refs, &list->room, list->count + 1, sizeof(*list->refs)))
		return false;
	list->refs = refs;
	list->refs[list->count++] = (struct kith_member_ref){m->name, m->mid};
	return true;
}

static void sort(struct kith_member_list *list)
{
	if (list->count > 1)
		qsort(list->refs, list->count, sizeof(*list->refs), by_name);
}

int kith_member_list_init(struct kith_member_list *list, const struct kith_app *s,
			  const struct kith_sieve *sieve, kith_member_judge judge, const void *ctx)
{
	struct kith_member m;
	uint32_t cursor = 0;

	*list = (struct kith_member_list){.alloc = &s->host.alloc};
	while (next_member(s, sieve, &cursor, &m)) {
		kith_pause_step(s->host.directory);
		if ((judge == NULL || judge(ctx, &m)) && !add_member(list, &m))
			return KITH_ENOMEM;
	}
	sort(list);
	return 0;
}

/* The directory has namesakes in another order, so the list takes all members of each name. */
int kith_member_list_init_part(struct kith_member_list *list, const struct kith_sieve *sieve,
			       kith_member_judge judge, const void *ctx, const char *from, uint32_t count)
{
	const struct kith_directory *d = sieve->directory;
	struct kith_member m;

	*list = (struct kith_member_list){.alloc = d->alloc};
	for (uint32_t rank = kith_directory_name_rank(d, from);
	     (rank = kith_sieve_member(sieve, rank)) < d->member_count; rank++) {
		const struct kith_member *listed = kith_directory_by_name(d, rank);

		if (count == 0 && strcmp(listed->name, list->refs[list->count - 1].name) != 0)
			break;
		if (kith_node_member(d->node, &listed->mid, &m) != 0 || !judge(ctx, &m))
			continue;
		if (!add_member(list, &m))
			return KITH_ENOMEM;
		count -= count > 0 && strcmp(m.name, from) != 0;
	}
	sort(list);
	return 0;
}

void kith_member_list_fini(struct kith_member_list *list)
{
	kith_mem_free(list->alloc, list->refs);
	*list = (struct kith_member_list){.alloc = list->alloc};
}

/* --- find ------------------------------------------------------------------------------------ */

bool kith_member_is_id(struct kith_bytes text)
{
	for (size_t i = 0; i < text.len; i++)
		if (text.p[i] == '\0' || strchr("0123456789abcdef", text.p[i]) == NULL)
			return false;
	return text.len == 2 * sizeof(struct kith_mid);
}

bool kith_member_name_matches(const char *name, struct kith_bytes text)
{
	return kith_bytes_are(text, name) && !kith_member_is_id(text);
}

/* Of two with the same name: how much rather we mean it. */
static int preference(enum kith_status status, bool prefers_absent)
{
	if (status == KITH_STATUS_LEFT)
		return 0;
	if (status == KITH_STATUS_FAILED)
		return 1;
	return prefers_absent ? -1 : 2;
}

static int find_by_name(const struct kith_node *node, struct kith_bytes text, bool prefers_absent,
			struct kith_member *m)
{
	struct kith_member each;
	uint32_t cursor = 0, found = 0;

	if (kith_member_is_id(text))
		return KITH_ENOTFOUND;
	while (kith_node_members(node, &cursor, &each)) {
		int order = 1;

		if (!kith_member_name_matches(each.name, text))
			continue;
		if (found)
			order = preference(each.status, prefers_absent) -
				preference(m->status, prefers_absent);
		if (order > 0) {
			*m = each;
			found = 1;
		} else if (order == 0) {
			found++;
		}
	}
	return found == 0 ? KITH_ENOTFOUND : found == 1 ? 0 : KITH_EFULL;
}

bool kith_member_id_matches(const struct kith_mid *mid, struct kith_bytes text)
{
	char hex[2 * sizeof(mid->b) + 1];

	kith_hex_write(mid->b, sizeof(mid->b), hex);
	return text.len >= 4 && text.len < sizeof(hex) && memcmp(hex, text.p, text.len) == 0;
}

static int find_by_id(const struct kith_node *node, struct kith_bytes text, struct kith_member *m)
{
	struct kith_member each;
	uint32_t cursor = 0, found = 0;
	char hex[2 * sizeof(each.mid.b) + 1] = "";

	if (kith_member_is_id(text)) {
		memcpy(hex, text.p, text.len);
		if (kith_hex_read(hex, each.mid.b, sizeof(each.mid.b)) == 0)
			return kith_node_member(node, &each.mid, m);
	}
	while (kith_node_members(node, &cursor, &each)) {
		if (!kith_member_id_matches(&each.mid, text))
			continue;
		*m = each;
		found++;
	}
	return found == 0 ? KITH_ENOTFOUND : found == 1 ? 0 : KITH_EFULL;
}

int kith_member_find(const struct kith_app *s, struct kith_bytes text, struct kith_member *m)
{
	const struct kith_member *sole = kith_directory_sole_member(s->host.directory, text);
	const struct kith_member *holder = NULL;
	int rc;

	if (sole != NULL && kith_member_name_matches(sole->name, text))
		return kith_node_member(s->host.node, &sole->mid, m);
	rc = find_by_name(s->host.node, text, false, m);
	if (rc == KITH_EFULL && m->status != KITH_STATUS_FAILED && m->status != KITH_STATUS_LEFT &&
	    kith_directory_update(s->host.directory) == 0)
		holder = kith_directory_member(s->host.directory, text);
	if (holder != NULL)
		return kith_node_member(s->host.node, &holder->mid, m);
	return rc == KITH_ENOTFOUND ? find_by_id(s->host.node, text, m) : rc;
}

int kith_member_find_absent(const struct kith_node *node, struct kith_bytes text, struct kith_member *m)
{
	int rc = find_by_name(node, text, true, m);

	return rc == KITH_ENOTFOUND ? find_by_id(node, text, m) : rc;
}

bool kith_member_namesakes(const struct kith_node *node, const struct kith_member *m, uint32_t *cursor,
			   struct kith_member *other)
{
	while (kith_node_members(node, cursor, other))
		if (strcmp(other->name, m->name) == 0 && memcmp(&other->mid, &m->mid, sizeof(m->mid)) != 0)
			return true;
	return false;
}

uint32_t kith_namesake_statuses(const struct kith_app *s, const struct kith_member *m)
{
	const struct kith_directory *d = s->host.directory;
	const struct kith_member *listed;
	struct kith_member other;
	uint32_t statuses = 0;

	if (!kith_directory_is_current(d)) {
		for (uint32_t cursor = 0; kith_member_namesakes(s->host.node, m, &cursor, &other);)
			statuses |= 1U << other.status;
		return statuses;
	}
	for (uint32_t rank = kith_directory_name_rank(d, m->name);
	     (listed = kith_directory_named(d, rank, m->name)) != NULL; rank++)
		if (memcmp(&listed->mid, &m->mid, sizeof(m->mid)) != 0)
			statuses |= 1U << listed->status;
	return statuses;
}

void kith_text_member(struct kith_text *t, const struct kith_app *s, const struct kith_member *m)
{
	if (kith_member_is_id(kith_bytes_of(m->name)) || kith_namesake_statuses(s, m) != 0)
		kith_text_hex(t, m->mid.b, sizeof(m->mid.b));
	else
		kith_text_str(t, m->name);
}

bool kith_member_is_of_pool(const struct kith_node *node, const struct kith_member *m)
{
	struct kith_authority pool, a;

	for (uint32_t cursor = 0; kith_node_authorities(node, &cursor, &pool);) {
		if (pool.scope.flags != KITH_VOUCH_POOL || pool.is_retired)
			continue;
		if (memcmp(pool.id, m->issuer, sizeof(pool.id)) == 0)
			return true;
		for (uint32_t below = cursor; kith_node_authorities(node, &below, &a);)
			if (memcmp(a.id, m->issuer, sizeof(a.id)) == 0 &&
			    memcmp(a.voucher, pool.id, sizeof(a.id)) == 0)
				return true;
	}
	return false;
}

/* --- the departed ---------------------------------------------------------------------------- */

struct kith_departed *kith_departed_find(const struct kith_app *s, const struct kith_mid *mid)
{
	for (uint32_t i = 0; i < s->departed_count; i++)
		if (memcmp(&s->departed[i].mid, mid, sizeof(*mid)) == 0)
			return &s->departed[i];
	return NULL;
}

const char *kith_member_name(const struct kith_app *s, const struct kith_mid *mid)
{
	const struct kith_departed *d;
	struct kith_member m;

	if (kith_node_member(s->host.node, mid, &m) == 0)
		return m.name;
	d = kith_departed_find(s, mid);
	return d != NULL ? d->name : "";
}

/* Without memory its reaping goes untold; that is all that is lost. */
static void remember(struct kith_app *s, const struct kith_mid *mid)
{
	struct kith_departed *d = kith_departed_find(s, mid);
	void *all = s->departed;
	struct kith_member m;

	if (kith_node_member(s->host.node, mid, &m) != 0)
		return;
	if (d == NULL) {
		if (!kith_mem_grow(&s->host.alloc, &all, &s->departed_room, s->departed_count + 1,
				   sizeof(*d)))
			return;
		s->departed = all;
		d = &s->departed[s->departed_count++];
	}
	*d = (struct kith_departed){.mid = *mid};
	memcpy(d->name, m.name, strnlen(m.name, KITH_NAME_MAX));
	kith_directory_order_addrs(s->host.directory, &m);
	if (m.addr_count > 0)
		d->addr = m.addrs[0];
}

void kith_departed_event(struct kith_app *s, const struct kith_event *e)
{
	const bool is_back = e->kind == KITH_EVENT_JOINED || e->kind == KITH_EVENT_ALIVE ||
			     e->kind == KITH_EVENT_RESTARTING ||
			     (e->kind == KITH_EVENT_RELEASED && e->to != KITH_STATUS_FAILED &&
			      e->to != KITH_STATUS_LEFT);
	struct kith_departed *d = kith_departed_find(s, &e->mid);

	if (e->kind == KITH_EVENT_FAILED || e->kind == KITH_EVENT_LEFT || e->kind == KITH_EVENT_REVOKED)
		remember(s, &e->mid);
	else if (d != NULL && (is_back || e->kind == KITH_EVENT_REAPED))
		*d = s->departed[--s->departed_count];
}

/* --- write ----------------------------------------------------------------------------------- */

void kith_write_key_id(struct kith_writer *w, const char *key, const struct kith_mid *mid)
{
	char hex[2 * sizeof(mid->b) + 1];

	kith_hex_write(mid->b, sizeof(mid->b), hex);
	kith_write_key_text(w, key, hex);
}

void kith_write_name_and_id(struct kith_writer *w, const char *name, const struct kith_mid *mid)
{
	kith_write_map(w);
	kith_write_key_text(w, "name", name);
	kith_write_key_id(w, "id", mid);
	kith_write_end(w);
}

void kith_write_tags(struct kith_writer *w, struct kith_bytes tags)
{
	struct kith_bytes key, value;
	size_t at = 0;

	kith_write_map(w);
	while (kith_tag_next(tags, &at, &key, &value)) {
		kith_write_keyn(w, (const char *)key.p, key.len);
		kith_write_textn(w, (const char *)value.p, value.len);
	}
	kith_write_end(w);
}

void kith_write_addrs(struct kith_writer *w, const struct kith_addr *addrs, uint8_t count)
{
	char text[KITH_ADDR_TEXT_MAX];

	kith_write_array(w);
	for (uint8_t i = 0; i < count; i++)
		kith_write_text(w, kith_addr_print(&addrs[i], text, sizeof(text)));
	kith_write_end(w);
}

void kith_write_key_version(struct kith_writer *w, const char *key, const uint8_t version[3])
{
	char text[16];
	struct kith_text t;

	kith_text_init(&t, text, sizeof(text));
	for (int i = 0; i < 3; i++) {
		kith_text_str(&t, i > 0 ? "." : "");
		kith_text_u64(&t, version[i]);
	}
	kith_write_key_text(w, key, text);
}

void kith_write_key_unix(struct kith_writer *w, const char *key, uint32_t unix_s)
{
	char text[KITH_WHEN_TEXT];

	kith_write_key_text(w, key, kith_when_rfc3339((int64_t)unix_s * 1000, text));
}
