/* SPDX-License-Identifier: ISC */
#include "core/services/severity.h"

#include "core/trust/rumor.h"
#include "wire/roles.h"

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

static struct kith_service_body listed_body(const struct kith_service_entry *o)
{
	const struct kith_service_record *s = o != NULL ? kith_offer_listed(o) : NULL;

	return s != NULL ? kith_service_body_of(s) : (struct kith_service_body){0};
}

bool kith_offer_loses_role(const struct kith_service_entry *o, const struct kith_service_body *body)
{
	const struct kith_service_body listed = listed_body(o);

	/* The record of a service in fragments says nothing of its tags. */
	return (body->flags & KITH_SERVICE_CUT) == 0 && kith_roles_exceed(&listed, body);
}

bool kith_offer_gains_role(const struct kith_service_entry *o, const struct kith_service_body *body)
{
	const struct kith_service_body listed = listed_body(o);

	return kith_roles_exceed(body, &listed);
}

bool kith_offer_is_spreading(const struct kith_node *n, const struct kith_service_entry *o)
{
	const struct kith_rumor *r =
		o != NULL ? kith_rumor_of(n, o->rumor, &o->record->fact) : NULL;

	return r != NULL && r->lane == KITH_LANE_RECORD;
}
