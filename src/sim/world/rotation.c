/* SPDX-License-Identifier: ISC */
#include "sim/world/rotation.h"

#include "core/node/node.h"
#include "sim/world/authorities.h"
#include "sim/world/process.h"
#include "sim/world/report.h"

#include <assert.h>
#include <kith/rotation.h>
#include <string.h>

void cluster_key_of(const struct cluster *c, uint32_t generation, uint8_t key[KITH_KEY_LEN])
{
	assert(generation < KEY_GENERATIONS_MAX);
	memcpy(key, c->cluster_key, KITH_KEY_LEN);
	key[0] ^= (uint8_t)generation;
}

struct kith_announcement cluster_announcement(const struct cluster *c, uint32_t i)
{
	const struct kith_rotated_keys *k = c->nodes[i].node->cluster_keys->rotated;

	return k != NULL ? k->ring.announced : (struct kith_announcement){.step = 0};
}

int cluster_announce(struct cluster *c, uint32_t i, struct kith_announcement a, uint32_t by)
{
	const int64_t unix_ms = CLUSTER_UNIX_MS + (c->world.now - WORLD_START) / KITH_MS;
	uint8_t bytes[KITH_ANNOUNCEMENT_MAX], key[KITH_KEY_LEN];
	struct kith_node *node = c->nodes[i].node;
	struct kith_identity signer;
	int error = kith_identity_init(&signer, c->authorities[by].seed);
	size_t len;

	assert(error == 0);
	len = kith_announcement_sign(&a, &signer, &node->cid, (uint64_t)unix_ms, bytes);
	cluster_key_of(c, c->key_generation, key);
	for (uint32_t g = c->key_generation; g > 0 && kith_announcement_place(&a, key) != 0;)
		cluster_key_of(c, --g, key); /* the host has missed a rotation */
	error = kith_node_rotation_announce(node, cluster_clock(c, i),
					    (struct kith_bytes){bytes, len}, key);
	report_line(c, &c->nodes[i], "ANNOUNCE step %u: %s", a.step, kith_strerror(error));
	if (error == 0)
		c->key_number = a.number;
	process_tick(&c->nodes[i]);
	return error;
}

int cluster_rotate(struct cluster *c, uint32_t i, uint32_t by, uint32_t grace_s)
{
	struct kith_announcement a = cluster_announcement(c, i);
	uint8_t fresh[KITH_KEY_LEN];

	if (a.step == KITH_KEY_ACCEPT || a.step == KITH_KEY_SEND) {
		if (++a.step == KITH_KEY_DROP && grace_s > 0)
			a.keys[1].grace_until_s = (uint32_t)(a.number / 1000) + grace_s;
		return cluster_announce(c, i, a, by);
	}
	cluster_key_of(c, ++c->key_generation, fresh);
	kith_announcement_begin(&a, c->nodes[i].node->cluster_keys->in_use.keys[0], fresh);
	for (uint32_t k = 0; k < c->count; k++)
		c->nodes[k].forbidden_keys |= (uint64_t)c->nodes[k].is_revoked << c->key_generation;
	return cluster_announce(c, i, a, by);
}

bool cluster_is_step_confirmed(const struct cluster *c, uint32_t i)
{
	const uint64_t number = cluster_announcement(c, i).number;
	struct kith_member m;

	for (uint32_t cursor = 0; kith_node_members(c->nodes[i].node, &cursor, &m);)
		if ((m.status == KITH_STATUS_ALIVE || m.status == KITH_STATUS_SUSPECT) &&
		    kith_node_rotation_confirmed(c->nodes[i].node, &m.mid) != number)
			return false;
	return true;
}
