/* SPDX-License-Identifier: ISC */
/* Bytes as the state file rotation, less its checksum, and as an announcement that is signed here. */
#include "base/check.h"
#include "base/crc.h"
#include "base/cur.h"
#include "seal/keyring.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

static void exercise(const struct kith_keyring *ring, const struct kith_cid *cid)
{
	struct kith_key_list list = {.count = KITH_CLUSTER_KEYS_MAX};
	struct kith_announcement next = ring->announced;
	uint8_t bytes[KITH_KEYRING_MAX];
	const size_t len = kith_keyring_write(ring, bytes);
	struct kith_keyring again;

	KITH_ASSERT(ring->missing != 0 ||
		    kith_keyring_read(&again, cid, (struct kith_bytes){bytes, len}));
	memcpy(list.keys[0], ring->keys[0], KITH_KEY_LEN);
	kith_keyring_apply(ring, &list);
	KITH_ASSERT(list.count > 0 && list.count <= KITH_CLUSTER_KEYS_MAX);
	kith_announcement_begin(&next, list.keys[0], list.keys[1]);
}

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	static const uint8_t seed[KITH_KEY_LEN] = {1};
	uint8_t bytes[2 * KITH_KEYRING_MAX];
	struct kith_identity signer;
	struct kith_keyring ring;
	struct kith_cid cid;

	if (len == 0 || len > sizeof(bytes) - KITH_SIG_LEN)
		return 0;
	KITH_ASSERT(kith_seal_init() == 0 && kith_identity_init(&signer, seed) == 0);
	kith_cid_make(&cid, "vectors");
	memcpy(bytes, buf, len);
	kith_put_u32(bytes + len, kith_crc32(buf, len));
	if (kith_keyring_read(&ring, &cid, (struct kith_bytes){bytes, len + 4}))
		exercise(&ring, &cid);
	if (len > KITH_SIGNED_MAX)
		return 0;
	memcpy(bytes + 2, signer.pk, sizeof(signer.pk));
	kith_sign(&signer, KITH_LABEL_ANNOUNCEMENT, &cid, bytes, len, bytes + len);
	if (kith_keyring_init(&ring, &cid, (struct kith_bytes){bytes, len + KITH_SIG_LEN}))
		exercise(&ring, &cid);
	return 0;
}
