/* SPDX-License-Identifier: ISC */
#include "directory/meta.h"
#include "base/bytes.h"

#include <kith/kith.h>
#include <stdckdint.h>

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
	const char *fail_open = kith_meta_fields[KITH_META_FAIL_OPEN].key;
	bool follows_socket = false;

	while (kith_tag_next(meta, at, key, value)) {
		if (!kith_meta_key_is(*key, KITH_META_INTERNAL) &&
		    !(follows_socket && kith_bytes_are(*key, fail_open)))
			return true;
		follows_socket = kith_bytes_are(*key, kith_meta_fields[KITH_META_SOCKET].key);
	}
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

uint32_t kith_meta_drained_until_s(const struct kith_service *s)
{
	const struct kith_bytes text = s->maintenance
					       ? kith_meta_get(s->meta, KITH_META_DRAINED_UNTIL)
					       : kith_bytes_of("");
	uint32_t until_s = 0;

	for (size_t i = 0; i < text.len; i++)
		if (text.p[i] < '0' || text.p[i] > '9' || ckd_mul(&until_s, until_s, 10) ||
		    ckd_add(&until_s, until_s, text.p[i] - '0'))
			return 0;
	return until_s;
}
