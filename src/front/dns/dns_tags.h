/* SPDX-License-Identifier: ISC */
/*
 * front/dns/dns_tags.h: matches the labels before a service's name with the tags of an instance.
 *
 * A tag may contain dots, so "primary.1.2" may be one tag, or the tags primary and 1.2.
 * The labels are one tag if any instance of the service has that tag, whatever its health.
 */
#ifndef KITH_QUERY_DNS_TAGS_H
#define KITH_QUERY_DNS_TAGS_H

#include "directory/directory.h"

enum kith_dns_match {
	KITH_DNS_MATCH_NONE,
	KITH_DNS_MATCH_ABOVE,	/* a longer name would match, as "1.2" does below "2" */
	KITH_DNS_MATCH_SEVERAL, /* the labels are several of its tags */
	KITH_DNS_MATCH_ONE
};

/* `labels` has dots between them. Case does not count. */
enum kith_dns_match kith_dns_match_tags(struct kith_bytes tags, struct kith_bytes labels);
/* Returns the match that selects an instance of this service: ONE or SEVERAL. */
enum kith_dns_match kith_dns_needed_match(const struct kith_offer_range *range,
					  struct kith_bytes labels);

#endif
