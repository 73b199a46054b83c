/* SPDX-License-Identifier: ISC */
#include "query/services/meta.h"
#include "base/mem.h"
#include "query/services/definition.h"

#include <string.h>

const struct kith_meta_field kith_meta_fields[KITH_META_FIELD_COUNT] = {
#define X(name, key, arg, flags) {key, arg, flags},
	KITH_META_FIELDS(X)
#undef X
};

bool kith_meta_key_is(struct kith_bytes key, enum kith_meta_flag flag)
{
	for (size_t i = 0; i < KITH_META_FIELD_COUNT; i++)
		if ((kith_meta_fields[i].flags & flag) != 0 &&
		    kith_bytes_are(key, kith_meta_fields[i].key))
			return true;
	return false;
}

bool kith_meta_next_shown(struct kith_bytes meta, size_t *at, struct kith_bytes *key,
			  struct kith_bytes *value)
{
	while (kith_tag_next(meta, at, key, value))
		if (!kith_meta_key_is(*key, KITH_META_INTERNAL))
			return true;
	return false;
}

struct kith_bytes kith_meta_get(struct kith_bytes meta, enum kith_meta_id id)
{
	struct kith_bytes key, value;
	size_t at = 0;

	while (meta.len > 0 && kith_tag_next(meta, &at, &key, &value))
		if (kith_bytes_are(key, kith_meta_fields[id].key))
			return value;
	return kith_bytes_of("");
}

bool kith_meta_has_mark(struct kith_bytes meta, enum kith_meta_id id)
{
	return kith_bytes_are(kith_meta_get(meta, id), KITH_EXTERNAL_VALUE);
}

/* Copies the pairs whose keys sort before `at_key`, or after it. Returns their number. */
static uint32_t copy_pairs(struct kith_writer *w, struct kith_bytes meta, const char *at_key,
			   bool wants_later)
{
	struct kith_bytes key, value;
	uint32_t count = 0;
	size_t at = 0;

	while (meta.len > 0 && kith_tag_next(meta, &at, &key, &value)) {
		const bool is_later = strncmp((const char *)key.p, at_key, key.len) > 0;

		if (is_later != wants_later || kith_bytes_are(key, at_key))
			continue;
		kith_write_keyn(w, (const char *)key.p, key.len);
		kith_write_textn(w, (const char *)value.p, value.len);
		count++;
	}
	return count;
}

/* The keys stay sorted, so that the definition compares equal after a restart. */
bool kith_meta_put(struct kith_definition *d, const char *key, const char *value)
{
	const size_t start = (size_t)d->addrs_len + d->ports_len + d->tags_len;
	const struct kith_bytes meta = {d->values + start, d->meta_len};
	struct kith_writer w;
	struct kith_buf buf;
	uint32_t keys;
	bool fits;

	kith_buf_init(&buf, &kith_alloc_libc, sizeof(d->values) - start);
	kith_write_init(&w, &kith_form_msgpack, &buf);
	kith_write_map(&w);
	keys = copy_pairs(&w, meta, key, false);
	kith_write_key_text(&w, key, value);
	keys += 1 + copy_pairs(&w, meta, key, true);
	kith_write_end(&w);
	fits = kith_write_done(&w) && keys <= KITH_META_KEYS_MAX;
	if (fits) {
		memcpy(d->values + start, buf.p, buf.len);
		d->meta_len = (uint16_t)buf.len;
	}
	kith_buf_fini(&buf);
	return fits;
}

bool kith_meta_mark(struct kith_definition *d, enum kith_meta_id id)
{
	return kith_meta_put(d, kith_meta_fields[id].key, KITH_EXTERNAL_VALUE);
}
