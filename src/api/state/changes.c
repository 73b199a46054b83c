/* SPDX-License-Identifier: ISC */
#include "api/state/changes.h"

#include "api/state/absence.h"
#include "api/state/filter.h"
#include "api/state/members.h"
#include "base/mem.h"
#include "base/search.h"
#include "directory/failover.h"
#include "directory/grade.h"

static struct kith_changed *changed_at(const struct kith_changed_ring *ring, uint32_t i)
{
	return &ring->all[(ring->at + i) % KITH_RPC_CHANGED_KEPT];
}

/* The slot of the next one; the oldest makes room. NULL: no memory. */
static struct kith_changed *next_slot(struct kith_app *s, struct kith_changed_ring *ring)
{
	void *all = ring->all;

	if (ring->count == KITH_RPC_CHANGED_KEPT) {
		ring->lost = changed_at(ring, 0)->index;
		ring->at = (ring->at + 1) % KITH_RPC_CHANGED_KEPT;
		return changed_at(ring, KITH_RPC_CHANGED_KEPT - 1);
	}
	if (!kith_mem_grow(&s->host.alloc, &all, &ring->room, ring->count + 1, sizeof(*ring->all)))
		return NULL;
	ring->all = all;
	return changed_at(ring, ring->count++);
}

/* A running member that expires is forgotten at once, and then only the directory still has it. */
static void copy_name(const struct kith_app *s, const struct kith_mid *mid,
		      char out[KITH_NAME_MAX + 1])
{
	const struct kith_member *listed = kith_directory_find_member(s->host.directory, mid);
	const char *name = kith_member_name(s, mid);
	struct kith_text t;

	kith_text_init(&t, out, KITH_NAME_MAX + 1);
	kith_text_str(&t, name[0] == '\0' && listed != NULL ? listed->name : name);
}

/* The word is taken now, because the member may be back when a client reads the change. */
static const char *shown_failure(const struct kith_app *s, const struct kith_event *e)
{
	struct kith_member m;

	if ((e->kind != KITH_EVENT_FAILED && e->kind != KITH_EVENT_SERVICE) ||
	    kith_node_member(s->host.node, &e->mid, &m) != 0)
		return NULL;
	return kith_shown_failure(s, &m);
}

uint64_t kith_changes_news(struct kith_app *s, enum kith_changed_kind kind)
{
	const uint64_t index = kith_directory_next(s->host.directory, s->t.unix_ms);

	s->changed_of[kind] = index;
	s->has_work |= (s->changed_awaited & 1u << kind) != 0;
	return index;
}

void kith_changes_event(struct kith_app *s, const struct kith_event *e, enum kith_changed_kind kind)
{
	const uint64_t index = kith_changes_news(s, kind);
	struct kith_changed *c = next_slot(s, &s->changed[kind]);

	if (c == NULL) {
		s->changed[kind].lost = index;
		return;
	}
	*c = (struct kith_changed){
		.index = index, .unix_ms = s->t.unix_ms, .kind = kind, .event = *e};
	c->shown_state = shown_failure(s, e);
	copy_name(s, &e->mid, c->name);
	copy_name(s, &e->by, c->by_name);
}

void kith_changes_decided(struct kith_app *s, const struct kith_event *e,
			  const struct kith_offer *o, const char *breaker)
{
	const struct kith_changed_ring *ring = &s->changed[KITH_CHANGED_SERVICE];
	struct kith_changed *c;

	kith_changes_event(s, e, KITH_CHANGED_SERVICE);
	if (o == NULL || ring->lost == s->changed_of[KITH_CHANGED_SERVICE]) /* not stored */
		return;
	c = changed_at(ring, ring->count - 1);
	c->event.health = o->service.health;
	c->event.maintenance = o->service.maintenance;
	c->breaker = breaker;
	c->is_usable = kith_offer_passes(o);
	if (o->route.is_held || o->is_closed || o->service.silent || o->service.quarantined ||
	    o->service.unconfirmed || o->service.unreachable ||
	    o->service.status == KITH_STATUS_FAILED)
		c->reason = kith_reason_word(kith_offer_cause(o));
}

