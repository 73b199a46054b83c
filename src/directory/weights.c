/* SPDX-License-Identifier: ISC */
#include "directory/weights.h"
#include "base/ascii.h"
#include "base/duration.h"
#include "base/text.h"
#include "directory/meta.h"

struct kith_weights kith_weights_of(struct kith_bytes meta, struct kith_weights fallback)
{
	const struct kith_bytes text = kith_meta_get(meta, KITH_META_WEIGHTS);
	uint64_t passing = 0, warning;
	const size_t comma = kith_decimal_scan(text.p, text.len, UINT16_MAX, &passing);

	if (comma == 0 || comma == text.len || text.p[comma] != ',' ||
	    !kith_decimal_parse((struct kith_bytes){text.p + comma + 1, text.len - comma - 1},
				UINT16_MAX, &warning))
		return fallback;
	return (struct kith_weights){.passing = (uint16_t)passing, .warning = (uint16_t)warning};
}

void kith_weights_print(struct kith_weights weights, char out[KITH_WEIGHTS_TEXT_SIZE])
{
	struct kith_text t;

	kith_text_init(&t, out, KITH_WEIGHTS_TEXT_SIZE);
	kith_text_u64(&t, weights.passing);
	kith_text_str(&t, ",");
	kith_text_u64(&t, weights.warning);
}

kith_us kith_warm_up_us(struct kith_bytes meta)
{
	kith_us us = 0;

	return kith_duration_scan(kith_meta_get(meta, KITH_META_WARM_UP), &us) == 0 &&
			       us <= KITH_WARM_UP_MAX_US
		       ? us
		       : 0;
}

uint8_t kith_share_parse(struct kith_bytes text)
{
	uint64_t percent;

	if (text.len > 0 && text.p[text.len - 1] == '%')
		text.len--;
	return kith_decimal_parse(text, KITH_SHARE_PERCENT_MAX, &percent) ? (uint8_t)percent : 0;
}

uint8_t kith_share_of(struct kith_bytes meta)
{
	return kith_share_parse(kith_meta_get(meta, KITH_META_SHARE));
}

uint16_t kith_full_weight_of(struct kith_bytes meta, uint16_t weight)
{
	uint64_t full;

	if (kith_decimal_parse(kith_meta_get(meta, KITH_META_FULL_WEIGHT), UINT16_MAX, &full))
		return (uint16_t)full;
	return kith_weight_percent_of(meta) != 0 && kith_share_of(meta) == 0 ? weight : 0;
}

uint8_t kith_weight_percent_of(struct kith_bytes meta)
{
	uint64_t percent;

	return kith_decimal_parse(kith_meta_get(meta, KITH_META_WEIGHT_PERCENT), 100, &percent)
		       ? (uint8_t)percent
		       : 0;
}
