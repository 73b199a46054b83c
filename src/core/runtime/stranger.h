/* SPDX-License-Identifier: ISC */
/*
 * core/runtime/stranger.h: whose packets are dropped for a reason that an operator can cure: another
 * cluster key, an old certificate, a wrong clock, a member gone mad. The first one of a minute and
 * reason is told as an event with its address, so that the host's log and status can name the likely
 * cause.
 */
#ifndef KITH_CORE_STRANGER_H
#define KITH_CORE_STRANGER_H

#include "core/runtime/limits.h"
#include <kith/kith.h>

struct kith_node;

struct kith_strangers {
	kith_us next[KITH_DROPPED_COUNT]; /* none of this reason is told before */
	uint8_t issuer[16];     /* an unknown authority of an introduction, */
	kith_us issuer_overdue;           /* and when its delegation should have arrived */
};

/* `from` may be NULL: it came by a relay, and nothing is known of its sender. */
void kith_stranger_tell(struct kith_node *n, enum kith_dropped why, const struct kith_addr *from);

/* Emits e as KITH_EVENT_DROPPED, unless its reason was reported within KITH_STRANGER_GAP. */
void kith_stranger_report(struct kith_node *n, struct kith_event *e);

/* Returns true if introductions have named this unknown authority for longer than its delegation
 * needs to spread. It tracks one authority at a time. */
bool kith_stranger_is_overdue(struct kith_node *n, const uint8_t issuer[16]);

/* Counts a drop and tells it. */
#define KITH_DROP_FROM(n, why, reason, from) \
	(KITH_DROP(n, reason), kith_stranger_tell(n, KITH_DROPPED_##why, from))

#endif
