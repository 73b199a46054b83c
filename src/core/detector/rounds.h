/* SPDX-License-Identifier: ISC */
/* core/detector/rounds.h: the table of probe rounds, which core/detector/probe.h runs. */
#ifndef KITH_CORE_ROUNDS_H
#define KITH_CORE_ROUNDS_H

#include "core/detector/probe.h"

/* Each returns NULL if there is no such round. */

/* Returns a round that is not in use, and makes one if needed. */
struct kith_round *kith_rounds_spare(struct kith_node *n);
/* Returns the running express or triple round of p. */
struct kith_round *kith_rounds_express(struct kith_node *n, const struct kith_peer *p);
/* Returns the running round that owns a ping number. A NULL target matches any. */
struct kith_round *kith_rounds_find(struct kith_node *n, const struct kith_peer *target,
				    uint32_t seq);

#endif
