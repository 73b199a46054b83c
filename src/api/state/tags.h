/* SPDX-License-Identifier: ISC */
/* api/state/tags.h: the own tags, changed: first some unset, then some set; the rest stays. */
#ifndef KITH_QUERY_TAGS_H
#define KITH_QUERY_TAGS_H

#include "api/state/state.h"

/* The tag that api/state/crashes.h maintains. */
#define KITH_TAG_CRASHED "kith-crashed"

/* Starts as all zero. */
struct kith_tags_result {
	bool is_same;                      /* the tags were so already, and nothing was announced */
	char refusal[KITH_TAGS_MAX + 128]; /* the message of KITH_ERIGHT */
	const char *hint;
};

/* `set` is a map of text to text or nil, `unset` an array of texts or nil. Gives the node its new
 * tags, sorted by key, until the next boot. KITH_ETOOBIG (KITH_TAGS_MAX), KITH_EFULL (too many),
 * KITH_ENOMEM, KITH_EINVAL, KITH_ESTATE, or KITH_ERIGHT if kithd itself would undo the change. */
[[nodiscard]] int kith_tags_change(struct kith_app *s, struct kith_value set, struct kith_value unset,
				   struct kith_tags_result *result);
/* Makes the same change to the persistent tags, too. After an error, neither has changed. A tag of
 * node.tag cannot be unset: it loses its override, or without one the change is refused. */
[[nodiscard]] int kith_tags_persist(struct kith_app *s, struct kith_value set, struct kith_value unset,
				    struct kith_tags_result *result);
/* Sets one tag, or removes it if `value` is NULL, without storing the change. Errors are those of
 * kith_tags_change(). */
[[nodiscard]] int kith_tags_set_transient(struct kith_app *s, const char *key, const char *value);
/* Gives the node the union of two msgpack maps. Errors are those of kith_tags_change(). */
[[nodiscard]] int kith_tags_merge(struct kith_node *node, kith_us now, struct kith_bytes base,
				  struct kith_bytes overrides);

#endif
