/* SPDX-License-Identifier: ISC */
#include "registry/offers_queue.h"
#include "base/mem.h"
#include "codec/calls.h"
#include "registry/offers_in.h"
#include "registry/owner.h"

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
	for (uint32_t i = 0; i < o->queue_count; i++)
		if (strcmp(o->queue[i]->id, o->queue[place]->id) == 0)
			o->queue[i]->program.is_heir = false;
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

	o->edits += place < o->queue_count;
	if (place < o->queue_count)
		kith_offers_dequeue_at(o, place);
}

/* Workers that share a port have served all along. A stop or a drain announces a new program. */
static struct kith_warmth warmth_for(const struct kith_offers *o, const struct kith_definition *q)
{
	const struct kith_definition *holder = kith_offers_find(o, q->id);

	if (holder == NULL || holder->port != q->port || holder->is_stopping || holder->is_drained)
		return (struct kith_warmth){};
	return holder->warmth;
}

/* The rules for applications apply again, because other services have come since. */
static bool promote(struct kith_offers *o, kith_us now, uint32_t place)
{
	struct kith_definition *q = o->queue[place];
	struct kith_owner_refusal no;

	q->warmth = warmth_for(o, q);
	if (q->program.has_drained || !kith_owner_confine(o, q, &no) ||
	    kith_offers_put(o, now, q, KITH_OFFER_SESSION, q->session) != 0)
		return false;
	kith_offers_dequeue_at(o, place);
	return true;
}

/* A successor may have the very record of its predecessor. A passing change of the note renews the
 * record's health_since, from which other hosts conclude that they must close their breakers. */
static void mark_new_run(struct kith_offers *o, kith_us now, struct kith_definition *offer)
{
	struct kith_published p;

	kith_published_compose(o, offer, &p);
	p.def.note = "a new process has taken over";
	if (p.def.health != KITH_SERVICE_CRITICAL &&
	    kith_node_service_put(o->node, now, &p.def) == 0)
		(void)kith_offers_tell(o, now, offer);
}

/* A program that lost the id to its failing checks is the last resort. */
static bool is_fit(const struct kith_definition *q)
{
	return !q->program.has_drained && q->obstacle != KITH_ETIMEOUT;
}

static bool has_successor(const struct kith_offers *o, const char *id)
{
	for (uint32_t i = 0; i < o->queue_count; i++)
		if (strcmp(o->queue[i]->id, id) == 0 && is_fit(o->queue[i]))
			return true;
	return false;
}

bool kith_offers_hand_over(struct kith_offers *o, kith_us now, const char *id)
{
	struct kith_definition *old = kith_offers_get(o, id);
	const void *session = old->session;
	const uint16_t port = old->port;
	char same_id[sizeof(old->id)]; /* `id` may lie in the offer that is replaced */

	memcpy(same_id, old->id, sizeof(same_id));
	old->session = NULL; /* so that the successor inherits nothing, even if both are awaited */
	for (uint32_t i = 0; i < o->queue_count; i++)
		if (o->queue[i]->program.is_heir && strcmp(o->queue[i]->id, same_id) == 0 &&
		    kith_owner_eq(o->queue[i]->owner, old->owner) && promote(o, now, i))
			return true;
	for (uint32_t i = 0; i < o->queue_count; i++) {
		if (strcmp(o->queue[i]->id, same_id) != 0 || !is_fit(o->queue[i]) ||
		    !promote(o, now, i))
			continue;
		if (kith_offers_get(o, same_id)->port == port)
			mark_new_run(o, now, kith_offers_get(o, same_id));
		return true;
	}
	old->session = session;
	return false;
}

void kith_offers_serve_queue(struct kith_offers *o, kith_us now)
{
	for (uint32_t i = 0; i < o->queue_count; i++)
		(void)kith_offers_yield(o, now, o->queue[i]->id);
	if (o->queue_revision == o->revision)
		return;
	for (uint32_t i = 0; i < o->queue_count;)
		if (kith_offers_get(o, o->queue[i]->id) != NULL || !promote(o, now, i))
			i++;
	o->queue_revision = o->revision;
}

/* --- a program's own drain --- */

static bool has_session(const struct kith_definition *d, const struct kith_claimant *who)
{
	return d->session == who->session;
}

