/* SPDX-License-Identifier: ISC */
#include "core/trust/words.h"

#include "base/check.h"
#include "base/cur.h"
#include "base/mem.h"
#include "base/search.h"
#include "core/runtime/state.h"
#include "core/trust/fact.h"
#include "core/trust/rumor.h"
#include "core/trust/trust.h"
#include "wire/vouching.h"
#include <string.h>

void kith_words_init(struct kith_node *n)
{
	n->words->due_s = UINT32_MAX;
}

void kith_words_fini(struct kith_node *n)
{
	struct kith_words *ws = n->words;
	uint32_t i;

	for (i = 0; i < ws->count; i++) {
		kith_rumor_drop(n, &ws->table[i].rumor, ws->table[i].record);
		kith_fact_unref(n, ws->table[i].record);
	}
	kith_mem_free(&n->alloc, ws->table);
	memset(ws, 0, sizeof(*ws));
}

int kith_word_read(struct kith_bytes record, const struct kith_record_head *h, struct kith_word_key *key)
{
	const struct kith_bytes body = kith_record_body(record.p, h);
	struct kith_vouching v = {.until = h->expires};
	struct kith_revocation r;

	memset(key, 0, sizeof(*key));
	key->kind = h->kind;
	key->by = h->owner;
	if (h->kind == KITH_RECORD_VOUCH) {
		if (kith_vouching_body_read(body, &v) != 0)
			return KITH_EMALFORMED;
		kith_authority_id(key->target.b, v.key);
		return 0;
	}
	if (h->kind != KITH_RECORD_REVOKE || kith_revocation_body_read(body, &r) != 0)
		return KITH_EMALFORMED;
	key->target = r.target;
	key->heir = r.heir;
	return 0;
}

/* The first word that is not before this key. */
static uint32_t seek(const struct kith_node *n, const struct kith_word_key *key)
{
	const struct kith_words *w = n->words;

	return KITH_LOWER_BOUND(i, w->count, memcmp(&w->table[i].key, key, sizeof(*key)) < 0);
}

static struct kith_authority_record *find(const struct kith_node *n, const struct kith_word_key *key)
{
	const struct kith_words *ws = n->words;
	const uint32_t at = seek(n, key);

	return at < ws->count && memcmp(&ws->table[at].key, key, sizeof(*key)) == 0 ? &ws->table[at] : NULL;
}

const struct kith_authority_record *
kith_words_against(const struct kith_node *n, const struct kith_mid *target, uint32_t *count)
{
	const struct kith_word_key key = {.kind = KITH_RECORD_REVOKE, .target = *target};
	const struct kith_words *ws = n->words;
	uint32_t first, at;

	*count = 0;
	if (ws->count == ws->vouchings)
		return NULL;
	first = seek(n, &key);
	for (at = first; at < ws->count; at++)
		if (memcmp(ws->table[at].key.target.b, target->b, sizeof(target->b)) != 0)
			break;
	*count = at - first;
	return &ws->table[first];
}

bool kith_words_lack(const struct kith_node *n, const struct kith_word_key *key,
		     const struct kith_record_head *h, struct kith_bytes record)
{
	const struct kith_authority_record *held = find(n, key);
	struct kith_record_head was;
	struct kith_bytes raw;
	int r;

	if (held == NULL)
		return true;
	raw = held->record->raw;
	r = kith_record_read(raw.p, raw.len, &was);
	KITH_ASSERT(r == 0);
	/* What a shorter one had replaced would count again after that, for whoever kept it. */
	if (h->expires != was.expires)
		return h->expires > was.expires;
	if (h->kind == KITH_RECORD_VOUCH && h->seq != was.seq)
		return h->seq > was.seq;
	/* Signed twice: of the two all keep the same, or their roots would differ for ever. */
	if (record.len != raw.len)
		return record.len > raw.len;
	return memcmp(record.p, raw.p, record.len) > 0;
}

bool kith_words_are_full(const struct kith_node *n, const struct kith_word_key *key)
{
	const struct kith_words *ws = n->words;
	uint32_t i, held = 0;

	if (find(n, key) != NULL)
		return false;
	if (key->kind == KITH_RECORD_VOUCH)
		return !kith_trust_has_room(n, &key->by, &key->target);
	for (i = ws->vouchings; i < ws->count; i++)
		held += memcmp(ws->table[i].key.by.b, key->by.b, sizeof(key->by.b)) == 0;
	if (kith_trust_is_anchor(n, &key->by))
		return held >= KITH_REVOCATIONS_MAX / n->trust->anchors;
	return held >= KITH_REVOCATIONS_VOUCHED || ws->count - ws->vouchings >= 2 * KITH_REVOCATIONS_MAX;
}

static void drop_record(struct kith_node *n, struct kith_authority_record *w)
{
	kith_rumor_drop(n, &w->rumor, w->record);
	kith_fact_unref(n, w->record);
	n->words->sum -= w->leaf;
}

/* Of more revocations of one authority than there is room for the last ones go, in the order of keys: so
 * all keep the same, in whatever order they came. Only at the overall bound may nodes keep
 * different revocations of delegated authorities. */
static bool make_room(struct kith_node *n, const struct kith_word_key *key)
{
	struct kith_words *ws = n->words;
	uint32_t at = ws->count;

	while (at > ws->vouchings && memcmp(ws->table[at - 1].key.by.b, key->by.b, sizeof(key->by.b)) != 0)
		at--;
	if (key->kind != KITH_RECORD_REVOKE || at == ws->vouchings ||
	    memcmp(&ws->table[at - 1].key, key, sizeof(*key)) < 0)
		return false;
	drop_record(n, &ws->table[at - 1]);
	memmove(&ws->table[at - 1], &ws->table[at], (ws->count - at) * sizeof(*ws->table));
	ws->count--;
	kith_trust_renew(n);
	return true;
}

