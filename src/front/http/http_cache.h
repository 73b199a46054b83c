/* SPDX-License-Identifier: ISC */
/*
 * front/http/http_cache.h: recent response bodies, so that a repeated answer is only copied.
 *
 * A key names everything that its body depends on, so no entry is ever invalidated. An entry is
 * dropped when it has not been used for a while, or when it is the oldest in a full cache.
 *
 * A large body is stored only when it is written for the second time. A large service that changes
 * between all requests would otherwise displace the other entries with bodies that nobody reads.
 */
#ifndef KITH_QUERY_HTTP_CACHE_H
#define KITH_QUERY_HTTP_CACHE_H

#include "base/list.h"
#include "directory/ranked.h"

#include <kith/types.h>

enum {
	KITH_HTTP_CACHE_BYTES = 16 << 20,
	KITH_HTTP_CACHE_ENTRY_BYTES = KITH_HTTP_CACHE_BYTES / 2,
	KITH_HTTP_CACHE_LARGE_BYTES = 1 << 20,
	KITH_HTTP_CACHE_LARGE_MAX = KITH_HTTP_CACHE_BYTES / KITH_HTTP_CACHE_LARGE_BYTES
};
#define KITH_HTTP_CACHE_US (10 * KITH_SECOND)

struct kith_http_cache {
	const struct kith_alloc *alloc; /* borrowed */
	struct kith_ranked *by_key;	/* owned */
	struct kith_link by_use;	/* the least recently used first */
	size_t bytes;
	uint64_t declined[KITH_HTTP_CACHE_LARGE_MAX]; /* digests of the last large entries */
	uint32_t declined_count;
};

void kith_http_cache_init(struct kith_http_cache *c, const struct kith_alloc *alloc);
/* Returns the body, which is valid until the cache changes, or no bytes. */
struct kith_bytes kith_http_cache_get(struct kith_http_cache *c, kith_us now,
				      struct kith_bytes key);
/* Copies a body whose key is not in the cache. Does nothing if it is too large, if it is large and
 * new, or without memory. */
void kith_http_cache_put(struct kith_http_cache *c, kith_us now, struct kith_bytes key,
			 struct kith_bytes body);
/* Drops the entries that have expired by then; KITH_NEVER drops all. Returns true if it has
 * dropped the last one. */
bool kith_http_cache_expire(struct kith_http_cache *c, kith_us now);

#endif
