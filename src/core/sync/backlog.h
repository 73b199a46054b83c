/* SPDX-License-Identifier: ISC */
/*
 * core/sync/backlog.h: lets a new node read a large catalogue ahead of its signature checks, and
 * check first the records that a lookup needs.
 *
 *	frame -> kith_backlog_park() -> timer or kith_backlog_expedite() -> kith_sync_apply()
 *
 * - Unchecked bytes decide only the order of the checks, and no other file can read them.
 * - An owner's manifest can stand in for the signatures of its services (core/services/manifest.h).
 * - With kith_node_check_in_parallel(), the timer first has its next signatures checked on other
 *   processors. The results are only a cache for core/trust/fact.c.
 * - The sync ends, and informs the node, only after the last check.
 * - Only one sync in a node's life reads ahead. All others check each frame as it arrives.
 */
#ifndef KITH_CORE_BACKLOG_H
#define KITH_CORE_BACKLOG_H

#include "core/transport/stream.h"

/* Returns true if it has kept a copy of the message. Otherwise the caller must handle it now. */
bool kith_backlog_park(struct kith_node *n, struct kith_stream *s, const struct kith_msg *m);
/* See kith_node_expedite(). */
enum kith_expedited kith_backlog_expedite(struct kith_node *n, enum kith_name_kind kind,
					  struct kith_bytes name);
/* Call it before any sync is freed. */
void kith_backlog_on_end(struct kith_node *n, const struct kith_sync *y);

#endif
