/* SPDX-License-Identifier: ISC */
#include "cli/admission/renewer_dates.h"

#include "base/cur.h"
#include "base/lifetime.h"

#include <time.h>

enum { LIFETIME_MIN_S = 86400, POOL_LIFETIME_S = 370 * 86400 };

static int64_t due_s(const struct kith_certificate *cert, int64_t now_s)
{
	return (int64_t)cert->not_after - kith_lifetime_s(cert->serial, cert->not_after, now_s) / 3;
}

bool kith_renewer_is_due(const struct kith_certificate *cert, int64_t now_s)
{
	return now_s >= due_s(cert, now_s);
}

/*
 * The new lifetime starts at the serial:
 * - That is the moment at which the renewal fell due. Any certificate that an operator has signed
 *   since then wins, so a renewer cannot restore a right that was just removed.
 * - It is earlier if the delegation ends first, so that the next renewer reads the full lifetime.
 * - Up to a minute by the renewer's id keeps the serials of two renewers apart.
 */
void kith_renewer_set_dates(const struct kith_certificate *old, const struct kith_mid *renewer,
			    uint32_t until, struct kith_admit *m)
{
	const int64_t now_s = time(NULL),
		      old_life_s = kith_lifetime_s(old->serial, old->not_after, now_s);
	const int64_t life_s = old_life_s > LIFETIME_MIN_S ? old_life_s : LIFETIME_MIN_S;
	const uint16_t offset_ms = kith_get_u16(renewer->b);
	const int64_t full_s = due_s(old, now_s) - (offset_ms + 999) / 1000 + life_s;
	const int64_t end_s = full_s < until ? full_s : until;
	const uint64_t serial = (uint64_t)(end_s - life_s) * 1000 + offset_ms % 1000;

	m->serial = serial > old->serial ? serial : old->serial + 1 + offset_ms;
	m->not_after = (uint32_t)end_s;
}

/* The dates follow from the old certificate, so all holders of the pool's key sign the same bytes.
 * The host chose that serial itself, and must gain no time by it. */
bool kith_renewer_first_dates(const struct kith_certificate *old, const struct kith_vouching *pool,
			      struct kith_admit *m)
{
	const int64_t life_s = pool->hours > 0 ? pool->hours * INT64_C(3600) : POOL_LIFETIME_S;
	const int64_t now_s = time(NULL), due_at_s = old->not_after - life_s / 3;
	int64_t start_s;

	m->serial = (int64_t)(old->serial / 1000) < due_at_s ? (uint64_t)due_at_s * 1000
							     : old->serial + 1;
	start_s = (int64_t)(m->serial / 1000) < now_s ? (int64_t)(m->serial / 1000) : now_s;
	m->not_after = (uint32_t)(start_s + life_s < pool->until ? start_s + life_s : pool->until);
	return now_s >= due_at_s;
}
