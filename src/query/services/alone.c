/* SPDX-License-Identifier: ISC */
#include "query/services/alone.h"
#include "base/time.h"
#include "query/services/directory_in.h"

void kith_alone_init(struct kith_alone *a)
{
	*a = (struct kith_alone){
		.period_us = KITH_SECOND, .contact_at = KITH_NEVER, .resumed_at = KITH_NEVER};
	kith_list_init(&a->remembered);
}

void kith_alone_configure(struct kith_alone *a, bool keeps)
{
	a->must_publish |= a->keeps != keeps;
	a->keeps = keeps;
}

/* --- one member --- */

enum kith_memory kith_alone_memory(const struct kith_alone *a, const struct kith_listed_member *e)
{
	if (!a->keeps || !kith_list_has(&e->alone.link))
		return KITH_MEMORY_NONE;
	return e->alone.was_silent ? KITH_MEMORY_SILENT : KITH_MEMORY_UP;
}

static bool is_lost(const struct kith_member *m)
{
	return m->status == KITH_STATUS_FAILED || (m->unconfirmed && m->status != KITH_STATUS_LEFT);
}

void kith_alone_follow(struct kith_alone *a, struct kith_listed_member *e,
		       const struct kith_listed_member *old)
{
	if (!old->member.silent)
		e->alone.sound_at = a->contact_at;
	if (!is_lost(&e->member)) {
		/* A member that flaps must not prolong the cut for ever. */
		if (kith_list_has(&e->alone.link) && old->member.since <= a->resumed_at)
			a->returned_at = a->contact_at;
		kith_list_remove(&e->alone.link);
		return;
	}
	if (is_lost(&old->member) || old->member.status == KITH_STATUS_LEFT ||
	    old->tenure.is_replaced)
		return;
	/* A peer's report shows contact, but after a cut it may be about that cut. */
	if (e->member.status != KITH_STATUS_FAILED && !a->is_cut)
		return;
	e->alone.was_silent = e->alone.sound_at != a->contact_at;
	kith_list_append(&a->remembered, &e->alone.link);
}

/* The snapshot has both times in whole seconds. */
void kith_alone_restore(struct kith_alone *a, struct kith_listed_member *e)
{
	if (!is_lost(&e->member) || e->member.since <= a->contact_at - KITH_SECOND)
		return;
	kith_list_append(&a->remembered, &e->alone.link);
	a->must_publish |= a->keeps;
}

/* --- the host --- */

static bool is_unanswered(const struct kith_alone *a, kith_us now)
{
	return kith_us_elapsed(a->contact_at, now) >= KITH_ALONE_CUT_PERIODS * a->period_us;
}

bool kith_alone_is_due(const struct kith_directory *d, const struct kith_view *v)
{
	const struct kith_alone *a = &d->alone;
	struct kith_member self;

	if (kith_list_is_empty(&a->remembered))
		return false;
	kith_node_self(d->node, &self); /* a node always hears itself */
	return a->must_publish || a->contact_at != v->answered ||
	       (!a->is_cut && is_unanswered(a, self.heard));
}

/* Records an answer to a probe. Returns whether the remembered failures count from now on. */
static bool note_contact(struct kith_alone *a, kith_us at)
{
	if (a->is_cut && (a->resumed_at == KITH_NEVER || is_unanswered(a, at)))
		a->resumed_at = a->returned_at = at;
	a->contact_at = at;
	return !a->is_cut || at - a->returned_at >= KITH_ALONE_RETURN_PERIODS * a->period_us;
}

void kith_alone_begin(struct kith_directory *d, const struct kith_view *v,
		      kith_alone_publish_f *publish)
{
	struct kith_alone *a = &d->alone;
	const bool forgets = a->contact_at != v->answered && note_contact(a, v->answered);
	const bool publishes = a->must_publish || (forgets && a->keeps);

	if (!forgets && !publishes)
		return;
	for (struct kith_link *at = a->remembered.next, *next; at != &a->remembered; at = next) {
		struct kith_listed_member *e =
			KITH_CONTAINER(at, struct kith_listed_member, alone.link);

		next = at->next;
		if (forgets)
			kith_list_remove(at);
		if (publishes && e->offers != NULL) {
			publish(d, e);
			a->has_news = true;
		}
	}
	a->must_publish = false;
}

void kith_alone_end(struct kith_directory *d, const struct kith_view *v)
{
	struct kith_alone *a = &d->alone;

	if (kith_list_is_empty(&a->remembered)) {
		a->is_cut = false;
		a->resumed_at = KITH_NEVER;
	} else if (is_unanswered(a, d->names.now) || v->alive + v->suspect + v->restarting <= 1) {
		a->is_cut = true;
	}
}
