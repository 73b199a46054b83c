/* SPDX-License-Identifier: ISC */
/* Changes what is decided about an id, and publishes the result. */
#include "registry/offers_in.h"
#include "registry/overrides.h"

#include <string.h>

static bool is_same(const struct kith_overridden *a, const struct kith_overridden *b)
{
	return kith_override_is_same(&a->override, &b->override) &&
	       a->drained_until == b->drained_until && strcmp(a->reason, b->reason) == 0;
}

int kith_overrides_put(struct kith_offers *o, kith_us now, const struct kith_overridden *wanted)
{
	const struct kith_overridden before = kith_overrides_copy(o, wanted->id);
	int rc;

	if (is_same(&before, wanted))
		return 0;
	rc = kith_overrides_store(o, wanted);
	if (rc != 0)
		return rc;
	rc = kith_offers_publish(o, now, wanted->id);
	if (rc != 0)
		(void)kith_overrides_store(o, &before); /* its entry exists, so this cannot fail */
	kith_overrides_prune(o, wanted->id);
	o->edits += rc == 0;
	o->revision += rc == 0;
	return rc;
}

int kith_overrides_set(struct kith_offers *o, kith_us now, const char *id,
		       const struct kith_override *v)
{
	const struct kith_definition *offer = kith_offers_get(o, id);
	struct kith_overridden wanted = kith_overrides_copy(o, id);
	const int rc = offer != NULL && kith_override_adds_to(v, &wanted.override)
			       ? kith_published_verify(o, offer, v)
			       : 0;

	wanted.override = *v;
	return rc != 0 ? rc : kith_overrides_put(o, now, &wanted);
}
