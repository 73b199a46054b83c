/* SPDX-License-Identifier: ISC */
#include "base/mem.h"
#include "query/services/offers_in.h"
#include "query/services/owner.h"

#include <string.h>

/* Returns the place of this client's entry for the id, or the end of the queue. */
static uint32_t place_of(const struct kith_offers *o, const struct kith_definition *d,
			 const void *session)
{
	for (uint32_t i = 0; i < o->queue_count && session != &kith_awaited_session; i++) {
		const struct kith_definition *q = o->queue[i];

		if (strcmp(q->id, d->id) == 0 && kith_owner_eq(q->owner, d->owner) &&
		    (q->session == session || kith_offer_is_resumed_by(q, d->client_pid)))
			return i;
	}
	return o->queue_count;
}

static bool is_full(const struct kith_offers *o, struct kith_owner owner)
{
	uint32_t own = 0, alike = 0;

	for (uint32_t i = 0; i < o->queue_count; i++) {
		own += kith_owner_eq(o->queue[i]->owner, owner);
		alike += o->queue[i]->owner.is_app == owner.is_app;
	}
	return alike >= KITH_QUEUED_MAX || (owner.is_app && own >= KITH_APP_USER_RECORDS_MAX);
}

int kith_offers_enqueue(struct kith_offers *o, const struct kith_definition *d, const void *session)
{
	const uint32_t place = place_of(o, d, session);
	struct kith_definition *copy, *old = place < o->queue_count ? o->queue[place] : NULL;
	uint32_t records = 0;
	const int rc = kith_offers_verify(o, d, &records);
	void *queue = (void *)o->queue;

	if (rc != 0 || (old != NULL && old->session == session && kith_definition_is_same(old, d)))
		return rc;
	if (old == NULL && is_full(o, d->owner))
		return KITH_EFULL;
	if (!kith_mem_grow(&o->alloc, &queue, &o->queue_room, place + 1,
			   sizeof(struct kith_definition *)))
		return KITH_ENOMEM;
	o->queue = (struct kith_definition **)queue;
	copy = kith_definition_clone(&o->alloc, d);
	if (copy == NULL)
		return KITH_ENOMEM;
	copy->origin = KITH_OFFER_SESSION;
	copy->session = session;
	copy->may_wait = true;
	o->queue[place] = copy;
	o->queue_count += old == NULL;
	o->revision++;
	kith_mem_free(&o->alloc, old);
	return 1;
}

void kith_offers_dequeue_at(struct kith_offers *o, uint32_t place)
{
	kith_mem_free(&o->alloc, o->queue[place]);
	o->queue_count--;
	for (uint32_t i = place; i < o->queue_count; i++)
		o->queue[i] = o->queue[i + 1];
	o->revision++;
}

void kith_offers_dequeue(struct kith_offers *o, const struct kith_definition *d,
			 const void *session)
{
	const uint32_t place = place_of(o, d, session);

	if (place < o->queue_count)
		kith_offers_dequeue_at(o, place);
}

/* The rules for applications apply again, because other services have come since. */
static bool promote(struct kith_offers *o, kith_us now, uint32_t place)
{
	struct kith_definition *q = o->queue[place];
	struct kith_owner_refusal no;

	if (!kith_owner_confine(o, q, &no) ||
	    kith_offers_put(o, now, q, KITH_OFFER_SESSION, q->session) != 0)
		return false;
	kith_offers_dequeue_at(o, place);
	return true;
}

bool kith_offers_hand_over(struct kith_offers *o, kith_us now, const char *id)
{
	struct kith_definition *old = kith_offers_get(o, id);
	const void *session = old->session;

	old->session = NULL; /* so that the successor inherits nothing, even if both are awaited */
	for (uint32_t i = 0; i < o->queue_count; i++)
		if (strcmp(o->queue[i]->id, id) == 0 && promote(o, now, i))
			return true;
	old->session = session;
	return false;
}

void kith_offers_serve_queue(struct kith_offers *o, kith_us now)
{
	if (o->queue_revision == o->revision)
		return;
	for (uint32_t i = 0; i < o->queue_count;)
		if (kith_offers_get(o, o->queue[i]->id) != NULL || !promote(o, now, i))
			i++;
	o->queue_revision = o->revision;
}
