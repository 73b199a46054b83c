/* SPDX-License-Identifier: ISC */
#include "core/services/parts.h"

#include "base/check.h"
#include "base/cur.h"
#include "core/runtime/state.h"
#include "core/services/catalogue.h"
#include "core/trust/fact.h"
#include <string.h>

/* The other keys of an owner are hashes, so none lies beside another. */
void kith_part_key(const uint8_t key[KITH_SERVICE_KEY], uint8_t index, uint8_t out[KITH_SERVICE_KEY])
{
	memcpy(out, key, KITH_SERVICE_KEY);
	out[KITH_SERVICE_KEY - 1] ^= index;
}

static void digest_of(uint8_t digest[KITH_SERVICE_DIGEST], const uint8_t *rest, size_t len)
{
	const struct kith_bytes part = {rest, len};

	kith_hash(digest, KITH_SERVICE_DIGEST, KITH_LABEL_SERVICE, NULL, 0, &part, 1);
}

static int write_next(struct kith_fragments *out, const struct kith_service_body *body)
{
	struct kith_fragment *p = &out->all[out->count];
	size_t len = sizeof(p->body);
	const int r = kith_service_body_write(body, p->body, &len);

	memcpy(p->key, body->key, sizeof(p->key));
	p->len = (uint32_t)len;
	out->count += r == 0 ? 1 : 0;
	return r;
}

/* len16 tags | len16 meta */
static size_t write_rest(const struct kith_service_body *whole, uint8_t rest[KITH_PARTS_REST])
{
	struct kith_wr w;

	kith_wr_init(&w, rest, KITH_PARTS_REST);
	kith_wr_u16(&w, (uint16_t)whole->tags.len);
	kith_wr_bytes(&w, whole->tags.p, whole->tags.len);
	kith_wr_u16(&w, (uint16_t)whole->meta.len);
	kith_wr_bytes(&w, whole->meta.p, whole->meta.len);
	KITH_ASSERT(!w.bad);
	return kith_wr_len(&w);
}

int kith_parts_cut(const struct kith_service_body *whole, struct kith_fragments *out)
{
	struct kith_service_body own = *whole, part = {.flags = KITH_SERVICE_PART};
	uint8_t rest[KITH_PARTS_REST];
	size_t len, at;
	int r;

	out->count = 0;
	r = write_next(out, whole);
	if (r != KITH_ETOOBIG || whole->tags.len + whole->meta.len > KITH_SERVICE_WORDS_MAX)
		return r;
	len = write_rest(whole, rest);
	own.flags |= KITH_SERVICE_CUT;
	own.tags = own.meta = (struct kith_bytes){NULL, 0};
	own.parts = (uint8_t)((len + KITH_PARTS_PIECE - 1) / KITH_PARTS_PIECE);
	digest_of(own.digest, rest, len);
	r = write_next(out, &own);
	for (at = 0; r == 0 && at < len; at += part.piece.len) {
		part.index++;
		part.piece = (struct kith_bytes){
			rest + at, len - at < KITH_PARTS_PIECE ? len - at : KITH_PARTS_PIECE};
		kith_part_key(whole->key, part.index, part.key);
		r = write_next(out, &part);
	}
	return r;
}

/* What the parts hold, one behind the other; 0: one is missing, or they are too long. */
static size_t gather(const struct kith_service_entries *all, const struct kith_service_body *cut,
		     uint8_t rest[KITH_PARTS_REST])
{
	uint8_t key[KITH_SERVICE_KEY];
	size_t len = 0;
	unsigned i;

	for (i = 1; i <= cut->parts; i++) {
		const struct kith_service_entry *o;
		struct kith_service_body part;

		kith_part_key(cut->key, (uint8_t)i, key);
		o = kith_catalogue_seek(all, key);
		if (o == NULL)
			return 0;
		part = kith_service_body_of(o->record);
		if (part.index != i || part.piece.len > KITH_PARTS_REST - len)
			return 0;
		memcpy(rest + len, part.piece.p, part.piece.len);
		len += part.piece.len;
	}
	return len;
}

static struct kith_bytes read_value(struct kith_rd *r)
{
	const size_t len = kith_rd_u16(r);
	const uint8_t *p = kith_rd_bytes(r, len);

	return (struct kith_bytes){p, p != NULL ? len : 0};
}

struct kith_service_record *kith_parts_join(struct kith_node *n,
					    const struct kith_service_entries *all,
					    const struct kith_service_record *cut)
{
	struct kith_service_body whole = kith_service_body_of(cut);
	uint8_t rest[KITH_PARTS_REST], digest[KITH_SERVICE_DIGEST];
	const size_t len = gather(all, &whole, rest);
	struct kith_rd r;

	digest_of(digest, rest, len);
	if (len == 0 || memcmp(digest, whole.digest, sizeof(digest)) != 0)
		return NULL;
	whole.flags &= (uint8_t)~KITH_SERVICE_CUT;
	kith_rd_init(&r, rest, len);
	whole.tags = read_value(&r);
	whole.meta = read_value(&r);
	return r.bad ? NULL : kith_fact_whole(n, cut, &whole);
}
