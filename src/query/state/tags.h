/* SPDX-License-Identifier: ISC */
/* query/state/tags.h: the own tags, changed: first some unset, then some set; the rest stays. */
#ifndef KITH_QUERY_TAGS_H
#define KITH_QUERY_TAGS_H

#include "query/state/state.h"

/* `set` is a map of text to text or nil, `unset` an array of texts or nil. Gives the node its new
 * tags, sorted by key, until the next boot. KITH_ETOOBIG (KITH_TAGS_MAX), KITH_EFULL (too many),
 * KITH_ENOMEM, KITH_EINVAL, KITH_ESTATE. If the tags are so already, sets *is_same and announces
 * nothing. */
[[nodiscard]] int kith_tags_change(struct kith_app *s, struct kith_value set,
				   struct kith_value unset, bool *is_same);
/* Makes the same change to the persistent tags, too. After an error, neither has changed. */
[[nodiscard]] int kith_tags_persist(struct kith_app *s, struct kith_value set, struct kith_value unset,
				    bool *is_same);
/* Sets one tag, or removes it if `value` is NULL, without storing the change. Errors are those of
 * kith_tags_change(). */
[[nodiscard]] int kith_tags_set_transient(struct kith_app *s, const char *key, const char *value);
/* Gives the node the union of two msgpack maps. Errors are those of kith_tags_change(). */
[[nodiscard]] int kith_tags_merge(struct kith_node *node, kith_us now, struct kith_bytes base,
				  struct kith_bytes overrides);

#endif
