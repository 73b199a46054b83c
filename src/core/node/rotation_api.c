/* SPDX-License-Identifier: ISC */
/* The functions of <kith/rotation.h>. */
#include "core/node/node.h"
#include <kith/rotation.h>
#include <string.h>

static_assert((int)KITH_KEYRING_MAX <= (int)KITH_ROTATION_STATE_MAX,
	      "the host has room for the state");

void kith_node_rotation(const struct kith_node *n, struct kith_key_rotation *r)
{
	const struct kith_rotated_keys *k = n->cluster_keys->rotated;

	*r = (struct kith_key_rotation){.revision = n->cluster_keys->revision};
	if (k == NULL)
		return;
	r->number = k->ring.announced.number;
	r->is_unfinished = n->cluster_keys->is_applied && k->ring.announced.step != KITH_KEY_DROP;
	r->announcement = (struct kith_bytes){k->ring.raw, k->ring.raw_len};
	r->state = (struct kith_bytes){k->state, k->state_len};
}

void kith_node_rotation_stored(struct kith_node *n, kith_us now, uint64_t number)
{
	kith_core_enter(n, now);
	if (number > n->cluster_keys->stored_number && number <= kith_cluster_keys_number(n))
		n->cluster_keys->stored_number = number;
	kith_handout_confirm(n);
}

int kith_node_rotation_restore(struct kith_node *n, struct kith_bytes state)
{
	int error;

	if (kith_own_is_started(n) || n->cluster_keys->rotated != NULL)
		return KITH_ESTATE;
	error = kith_cluster_keys_restore(n, state);
	kith_handout_confirm(n);
	return error;
}

uint64_t kith_node_rotation_confirmed(const struct kith_node *n, const struct kith_mid *mid)
{
	const struct kith_peer *p = kith_peer_find(n, mid);

	return p != NULL ? p->record->body.key_number : 0;
}

int kith_node_rotation_announce(struct kith_node *n, kith_us now, struct kith_bytes announcement,
				const uint8_t key[KITH_KEY_LEN])
{
	kith_core_enter(n, now);
	return kith_cluster_keys_take(n, announcement, (struct kith_bytes){key, KITH_KEY_LEN});
}

int kith_rotation_apply(struct kith_bytes state, const char *cluster,
			uint8_t keys[KITH_CLUSTER_KEYS_MAX][KITH_KEY_LEN], uint8_t *count)
{
	struct kith_key_list list = {.count = *count};
	struct kith_keyring ring;
	struct kith_cid cid;
	int error = *count > 0 && *count <= KITH_CLUSTER_KEYS_MAX ? kith_seal_init() : KITH_EINVAL;

	if (error != 0)
		return error;
	kith_cid_make(&cid, cluster);
	memcpy(list.keys, keys, list.count * sizeof(*keys));
	if (!kith_keyring_read(&ring, &cid, state)) {
		error = KITH_EMALFORMED;
	} else if (kith_keyring_apply(&ring, &list)) {
		memcpy(keys, list.keys, sizeof(list.keys));
		*count = list.count;
	}
	kith_wipe(&ring, sizeof(ring));
	kith_wipe(&list, sizeof(list));
	return error;
}
