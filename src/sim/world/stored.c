/* SPDX-License-Identifier: ISC */
#include "sim/world/stored.h"

#include "core/node/node.h"
#include "sim/world/report.h"

#include <assert.h>
#include <kith/rotation.h>
#include <stdlib.h>
#include <string.h>

struct rotation_file {
	uint64_t number;
	size_t len;
	uint8_t bytes[KITH_ROTATION_STATE_MAX];
};

void cluster_keep(struct cluster *c, uint32_t i)
{
	struct cluster_node *n = &c->nodes[i];
	struct kith_bytes entry;

	n->kept_at = c->world.now;
	while (kith_node_keep(n->node, &entry)) {
		if (n->kept_count == n->kept_room) {
			n->kept_room = n->kept_room ? 2 * n->kept_room : 16;
			/* NOLINTNEXTLINE(bugprone-suspicious-realloc-usage): a failure aborts */
			n->kept = realloc(n->kept, n->kept_room * sizeof(*n->kept));
			assert(n->kept != NULL);
		}
		memcpy(n->kept[n->kept_count].bytes, entry.p, entry.len);
		n->kept[n->kept_count++].len = entry.len;
	}
}

static uint32_t generation_of(const struct cluster *c, const uint8_t key[KITH_KEY_LEN])
{
	return (uint32_t)(key[0] ^ c->cluster_key[0]) % KEY_GENERATIONS_MAX;
}

/* The write ends with the first tick after the disk's delay. */
void rotation_store(struct cluster_node *n, kith_us now)
{
	struct cluster *c = n->cluster;
	struct kith_key_rotation r;

	kith_node_rotation(n->node, &r);
	if (r.revision == n->rotation_revision || n->disk_hangs) {
		n->rotation_due = KITH_NEVER;
		return;
	}
	n->rotation_due = kith_us_min(n->rotation_due, c->world.now + c->opts.persist_us);
	if (c->world.now < n->rotation_due)
		return;
	cluster_keep(c, n->index);
	if (n->rotation == NULL)
		n->rotation = malloc(sizeof(*n->rotation));
	assert(n->rotation != NULL);
	*n->rotation = (struct rotation_file){.number = r.number, .len = r.state.len};
	memcpy(n->rotation->bytes, r.state.p, r.state.len);
	n->rotation_revision = r.revision;
	n->stored_sender = rotation_sample(n).sender;
	kith_node_rotation_stored(n->node, now, r.number);
}

void rotation_restore(struct cluster_node *n)
{
	struct kith_key_rotation r;

	if (n->rotation != NULL)
		CLUSTER_CHECK(n->cluster,
			      kith_node_rotation_restore(
				      n->node, (struct kith_bytes){n->rotation->bytes,
								   n->rotation->len}) == 0,
			      "%s refuses its stored cluster keys", n->name);
	kith_node_rotation(n->node, &r);
	n->rotation_revision = r.revision;
	n->rotation_due = KITH_NEVER;
}

struct key_sample rotation_sample(const struct cluster_node *n)
{
	const struct kith_cluster_keys *k = n->node->cluster_keys;
	struct key_sample s = {
		.sender = generation_of(n->cluster, k->in_use.keys[0]),
		.stored_sender = n->rotation != NULL ? n->stored_sender : 0,
		.forbidden = n->forbidden_keys,
		.confirmed_number = kith_node_rotation_confirmed(n->node, &n->mid),
		.stored_number = n->rotation != NULL ? n->rotation->number : 0,
	};

	for (int i = 0; i < k->in_use.count; i++)
		s.accepted |= UINT64_C(1) << generation_of(n->cluster, k->in_use.keys[i]);
	for (int i = 0; k->is_applied && i < 1 + (k->rotated->ring.announced.step != KITH_KEY_DROP);
	     i++)
		s.needed |= UINT64_C(1) << generation_of(n->cluster, k->rotated->ring.keys[i]);
	return s;
}
