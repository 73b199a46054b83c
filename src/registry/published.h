/* SPDX-License-Identifier: ISC */
/*
 * registry/published.h: composes the record that this host publishes for a local service.
 *
 *	definition -> addresses -> tags and meta -> claim -> marks -> health -> share and warm-up
 *	-> sockets -> weight -> drain
 *
 * The tags are those of the definition or of its twin, and those that its checks grant. The operator's
 * override comes last: it can remove a tag that has a check, but cannot grant it.
 */
#ifndef KITH_QUERY_PUBLISHED_H
#define KITH_QUERY_PUBLISHED_H

#include "registry/offers.h"
#include "registry/override.h"

/* What a record has beyond its definition. Each step is taken only if the one before does not fit, so
 * that an addition never holds back a registration, a drain or a failure. */
enum kith_extent {
	KITH_EXTENT_WHOLE,
	KITH_EXTENT_CHECKED, /* the override adds no tags and no meta */
	KITH_EXTENT_BARE     /* nothing is added; what is removed stays removed */
};

struct kith_published {
	struct kith_service_def
		def; /* borrows from this struct, from the definition and the offers */
	enum kith_extent extent;
	struct kith_verdict verdict;
	bool is_local; /* it is critical only for that reason; see base/listening.h */
	uint8_t tags[KITH_SERVICE_WORDS_MAX], meta[KITH_SERVICE_WORDS_MAX];
	uint8_t stated_meta[KITH_SERVICE_WORDS_MAX], marked_meta[KITH_SERVICE_WORDS_MAX];
	uint8_t claimed_meta[KITH_SERVICE_WORDS_MAX], warming_meta[KITH_SERVICE_WORDS_MAX];
	uint8_t explained_meta[KITH_SERVICE_WORDS_MAX];
};

/* The definition need not be registered yet. */
void kith_published_compose(const struct kith_offers *o, const struct kith_definition *offer,
			    struct kith_published *out);
/* The same with the stated weight, for an answer that a client may register again. */
void kith_published_compose_warm(const struct kith_offers *o, const struct kith_definition *offer,
				 struct kith_published *out);
/* Returns the record as a reader would see it, without a key. It borrows from `p`. */
struct kith_service kith_published_service(const struct kith_published *p,
					   const struct kith_member *self);
/* Returns KITH_ETOOBIG or KITH_EFULL unless the whole record fits with this override, even when all
 * checks grant their tags. */
[[nodiscard]] int kith_published_verify(const struct kith_offers *o,
					const struct kith_definition *offer,
					const struct kith_override *override);

#endif
