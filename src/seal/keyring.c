/* SPDX-License-Identifier: ISC */
#include "seal/keyring.h"

#include "base/check.h"
#include "base/crc.h"
#include "base/cur.h"
#include <string.h>

enum { LAYOUT_VERSION = 1, CRC_LEN = 4 };

bool kith_keyring_init(struct kith_keyring *ring, const struct kith_cid *cid,
		       struct kith_bytes announcement)
{
	const struct kith_announcement *a = &ring->announced;

	memset(ring, 0, sizeof(*ring));
	if (!kith_announcement_read(&ring->announced, cid, announcement))
		return false;
	memcpy(ring->raw, announcement.p, announcement.len);
	ring->raw_len = (uint16_t)announcement.len;
	for (int i = 0; i < a->count; i++)
		if (i < kith_announcement_accepted(a) || a->keys[i].grace_until_s != 0)
			ring->missing |= UINT32_C(1) << i;
	return true;
}

void kith_keyring_add(struct kith_keyring *ring, struct kith_bytes keys)
{
	for (size_t at = 0; at + KITH_KEY_LEN <= keys.len; at += KITH_KEY_LEN) {
		const int place = kith_announcement_place(&ring->announced, keys.p + at);

		if (place < 0 || (ring->missing >> place & 1) == 0)
			continue;
		memcpy(ring->keys[place], keys.p + at, KITH_KEY_LEN);
		ring->missing &= ~(UINT32_C(1) << place);
	}
}

struct kith_bytes kith_keyring_keys(const struct kith_keyring *ring)
{
	return (struct kith_bytes){(const uint8_t *)ring->keys,
				   ring->announced.count * sizeof(*ring->keys)};
}

static void append(struct kith_key_list *list, const uint8_t key[KITH_KEY_LEN])
{
	if (list->count < KITH_CLUSTER_KEYS_MAX)
		memcpy(list->keys[list->count++], key, KITH_KEY_LEN);
}

bool kith_keyring_apply(const struct kith_keyring *ring, struct kith_key_list *list)
{
	const struct kith_announcement *a = &ring->announced;
	const int sender = kith_announcement_sender(a),
		  place = kith_announcement_place(a, list->keys[0]);
	struct kith_key_list result = {.count = 0};
	uint8_t digest[KITH_KEY_DIGEST_LEN];

	kith_key_digest(digest, list->keys[0]);
	if (place < sender && memcmp(digest, ring->overridden, sizeof(digest)) != 0)
		return false;
	append(&result, ring->keys[sender]);
	if (kith_announcement_accepted(a) > 1)
		append(&result, ring->keys[1 - sender]);
	for (int i = 1; place == sender && i < list->count; i++) /* added by hand */
		if (kith_announcement_place(a, list->keys[i]) < 0)
			append(&result, list->keys[i]);
	*list = result;
	kith_wipe(&result, sizeof(result));
	return true;
}

size_t kith_keyring_write(const struct kith_keyring *ring, uint8_t out[KITH_KEYRING_MAX])
{
	const struct kith_bytes keys = kith_keyring_keys(ring);
	struct kith_wr w;

	kith_wr_init(&w, out, KITH_KEYRING_MAX);
	kith_wr_u8(&w, LAYOUT_VERSION);
	kith_wr_u32(&w, ring->revocations);
	kith_wr_bytes(&w, ring->overridden, sizeof(ring->overridden));
	kith_wr_u16(&w, ring->raw_len);
	kith_wr_bytes(&w, ring->raw, ring->raw_len);
	kith_wr_bytes(&w, keys.p, keys.len);
	kith_wr_u32(&w, kith_crc32(out, kith_wr_len(&w)));
	KITH_ASSERT(!w.bad);
	return kith_wr_len(&w);
}

bool kith_keyring_read(struct kith_keyring *ring, const struct kith_cid *cid,
		       struct kith_bytes bytes)
{
	struct kith_bytes announcement, keys;
	const uint8_t *overridden;
	uint32_t revocations;
	struct kith_rd r;

	if (bytes.len <= CRC_LEN || bytes.p[0] != LAYOUT_VERSION ||
	    kith_get_u32(bytes.p + bytes.len - CRC_LEN) != kith_crc32(bytes.p, bytes.len - CRC_LEN))
		return false;
	kith_rd_init(&r, bytes.p + 1, bytes.len - 1 - CRC_LEN);
	revocations = kith_rd_u32(&r);
	overridden = kith_rd_bytes(&r, sizeof(ring->overridden));
	announcement.len = kith_rd_u16(&r);
	announcement.p = kith_rd_bytes(&r, announcement.len);
	keys.len = kith_rd_left(&r);
	keys.p = kith_rd_bytes(&r, keys.len);
	if (r.bad || !kith_keyring_init(ring, cid, announcement))
		return false;
	ring->revocations = revocations;
	memcpy(ring->overridden, overridden, sizeof(ring->overridden));
	kith_keyring_add(ring, keys);
	return ring->missing == 0;
}