void kith_changes_tick(struct kith_app *s)
{
	const struct kith_directory *d = s->host.directory;
	struct kith_member self;
	struct kith_view view;

	kith_node_view(s->host.node, &view);
	kith_node_self(s->host.node, &self);
	if (s->seen.own_seq != 0 && s->seen.changes != view.changes + view.service_changes &&
	    (view.quarantined > 0 || self.seq != s->seen.own_seq))
		s->changed_unlisted = kith_changes_news(s, KITH_CHANGED_MEMBER);
	/* A node that cannot start signs no local service, and so has no event for one. */
	if (s->seen.unsigned_index != 0 && s->seen.unsigned_index != d->last.services)
		s->changed_unlisted = kith_changes_news(s, KITH_CHANGED_SERVICE);
	s->seen.unsigned_index = d->local != NULL ? d->last.services : 0;
	s->seen.changes = view.changes + view.service_changes;
	s->seen.own_seq = self.seq;
	s->changed_awaited = 0; /* those who still wait set it again */
}

static const char *const kinds[] = {
#define X(upper, lower) [KITH_CHANGED_##upper] = #lower,
	KITH_CHANGED_KINDS(X)
#undef X
};

unsigned kith_changes_kind(struct kith_bytes word)
{
	for (int i = 0; i < KITH_CHANGED_KIND_COUNT; i++)
		if (kith_bytes_are(word, kinds[i]))
			return 1u << i;
	return 0;
}

const char *kith_changes_kind_word(enum kith_changed_kind kind)
{
	return kinds[kind];
}

const char *kith_changed_word(enum kith_service_change change)
{
	static const char *const words[] = {
		[KITH_SERVICE_ADDED] = "added",
		[KITH_SERVICE_CHANGED] = "changed",
		[KITH_SERVICE_REMOVED] = "removed",
	};

	return words[change];
}

/* Returns the ring's oldest change after an index, or NULL. */
static const struct kith_changed *first_after(const struct kith_changed_ring *ring, uint64_t index)
{
	const uint32_t at = KITH_LOWER_BOUND(i, ring->count, changed_at(ring, i)->index <= index);

	return at < ring->count ? changed_at(ring, at) : NULL;
}

const struct kith_changed *kith_changes_next(const struct kith_app *s, uint64_t from,
					     unsigned wanted, const struct kith_expr *filter)
{
	for (;;) {
		const struct kith_changed *next = NULL;

		for (int kind = 0; kind < KITH_CHANGED_KIND_COUNT; kind++) {
			const struct kith_changed *c = first_after(&s->changed[kind], from);

			if ((wanted & 1u << kind) != 0 && c != NULL &&
			    (next == NULL || c->index < next->index))
				next = c;
		}
		if (next == NULL || filter == NULL ||
		    kith_expr_matches(filter, &(struct kith_filter_change){s->host.node, next}))
			return next;
		from = next->index;
	}
}

bool kith_changes_are_lost(const struct kith_app *s, uint64_t from, unsigned wanted)
{
	for (int kind = 0; kind < KITH_CHANGED_KIND_COUNT; kind++)
		if ((wanted & 1u << kind) != 0 && from < s->changed[kind].lost)
			return true;
	return false;
}

uint64_t kith_changes_newest(const struct kith_app *s)
{
	uint64_t index = 0;

	for (int kind = 0; kind < KITH_CHANGED_KIND_COUNT; kind++) {
		const struct kith_changed_ring *ring = &s->changed[kind];

		if (ring->count > 0 && changed_at(ring, ring->count - 1)->index > index)
			index = changed_at(ring, ring->count - 1)->index;
	}
	return index;
}

uint64_t kith_changes_since(const struct kith_app *s, uint64_t from, unsigned wanted,
			    const struct kith_expr *filter)
{
	uint64_t last = 0;
	const struct kith_changed *c;

	for (int kind = 0; kind < KITH_CHANGED_KIND_COUNT; kind++)
		if ((wanted & 1u << kind) != 0 && s->changed_of[kind] > last)
			last = s->changed_of[kind];
	if (last <= from || filter == NULL || kith_changes_are_lost(s, from, wanted) ||
	    kith_changes_newest(s) <= from)
		return last;
	c = kith_changes_next(s, from, wanted, filter);
	return c != NULL ? c->index : 0;
}

void kith_changes_failovers(struct kith_app *s, const struct kith_failover *lists, uint32_t count)
{
	struct kith_routing *routing = &s->host.directory->routing;

	if (count > 0 || routing->list_count > 0)
		routing->lists_index = kith_changes_news(s, KITH_CHANGED_SERVICE);
	routing->lists = lists;
	routing->list_count = count;
}
