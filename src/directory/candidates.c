/* SPDX-License-Identifier: ISC */
#include "directory/candidates.h"

#include "directory/external.h"

uint32_t kith_candidates_list(const struct kith_selection *s, struct kith_rendezvous_candidate *out)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < s->range.count; i++) {
		const struct kith_offer *o = kith_range_offer(&s->range, i);
		const struct kith_mid owner = kith_instance_owner(&o->service);

		if (kith_selects(s, o))
			out[count++] = (struct kith_rendezvous_candidate){
				kith_rendezvous_instance(&owner, o->service.id), i,
				o->service.weight, o->weight_percent};
	}
	return count;
}
