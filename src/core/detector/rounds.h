/* SPDX-License-Identifier: ISC */
/*
 * core/detector/rounds.h: the table of probe rounds, which core/detector/probe.h runs.
 *
 * An unanswered round stays in the table for a while, so that a late ack still finds it.
 */
#ifndef KITH_CORE_ROUNDS_H
#define KITH_CORE_ROUNDS_H

#include "core/detector/probe.h"

/* Each returns NULL if there is no such round. */

/* Returns a round that is not running, and makes one if needed. */
struct kith_round *kith_rounds_spare(struct kith_node *n);
/* Returns a running round of p that has this kind or a later one. */
struct kith_round *kith_rounds_of(const struct kith_node *n, const struct kith_peer *p,
				  enum kith_round_kind kind);
/* Returns the running or overdue round that owns a ping number. A NULL target matches any. */
struct kith_round *kith_rounds_find(struct kith_node *n, const struct kith_peer *target,
				    uint32_t seq);

#endif
