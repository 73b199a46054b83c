/* SPDX-License-Identifier: ISC */
#include "directory/early.h"
#include "base/bytes.h"

/* A namesake of an owner can take its name or replace its instances. Classic answers list a dead
 * host until it has failed here too. */
enum kith_expedited kith_early_prepare(struct kith_directory *d, enum kith_name_kind kind,
				       struct kith_bytes name, kith_us now)
{
	enum kith_expedited result = d->early_node != NULL
					     ? kith_node_expedite(d->early_node, kind, name)
					     : KITH_EXPEDITED_NONE;
	struct kith_offer_range range;

	if (result == KITH_EXPEDITED_NONE || kith_directory_update(d) != 0)
		return KITH_EXPEDITED_NONE;
	if (d->early_until == 0) /* glibc repeats a query after five seconds */
		d->early_until = now + 4 * KITH_SECOND;
	if (kind == KITH_NAME_MEMBER || result == KITH_EXPEDITED_SOME)
		return result;
	range = kith_directory_offers(d, name);
	for (uint32_t i = 0; i < range.count && result == KITH_EXPEDITED_ALL; i++) {
		const struct kith_member *m = kith_range_offer(&range, i)->member;

		if (m->unconfirmed && d->routing.is_classic)
			return KITH_EXPEDITED_NONE;
		result =
			kith_node_expedite(d->early_node, KITH_NAME_MEMBER, kith_bytes_of(m->name));
	}
	return range.count > 0 && kith_directory_update(d) == 0 ? result : KITH_EXPEDITED_NONE;
}
