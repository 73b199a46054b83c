/* SPDX-License-Identifier: ISC */
/* Whether a service or the host is drained, and why. */
#include "codec/calls.h"
#include "registry/offers_in.h"
#include "registry/overrides.h"

const char *kith_offer_drain_reason(const struct kith_definition *offer)
{
	if (offer->is_drained)
		return offer->reason;
	return offer->is_stopping ? KITH_DRAIN_STOPPING : NULL;
}

bool kith_offers_is_shutting_down(const struct kith_offers *o)
{
	return o->is_shutting_down;
}

bool kith_offers_is_drained(const struct kith_offers *o)
{
	return o->is_drained || o->is_shutting_down;
}

const char *kith_offers_drain_reason(const struct kith_offers *o)
{
	if (o->is_shutting_down && o->reason[0] == '\0')
		return KITH_DRAIN_SHUTTING_DOWN;
	return kith_offers_is_drained(o) ? o->reason : NULL;
}

const char *kith_offers_any_drain_reason(const struct kith_offers *o,
					 const struct kith_definition *offer)
{
	const char *reason = kith_offer_drain_reason(offer);

	if (reason == NULL)
		reason = kith_timed_drain_reason(o, offer->id);
	return reason != NULL ? reason : kith_offers_drain_reason(o);
}
