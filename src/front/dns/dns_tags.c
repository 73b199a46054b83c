/* SPDX-License-Identifier: ISC */
#include "front/dns/dns_tags.h"
#include "base/ascii.h"
#include "base/check.h"
#include "front/dns/dns_name.h"

#include <string.h>

static bool has_tag(struct kith_bytes tags, struct kith_bytes wanted)
{
	struct kith_bytes tag;

	for (size_t at = 0; kith_text_next(tags, &at, &tag);)
		if (kith_fold_compare(tag, wanted) == 0)
			return true;
	return false;
}

/* Returns true if this dot lies within a version, so that 1.2.1 is never the tags 1.2 and 1. */
static bool is_in_version(struct kith_bytes labels, size_t dot)
{
	size_t end = dot + 1;

	while (end < labels.len && kith_is_digit(labels.p[end]))
		end++;
	return kith_is_digit(labels.p[dot - 1]) && (end == labels.len || labels.p[end] == '.');
}

/* Takes tags off the end of the labels. is_left[n] means that some tags account for all but n bytes. */
enum kith_dns_match kith_dns_match_tags(struct kith_bytes tags, struct kith_bytes labels)
{
	enum kith_dns_match best = KITH_DNS_MATCH_NONE;
	bool is_left[KITH_DNS_NAME_MAX + 1] = {};
	struct kith_bytes tag;

	if (has_tag(tags, labels))
		return KITH_DNS_MATCH_ONE;
	KITH_ASSERT(labels.len <= KITH_DNS_NAME_MAX);
	is_left[labels.len] = true;
	for (struct kith_bytes rest = labels; rest.len > 0; rest.len--) {
		for (size_t at = 0; is_left[rest.len] && kith_text_next(tags, &at, &tag);) {
			if (kith_fold_compare(tag, rest) == 0)
				return KITH_DNS_MATCH_SEVERAL;
			if (kith_dns_is_above(tag, rest)) {
				const size_t dot = rest.len - tag.len - 1;

				is_left[dot] = !is_in_version(labels, dot);
			} else if (kith_dns_is_above(rest, tag)) {
				best = KITH_DNS_MATCH_ABOVE;
			}
		}
	}
	return best;
}

enum kith_dns_match kith_dns_needed_match(const struct kith_offer_range *range,
					  struct kith_bytes labels)
{
	if (labels.len == 0 || memchr(labels.p, '.', labels.len) == NULL)
		return KITH_DNS_MATCH_ONE;
	for (uint32_t i = 0; i < range->count; i++)
		if (has_tag(kith_range_offer(range, i)->service.tags, labels))
			return KITH_DNS_MATCH_ONE;
	return KITH_DNS_MATCH_SEVERAL;
}
