/* SPDX-License-Identifier: ISC */
#include "query/services/warm_up.h"
#include "base/time.h"
#include "directory/weights.h"
#include "query/services/offers_in.h"

enum { STEPS = 10 };

static kith_us span_of(const struct kith_definition *offer)
{
	struct kith_service_def def;

	kith_definition_def(offer, &def);
	return kith_warm_up_us(def.meta);
}

/* A check without a result says nothing: kithd may have restarted beside a warm server. */
static bool is_serving(const struct kith_warmth *warmth, const struct kith_published *p)
{
	if (p->def.maintenance)
		return false;
	return p->def.health != KITH_SERVICE_CRITICAL ||
	       (warmth->is_serving && p->verdict.is_guess &&
		p->verdict.health == KITH_SERVICE_CRITICAL);
}

/* Every service has a start, so that a warm-up that is added later leaves a warm server alone. */
bool kith_warm_up_follow(struct kith_offers *o, kith_us now, struct kith_definition *offer,
			 const struct kith_published *p)
{
	struct kith_warmth *warmth = &offer->warmth;
	const kith_us step_us = span_of(offer) / STEPS;
	const uint8_t before = warmth->percent;

	if (is_serving(warmth, p) != warmth->is_serving) {
		*warmth = (struct kith_warmth){.since = now, .is_serving = !warmth->is_serving};
		o->revision += step_us > 0;
	}
	warmth->percent = 0;
	warmth->has_steps = warmth->is_serving && step_us > 0;
	if (warmth->is_serving && now - warmth->since < STEPS * step_us) {
		const kith_us step = kith_us_elapsed(warmth->since, now) / step_us;

		warmth->percent = step > 0 ? (uint8_t)(step * 100 / STEPS) : 1;
		o->warm_up_at = kith_us_min(o->warm_up_at, warmth->since + (step + 1) * step_us);
	}
	return warmth->percent != before;
}

void kith_warm_up_write(const struct kith_offers *o, const struct kith_definition *offer,
			struct kith_writer *w)
{
	if (!offer->warmth.is_serving || span_of(offer) == 0)
		return;
	kith_write_key_map(w, "warm_up");
	kith_write_key_u64(w, "since_us", (uint64_t)offer->warmth.since);
	kith_boot_write(o, w);
	kith_write_end(w);
}

bool kith_warm_up_restore(const struct kith_offers *o, kith_us now, struct kith_definition *offer,
			  struct kith_value entry)
{
	const struct kith_value stored = kith_value_get(entry, "warm_up");
	uint64_t since_us;

	if (offer == NULL || !kith_value_u64(kith_value_get(stored, "since_us"), &since_us) ||
	    since_us > (uint64_t)now || !kith_boot_is_current(&o->machine, stored))
		return false;
	offer->warmth = (struct kith_warmth){.since = (kith_us)since_us, .is_serving = true};
	return true;
}
