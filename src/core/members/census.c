/* SPDX-License-Identifier: ISC */
#include "core/members/census.h"

#include "base/digest.h"
#include "base/list.h"

/* The newest members of one name, each indexed by is_of_ticket; NULL: there is none. */
struct namesakes {
	const struct kith_life *failed[2], *successor[2];
};

static struct kith_life *take_first(struct kith_heap *h)
{
	struct kith_heap_node *first = kith_heap_first(h);

	kith_heap_stop(h, first);
	return KITH_CONTAINER(first, struct kith_life, order);
}

static bool is_newer(const struct kith_life *x, const struct kith_life *y)
{
	return x != NULL && (y == NULL || x->serial > y->serial);
}

static struct namesakes take_name(struct kith_heap *h)
{
	const int64_t digest = kith_heap_first(h)->at;
	struct namesakes all = {0};

	while (h->count > 0 && kith_heap_first(h)->at == digest) {
		const struct kith_life *l = take_first(h);
		const struct kith_life **newest =
			l->state == KITH_LIFE_FAILED ? all.failed : all.successor;

		if (is_newer(l, newest[l->is_of_ticket]))
			newest[l->is_of_ticket] = l;
	}
	return all;
}

/* A ticket's host never succeeds a member that an authority admitted. */
static bool is_missing(const struct namesakes *all, bool is_of_ticket)
{
	const struct kith_life *failed = all->failed[is_of_ticket];

	return failed != NULL && !is_newer(all->successor[false], failed) &&
	       !is_newer(all->successor[is_of_ticket], failed);
}

/* Starts are even and ends odd, so that a start comes first in a tie. A signer chooses the serial. */
static int64_t edge_at(uint64_t unix_ms, bool is_end)
{
	return (int64_t)(unix_ms < INT64_MAX / 4 ? unix_ms : INT64_MAX / 4) * 2 + is_end;
}

/* Returns how many more members of tickets once ran together than now. A cut takes members that ran
 * together, whereas the lives of a container follow each other. */
static uint32_t ticket_shortfall(struct kith_heap *h, struct kith_life *lives, uint32_t count)
{
	uint32_t running = 0, peak = 0;

	for (struct kith_life *l = lives; l < lives + count; l++)
		if (l->is_of_ticket && l->state != KITH_LIFE_LEFT)
			kith_heap_set(h, &l->order, edge_at(l->serial, false));
	while (h->count > 0) {
		struct kith_life *l = take_first(h);
		const uint64_t end_ms = l->end_unix_ms > 0 ? (uint64_t)l->end_unix_ms : 0;

		if (l->order.at % 2 != 0) {
			running--;
			continue;
		}
		running++;
		peak = running > peak ? running : peak;
		if (l->state == KITH_LIFE_FAILED)
			kith_heap_set(h, &l->order,
				      edge_at(end_ms > l->serial ? end_ms : l->serial, true));
	}
	return peak - running;
}

uint32_t kith_census_missing(const struct kith_alloc *alloc, struct kith_life *lives,
			     uint32_t count, bool clock_differs, bool *is_scale_in)
{
	uint32_t admitted_names = 0, ticket_names = 0, shortfall = UINT32_MAX;
	bool has_lasting = false, lacks_lasting = false;
	struct kith_heap h;

	*is_scale_in = false;
	kith_heap_init(&h, alloc);
	if (!kith_heap_reserve(&h, count))
		return UINT32_MAX;
	for (struct kith_life *l = lives; l < lives + count; l++) {
		has_lasting |= l->state == KITH_LIFE_UP && !l->is_transient;
		if (l->state != KITH_LIFE_UNCONFIRMED)
			kith_heap_set(&h, &l->order, (int64_t)(kith_digest_text(0, l->name) >> 2));
	}
	while (h.count > 0) {
		const struct namesakes all = take_name(&h);

		if (is_missing(&all, false)) {
			admitted_names++;
			lacks_lasting = true;
		} else if (is_missing(&all, true)) {
			ticket_names++;
			lacks_lasting |= !all.failed[true]->is_transient;
		}
	}
	*is_scale_in = has_lasting && !lacks_lasting;
	if (!clock_differs)
		shortfall = ticket_shortfall(&h, lives, count);
	kith_heap_fini(&h);
	return admitted_names + (shortfall < ticket_names ? shortfall : ticket_names);
}