/* A place for the key; NULL: no memory, or no room. */
static struct kith_authority_record *insert(struct kith_node *n, const struct kith_word_key *key)
{
	struct kith_words *ws = n->words;
	void *table = ws->table;
	uint32_t at;

	if (kith_words_are_full(n, key)) {
		KITH_DROP(n, revocations_full);
		if (!make_room(n, key))
			return NULL;
	}
	at = seek(n, key);
	if ((key->kind == KITH_RECORD_VOUCH && !kith_trust_reserve(n)) ||
	    !kith_mem_grow(&n->alloc, &table, &ws->room, ws->count + 1, sizeof(*ws->table)))
		return NULL;
	ws->table = table;
	memmove(&ws->table[at + 1], &ws->table[at], (ws->count - at) * sizeof(*ws->table));
	ws->count++;
	ws->vouchings += key->kind == KITH_RECORD_VOUCH ? 1 : 0;
	ws->table[at] = (struct kith_authority_record){.key = *key};
	return &ws->table[at];
}

static uint64_t leaf_of(const struct kith_fact *record)
{
	uint8_t leaf[8];

	kith_hash(leaf, sizeof(leaf), KITH_LABEL_LEAF, NULL, 0, &record->raw, 1);
	return kith_get_u64(leaf);
}

struct kith_authority_record *kith_words_add(struct kith_node *n, const struct kith_word_key *key,
					     const struct kith_record_head *h,
					     struct kith_fact *record, bool *may_expel)
{
	struct kith_words *ws = n->words;
	struct kith_authority_record *w = find(n, key);
	const bool is_held = w != NULL;
	const kith_us heard = is_held ? w->heard : n->now;

	if (is_held)
		drop_record(n, w);
	else
		w = insert(n, key);
	if (w == NULL)
		return NULL;
	kith_fact_ref(record);
	*w = (struct kith_authority_record){.key = *key, .heard = heard, .until = h->expires,
				.leaf = leaf_of(record), .record = record};
	ws->sum += w->leaf;
	ws->due_s = w->until < ws->due_s ? w->until : ws->due_s;
	if (is_held && key->kind == KITH_RECORD_VOUCH)
		ws->due_s = 0;
	*may_expel = kith_trust_heard(n, w, is_held);
	return w;
}

static bool is_wanted(const struct kith_node *n, const uint8_t target[16], const struct kith_mid *expelled,
		      const uint8_t issuer[16])
{
	return expelled == NULL || memcmp(target, expelled->b, sizeof(expelled->b)) == 0 ||
	       kith_trust_is_on_path(n, issuer, target);
}

/* The first so many are those by which the authorities of the table count, in its order; then come all. */
bool kith_words_tell(const struct kith_node *n, uint32_t at, const struct kith_mid *expelled,
		     const uint8_t issuer[16], struct kith_bytes *record)
{
	const uint32_t vouched = n->trust->count;
	const struct kith_authority_record *w;

	*record = (struct kith_bytes){NULL, 0};
	if (at >= vouched + n->words->count)
		return false;
	if (at < vouched) {
		if (is_wanted(n, n->trust->table[at].is.id, expelled, issuer))
			*record = n->trust->table[at].is.vouching;
		return true;
	}
	w = &n->words->table[at - vouched];
	if (expelled == NULL ||
	    (w->key.kind == KITH_RECORD_REVOKE && is_wanted(n, w->key.target.b, expelled, issuer)))
		*record = w->record->raw;
	return true;
}

void kith_words_digest(const struct kith_node *n, uint8_t digest[16])
{
	const struct kith_words *ws = n->words;
	uint8_t sum[12];
	const struct kith_bytes part = {sum, sizeof(sum)};

	memset(digest, 0, 16);
	if (ws->count == 0)
		return;
	kith_put_u64(sum, ws->sum);
	kith_put_u32(sum + 8, ws->count);
	kith_hash(digest, 16, KITH_LABEL_TRUST, NULL, 0, &part, 1);
}

static bool is_over(const struct kith_node *n, const struct kith_authority_record *w)
{
	return n->now >= n->words->doubt &&
	       (int64_t)w->until + KITH_RECORD_SLACK_S < (int64_t)kith_now_unix_s(n);
}

/* Who joins now refuses it: our roots would differ for ever, and whoever can change the scopes of others
 * could fill the table with what they said. */
static bool is_void(const struct kith_node *n, const struct kith_authority_record *w)
{
	return kith_trust_speaker(n, &w->key.by, w->key.kind) == NULL;
}

/* Whether there was one. */
static bool forget(struct kith_node *n,
		   bool (*is_gone)(const struct kith_node *, const struct kith_authority_record *))
{
	struct kith_words *ws = n->words;
	const uint32_t count = ws->count;
	uint32_t i, kept = 0;

	ws->due_s = UINT32_MAX;
	for (i = 0; i < count; i++) {
		struct kith_authority_record *w = &ws->table[i];

		if (is_gone(n, w)) {
			ws->vouchings -= w->key.kind == KITH_RECORD_VOUCH ? 1 : 0;
			drop_record(n, w);
			continue;
		}
		ws->due_s = w->until < ws->due_s ? w->until : ws->due_s;
		ws->table[kept++] = *w;
	}
	ws->count = kept;
	return kept < count;
}

void kith_words_sweep(struct kith_node *n)
{
	if ((int64_t)n->words->due_s + KITH_RECORD_SLACK_S >= (int64_t)kith_now_unix_s(n))
		return;
	if (forget(n, is_over))
		kith_trust_renew(n); /* nobody goes: no certificate has lasted longer than its authority */
	(void)forget(n, is_void); /* on which nothing rests */
}
