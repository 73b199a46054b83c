/* SPDX-License-Identifier: ISC */
#include "directory/weights.h"
#include "base/text.h"
#include "directory/meta.h"

static bool scan(struct kith_bytes text, size_t *at, uint16_t *out)
{
	const size_t start = *at;
	uint32_t v = 0;

	while (*at < text.len && text.p[*at] >= '0' && text.p[*at] <= '9' && v <= UINT16_MAX)
		v = 10 * v + (uint32_t)(text.p[(*at)++] - '0');
	*out = (uint16_t)v;
	return *at > start && v <= UINT16_MAX;
}

static bool parse(struct kith_bytes text, struct kith_weights *out)
{
	size_t at = 0;

	if (!scan(text, &at, &out->passing) || at == text.len || text.p[at] != ',')
		return false;
	at++;
	return scan(text, &at, &out->warning) && at == text.len;
}

struct kith_weights kith_weights_of(struct kith_bytes meta, struct kith_weights fallback)
{
	struct kith_weights weights;

	return parse(kith_meta_get(meta, KITH_META_WEIGHTS), &weights) ? weights : fallback;
}

void kith_weights_print(struct kith_weights weights, char out[KITH_WEIGHTS_TEXT_SIZE])
{
	struct kith_text t;

	kith_text_init(&t, out, KITH_WEIGHTS_TEXT_SIZE);
	kith_text_u64(&t, weights.passing);
	kith_text_str(&t, ",");
	kith_text_u64(&t, weights.warning);
}
