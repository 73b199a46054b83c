/* SPDX-License-Identifier: ISC */
#include "base/time.h"
#include "registry/offers_in.h"

#define LOOK_GAP (250 * KITH_MS)     /* between two tests of whether an awaited client still runs */
#define LOOK_GAP_EACH (10 * KITH_MS) /* a test makes the kernel search all unix sockets */
/* A process id may be unknown or reused, so an entry expires. A running kithd renews it. */
#define ENTRY_LIFE (3600 * KITH_SECOND)
#define RENEWAL_GAP (300 * KITH_SECOND)

const char kith_awaited_session;

void kith_offers_set_machine(struct kith_offers *o, const struct kith_machine *machine)
{
	o->machine = *machine;
}

static bool may_run(const struct kith_offers *o, uint32_t pid)
{
	return pid == 0 || o->machine.has_process(pid);
}

void kith_offers_identify(const struct kith_offers *o, int fd, struct kith_definition *d)
{
	if (o->machine.identify != NULL)
		o->machine.identify(fd, d->client_pid, &d->program);
}

/* A running process proves nothing about a client that is not lasting, which only closes its socket
 * when it is freed. */
static bool is_visible(const struct kith_program *p)
{
	return p->socket_inode != 0 || (p->process_inode != 0 && p->is_lasting);
}

bool kith_offers_is_held(const struct kith_offers *o, const struct kith_definition *offer)
{
	return is_visible(&offer->program) &&
	       o->machine.has_program(offer->client_pid, &offer->program);
}

/* A client that is not lasting closes its socket before it reconnects, so it gets the grace period. */
static bool may_return(const struct kith_offers *o, const struct kith_definition *d,
		       bool is_in_time)
{
	if (kith_offers_is_held(o, d))
		return true;
	return is_in_time && !(is_visible(&d->program) && d->program.is_lasting) &&
	       may_run(o, d->client_pid);
}

bool kith_offers_has_session(const struct kith_offers *o)
{
	for (uint32_t i = 0; i < o->count; i++)
		if (o->all[i]->session != NULL)
			return true;
	return o->queue_count > 0;
}

/* --- across a restart --- */

void kith_session_write(const struct kith_offers *o, const struct kith_definition *offer,
			struct kith_writer *w)
{
	kith_write_key_u64(w, "pid", offer->client_pid);
	kith_write_key_u64(w, "socket_inode", offer->program.socket_inode);
	kith_write_key_u64(w, "socket_cookie", offer->program.socket_cookie);
	kith_write_key_u64(w, "process_inode", offer->program.process_inode);
	kith_write_key_bool(w, "lasting", offer->program.is_lasting);
	if (offer->program.has_drained)
		kith_write_key_bool(w, "own_drain", true);
	if (offer->is_drained)
		kith_write_key_bool(w, "plain_drain", true);
	if (offer->is_stopping)
		kith_write_key_bool(w, "stopping", true);
	kith_boot_write(o, w);
}

bool kith_session_read(const struct kith_offers *o, struct kith_value entry,
		       struct kith_definition *d)
{
	uint64_t pid, then_us = 0;

	if (!kith_value_u64(kith_value_get(entry, "pid"), &pid) || pid > INT32_MAX)
		return false;
	d->client_pid = (uint32_t)pid;
	(void)kith_value_u64(kith_value_get(entry, "socket_inode"), &d->program.socket_inode);
	(void)kith_value_u64(kith_value_get(entry, "socket_cookie"), &d->program.socket_cookie);
	(void)kith_value_u64(kith_value_get(entry, "process_inode"), &d->program.process_inode);
	(void)kith_value_bool(kith_value_get(entry, "lasting"), &d->program.is_lasting);
	(void)kith_value_bool(kith_value_get(entry, "own_drain"), &d->program.has_drained);
	/* For the queue; a holder's stop is restored with its drain. */
	(void)kith_value_bool(kith_value_get(entry, "stopping"), &d->is_stopping);
	(void)kith_value_u64(kith_value_get(entry, "uptime_us"), &then_us);
	return kith_boot_is_current(&o->machine, entry) &&
	       may_return(o, d, (uint64_t)o->machine.uptime_us - then_us < ENTRY_LIFE);
}

