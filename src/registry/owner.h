/* SPDX-License-Identifier: ISC */
/*
 * registry/owner.h: the rules for a service that an application registers.
 *
 * - It belongs to the application's user. Only that user and the operator may change it.
 * - It cannot be mistaken for a local service or check of another owner.
 * - It is on this host, and its checks only read from this host, because kithd runs them with its
 *   own user and network access.
 * - It fits the quotas in codec/limits.h.
 */
#ifndef KITH_QUERY_OWNER_H
#define KITH_QUERY_OWNER_H

#include "registry/offers.h"

struct kith_owner_refusal {
	char message[KITH_CHECK_ID_MAX + 160];
	const char *hint;
};

static inline bool kith_owner_eq(struct kith_owner a, struct kith_owner b)
{
	return a.is_app == b.is_app && a.uid == b.uid;
}

/* Returns an upper bound of the number of records that publish the service. */
uint32_t kith_owner_records(const struct kith_definition *d);
/* Applies the rules to a registration whose owner is set. Returns false with the reason if it
 * breaks one. Otherwise it turns off the redirects of the checks, which could lead to another host. */
bool kith_owner_confine(const struct kith_offers *o, struct kith_definition *d,
			struct kith_owner_refusal *no);

#endif
