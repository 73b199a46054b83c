/* SPDX-License-Identifier: ISC */
#include "front/http/http_cache.h"
#include "base/bytes.h"
#include "base/mem.h"
#include "codec/digest.h"

#include <string.h>

/* This much of a key includes its index. Two keys with one digest only admit a body early. */
enum { KEY_HEAD = 64 };

struct entry {
	struct kith_ranked by_key;
	struct kith_link by_use;
	kith_us used_at;
	size_t key_len, body_len;
	uint8_t bytes[]; /* the key, then the body */
};

static struct kith_bytes key_of(const struct entry *e)
{
	return (struct kith_bytes){e->bytes, e->key_len};
}

static int order_by_key(const void *key, struct kith_ranked *item)
{
	return kith_bytes_compare(*(const struct kith_bytes *)key,
				  key_of(KITH_CONTAINER(item, struct entry, by_key)));
}

static struct entry *oldest(struct kith_http_cache *c)
{
	return KITH_CONTAINER(c->by_use.next, struct entry, by_use);
}

static void drop(struct kith_http_cache *c, struct entry *e)
{
	const struct kith_bytes key = key_of(e);

	kith_ranked_remove(&c->by_key, order_by_key, &key);
	kith_list_remove(&e->by_use);
	c->bytes -= sizeof(*e) + e->key_len + e->body_len;
	kith_mem_free(c->alloc, e);
}

void kith_http_cache_init(struct kith_http_cache *c, const struct kith_alloc *alloc)
{
	*c = (struct kith_http_cache){.alloc = alloc};
	kith_list_init(&c->by_use);
}

struct kith_bytes kith_http_cache_get(struct kith_http_cache *c, kith_us now, struct kith_bytes key)
{
	struct kith_ranked *item = kith_ranked_find(c->by_key, order_by_key, &key);
	struct entry *e;

	if (item == NULL)
		return (struct kith_bytes){0};
	e = KITH_CONTAINER(item, struct entry, by_key);
	e->used_at = now;
	kith_list_remove(&e->by_use);
	kith_list_append(&c->by_use, &e->by_use);
	return (struct kith_bytes){e->bytes + e->key_len, e->body_len};
}

static bool admits(struct kith_http_cache *c, struct kith_bytes key, size_t size)
{
	uint64_t digest;

	if (size <= KITH_HTTP_CACHE_LARGE_BYTES || size > KITH_HTTP_CACHE_ENTRY_BYTES)
		return size <= KITH_HTTP_CACHE_LARGE_BYTES;
	key.len = key.len < KEY_HEAD ? key.len : KEY_HEAD;
	digest = kith_digest_bytes(size, key);
	for (size_t i = 0; i < KITH_HTTP_CACHE_LARGE_MAX; i++)
		if (c->declined[i] == digest)
			return true;
	c->declined[c->declined_count++ % KITH_HTTP_CACHE_LARGE_MAX] = digest;
	return false;
}

void kith_http_cache_put(struct kith_http_cache *c, kith_us now, struct kith_bytes key,
			 struct kith_bytes body)
{
	const size_t size = sizeof(struct entry) + key.len + body.len;
	struct entry *e = admits(c, key, size) ? kith_mem_bytes(c->alloc, size) : NULL;

	if (e == NULL)
		return;
	while (c->bytes + size > KITH_HTTP_CACHE_BYTES)
		drop(c, oldest(c));
	*e = (struct entry){.used_at = now, .key_len = key.len, .body_len = body.len};
	memcpy(e->bytes, key.p, key.len);
	memcpy(e->bytes + key.len, body.p, body.len);
	kith_ranked_add(&c->by_key, order_by_key, &key, &e->by_key);
	kith_list_append(&c->by_use, &e->by_use);
	c->bytes += size;
}

bool kith_http_cache_expire(struct kith_http_cache *c, kith_us now)
{
	if (c->by_key == NULL)
		return false;
	while (c->by_key != NULL && oldest(c)->used_at <= now - KITH_HTTP_CACHE_US)
		drop(c, oldest(c));
	return c->by_key == NULL;
}
