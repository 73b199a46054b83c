/* SPDX-License-Identifier: ISC */
/*
 * kith/tags.h: converts between C strings and the msgpack fields of members and services.
 *
 * A list ends with NULL, or with a NULL name; a NULL list is empty. Strings are UTF-8.
 * An encoder takes the size of `out` in *len, and on success sets *len to the bytes written.
 * KITH_EINVAL: an item is invalid. KITH_ETOOBIG: `out` is too small, or the list has over 8,192
 * items, or a string over 65,535 bytes.
 */
#ifndef KITH_TAGS_H
#define KITH_TAGS_H

#include <kith/types.h>

#ifdef __cplusplus
extern "C" {
#endif

struct kith_named_port {
	const char *name;
	uint16_t port;
};

/* Encodes a member's tags or a service's meta. Each item is "KEY=VALUE" with a non-empty key. The
 * last value of a key counts. */
KITH_MUST_USE KITH_API int kith_tags_encode(const char *const *pairs, uint8_t *out, size_t *len);
/* Encodes a service's tags or addresses. */
KITH_MUST_USE KITH_API int kith_texts_encode(const char *const *texts, uint8_t *out, size_t *len);
/* Encodes a service's named ports. */
KITH_MUST_USE KITH_API int kith_ports_encode(const struct kith_named_port *ports, uint8_t *out,
					     size_t *len);

/* Copies the value of one key, with a NUL. `tags` must come from a node or kith_tags_encode().
 * KITH_ENOTFOUND: no such key. KITH_ETOOBIG: the value and its NUL exceed `size` bytes. */
KITH_MUST_USE KITH_API int kith_tag_get(struct kith_bytes tags, const char *key, char *value,
					size_t size);

#ifdef __cplusplus
}
#endif
#endif
