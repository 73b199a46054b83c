/* SPDX-License-Identifier: ISC */
#include "core/services/severity.h"

#include "base/bytes.h"
#include "base/checked_tags.h"
#include "core/trust/rumor.h"
#include "wire/record.h"

enum { ROLES_MAX = 16 }; /* as many as a service has checks; bounds the work for a peer's record */

enum kith_severity kith_service_severity(uint8_t flags, const struct kith_service_body *body)
{
	if ((flags & KITH_SERVICE_DELETED) != 0)
		return KITH_SEVERITY_DELETED;
	if ((flags & KITH_SERVICE_MAINTENANCE) != 0)
		return KITH_SEVERITY_DRAINED;
	if (body->health >= KITH_SERVICE_CRITICAL)
		return KITH_SEVERITY_CRITICAL;
	if (body->weight == 0)
		return KITH_SEVERITY_WEIGHTLESS;
	return body->health == KITH_SERVICE_WARNING ? KITH_SEVERITY_WARNING : KITH_SEVERITY_PASSING;
}

enum kith_severity kith_record_severity(const struct kith_service_record *s)
{
	const struct kith_service_body body = kith_service_body_of(s);

	return kith_service_severity(s->flags, &body);
}

bool kith_offer_is_worsened(const struct kith_service_entry *o, enum kith_severity severity)
{
	return o != NULL && (severity > kith_record_severity(o->record) ||
			     (o->whole != NULL && severity > kith_record_severity(o->whole)));
}

static bool has_tag(const struct kith_service_body *body, struct kith_bytes wanted)
{
	struct kith_bytes tag;

	for (size_t at = 0; kith_texts_next(body->tags, &at, &tag) == 1;)
		if (kith_bytes_equal(tag, wanted))
			return true;
	return false;
}

static struct kith_bytes roles_of(const struct kith_service_body *body)
{
	struct kith_bytes key, value;

	for (size_t at = 0;
	     body->meta.len > 0 && kith_tags_next(body->meta, &at, &key, &value) == 1;)
		if (kith_bytes_are(key, KITH_CHECKED_TAGS_KEY))
			return value;
	return kith_bytes_of("");
}

/* Returns true if `a` has a tag from a check, and `b` lacks that tag. */
static bool has_further_role(const struct kith_service_body *a, const struct kith_service_body *b)
{
	const struct kith_bytes roles = roles_of(a);
	struct kith_bytes role;
	size_t at = 0;

	for (int i = 0; i < ROLES_MAX && kith_checked_tag_next(roles, &at, &role); i++)
		if (has_tag(a, role) && !has_tag(b, role))
			return true;
	return false;
}

static struct kith_service_body listed_body(const struct kith_service_entry *o)
{
	const struct kith_service_record *s = o != NULL ? kith_offer_listed(o) : NULL;

	return s != NULL ? kith_service_body_of(s) : (struct kith_service_body){0};
}

bool kith_offer_loses_role(const struct kith_service_entry *o, const struct kith_service_body *body)
{
	const struct kith_service_body listed = listed_body(o);

	/* The record of a service in fragments says nothing of its tags. */
	return (body->flags & KITH_SERVICE_CUT) == 0 && has_further_role(&listed, body);
}

bool kith_offer_gains_role(const struct kith_service_entry *o, const struct kith_service_body *body)
{
	const struct kith_service_body listed = listed_body(o);

	return has_further_role(body, &listed);
}

bool kith_offer_is_spreading(const struct kith_node *n, const struct kith_service_entry *o)
{
	const struct kith_rumor *r =
		o != NULL ? kith_rumor_of(n, o->rumor, &o->record->fact) : NULL;

	return r != NULL && r->lane == KITH_LANE_RECORD;
}
