/* SPDX-License-Identifier: ISC */
#include "registry/override_copy.h"
#include "base/bytes.h"
#include "base/mem.h"
#include "directory/weights.h"
#include "registry/meta_write.h"
#include "registry/overrides.h"

#include <string.h>

static bool has_tag(struct kith_bytes tags, struct kith_bytes wanted)
{
	struct kith_bytes tag;

	for (size_t at = 0; kith_text_next(tags, &at, &tag);)
		if (kith_bytes_equal(tag, wanted))
			return true;
	return false;
}

static bool adds_tag(const struct kith_override *v, struct kith_bytes tag)
{
	for (const struct kith_edit *e = v->edits; e < v->edits + v->count; e++)
		if (e->kind == KITH_EDIT_TAG && kith_bytes_are(tag, e->key))
			return true;
	return false;
}

/* The meta follows the tags in d->values. */
static bool restore_tags(struct kith_definition *d, const struct kith_service_def *registered,
			 const struct kith_override *v)
{
	const size_t start = (size_t)d->addrs_len + d->ports_len;
	struct kith_service_def copy;
	struct kith_bytes tag;
	struct kith_writer w;
	struct kith_buf buf;
	uint32_t count = 0;
	bool fits;

	kith_definition_def(d, &copy);
	kith_buf_init(&buf, &kith_alloc_libc, sizeof(d->values) - start - d->meta_len);
	kith_write_init(&w, &kith_form_msgpack, &buf);
	kith_write_array(&w);
	for (size_t at = 0; kith_text_next(copy.tags, &at, &tag);) {
		if (adds_tag(v, tag) && !has_tag(registered->tags, tag))
			continue;
		kith_write_textn(&w, (const char *)tag.p, tag.len);
		count++;
	}
	for (size_t at = 0; kith_text_next(registered->tags, &at, &tag);) {
		if (!kith_override_removes_tag(v, tag) || has_tag(copy.tags, tag))
			continue;
		kith_write_textn(&w, (const char *)tag.p, tag.len);
		count++;
	}
	kith_write_end(&w);
	fits = kith_write_done(&w) && count <= KITH_META_KEYS_MAX;
	if (fits) {
		d->tags_len = count > 0 ? (uint16_t)buf.len : 0;
		memmove(d->values + start + d->tags_len, copy.meta.p, d->meta_len);
		memcpy(d->values + start, buf.p, d->tags_len);
	}
	kith_buf_fini(&buf);
	return fits;
}

/* Returns the value as a C string in `out`, or NULL if the meta lacks the key. */
static const char *value_of(struct kith_bytes meta, const char *wanted,
			    char out[KITH_SERVICE_WORDS_MAX])
{
	struct kith_bytes key, value;
	struct kith_text t;

	kith_text_init(&t, out, KITH_SERVICE_WORDS_MAX);
	for (size_t at = 0; meta.len > 0 && kith_tag_next(meta, &at, &key, &value);)
		if (kith_bytes_are(key, wanted)) {
			kith_text_mem(&t, (const char *)value.p, value.len);
			return out;
		}
	return NULL;
}

static bool restore_pair(struct kith_definition *d, const struct kith_service_def *registered,
			 const struct kith_edit *e)
{
	char text[KITH_SERVICE_WORDS_MAX];
	struct kith_service_def copy;
	const char *value;

	kith_definition_def(d, &copy);
	value = value_of(copy.meta, e->key, text);
	if (e->kind == KITH_EDIT_META ? value == NULL || strcmp(value, e->value) != 0
				      : e->kind != KITH_EDIT_UNMETA || value != NULL)
		return true;
	return kith_meta_put(d, e->key, value_of(registered->meta, e->key, text));
}

/* The override has also limited the warning weight. Without the pair, Consul's answers show 1. */
static bool restore_weights(struct kith_definition *d, const struct kith_service_def *registered,
			    const struct kith_override *v)
{
	const struct kith_weights none = {1, 1};
	const uint16_t former = kith_weights_of(registered->meta, none).warning;
	char text[KITH_WEIGHTS_TEXT_SIZE];
	struct kith_service_def copy;
	uint16_t warning;

	if (!v->has_weight || d->weight != v->weight)
		return true;
	d->weight = registered->weight;
	kith_definition_def(d, &copy);
	warning = kith_weights_of(copy.meta, none).warning;
	if (warning == (former < v->weight ? former : v->weight))
		warning = former;
	kith_weights_print((struct kith_weights){d->weight, warning}, text);
	return kith_meta_put(
		d, kith_meta_fields[KITH_META_WEIGHTS].key,
		warning != former || kith_meta_get(registered->meta, KITH_META_WEIGHTS).len > 0
			? text
			: NULL);
}

static bool restore_share(struct kith_definition *d, const struct kith_service_def *registered,
			  const struct kith_override *v)
{
	const char *key = kith_meta_fields[KITH_META_SHARE].key;
	char text[KITH_SERVICE_WORDS_MAX];
	struct kith_service_def copy;

	kith_definition_def(d, &copy);
	return !kith_override_sets_weight(v) || kith_share_of(copy.meta) != v->share_percent ||
	       kith_meta_put(d, key, value_of(registered->meta, key, text));
}

bool kith_override_take_out(const struct kith_offers *o, struct kith_definition *d)
{
	const struct kith_definition *old = kith_offers_find(o, d->id);
	const struct kith_override *v = kith_override_of(o, d->id);
	struct kith_service_def def;
	bool fits = true;

	if (old == NULL || v == NULL)
		return true;
	kith_definition_def(old, &def);
	for (const struct kith_edit *e = v->edits; e < v->edits + v->count; e++)
		fits &= restore_pair(d, &def, e);
	return fits && restore_tags(d, &def, v) && restore_weights(d, &def, v) &&
	       restore_share(d, &def, v);
}
