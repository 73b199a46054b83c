/* SPDX-License-Identifier: ISC */
/*
 * agent/pick.h: the cache behind kith_agent_pick(). It has a directory as kithd has, so that
 * directory/grade.h selects the candidates for both. It keeps those of the services picked
 * last.
 */
#ifndef KITH_AGENT_PICK_H
#define KITH_AGENT_PICK_H

#include <kith/kith.h>

enum { KITH_PICK_CACHE_SERVICES = 256 };
/* Each new name costs a scan of all instances. This many scans cost as much as a copy of every
 * service, so the last of them makes that copy. */
enum { KITH_PICK_CACHE_SCANS = 12 };

struct kith_directory;
struct kith_pick_cache;

/* Returns NULL without memory. */
struct kith_pick_cache *kith_pick_cache_new(void);
void kith_pick_cache_free(struct kith_pick_cache **cache);
/* Sets the node's probe period, which is otherwise a second. Call it before the first pick. */
void kith_pick_cache_set_period(struct kith_pick_cache *cache, kith_us period_us);
/* See kith_alone_set_move(). */
void kith_pick_cache_set_move(struct kith_pick_cache *cache, kith_us moved_at);
/* Follows the node from the first pick on, to see which members are lost together (directory/alone.h).
 * Returns the text of an event if picks have changed for that reason or for a closed port, or NULL. */
const char *kith_pick_cache_follow(struct kith_pick_cache *cache, kith_us now);
/* Returns NULL before the first pick. */
struct kith_directory *kith_pick_cache_directory(struct kith_pick_cache *cache);
/* As kith_agent_pick(), with valid arguments. A cache serves one node. */
[[nodiscard]] int kith_pick_cache_pick(struct kith_pick_cache *cache, const struct kith_node *node,
				       const char *service, struct kith_bytes key,
				       struct kith_service *picked, uint32_t most);

#endif
