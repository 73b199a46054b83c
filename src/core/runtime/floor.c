/* SPDX-License-Identifier: ISC */
#include "core/runtime/floor.h"

#include "base/time.h"
#include "core/runtime/state.h"
#include <string.h>

/* What it shows now. */
static int64_t mark_ms(const struct kith_node *n, const struct kith_floor_mark *m)
{
	return m->unix_s == 0 ? 0 : (int64_t)m->unix_s * 1000 + kith_us_elapsed(m->at, n->now) / KITH_MS;
}

int64_t kith_floor_unix_ms(const struct kith_node *n)
{
	const int64_t kept = mark_ms(n, &n->floor.kept), median = mark_ms(n, &n->floor.median);

	return kept > median ? kept : median;
}

/* Its own place, a free one, or that of whom we have not heard for longest. */
static struct kith_floor_told *place(struct kith_floor *f, const struct kith_mid *mid)
{
	struct kith_floor_told *oldest = &f->told[0];
	uint32_t i;

	for (i = 0; i < f->count; i++) {
		if (memcmp(f->told[i].mid.b, mid->b, sizeof(mid->b)) == 0)
			return &f->told[i];
		if (f->told[i].mark.at < oldest->mark.at)
			oldest = &f->told[i];
	}
	return f->count < KITH_FLOOR_CLOCKS ? &f->told[f->count++] : oldest;
}

static struct kith_floor_mark median(const struct kith_node *n)
{
	const struct kith_floor *f = &n->floor;
	const struct kith_floor_mark *sorted[KITH_FLOOR_CLOCKS];
	uint32_t i, j;

	for (i = 0; i < f->count; i++) {
		const struct kith_floor_mark *m = &f->told[i].mark;

		for (j = i; j > 0 && mark_ms(n, sorted[j - 1]) > mark_ms(n, m); j--)
			sorted[j] = sorted[j - 1];
		sorted[j] = m;
	}
	return *sorted[(f->count - 1) / 2];
}

bool kith_floor_hear(struct kith_node *n, const struct kith_mid *mid, uint32_t unix_s)
{
	*place(&n->floor, mid) = (struct kith_floor_told){*mid, {unix_s, n->now}};
	if (n->floor.count < KITH_FLOOR_NEED)
		return false;
	n->floor.median = median(n);
	return true;
}

void kith_floor_keep(struct kith_node *n, uint32_t expires_s, uint32_t written_s)
{
	const uint32_t signed_s = expires_s > KITH_RECORD_LIFE_S ? expires_s - KITH_RECORD_LIFE_S : 0;
	const uint32_t s = signed_s < written_s ? signed_s : written_s;

	if (s > n->floor.kept.unix_s)
		n->floor.kept = (struct kith_floor_mark){s, n->now};
}
