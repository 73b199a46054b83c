/* SPDX-License-Identifier: ISC */
/*
 * core/transport/tree.h: sends each member one copy of a new record, along a tree of id prefixes.
 *
 * A node at depth d serves the near members that share the first d - 1 base-4 digits of its id. It
 * splits them by the next digit, hands each other part to a random member of that part, and splits
 * its own part further. core/transport/carrier.h starts a tree in each far group.
 *
 * No tree is stored, and parts never overlap, even if views differ. The announcements of
 * core/transport/gossip.h repair a lost branch.
 */
#ifndef KITH_CORE_TREE_H
#define KITH_CORE_TREE_H

#include <stdint.h>

struct kith_node;

/* The owner's depth, and the depth at which the first 32 bits of an id are used up. */
enum { KITH_TREE_ROOT = 1, KITH_TREE_LEAF = 17 };

/* Schedules a queued rumor for kith_tree_flush(), at most once in its life. */
void kith_tree_add(struct kith_node *n, uint32_t number, uint8_t depth);
/* Sends the scheduled rumors. Those of one depth share their datagrams. */
void kith_tree_flush(struct kith_node *n);

#endif
