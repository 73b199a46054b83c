/* SPDX-License-Identifier: ISC */
/*
 * registry/override.h: the operator's changes to the weight, tags and meta of one service.
 *
 *	arguments of kith.override, or a stored entry -> kith_override_read() -> published.h
 *
 * An override has no pointers, so it can be copied. overrides.h holds those of the host.
 */
#ifndef KITH_QUERY_OVERRIDE_H
#define KITH_QUERY_OVERRIDE_H

#include "base/text.h"
#include "codec/out.h"
#include "codec/tree.h"
#include <kith/kith.h>

enum {
	KITH_OVERRIDE_EDITS_MAX = 32,  /* tags and meta keys together */
	KITH_OVERRIDE_KEY_MAX = 128,   /* bytes of a tag or a key; this and the next are Consul's */
	KITH_OVERRIDE_VALUE_MAX = 512, /* bytes of a meta value */
	KITH_OVERRIDE_WHY_BYTES = KITH_OVERRIDE_KEY_MAX + 128
};

enum kith_edit_kind {
	KITH_EDIT_TAG,
	KITH_EDIT_UNTAG,
	KITH_EDIT_META,
	KITH_EDIT_UNMETA,
	KITH_EDIT_KIND_COUNT
};

struct kith_edit {
	enum kith_edit_kind kind;
	char key[KITH_OVERRIDE_KEY_MAX + 1];
	char value[KITH_OVERRIDE_VALUE_MAX + 1]; /* "" unless the kind is META */
};

/* All zero: it changes nothing. */
struct kith_override {
	bool has_weight;
	uint16_t weight;
	uint8_t share_percent; /* instead of a weight; 0: none */
	uint32_t count;
	struct kith_edit edits[KITH_OVERRIDE_EDITS_MAX]; /* at most one for each tag and key */
};

static inline bool kith_override_sets_weight(const struct kith_override *v)
{
	return v->has_weight || v->share_percent != 0;
}

static inline bool kith_override_is_empty(const struct kith_override *v)
{
	return !kith_override_sets_weight(v) && v->count == 0;
}

/* Adds the keys "weight", "share", "tag", "untag", "meta" and "unmeta" of a map to *v. A new edit of
 * a tag or a key replaces the earlier one, and a weight and a share replace each other.
 * KITH_EINVAL with a sentence in `why`; then *v is unchanged. */
[[nodiscard]] int kith_override_read(struct kith_value map, struct kith_override *v,
				     char why[KITH_OVERRIDE_WHY_BYTES]);
/* Writes the same keys into an open map. */
void kith_override_write(struct kith_writer *w, const struct kith_override *v);
/* Returns true if *v publishes a tag, a meta value or a share that *before does not. */
bool kith_override_adds_to(const struct kith_override *v, const struct kith_override *before);
/* The order of the edits does not count. */
bool kith_override_is_same(const struct kith_override *a, const struct kith_override *b);
/* Returns true if the override removes this tag, in any case of its letters. */
bool kith_override_removes_tag(const struct kith_override *v, struct kith_bytes tag);
/* Appends words like "weight 768, tag stable, meta ticket", which omit the values of the meta. */
void kith_override_describe(struct kith_text *t, const struct kith_override *v);

#endif
