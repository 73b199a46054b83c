/* SPDX-License-Identifier: ISC */
#include "registry/override.h"
#include "directory/directory.h"
#include "directory/weights.h"

#include <stdio.h>
#include <string.h>

static const char *const kind_names[KITH_EDIT_KIND_COUNT] = {"tag", "untag", "meta", "unmeta"};

static bool is_of_tag(enum kith_edit_kind kind)
{
	return kind == KITH_EDIT_TAG || kind == KITH_EDIT_UNTAG;
}

/* Returns the place of the edit of this tag or key, or v->count. DNS ignores the case of a tag. */
static uint32_t place_of(const struct kith_override *v, enum kith_edit_kind kind,
			 struct kith_bytes key)
{
	for (uint32_t i = 0; i < v->count; i++) {
		const struct kith_edit *e = &v->edits[i];

		if (is_of_tag(e->kind) == is_of_tag(kind) &&
		    (is_of_tag(kind) ? kith_fold_compare(key, kith_bytes_of(e->key)) == 0
				     : kith_bytes_are(key, e->key)))
			return i;
	}
	return v->count;
}

/* --- reading --- */

struct reading {
	struct kith_override result;
	bool is_given[KITH_OVERRIDE_EDITS_MAX]; /* by the map that is being read */
	struct kith_text why;
};

/* Names the key if there is one. A value can be a secret, so it stays out. */
static bool refuse(struct reading *g, const char *argument, struct kith_bytes key,
		   const char *problem)
{
	kith_text_str(&g->why, "'");
	kith_text_str(&g->why, argument);
	kith_text_str(&g->why, "' ");
	kith_text_str(&g->why, problem);
	if (key.len > 0) {
		kith_text_str(&g->why, ": ");
		kith_text_mem(&g->why, (const char *)key.p, key.len);
	}
	return false;
}

static bool add_edit(struct reading *g, enum kith_edit_kind kind, struct kith_bytes key,
		     struct kith_bytes value)
{
	static const char reserved[] = "kith-";
	struct kith_override *v = &g->result;
	const char *name = kind_names[kind];
	uint32_t place;

	if (key.len == 0 || key.len > KITH_OVERRIDE_KEY_MAX || !kith_text_is_line(key.p, key.len))
		return refuse(g, name, kith_bytes_of(""),
			      "needs names of 1 to 128 bytes, without control characters");
	if (value.len > KITH_OVERRIDE_VALUE_MAX || !kith_text_is_valid(value.p, value.len))
		return refuse(g, name, key, "needs a value of at most 512 bytes of UTF-8");
	if (!is_of_tag(kind) && key.len >= strlen(reserved) &&
	    memcmp(key.p, reserved, strlen(reserved)) == 0)
		return refuse(g, name, key, "cannot change a key that starts with kith-");
	place = place_of(v, kind, key);
	if (place == KITH_OVERRIDE_EDITS_MAX)
		return refuse(g, name, key,
			      "exceeds the 32 tags and keys of one override; reset it first");
	if (g->is_given[place] && v->edits[place].kind != kind)
		return refuse(g, name, key, "removes what the same request adds");
	g->is_given[place] = true;
	v->count += place == v->count;
	v->edits[place] = (struct kith_edit){.kind = kind};
	memcpy(v->edits[place].key, key.p, key.len);
	memcpy(v->edits[place].value, value.p, value.len);
	return true;
}

static bool read_edits(struct reading *g, struct kith_value map, enum kith_edit_kind kind)
{
	const struct kith_value given = kith_value_get(map, kind_names[kind]);
	const bool has_values = kind == KITH_EDIT_META;
	const char *must_be = has_values ? "must be a map of strings" : "must be a list of strings";
	struct kith_value_walk walk = kith_value_walk(given);
	struct kith_bytes key, value = kith_bytes_of("");
	struct kith_value item;

	if (!kith_value_is(given, KITH_TREE_NIL) &&
	    !kith_value_is(given, has_values ? KITH_TREE_MAP : KITH_TREE_ARRAY))
		return refuse(g, kind_names[kind], kith_bytes_of(""), must_be);
	while (kith_value_next(&walk, &item)) {
		if (!kith_value_text(item, &key) ||
		    (has_values &&
		     !(kith_value_next(&walk, &item) && kith_value_text(item, &value))))
			return refuse(g, kind_names[kind], kith_bytes_of(""), must_be);
		if (!add_edit(g, kind, key, value))
			return false;
	}
	return true;
}

static bool read_weight(struct reading *g, struct kith_value map)
{
	const struct kith_value given = kith_value_get(map, "weight");
	uint64_t weight;

	if (kith_value_is(given, KITH_TREE_NIL))
		return true;
	if (!kith_value_u64(given, &weight) || weight > UINT16_MAX)
		return refuse(g, "weight", kith_bytes_of(""), "must be 0 to 65535");
	g->result.has_weight = true;
	g->result.weight = (uint16_t)weight;
	g->result.share_percent = 0;
	return true;
}