static bool is_resumed(const struct kith_definition *d, const struct kith_claimant *who)
{
	return kith_offer_is_resumed_by(d, who->pid);
}

static bool has_pid(const struct kith_definition *d, const struct kith_claimant *who)
{
	return who->pid != 0 && d->client_pid == who->pid;
}

/* Searches the holder, and then the queue. */
static struct kith_definition *search(const struct kith_offers *o, const struct kith_claimant *who,
				      bool (*matches)(const struct kith_definition *,
						      const struct kith_claimant *))
{
	for (uint32_t i = 0; i <= o->queue_count; i++) {
		struct kith_definition *d = i == 0 ? kith_offers_get(o, who->id) : o->queue[i - 1];

		if (d != NULL && d->session != NULL && strcmp(d->id, who->id) == 0 &&
		    kith_owner_eq(d->owner, who->owner) && matches(d, who))
			return d;
	}
	return NULL;
}

struct kith_definition *kith_offers_of_session(const struct kith_offers *o,
					       const struct kith_claimant *who)
{
	struct kith_definition *d = search(o, who, has_session);

	return d != NULL ? d : search(o, who, is_resumed);
}

struct kith_definition *kith_offers_of_process(const struct kith_offers *o,
					       const struct kith_claimant *who)
{
	struct kith_definition *d = search(o, who, has_session);

	return d != NULL ? d : search(o, who, has_pid);
}

/* The former holder stays in the queue, so that its later calls cannot reach its successor. */
static bool swap(struct kith_offers *o, kith_us now, struct kith_definition *holder,
		 bool is_drained)
{
	const uint32_t place = o->queue_count;
	const uint64_t revision = o->revision;

	if (!has_successor(o, holder->id) || kith_offers_enqueue(o, holder, holder->session) < 0 ||
	    o->queue_count == place)
		return false;
	o->queue[place]->program.has_drained = is_drained;
	if (kith_offers_hand_over(o, now, holder->id))
		return true;
	kith_offers_dequeue_at(o, place);
	o->revision = revision; /* each tick tries again, and must not write the file */
	return false;
}

bool kith_offers_yield(struct kith_offers *o, kith_us now, const char *id)
{
	struct kith_definition *holder = kith_offers_get(o, id);

	return holder != NULL && kith_offer_is_yielding(holder) &&
	       swap(o, now, holder, holder->is_drained || holder->is_stopping);
}

static void drain_waiting(struct kith_offers *o, kith_us now, struct kith_definition *own,
			  bool is_drained)
{
	o->edits += own->program.has_drained != is_drained;
	o->revision += own->program.has_drained != is_drained;
	own->program.has_drained = is_drained;
	own->is_stopping &= is_drained;
	kith_offers_serve_queue(o, now);
}

static int set_stopping(struct kith_offers *o, kith_us now, struct kith_definition *holder,
			bool is_stopping)
{
	int rc;

	if (holder->is_stopping == is_stopping)
		return 0;
	holder->is_stopping = is_stopping;
	if (is_stopping && swap(o, now, holder, true))
		return 0;
	rc = kith_offers_tell(o, now, holder);
	if (rc != 0)
		holder->is_stopping = !is_stopping;
	o->edits += rc == 0;
	o->revision += rc == 0;
	return rc;
}

int kith_offers_drain_own(struct kith_offers *o, kith_us now, struct kith_definition *own,
			  bool is_drained, const char *reason)
{
	/* A drain by the operator remains the operator's. */
	const bool yields = is_drained && (!own->is_drained || own->program.has_drained);
	int rc;

	if (own != kith_offers_get(o, own->id)) {
		drain_waiting(o, now, own, is_drained);
		return 0;
	}
	if (is_drained ? strcmp(reason, KITH_DRAIN_STOPPING) == 0 : own->is_stopping)
		return set_stopping(o, now, own, is_drained);
	if (!is_drained && own->program.has_drained) /* the results are those of the same run */
		return kith_offers_set_drain(o, now, own, false, "");
	if (yields && swap(o, now, own, true)) /* first, so that the id never leaves the answers */
		return 0;
	rc = kith_offers_drain(o, now, own->id, is_drained, reason);
	if (rc == 0)
		own->program.has_drained = yields;
	return rc;
}
