/* SPDX-License-Identifier: ISC */
/*
 * core/detector/beat.h: the beats of a metered branch; core/mesh/metered.c has the rules.
 *
 *	branch -> hub	its digest, in turn; the hub answers only if the branch must wake
 *	hub -> branch	its own digest, which wakes a branch with another; or 0, which wakes any
 */
#ifndef KITH_CORE_BEAT_H
#define KITH_CORE_BEAT_H

#include <stdint.h>

struct kith_node;
struct kith_packet;
struct kith_peer;

/* Call it once a period in a partial mesh. */
void kith_beat_on_period(struct kith_node *n);
/* Adds a beat to the ping that replaces it. */
void kith_beat_add(struct kith_node *n, struct kith_packet *pk);
/* Call it for a beat that came directly. */
void kith_beat_in(struct kith_node *n, struct kith_peer *from, uint32_t digest);

#endif
