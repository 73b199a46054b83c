/* SPDX-License-Identifier: ISC */
#include "registry/role.h"
#include "base/bytes.h"
#include "directory/directory.h"
#include "directory/meta.h"

#include <string.h>

static struct kith_bytes meta_of(const struct kith_definition *d)
{
	struct kith_service_def def;

	kith_definition_def(d, &def);
	return def.meta;
}

bool kith_check_decides(const struct kith_check *c, struct kith_bytes tag)
{
	return kith_fold_compare(kith_bytes_of(c->tag), tag) == 0;
}

const struct kith_check *kith_claim_check(const struct kith_definition *d)
{
	for (const struct kith_check *c = d->checks; c < d->checks + d->check_count; c++) {
		struct kith_bytes declared;

		if (!kith_check_sets_tag(c) || kith_meta_has_mark(meta_of(d), KITH_META_EXTERNAL))
			continue;
		declared = kith_meta_get(meta_of(d), KITH_META_SOLE_TAG);
		if (declared.len > 0 ? kith_check_decides(c, declared)
				     : kith_check_decides(c, kith_bytes_of("primary")) ||
					       kith_check_decides(c, kith_bytes_of("master")) ||
					       kith_check_decides(c, kith_bytes_of("leader")))
			return c;
	}
	return NULL;
}

bool kith_role_is_declared(const struct kith_definition *d)
{
	return kith_meta_get(meta_of(d), KITH_META_SOLE_TAG).len > 0;
}

/* Each tag is in the list of the meta, too. */
bool kith_roles_have_room(const struct kith_definition *d, bool is_stored)
{
	enum { HEAD_BYTES = 3 }; /* of a msgpack text, array or map */
	size_t bytes =
		d->tags_len + d->meta_len + strlen(KITH_CHECKED_TAGS_KEY) + (size_t)4 * HEAD_BYTES;
	uint32_t checked = 0, tags = 0, keys = 0;
	const struct kith_check *role = is_stored ? NULL : kith_claim_check(d);
	struct kith_service_def def;
	struct kith_bytes key, value;

	for (const struct kith_check *c = d->checks; c < d->checks + d->check_count; c++) {
		checked += kith_check_sets_tag(c);
		bytes += kith_check_sets_tag(c) ? 2 * strlen(c->tag) + HEAD_BYTES : 0;
	}
	if (checked == 0)
		return true;
	if (role != NULL) {
		bytes += strlen(kith_meta_fields[KITH_META_CLAIM].key) + strlen(role->tag) +
			 KITH_CLAIM_TEXT_SIZE - KITH_CHECK_TAG_MAX + (size_t)2 * HEAD_BYTES;
		keys++;
	}
	kith_definition_def(d, &def);
	for (size_t at = 0; kith_text_next(def.tags, &at, &key);)
		tags++;
	for (size_t at = 0; def.meta.len > 0 && kith_tag_next(def.meta, &at, &key, &value);)
		keys++;
	return bytes <= KITH_SERVICE_WORDS_MAX && tags + checked <= KITH_META_KEYS_MAX &&
	       keys < KITH_META_KEYS_MAX;
}
