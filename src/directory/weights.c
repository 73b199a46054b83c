/* SPDX-License-Identifier: ISC */
#include "directory/weights.h"
#include "base/ascii.h"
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
