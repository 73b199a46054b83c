/* SPDX-License-Identifier: ISC */
/* core/services/severity.h: decides which changes of a service are bad news; see
 * core/local/offer.h. */
#ifndef KITH_CORE_SEVERITY_H
#define KITH_CORE_SEVERITY_H

#include "core/services/catalogue.h"

/* The states of a service, ordered by the answers that omit it. */
enum kith_severity {
	KITH_SEVERITY_PASSING,
	KITH_SEVERITY_WARNING,
	KITH_SEVERITY_WEIGHTLESS,
	KITH_SEVERITY_CRITICAL,
	KITH_SEVERITY_DRAINED,
	KITH_SEVERITY_DELETED
};

enum kith_severity kith_service_severity(uint8_t flags, const struct kith_service_body *body);
enum kith_severity kith_record_severity(const struct kith_service_record *s);
/* Returns whether a record of this severity would take the entry's instance out of some answer. */
bool kith_offer_is_worsened(const struct kith_service_entry *o, enum kith_severity severity);
/* Each compares a new body with the entry's listed instance, by the tags of base/checked_tags.h. A
 * lost role is bad news, or two instances would be named as the primary. */
bool kith_offer_loses_role(const struct kith_service_entry *o,
			   const struct kith_service_body *body);
bool kith_offer_gains_role(const struct kith_service_entry *o,
			   const struct kith_service_body *body);
/* Returns whether bad news of the entry is still being gossiped. A record that replaces it inherits
 * its lane, because members that missed the bad news learn it from that record. */
bool kith_offer_is_spreading(const struct kith_node *n, const struct kith_service_entry *o);

#endif
