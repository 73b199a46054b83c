/* SPDX-License-Identifier: ISC */
#include "wire/roles.h"

#include "base/ascii.h"
#include "base/bytes.h"
#include "base/checked_tags.h"
#include "wire/mp.h"
#include "wire/record.h"

enum { ROLES_MAX = 16 }; /* as many as a service has checks; bounds the work for a peer's record */

struct roles {
	struct kith_bytes all[ROLES_MAX];
	unsigned count;
};

static struct kith_bytes value_of(const struct kith_service_body *body, const char *wanted)
{
	struct kith_bytes key, value;

	for (size_t at = 0;
	     body->meta.len > 0 && kith_tags_next(body->meta, &at, &key, &value) == 1;)
		if (kith_bytes_are(key, wanted))
			return value;
	return kith_bytes_of("");
}

static struct roles roles_of(const struct kith_service_body *body)
{
	const struct kith_bytes list = value_of(body, KITH_CHECKED_TAGS_KEY);
	struct roles roles = {};

	for (size_t at = 0;
	     roles.count < ROLES_MAX && kith_checked_tag_next(list, &at, &roles.all[roles.count]);)
		roles.count++;
	return roles;
}

kith_us kith_roles_grace_us(const struct kith_service_body *body)
{
	uint64_t ms;

	return kith_decimal_parse(value_of(body, KITH_ROLE_GRACE_KEY), UINT32_MAX, &ms)
		       ? (kith_us)ms * KITH_MS
		       : KITH_NEVER;
}

static bool has_tag(const struct kith_service_body *body, struct kith_bytes wanted)
{
	struct kith_bytes tag;

	for (size_t at = 0; kith_texts_next(body->tags, &at, &tag) == 1;)
		if (kith_bytes_equal(tag, wanted))
			return true;
	return false;
}

bool kith_roles_exceed(const struct kith_service_body *a, const struct kith_service_body *b)
{
	const struct roles roles = roles_of(a);

	for (unsigned i = 0; i < roles.count; i++)
		if (has_tag(a, roles.all[i]) && !has_tag(b, roles.all[i]))
			return true;
	return false;
}

static bool is_role(const struct roles *roles, struct kith_bytes tag)
{
	for (unsigned i = 0; i < roles->count; i++)
		if (kith_bytes_equal(tag, roles->all[i]))
			return true;
	return false;
}

size_t kith_roles_omit(const struct kith_service_body *body, uint8_t *out)
{
	const struct roles roles = roles_of(body);
	struct kith_mp_out w = {.p = out, .room = body->tags.len};
	struct kith_bytes tag;
	uint32_t count = 0;

	for (size_t at = 0; kith_texts_next(body->tags, &at, &tag) == 1;)
		count += !is_role(&roles, tag);
	if (count > 0)
		kith_mp_put_array(&w, count);
	for (size_t at = 0; kith_texts_next(body->tags, &at, &tag) == 1;)
		if (!is_role(&roles, tag))
			kith_mp_put_str(&w, tag);
	return w.len;
}