static bool read_share(struct reading *g, struct kith_value map)
{
	const struct kith_value given = kith_value_get(map, "share");
	struct kith_bytes text;

	if (kith_value_is(given, KITH_TREE_NIL))
		return true;
	if (!kith_value_text(given, &text) || kith_share_parse(text) == 0)
		return refuse(g, "share", kith_bytes_of(""), KITH_SHARE_RULE);
	if (!kith_value_is(kith_value_get(map, "weight"), KITH_TREE_NIL))
		return refuse(g, "share", kith_bytes_of(""),
			      "replaces the weight; give only one of them");
	g->result.has_weight = false;
	g->result.weight = 0;
	g->result.share_percent = kith_share_parse(text);
	return true;
}

int kith_override_read(struct kith_value map, struct kith_override *v,
		       char why[KITH_OVERRIDE_WHY_BYTES])
{
	struct reading g = {.result = *v};

	kith_text_init(&g.why, why, KITH_OVERRIDE_WHY_BYTES);
	if (!read_weight(&g, map) || !read_share(&g, map))
		return KITH_EINVAL;
	for (enum kith_edit_kind kind = 0; kind < KITH_EDIT_KIND_COUNT; kind++)
		if (!read_edits(&g, map, kind))
			return KITH_EINVAL;
	*v = g.result;
	return 0;
}

/* --- writing --- */

static void write_edits(struct kith_writer *w, const struct kith_override *v,
			enum kith_edit_kind kind)
{
	if (kind == KITH_EDIT_META)
		kith_write_key_map(w, kind_names[kind]);
	else
		kith_write_key_array(w, kind_names[kind]);
	for (const struct kith_edit *e = v->edits; e < v->edits + v->count; e++) {
		if (e->kind != kind)
			continue;
		if (kind == KITH_EDIT_META)
			kith_write_key_text(w, e->key, e->value);
		else
			kith_write_text(w, e->key);
	}
	kith_write_end(w);
}

void kith_override_write(struct kith_writer *w, const struct kith_override *v)
{
	char share[KITH_SHARE_TEXT_SIZE];

	if (v->has_weight)
		kith_write_key_u64(w, "weight", v->weight);
	snprintf(share, sizeof(share), "%u%%", v->share_percent);
	if (v->share_percent != 0)
		kith_write_key_text(w, "share", share);
	for (enum kith_edit_kind kind = 0; kind < KITH_EDIT_KIND_COUNT; kind++)
		write_edits(w, v, kind);
}

void kith_override_describe(struct kith_text *t, const struct kith_override *v)
{
	if (v->has_weight) {
		kith_text_str(t, "weight ");
		kith_text_u64(t, v->weight);
	} else if (v->share_percent != 0) {
		kith_text_str(t, "share ");
		kith_text_u64(t, v->share_percent);
		kith_text_str(t, "%");
	}
	for (uint32_t i = 0; i < v->count; i++) {
		kith_text_str(t, i > 0 || kith_override_sets_weight(v) ? ", " : "");
		kith_text_str(t, kind_names[v->edits[i].kind]);
		kith_text_str(t, " ");
		kith_text_str(t, v->edits[i].key);
	}
}

/* --- comparing --- */

static bool has_edit(const struct kith_override *v, const struct kith_edit *e)
{
	const uint32_t place = place_of(v, e->kind, kith_bytes_of(e->key));

	return place < v->count && v->edits[place].kind == e->kind &&
	       strcmp(v->edits[place].key, e->key) == 0 &&
	       strcmp(v->edits[place].value, e->value) == 0;
}

bool kith_override_adds_to(const struct kith_override *v, const struct kith_override *before)
{
	for (const struct kith_edit *e = v->edits; e < v->edits + v->count; e++)
		if ((e->kind == KITH_EDIT_TAG || e->kind == KITH_EDIT_META) && !has_edit(before, e))
			return true;
	return v->share_percent != 0 && before->share_percent == 0;
}

bool kith_override_is_same(const struct kith_override *a, const struct kith_override *b)
{
	bool is_same = a->has_weight == b->has_weight && a->weight == b->weight &&
		       a->share_percent == b->share_percent && a->count == b->count;

	for (uint32_t i = 0; is_same && i < a->count; i++)
		is_same = has_edit(b, &a->edits[i]);
	return is_same;
}

bool kith_override_removes_tag(const struct kith_override *v, struct kith_bytes tag)
{
	const uint32_t place = place_of(v, KITH_EDIT_UNTAG, tag);

	return place < v->count && v->edits[place].kind == KITH_EDIT_UNTAG;
}
