/* SPDX-License-Identifier: ISC */
#include "api/state/drift.h"

#include "api/state/filter.h"
#include "base/digest.h"

bool kith_drifts(const struct kith_expr *filter)
{
	return filter != NULL && !kith_expr_is_cacheable(filter);
}

kith_us kith_drift_recheck_at(kith_us now)
{
	const kith_us period_us = KITH_DRIFT_RECHECK_MS * KITH_MS;

	return now - now % period_us + period_us;
}

static uint64_t digest_of(const struct kith_mid *mid)
{
	return kith_digest_bytes(0, (struct kith_bytes){mid->b, sizeof(mid->b)});
}

/* A sum, because the order of the members is arbitrary. */
static uint64_t digest_members(const struct kith_app *s, const struct kith_expr *filter)
{
	struct kith_member m;
	uint64_t sum = 0;

	for (uint32_t cursor = 0; kith_node_members(s->host.node, &cursor, &m);)
		if (kith_filter_selects(filter, s, &m))
			sum += digest_of(&m.mid);
	return sum;
}

/* Only fields of the host drift, so the owners identify the matches. */
static uint64_t digest_services(const struct kith_app *s, struct kith_bytes name,
				const struct kith_expr *filter)
{
	const struct kith_directory *d = s->host.directory;
	struct kith_offer_range range = {.count = d->offer_count};
	uint64_t sum = 0;

	if (!kith_filter_is_glob(name))
		range = kith_directory_offers(d, name);
	for (uint32_t i = 0; i < range.count; i++) {
		const struct kith_offer *o = kith_directory_offer(d, range.rank + i);

		if (kith_expr_matches(filter, &(struct kith_filter_offer){s->host.node, o}))
			sum += digest_of(&o->service.owner);
	}
	return sum;
}

/* Returns the query's slot, or else the one that was unused for longest. */
static struct kith_drift *find_slot(struct kith_app *s, uint64_t query)
{
	struct kith_drift *oldest = &s->drifts[0];

	for (struct kith_drift *each = s->drifts; each < s->drifts + KITH_DRIFTS_MAX; each++) {
		if (each->query == query)
			return each;
		if (each->checked_at < oldest->checked_at)
			oldest = each;
	}
	return oldest;
}

uint64_t kith_drift_index(struct kith_app *s, struct kith_bytes name,
			  const struct kith_expr *filter, struct kith_bytes filter_text)
{
	const bool is_members = filter->fields == &kith_filter_members;
	const uint64_t query =
		kith_digest_bytes(kith_digest_bytes(is_members, name), filter_text) | 1;
	struct kith_drift *slot = find_slot(s, query);
	uint64_t matches;

	if (slot->query == query && slot->checked_at == s->t.now)
		return slot->index;
	matches = is_members ? digest_members(s, filter) : digest_services(s, name, filter);
	if (slot->query != query)
		slot->index = 0;
	else if (slot->matches != matches)
		slot->index = kith_directory_next(s->host.directory, s->t.unix_ms);
	*slot = (struct kith_drift){query, matches, slot->index, s->t.now};
	return slot->index;
}

void kith_drift_write(struct kith_writer *w, const struct kith_expr *filter)
{
	if (kith_drifts(filter))
		kith_write_key_u64(w, "recheck_ms", KITH_DRIFT_RECHECK_MS);
}
