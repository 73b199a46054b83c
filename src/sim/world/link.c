/* SPDX-License-Identifier: ISC */
#include "sim/world/link.h"

#include "base/time.h"

bool link_is_full(const struct link *l, enum link_way way, kith_us at)
{
	return l->shape.bytes_per_s != 0 && l->free_at[way] - at > l->shape.queue_us;
}

kith_us link_cross(struct link *l, enum link_way way, kith_us at, size_t len)
{
	l->offered_bytes += len;
	if (l->shape.bytes_per_s != 0) {
		at = kith_us_max(at, l->free_at[way]) +
		     (kith_us)len * KITH_SECOND / l->shape.bytes_per_s;
		l->free_at[way] = at;
	}
	return at;
}

kith_us link_round_trip_us(const struct link *l)
{
	return 2 * (l->shape.delay_us + (l->shape.bytes_per_s != 0 ? l->shape.queue_us : 0));
}
