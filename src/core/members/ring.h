/* SPDX-License-Identifier: ISC */
/*
 * core/members/ring.h: the members in the order of their ids, and the choices made from it: whom to ask
 * next, who watches whom, some at random. The table itself, and who enters and leaves it, is
 * core/members/peer.
 *
 * It is one array with a gap where somebody entered or left last. A synchronisation brings thousands
 * in the order of their ids: each of them enters beside the one before, and moves hardly anybody.
 */
#ifndef KITH_CORE_RING_H
#define KITH_CORE_RING_H

#include "core/members/root.h"
#include "core/members/zone.h"
#include "core/runtime/limits.h"
#include <kith/types.h>

struct kith_node;
struct kith_peer;

/* A member's place. What searches and synchronisations look at lies here beside the next ones: the
 * record itself is two pointers away. */
struct kith_place {
	uint64_t leaf; /* the peer's (core/members/root.h) */
	uint32_t key;  /* the first four bytes of the mid, as a number */
	uint32_t slot;
};

struct kith_ring {
	struct kith_place *places; /* owned */
	uint32_t room;
	uint32_t gap; /* the index of whoever lies behind it */
	uint32_t failed[KITH_LEAF_GROUPS]; /* members with that status, by the first byte of the mid */
};

void kith_ring_fini(struct kith_node *n);
/* Room for one more; false: no memory. */
[[nodiscard]] bool kith_ring_reserve(struct kith_node *n);
/* The peer enters, for which there is room, or leaves. They change the ring and its count alone, which
 * is searched by the leaves (core/members/root.h): they are counted right after. */
void kith_ring_enter(struct kith_node *n, const struct kith_peer *p);
void kith_ring_leave(struct kith_node *n, const struct kith_peer *p);
/* The peer's leaf is this one from now on; which it was. */
uint64_t kith_ring_renew(struct kith_node *n, const struct kith_peer *p, uint64_t leaf);
/* Asserts that the ring is what it should be. */
void kith_ring_check(const struct kith_node *n);

struct kith_peer *kith_ring_at(const struct kith_node *n, uint32_t ring_index);
/* Index in the ring of the first mid >= *mid; count if there is none. */
uint32_t kith_ring_seek(const struct kith_node *n, const struct kith_mid *mid);
/* Returns the first four bytes of the mid as a big-endian number, which sorts like the ring. */
uint32_t kith_ring_key(const struct kith_mid *mid);
/* Returns the index of the first member whose key is at least `key`; count if there is none. */
uint32_t kith_ring_seek_key(const struct kith_node *n, uint64_t key);
/* Returns the index of the first failed member at `from` or after it; count if there is none. */
uint32_t kith_ring_seek_failed(const struct kith_node *n, uint32_t from);
/* Whose mid is lower, that of who is at this index (< 0) or this one (> 0); as memcmp. */
int kith_ring_compare(const struct kith_node *n, uint32_t ring_index, const struct kith_mid *mid);
/* Whether the member of that mid is at this index. */
bool kith_ring_is_at(const struct kith_node *n, uint32_t ring_index, const struct kith_mid *mid);
/* The leaf of who is at this index, and a nibble of its mid. */
uint64_t kith_ring_leaf(const struct kith_node *n, uint32_t ring_index);
uint8_t kith_ring_nibble(const struct kith_node *n, uint32_t ring_index, uint32_t depth);
/* Whether a member's first bytes and its record's leaf are these: for an honest pair it is the same
 * record then, for a leaf is made of the whole mid. */
bool kith_ring_is_same(const struct kith_node *n, uint32_t ring_index, const struct kith_mid *mid,
		       uint64_t leaf);

/* Returns the next member of the local circle that is alive and has missed no local round. A suspect is
 * probed again anyway, and the member after it would meanwhile have no prober. If the circle has no such
 * member, returns the next one outside it, or NULL. */
struct kith_peer *kith_ring_successor(const struct kith_node *n);
/* The same, among the members between p and the local node. */
struct kith_peer *kith_ring_successor_of(const struct kith_node *n, const struct kith_peer *p);
/* Like kith_ring_successor(), in the local group. */
struct kith_peer *kith_ring_near_successor(const struct kith_node *n);
/* Adds distinct random peers that are up, not self, not `except`, and there, to the `got` in out, up to
 * `count` in all. Returns how many there are. */
uint32_t kith_ring_pick(struct kith_node *n, struct kith_peer **out, uint32_t got, uint32_t count,
			const struct kith_peer *except, enum kith_where where);
/* The same among the reachable members, instead of the neighbours (core/mesh/mesh.h). */
uint32_t kith_ring_pick_to_dial(struct kith_node *n, struct kith_peer **out, uint32_t count,
				enum kith_where where);
/* The observers of p: of its group the KITH_OBSERVERS_NEAR alive after it on the ring, and the next of
 * others; where there are too few of either, of the other (self may be one). */
uint32_t kith_ring_observers(const struct kith_node *n, const struct kith_peer *p,
			     struct kith_peer *out[KITH_OBSERVERS]);
/* Whether we are one. */
bool kith_ring_observes(const struct kith_node *n, const struct kith_peer *p);
/* Returns how many positions the local node lies after p. */
uint32_t kith_ring_distance(const struct kith_node *n, const struct kith_peer *p);

#endif
