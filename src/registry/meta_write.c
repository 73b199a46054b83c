/* SPDX-License-Identifier: ISC */
#include "registry/meta_write.h"
#include "base/mem.h"
#include "base/text.h"

#include <string.h>

enum { KEY_BYTES_MAX = 128, VALUE_BYTES_MAX = 1024 };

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

/* The keys stay sorted, so that a definition compares equal after a restart. */
bool kith_meta_set(struct kith_bytes *meta, uint8_t *room, size_t size, const char *key,
		   const char *value)
{
	struct kith_writer w;
	struct kith_buf buf;
	uint32_t keys;
	bool fits;

	kith_buf_init(&buf, &kith_alloc_libc, size);
	kith_write_init(&w, &kith_form_msgpack, &buf);
	kith_write_map(&w);
	keys = copy_pairs(&w, *meta, key, false);
	if (value != NULL)
		kith_write_key_text(&w, key, value);
	keys += (value != NULL) + copy_pairs(&w, *meta, key, true);
	kith_write_end(&w);
	fits = kith_write_done(&w) && keys <= KITH_META_KEYS_MAX;
	if (fits) {
		memcpy(room, buf.p, buf.len);
		*meta = (struct kith_bytes){room, buf.len};
	}
	kith_buf_fini(&buf);
	return fits;
}

bool kith_meta_put(struct kith_definition *d, const char *key, const char *value)
{
	const size_t start = (size_t)d->addrs_len + d->ports_len + d->tags_len;
	struct kith_bytes meta = {d->values + start, d->meta_len};
	const bool fits =
		kith_meta_set(&meta, d->values + start, sizeof(d->values) - start, key, value);

	d->meta_len = (uint16_t)meta.len;
	return fits;
}

bool kith_meta_mark(struct kith_definition *d, enum kith_meta_id id)
{
	return kith_meta_put(d, kith_meta_fields[id].key, KITH_EXTERNAL_VALUE);
}

bool kith_tagged_add(struct kith_definition *d, const struct kith_tagged *tagged)
{
	char key[KEY_BYTES_MAX + 1], value[VALUE_BYTES_MAX + 1];
	struct kith_text k, v;

	kith_text_init(&k, key, sizeof(key));
	kith_text_str(&k, kith_meta_fields[KITH_META_TAGGED].key);
	kith_text_mem(&k, (const char *)tagged->name.p, tagged->name.len);
	kith_text_init(&v, value, sizeof(value));
	kith_text_u64(&v, tagged->port);
	kith_text_str(&v, tagged->is_own ? " own " : " external ");
	kith_text_mem(&v, (const char *)tagged->address.p, tagged->address.len);
	return !k.cut && !v.cut && kith_meta_put(d, key, value);
}
