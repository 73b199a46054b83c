/* SPDX-License-Identifier: ISC */
/*
 * seal/announcement.h: an authority's signed list of the cluster keys, by their digests. KEY
 * ROTATION in kith-protocol(7) has the layout.
 */
#ifndef KITH_SEAL_ANNOUNCEMENT_H
#define KITH_SEAL_ANNOUNCEMENT_H

#include "seal/identity.h"

enum {
	KITH_KEY_DIGEST_LEN = 16,
	KITH_ANNOUNCED_KEYS_MAX = 32,
	KITH_ANNOUNCEMENT_MAX =
		47 + KITH_ANNOUNCED_KEYS_MAX * (KITH_KEY_DIGEST_LEN + 4) + KITH_SIG_LEN
};

enum kith_key_step : uint8_t { KITH_KEY_ACCEPT = 1, KITH_KEY_SEND, KITH_KEY_DROP };

struct kith_announced_key {
	uint8_t digest[KITH_KEY_DIGEST_LEN];
	uint32_t grace_until_s; /* of a dropped key, or 0 */
};

struct kith_announcement {
	enum kith_key_step step;
	uint8_t signer[KITH_KEY_LEN];
	uint64_t number;
	uint32_t revocations; /* checksum of those that the cluster had when keys[0] was made */
	uint8_t count;
	struct kith_announced_key keys[KITH_ANNOUNCED_KEYS_MAX]; /* the newest first */
};

/* Returns the place of the key that members send with. */
static inline int kith_announcement_sender(const struct kith_announcement *a)
{
	return a->step == KITH_KEY_ACCEPT ? 1 : 0;
}

/* Returns how many keys members accept; these come first. */
static inline int kith_announcement_accepted(const struct kith_announcement *a)
{
	return a->step == KITH_KEY_DROP ? 1 : 2;
}

void kith_key_digest(uint8_t digest[KITH_KEY_DIGEST_LEN], const uint8_t key[KITH_KEY_LEN]);
/* Returns the place of a key in the list, or -1. */
int kith_announcement_place(const struct kith_announcement *a, const uint8_t key[KITH_KEY_LEN]);
/* Turns the last announcement, or zeros, into the first step from the key in use to a fresh one. */
void kith_announcement_begin(struct kith_announcement *a, const uint8_t in_use[KITH_KEY_LEN],
			     const uint8_t fresh[KITH_KEY_LEN]);
/* Sets the signer and the next number, clears each grace period that is over, and returns the
 * length. */
size_t kith_announcement_sign(struct kith_announcement *a, const struct kith_identity *signer,
			      const struct kith_cid *cid, uint64_t unix_ms,
			      uint8_t out[KITH_ANNOUNCEMENT_MAX]);
/* Checks the layout and the signature, but not the signer's right. */
[[nodiscard]] bool kith_announcement_read(struct kith_announcement *a, const struct kith_cid *cid,
					  struct kith_bytes bytes);

#endif
