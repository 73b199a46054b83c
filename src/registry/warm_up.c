/* SPDX-License-Identifier: ISC */
#include "registry/warm_up.h"
#include "base/time.h"
#include "directory/weights.h"
#include "registry/offers_in.h"

enum { STEPS = 10, BUSY_STEPS_PER_S = 5 };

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

/* Returns 0 outside a warm-up. */
static uint8_t percent_at(const struct kith_warmth *warmth, kith_us step_us, kith_us now)
{
	if (!warmth->is_serving || step_us == 0 || now - warmth->since >= STEPS * step_us)
		return 0;
	const kith_us step = kith_us_elapsed(warmth->since, now) / step_us;

	return step > 0 ? (uint8_t)(step * 100 / STEPS) : 1;
}

/* While records wait, steps take only half of the host's rate. So the queue empties, which a service
 * that has changed recently needs, and yet endless other changes stop no warm-up. */
static bool may_step(struct kith_offers *o, kith_us now)
{
	if (kith_node_services_queued(o->node, NULL) == 0)
		return true;
	if (now >= o->busy_steps_until) {
		o->busy_steps_until = now + KITH_SECOND;
		o->busy_steps = 0;
	}
	if (o->busy_steps == BUSY_STEPS_PER_S) {
		o->warm_up_at = kith_us_min(o->warm_up_at, o->busy_steps_until);
		return false;
	}
	o->busy_steps++;
	return true;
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
	const uint8_t percent = percent_at(warmth, step_us, now);

	warmth->has_steps = warmth->is_serving && step_us > 0;
	if (warmth->has_steps && warmth->percent != 0 && warmth->percent != percent &&
	    !may_step(o, now))
		return false;
	warmth->percent = percent;
	if (warmth->percent != 0) {
		const kith_us step = kith_us_elapsed(warmth->since, now) / step_us;

		o->warm_up_at = kith_us_min(o->warm_up_at, warmth->since + (step + 1) * step_us);
	}
	return warmth->percent != before;
}

void kith_warm_up_tick(struct kith_offers *o, kith_us now)
{
	const uint32_t first = o->warm_up_turn;

	if (now < o->warm_up_at)
		return;
	o->warm_up_at = KITH_NEVER;
	for (uint32_t i = 0; i < o->count; i++) {
		const uint32_t place = (first + i) % o->count;
		struct kith_definition *offer = o->all[place];
		const uint8_t before = offer->warmth.percent;

		if (before != 0 && kith_offers_tell(o, now, offer) == KITH_ENOMEM)
			kith_offers_review_by(o, now + KITH_SECOND);
		if (offer->warmth.percent != before)
			o->warm_up_turn = place + 1;
	}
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
