/* SPDX-License-Identifier: ISC */
/*
 * kith/rotation.h: the host's part in a rotation of the cluster key.
 *
 * The node fetches each step from its peers, and uses the keys at once. The host stores the node's
 * state, and the node then confirms the step. The announced keys override older configured ones.
 * See Key rotation in libkith(3).
 */
#ifndef KITH_ROTATION_H
#define KITH_ROTATION_H

#include <kith/kith.h>

#ifdef __cplusplus
extern "C" {
#endif

/* A member takes part if its proto_max is at least this. */
enum { KITH_PROTOCOL_ROTATION = 4 };
enum { KITH_ROTATION_STATE_MAX = 2048 };

/* All zero before the node's first announcement. The bytes are borrowed. */
struct kith_key_rotation {
	uint64_t number;		/* of the announcement */
	struct kith_bytes announcement; /* holds no secret */
	struct kith_bytes state;	/* secret; for kith_node_rotation_restore() */
	uint32_t revision;		/* grows with each change of the state */
	bool is_unfinished;		/* the node still accepts the former key */
};

/* Reads the rotation. Whenever r->revision changes, store a snapshot, and then r->state, which
 * has at most KITH_ROTATION_STATE_MAX bytes. */
KITH_API void kith_node_rotation(const struct kith_node *n, struct kith_key_rotation *r);
/* Reports that a snapshot, and then the state with this number, have reached the disk. */
KITH_API void kith_node_rotation_stored(struct kith_node *n, kith_us now, uint64_t number);
/* Gives the state back, after the snapshot and before kith_node_persisted(). KITH_EMALFORMED: it is
 * damaged or of another cluster. KITH_ESTATE, KITH_ENOMEM. */
KITH_MUST_USE KITH_API int kith_node_rotation_restore(struct kith_node *n, struct kith_bytes state);
/* Returns the number that a member has confirmed, or 0. */
KITH_API uint64_t kith_node_rotation_confirmed(const struct kith_node *n,
					       const struct kith_mid *mid);
/* Takes a signed announcement and its newest key. KITH_EMALFORMED; KITH_ECERT: its signer may not
 * rotate; KITH_EREPLAY: the node has a later one; KITH_EEXPIRED: it is dated far ahead; KITH_EKEY:
 * it does not follow from the node's keys; KITH_ENOMEM. See KEY ROTATION in kith-protocol(7). */
KITH_MUST_USE KITH_API int kith_node_rotation_announce(struct kith_node *n, kith_us now,
						       struct kith_bytes announcement,
						       const uint8_t key[KITH_KEY_LEN]);
/* Turns configured cluster keys into those that a node with this state uses. KITH_EMALFORMED,
 * KITH_EINVAL, KITH_ECRYPTO. */
KITH_MUST_USE KITH_API int kith_rotation_apply(struct kith_bytes state, const char *cluster,
					       uint8_t keys[KITH_CLUSTER_KEYS_MAX][KITH_KEY_LEN],
					       uint8_t *count);

#ifdef __cplusplus
}
#endif

#endif
