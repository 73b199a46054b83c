/* SPDX-License-Identifier: ISC */
#include "seal/announcement.h"

#include "base/check.h"
#include "base/cur.h"
#include <string.h>

enum { LAYOUT_VERSION = 1 };

void kith_key_digest(uint8_t digest[KITH_KEY_DIGEST_LEN], const uint8_t key[KITH_KEY_LEN])
{
	const struct kith_bytes part = {key, KITH_KEY_LEN};

	kith_hash(digest, KITH_KEY_DIGEST_LEN, KITH_LABEL_KEY_DIGEST, NULL, 0, &part, 1);
}

int kith_announcement_place(const struct kith_announcement *a, const uint8_t key[KITH_KEY_LEN])
{
	uint8_t digest[KITH_KEY_DIGEST_LEN];

	kith_key_digest(digest, key);
	for (int i = 0; i < a->count; i++)
		if (memcmp(a->keys[i].digest, digest, sizeof(digest)) == 0)
			return i;
	return -1;
}

/* A key that was only accepted is not older than the one in use, so it leaves the list. If the key
 * in use was installed by hand, the grace periods ended then. */
void kith_announcement_begin(struct kith_announcement *a, const uint8_t in_use[KITH_KEY_LEN],
			     const uint8_t fresh[KITH_KEY_LEN])
{
	const struct kith_announcement last = *a;
	const int place = kith_announcement_place(&last, in_use);

	*a = (struct kith_announcement){.step = KITH_KEY_ACCEPT, .number = last.number, .count = 2};
	kith_key_digest(a->keys[0].digest, fresh);
	kith_key_digest(a->keys[1].digest, in_use);
	for (int i = place + 1; i < last.count && a->count < KITH_ANNOUNCED_KEYS_MAX; i++) {
		struct kith_announced_key *key = &a->keys[a->count++];

		*key = last.keys[i];
		if (place < 0)
			key->grace_until_s = 0;
	}
}

size_t kith_announcement_sign(struct kith_announcement *a, const struct kith_identity *signer,
			      const struct kith_cid *cid, uint64_t unix_ms,
			      uint8_t out[KITH_ANNOUNCEMENT_MAX])
{
	struct kith_wr w;

	/* The digest keeps apart the numbers of two operators whose clocks are behind. */
	a->number = unix_ms > a->number ? unix_ms : a->number + 1 + a->keys[0].digest[0];
	memcpy(a->signer, signer->pk, sizeof(a->signer));
	kith_wr_init(&w, out, KITH_ANNOUNCEMENT_MAX - KITH_SIG_LEN);
	kith_wr_u8(&w, LAYOUT_VERSION);
	kith_wr_u8(&w, a->step);
	kith_wr_bytes(&w, a->signer, sizeof(a->signer));
	kith_wr_u64(&w, a->number);
	kith_wr_u32(&w, a->revocations);
	kith_wr_u8(&w, a->count);
	for (int i = 0; i < a->count; i++) {
		if (a->keys[i].grace_until_s <= unix_ms / 1000)
			a->keys[i].grace_until_s = 0;
		kith_wr_bytes(&w, a->keys[i].digest, KITH_KEY_DIGEST_LEN);
		kith_wr_u32(&w, a->keys[i].grace_until_s);
	}
	KITH_ASSERT(!w.bad);
	kith_sign(signer, KITH_LABEL_ANNOUNCEMENT, cid, out, kith_wr_len(&w),
		  out + kith_wr_len(&w));
	return kith_wr_len(&w) + KITH_SIG_LEN;
}

bool kith_announcement_read(struct kith_announcement *a, const struct kith_cid *cid,
			    struct kith_bytes bytes)
{
	struct kith_rd r;

	memset(a, 0, sizeof(*a));
	kith_rd_init(&r, bytes.p, bytes.len);
	if (kith_rd_u8(&r) != LAYOUT_VERSION)
		return false;
	a->step = kith_rd_u8(&r);
	kith_rd_copy(&r, a->signer, sizeof(a->signer));
	a->number = kith_rd_u64(&r);
	a->revocations = kith_rd_u32(&r);
	a->count = kith_rd_u8(&r);
	if (a->step < KITH_KEY_ACCEPT || a->step > KITH_KEY_DROP || a->number == 0 ||
	    a->count < 2 || a->count > KITH_ANNOUNCED_KEYS_MAX)
		return false;
	for (int i = 0; i < a->count; i++) {
		kith_rd_copy(&r, a->keys[i].digest, KITH_KEY_DIGEST_LEN);
		a->keys[i].grace_until_s = kith_rd_u32(&r);
	}
	return !r.bad && kith_rd_left(&r) == KITH_SIG_LEN &&
	       kith_verify(a->signer, KITH_LABEL_ANNOUNCEMENT, cid, bytes.p,
			   bytes.len - KITH_SIG_LEN, bytes.p + bytes.len - KITH_SIG_LEN) == 0;
}
