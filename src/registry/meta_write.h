/* SPDX-License-Identifier: ISC */
/* registry/meta_write.h: adds the fields of directory/meta.h to a local service. */
#ifndef KITH_QUERY_META_WRITE_H
#define KITH_QUERY_META_WRITE_H

#include "directory/address.h"
#include "registry/definition.h"

/* Adds or replaces a pair, or removes it if the value is NULL. The result goes into `room`, where *meta
 * may lie already. Returns false, and changes nothing, if it would get too large or too many keys. */
[[nodiscard]] bool kith_meta_set(struct kith_bytes *meta, uint8_t *room, size_t size,
				 const char *key, const char *value);
/* The same for the meta of a definition. */
[[nodiscard]] bool kith_meta_put(struct kith_definition *d, const char *key, const char *value);
/* The same for a field and the value "true". */
[[nodiscard]] bool kith_meta_mark(struct kith_definition *d, enum kith_meta_id id);
/* The same for a tagged address. */
[[nodiscard]] bool kith_tagged_add(struct kith_definition *d, const struct kith_tagged *tagged);

#endif
