/* SPDX-License-Identifier: ISC */
/* base/bytes.h: makes and compares struct kith_bytes. */
#ifndef KITH_BASE_BYTES_H
#define KITH_BASE_BYTES_H

#include <kith/types.h>
#include <string.h>

/* Borrows a string, without its NUL. NULL gives no bytes. */
static inline struct kith_bytes kith_bytes_of(const char *text)
{
	return (struct kith_bytes){(const uint8_t *)text, text != NULL ? strlen(text) : 0};
}

static inline bool kith_bytes_equal(struct kith_bytes a, struct kith_bytes b)
{
	return a.len == b.len && (a.len == 0 || memcmp(a.p, b.p, a.len) == 0);
}

/* Orders like strcmp(3). */
static inline int kith_bytes_compare(struct kith_bytes a, struct kith_bytes b)
{
	const size_t len = a.len < b.len ? a.len : b.len;
	const int order = len > 0 ? memcmp(a.p, b.p, len) : 0;

	return order != 0 ? order : (a.len > b.len) - (a.len < b.len);
}

static inline bool kith_bytes_are(struct kith_bytes b, const char *text)
{
	return kith_bytes_equal(b, kith_bytes_of(text));
}

#endif