int kith_session_await(struct kith_offers *o, kith_us now, const struct kith_definition *d,
		       bool is_queued)
{
	o->awaited_until = kith_us_add(now, KITH_SESSION_GRACE);
	o->awaited_look_at = kith_us_add(now, LOOK_GAP);
	if (is_queued) {
		const int rc = kith_offers_enqueue(o, d, &kith_awaited_session);

		return rc < 0 ? rc : 0;
	}
	return kith_offers_put(o, now, d, KITH_OFFER_SESSION, &kith_awaited_session);
}

/* A kith run that is stopping never reconnects. Without this rule its successor would stay drained
 * wherever the two have the same process id, as in a container. */
bool kith_offer_is_resumed_by(const struct kith_definition *offer, uint32_t pid)
{
	return kith_offer_awaits_client(offer) && offer->client_pid == pid && !offer->is_stopping;
}

/* --- the end --- */

/* A stopping node refuses the withdrawal. The service is then stored as ended, and the next process
 * withdraws it. */
static void end(struct kith_offers *o, kith_us now, uint32_t place)
{
	o->revision += o->all[place]->session != NULL;
	o->all[place]->session = NULL;
	if (!kith_offers_hand_over(o, now, o->all[place]->id) &&
	    kith_offers_drop_at(o, now, place) == KITH_ENOMEM)
		o->has_over = true;
}

void kith_offers_session_over(struct kith_offers *o, kith_us now, const void *session)
{
	for (uint32_t i = o->queue_count; i-- > 0;)
		if (o->queue[i]->session == session)
			kith_offers_dequeue_at(o, i);
	for (uint32_t i = o->count; i-- > 0;)
		if (o->all[i]->origin == KITH_OFFER_SESSION && o->all[i]->session == session)
			end(o, now, i);
}

void kith_offers_end_session_of(struct kith_offers *o, kith_us now,
				const struct kith_definition *offer)
{
	uint32_t place = 0;

	while (place < o->count && o->all[place] != offer)
		place++;
	if (place < o->count)
		end(o, now, place);
}

/* The queue comes first, so that no id passes to a program that has ended. */
static void look_for_clients(struct kith_offers *o, kith_us now)
{
	const bool is_in_time = now < o->awaited_until;
	uint32_t tested = 0;

	for (uint32_t i = o->queue_count; i-- > 0;) {
		tested += kith_offer_awaits_client(o->queue[i]);
		if (kith_offer_awaits_client(o->queue[i]) &&
		    !may_return(o, o->queue[i], is_in_time))
			kith_offers_dequeue_at(o, i);
	}
	for (uint32_t i = o->count; i-- > 0;) {
		tested += kith_offer_awaits_client(o->all[i]);
		if (kith_offer_awaits_client(o->all[i]) && !may_return(o, o->all[i], is_in_time))
			end(o, now, i);
	}
	o->awaited_look_at =
		tested > 0 ? kith_us_add(now, LOOK_GAP + tested * LOOK_GAP_EACH) : KITH_NEVER;
	if (is_in_time)
		o->awaited_look_at = kith_us_min(o->awaited_look_at, o->awaited_until);
}

void kith_sessions_tick(struct kith_offers *o, kith_us now)
{
	if (o->has_over) {
		o->has_over = false;
		kith_offers_session_over(o, now, NULL);
	}
	if (now >= o->sessions_renew_at) {
		o->sessions_renew_at = kith_us_add(now, RENEWAL_GAP);
		o->revision += kith_offers_has_session(o);
	}
	if (now >= o->awaited_look_at)
		look_for_clients(o, now);
}
