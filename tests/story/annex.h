/* SPDX-License-Identifier: ISC */
/* story/annex.h: a rogue delegate's trick, for the stories about scopes. */
#ifndef KITH_STORY_ANNEX_H
#define KITH_STORY_ANNEX_H

#include "sim/world/authorities.h"
#include "story/story.h"

#include <string.h>

/* `by` delegates its own scope to the key of `whom`. */
static inline void annex(struct cluster *c, uint32_t by, uint32_t whom)
{
	const struct cluster_authority *a = &c->authorities[by];
	uint8_t bytes[KITH_VOUCHING_MAX];
	size_t len = sizeof(bytes);
	struct kith_vouching v;

	assert_int_equal(kith_vouching_read(a->vouching, a->vouching_len, &v, NULL), 0);
	memcpy(v.key, c->authorities[whom].key, sizeof(v.key));
	assert_int_equal(
		kith_vouching_sign(&v, CLUSTER_UNIX_MS, a->seed, c->cluster_name, bytes, &len), 0);
	assert_int_equal(kith_node_vouch(cluster_node(c, 0), cluster_clock(c, 0),
					 (struct kith_bytes){bytes, len}),
			 0);
}

#endif
