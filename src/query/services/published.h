/* SPDX-License-Identifier: ISC */
/*
 * query/services/published.h: composes the record that this host publishes for a local service.
 *
 *	definition -> addresses -> tags and meta -> health -> weight -> drain -> record
 *
 * The tags are those of the definition or of its twin, and those that its checks grant.
 */
#ifndef KITH_QUERY_PUBLISHED_H
#define KITH_QUERY_PUBLISHED_H

#include "query/services/offers.h"

/* What a record has beyond its definition. Each step is taken only if the one before does not fit, so
 * that an addition never holds back a registration, a drain or a failure. */
enum kith_extent {
	KITH_EXTENT_WHOLE,
	KITH_EXTENT_BARE /* nothing is added; what is removed stays removed */
};

struct kith_published {
	struct kith_service_def
		def; /* borrows from this struct, from the definition and the offers */
	enum kith_extent extent;
	struct kith_verdict verdict;
	uint8_t tags[KITH_SERVICE_WORDS_MAX], meta[KITH_SERVICE_WORDS_MAX];
};

/* The definition need not be registered yet. */
void kith_published_compose(const struct kith_offers *o, const struct kith_definition *offer,
			    struct kith_published *out);

#endif
