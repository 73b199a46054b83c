/* SPDX-License-Identifier: ISC */
/*
 * seal/keyring.h: an announcement with its secret keys, and the rule by which it overrides a host's
 * configured keys. KEY ROTATION in kith-protocol(7) has the rule and the stored layout.
 */
#ifndef KITH_SEAL_KEYRING_H
#define KITH_SEAL_KEYRING_H

#include "seal/announcement.h"

enum {
	KITH_KEYRING_MAX = 1 + 4 + KITH_KEY_DIGEST_LEN + 2 + KITH_ANNOUNCEMENT_MAX +
			   KITH_ANNOUNCED_KEYS_MAX * KITH_KEY_LEN + 4
};

/* The first key sends. */
struct kith_key_list {
	uint8_t keys[KITH_CLUSTER_KEYS_MAX][KITH_KEY_LEN];
	uint8_t count;
};

struct kith_keyring {
	struct kith_announcement announced;
	uint8_t raw[KITH_ANNOUNCEMENT_MAX];
	uint16_t raw_len;
	uint8_t keys[KITH_ANNOUNCED_KEYS_MAX][KITH_KEY_LEN]; /* by place; zeros if not needed */
	uint32_t missing;     /* bit i: the key at place i is needed, and has not been added */
	uint32_t revocations; /* that the node had with these keys */
	/* A read-only identity file keeps its key even after the list has forgotten that key. */
	uint8_t overridden[KITH_KEY_DIGEST_LEN];
};

/* Starts a ring without keys. Returns false for a malformed or forged announcement. */
[[nodiscard]] bool kith_keyring_init(struct kith_keyring *ring, const struct kith_cid *cid,
				     struct kith_bytes announcement);
/* Takes the missing keys from a sequence of keys, and ignores the others. */
void kith_keyring_add(struct kith_keyring *ring, struct kith_bytes keys);
/* Returns the sequence of its keys. */
struct kith_bytes kith_keyring_keys(const struct kith_keyring *ring);
/* Returns false, and changes nothing, if the list's first key is unknown or newer. */
bool kith_keyring_apply(const struct kith_keyring *ring, struct kith_key_list *list);
size_t kith_keyring_write(const struct kith_keyring *ring, uint8_t out[KITH_KEYRING_MAX]);
[[nodiscard]] bool kith_keyring_read(struct kith_keyring *ring, const struct kith_cid *cid,
				     struct kith_bytes bytes);

#endif
