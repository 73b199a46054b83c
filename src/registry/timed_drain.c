/* SPDX-License-Identifier: ISC */
#include "registry/timed_drain.h"
#include "base/check.h"
#include "base/time.h"
#include "registry/offers_in.h"
#include "registry/overrides.h"

#include <string.h>

#define RETRY_GAP KITH_SECOND /* after the node has refused the record of an expired drain */

static int set(struct kith_offers *o, kith_us now, const char *id, const char *reason,
	       kith_us until, uint32_t until_s)
{
	struct kith_overridden wanted = kith_overrides_copy(o, id != NULL ? id : "");

	KITH_ASSERT(strlen(reason) < sizeof(wanted.reason));
	wanted.drained_until = until;
	wanted.drained_until_s = until_s;
	memcpy(wanted.reason, reason, strlen(reason) + 1);
	return kith_overrides_put(o, now, &wanted);
}

const char *kith_lasting_drain_reason(const struct kith_offers *o, const char *id)
{
	const struct kith_definition *offer = kith_offers_get(o, id);

	if (offer != NULL && offer->is_drained)
		return offer->reason;
	return o->is_drained && kith_timed_drain_reason(o, "") == NULL ? o->reason : NULL;
}

int kith_timed_drain_start(struct kith_offers *o, kith_us now, const char *id, const char *reason,
			   kith_us until, uint32_t until_s)
{
	if (id == NULL && kith_lasting_drain_reason(o, "") != NULL)
		return 0;
	const int rc = set(o, now, id, reason, until, until_s);

	return rc == 0 && id == NULL ? kith_offers_maintain(o, now, NULL, true, reason) : rc;
}

int kith_timed_drain_cancel(struct kith_offers *o, kith_us now, const char *id)
{
	struct kith_definition *offer = id != NULL ? kith_offers_get(o, id) : NULL;

	if (offer != NULL && !offer->is_drained && kith_timed_drain_reason(o, id) != NULL)
		kith_offers_recheck(o, now, offer);
	return set(o, now, id, "", 0, 0);
}

/* An entry may go with its drain, so its id is copied. */
int kith_timed_drain_cancel_all(struct kith_offers *o, kith_us now)
{
	char id[KITH_SERVICE_ID_MAX + 1];
	int rc = 0;

	for (uint32_t i = o->overrides.count; rc == 0 && i-- > 0;) {
		memcpy(id, o->overrides.all[i]->id, sizeof(id));
		rc = kith_timed_drain_cancel(o, now, id);
	}
	return rc;
}

static void retry_later(struct kith_offers *o, kith_us now, const char *id)
{
	struct kith_overridden later = kith_overrides_copy(o, id);

	later.drained_until = kith_us_add(now, RETRY_GAP);
	(void)kith_overrides_store(o, &later); /* its entry has room, so this cannot fail */
}

bool kith_timed_drain_expire(struct kith_offers *o, kith_us now, char id[KITH_SERVICE_ID_MAX + 1])
{
	for (uint32_t i = 0; i < o->overrides.count && kith_timed_drain_deadline(o) <= now; i++) {
		const kith_us end = o->overrides.all[i]->drained_until;

		if (end == 0 || end > now)
			continue;
		memcpy(id, o->overrides.all[i]->id, KITH_SERVICE_ID_MAX + 1);
		if (id[0] == '\0' && kith_offers_maintain(o, now, NULL, false, "") != 0)
			kith_offers_review_by(o, kith_us_add(now, RETRY_GAP));
		if (kith_timed_drain_cancel(o, now, id) == 0)
			return true;
		retry_later(o, now, id);
	}
	return false;
}

/* The undrain of the host would also end the drain of a shutdown. */
kith_us kith_timed_drain_deadline(const struct kith_offers *o)
{
	return o->overrides.count > 0 && !o->is_shutting_down ? o->overrides.first_end : KITH_NEVER;
}
