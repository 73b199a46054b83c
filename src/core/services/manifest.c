/* SPDX-License-Identifier: ISC */
#include "core/services/manifest.h"

#include "base/check.h"
#include "core/members/peer.h"
#include "core/runtime/state.h"
#include "core/trust/self.h"
#include "seal/hash.h"
#include <string.h>

enum { COVERED_MIN = 2 }; /* fewer records are not worth the bytes */

static const uint8_t *manifest_of(const struct kith_service_record *s)
{
	return kith_service_manifest((struct kith_bytes){s->fact.raw.p + s->body_at, s->body_len});
}

static int order(const struct kith_service_record *s, const uint8_t *key)
{
	return memcmp(s->key, key, KITH_SERVICE_KEY);
}

/* Hashes all given records, merged with the live entries of other keys except `own_key`. Each record
 * states its length, so no other list has the same bytes. Returns the number of records. */
static uint32_t hash_records(uint8_t hash[KITH_MANIFEST_HASH],
			     const struct kith_service_entries *os, const uint8_t *own_key,
			     const struct kith_bytes *given, uint32_t given_count)
{
	struct kith_bytes all[2 * KITH_SERVICES_PER_OWNER];
	uint32_t count = 0, at = 0;

	for (uint32_t i = 0; i < os->count; i++) {
		const struct kith_service_record *s = os->table[i].record;

		while (at < given_count && order(s, given[at].p + KITH_RECORD_HEAD) > 0)
			all[count++] = given[at++];
		if (!os->table[i].is_former && !kith_offer_is_deleted(&os->table[i]) &&
		    order(s, own_key) != 0 &&
		    (at == given_count || order(s, given[at].p + KITH_RECORD_HEAD) != 0))
			all[count++] = s->fact.raw;
	}
	while (at < given_count)
		all[count++] = given[at++];
	kith_hash(hash, KITH_MANIFEST_HASH, KITH_LABEL_MANIFEST, NULL, 0, all, count);
	return count;
}

struct kith_bytes kith_manifest_append(const struct kith_node *n, struct kith_bytes body,
				       uint8_t out[KITH_PARTS_BODY])
{
	const struct kith_service_entries *os = kith_catalogue_of(n, n->own->peer);
	const size_t len = body.len + 1 + KITH_MANIFEST_HASH;

	if (os == NULL || len > KITH_PARTS_BODY ||
	    (body.p[KITH_SERVICE_KEY] & (KITH_SERVICE_PART | KITH_SERVICE_INVENTORY)) != 0 ||
	    hash_records(out + body.len + 1, os, body.p, NULL, 0) < COVERED_MIN)
		return body;
	memcpy(out, body.p, body.len);
	out[body.len] = KITH_MANIFEST_TAG;
	return (struct kith_bytes){out, len};
}

bool kith_manifest_covers(const struct kith_service_entries *os, const struct kith_bytes *records,
			  uint32_t count)
{
	const struct kith_service_record *newest = NULL;
	uint8_t hash[KITH_MANIFEST_HASH];

	KITH_ASSERT(count <= KITH_SERVICES_PER_OWNER);
	for (uint32_t i = 0; os != NULL && i < os->count; i++) {
		const struct kith_service_entry *o = &os->table[i];

		if (!o->is_former && (newest == NULL || o->record->seq > newest->seq) &&
		    manifest_of(o->record) != NULL)
			newest = o->record;
	}
	if (newest == NULL)
		return false;
	(void)hash_records(hash, os, newest->key, records, count);
	return memcmp(hash, manifest_of(newest), sizeof(hash)) == 0;
}

bool kith_manifest_vet(struct kith_node *n, const struct kith_peer *owner,
		       const struct kith_service_entry *o)
{
	struct kith_service_entry *table = kith_catalogue_of(n, owner)->table;

	if (o->is_unchecked &&
	    kith_fact_is_signed(n, &o->record->fact, owner->certificate->c.identity))
		table[o - table].is_unchecked = false;
	return !o->is_unchecked;
}

void kith_manifest_check(struct kith_node *n, uint32_t most)
{
	struct kith_catalogue *c = n->catalogue;

	for (; c->is_checking && c->unchecked_slot < c->room; c->unchecked_slot++) {
		const struct kith_peer *owner = kith_peer_at(n, c->unchecked_slot);
		const struct kith_service_entries *os = &c->by_slot[c->unchecked_slot];

		for (uint32_t i = os->count; i-- > 0;) {
			if (os->table[i].is_unchecked && most-- == 0)
				return;
			if (kith_manifest_vet(n, owner, &os->table[i]))
				continue;
			KITH_DROP(n, record_signature);
			kith_catalogue_remove(n, owner, &os->table[i]);
		}
	}
	c->is_checking = false;
}

void kith_manifest_on_timer(struct kith_node *n, void *)
{
	kith_manifest_check(n, KITH_FRAME_SIGNATURES_SENT);
	if (n->catalogue->is_checking)
		kith_timer_set(n, &n->catalogue->check_timer, n->now + 5 * KITH_MS);
}
