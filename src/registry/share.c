/* SPDX-License-Identifier: ISC */
#include "registry/share.h"

#include "base/bytes.h"
#include "directory/grade.h"
#include "registry/meta_write.h"
#include "registry/offers_in.h"
#include "registry/overrides.h"
#include "registry/share_rules.h"

#include <stdio.h>

const char *kith_share_define(struct kith_definition *d, struct kith_value argument)
{
	char pair[KITH_SHARE_TEXT_SIZE];
	struct kith_service_def def;
	struct kith_bytes text;

	if (kith_value_text(argument, &text)) {
		if (kith_share_parse(text) == 0)
			return KITH_SHARE_RULE;
		snprintf(pair, sizeof(pair), "%u%%", kith_share_parse(text));
		if (!kith_meta_put(d, kith_meta_fields[KITH_META_SHARE].key, pair))
			return "does not fit beside the tags and the meta; shorten them";
	}
	kith_definition_def(d, &def);
	if (kith_meta_get(def.meta, KITH_META_SHARE).len == 0)
		return NULL;
	if (kith_share_of(def.meta) == 0)
		return KITH_SHARE_RULE;
	return kith_meta_has_mark(def.meta, KITH_META_EXTERNAL) ? KITH_SHARE_EXTERNAL : NULL;
}

uint8_t kith_share_percent(const struct kith_offers *o, const struct kith_definition *offer)
{
	const struct kith_override *v = kith_override_of(o, offer->id);
	struct kith_service_def def;
	uint8_t percent;

	kith_definition_def(offer, &def);
	percent = v != NULL && kith_override_sets_weight(v) ? v->share_percent
							    : kith_share_of(def.meta);
	return percent != 0 && !kith_meta_has_mark(def.meta, KITH_META_EXTERNAL) ? percent : 0;
}

static struct kith_offer_range range_of(const struct kith_offers *o,
					const struct kith_definition *offer)
{
	return o->shares.view != NULL
		       ? kith_directory_offers(o->shares.view, kith_bytes_of(offer->name))
		       : (struct kith_offer_range){};
}

/* The instance itself counts even while it is not usable, so that it returns with the right weight.
 * So do those that only this host cannot reach, as on another spoke. Returns its rank in its group. */
static uint32_t take_census(const struct kith_offers *o, const struct kith_definition *offer,
			    uint8_t percent, struct kith_share_census *c)
{
	const struct kith_offer_range all = range_of(o, offer);
	uint32_t rank = 0;

	*c = (struct kith_share_census){};
	for (uint32_t i = 0; i < all.count; i++) {
		const struct kith_offer *each = kith_range_offer(&all, i);

		if (each->service.self && kith_bytes_are(each->service.id, offer->id)) {
			rank = c->members[percent];
		} else if (kith_offer_is_usable_nearby(each) && each->share_percent != 0) {
			c->members[each->share_percent]++;
		} else if (kith_offer_is_usable_nearby(each)) {
			c->rest_hundredths += kith_offer_share(each);
			c->rest_weight += each->service.weight;
		}
	}
	c->members[percent]++;
	return rank;
}

void kith_share_follow(const struct kith_offers *o, struct kith_definition *offer)
{
	const uint8_t percent = kith_share_percent(o, offer);
	struct kith_share_census census;
	uint32_t rank, hundredths;

	if (percent == 0) {
		offer->share = (struct kith_own_share){};
		return;
	}
	rank = take_census(o, offer, percent, &census);
	hundredths = kith_share_hundredths(&census, percent, rank);
	offer->share.index = range_of(o, offer).index;
	if (offer->share.percent != percent ||
	    kith_share_has_moved(offer->share.weight_hundredths, hundredths))
		offer->share.weight_hundredths = hundredths;
	offer->share.percent = percent;
}

void kith_shares_tick(struct kith_offers *o, kith_us now, const struct kith_directory *d)
{
	if (o->shares.view == d && o->shares.index == d->last.services)
		return;
	o->shares.view = d;
	o->shares.index = d->last.services;
	for (uint32_t i = 0; i < o->count; i++) {
		struct kith_definition *offer = o->all[i];
		const struct kith_own_share before = offer->share;

		if (before.percent == 0 || before.index == range_of(o, offer).index)
			continue;
		kith_share_follow(o, offer);
		if (offer->share.weight_hundredths != before.weight_hundredths &&
		    kith_offers_tell(o, now, offer) == KITH_ENOMEM)
			kith_offers_review_by(o, now + KITH_SECOND);
	}
}

/* A tenth of the share is the tolerance. */
static bool misses(double attained_percent, uint8_t percent)
{
	return attained_percent < .9 * percent || attained_percent > 1.1 * percent;
}

bool kith_share_describe_doubt(const struct kith_offers *o, const struct kith_definition *offer,
			       char out[KITH_SHARE_DOUBT_BYTES])
{
	const uint8_t percent = offer->share.percent;
	struct kith_share_census c;
	double exact, whole;

	if (percent == 0)
		return false;
	(void)take_census(o, offer, percent, &c);
	exact = kith_share_attained_percent(&c, percent, false);
	whole = kith_share_attained_percent(&c, percent, true);
	if (kith_share_total_percent(&c) > 100)
		snprintf(out, KITH_SHARE_DOUBT_BYTES,
			 "the shares of %s add up to %u%%, so %u%% is scaled down to %.0f%%; lower "
			 "a share",
			 offer->name, kith_share_total_percent(&c), percent, exact);
	else if (misses(exact, percent) && c.rest_hundredths == 0)
		snprintf(out, KITH_SHARE_DOUBT_BYTES,
			 "the share of %u%% in %s gets %.0f%%, because no usable instance takes "
			 "the rest",
			 percent, offer->name, exact);
	else if (misses(exact, percent))
		snprintf(out, KITH_SHARE_DOUBT_BYTES,
			 "the share of %u%% in %s gets %.0f%%; %s the other weights", percent,
			 offer->name, exact, exact > percent ? "raise" : "lower");
	else if (misses(whole, percent))
		snprintf(out, KITH_SHARE_DOUBT_BYTES,
			 "the share of %u%% in %s gets %.0f%% from Consul's clients, which see "
			 "only whole "
			 "weights; for them, raise the other weights to 100 or more",
			 percent, offer->name, whole);
	else
		return false;
	return true;
}
