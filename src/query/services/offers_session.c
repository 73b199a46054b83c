/* SPDX-License-Identifier: ISC */
#include "base/time.h"
#include "query/codec/calls.h"
#include "query/services/offers_in.h"

#include <string.h>

#define LOOK_GAP (250 * KITH_MS) /* between two tests of whether an awaited client still runs */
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

bool kith_offers_has_session(const struct kith_offers *o)
{
	for (uint32_t i = 0; i < o->count; i++)
		if (o->all[i]->session != NULL)
			return true;
	return false;
}

/* --- across a restart --- */

void kith_session_write(const struct kith_offers *o, const struct kith_definition *offer,
			struct kith_writer *w)
{
	kith_write_key_u64(w, "pid", offer->client_pid);
	kith_write_key_u64(w, "uptime_us", (uint64_t)o->machine.uptime_us);
	kith_write_key_u64(w, "unix_ms", (uint64_t)o->machine.unix_ms);
}

/* The kernel's boot id is hidden from the systemd unit, so the clocks decide: an entry is from an
 * earlier boot if the uptime has gone back, or if the entry is older than the uptime. */
static bool is_current(const struct kith_machine *machine, struct kith_value entry)
{
	const uint64_t uptime_us = (uint64_t)machine->uptime_us,
		       unix_ms = (uint64_t)machine->unix_ms;
	uint64_t then_us, then_ms;

	return kith_value_u64(kith_value_get(entry, "uptime_us"), &then_us) &&
	       kith_value_u64(kith_value_get(entry, "unix_ms"), &then_ms) && then_us <= uptime_us &&
	       uptime_us - then_us < ENTRY_LIFE &&
	       (then_ms >= unix_ms || unix_ms - then_ms <= uptime_us / KITH_MS);
}

bool kith_session_read(const struct kith_offers *o, struct kith_value entry,
		       struct kith_definition *d)
{
	uint64_t pid;

	if (!kith_value_u64(kith_value_get(entry, "pid"), &pid) || pid > INT32_MAX)
		return false;
	d->client_pid = (uint32_t)pid;
	return is_current(&o->machine, entry) && may_run(o, d->client_pid);
}

int kith_session_await(struct kith_offers *o, kith_us now, const struct kith_definition *d)
{
	o->awaited_until = kith_us_add(now, KITH_SESSION_GRACE);
	o->awaited_look_at = kith_us_add(now, LOOK_GAP);
	return kith_offers_put(o, now, d, KITH_OFFER_SESSION, &kith_awaited_session);
}

/* A kith run that is stopping never reconnects. Without this rule its successor would stay drained
 * wherever the two have the same process id, as in a container. */
bool kith_offer_is_resumed_by(const struct kith_definition *offer, uint32_t pid)
{
	return kith_offer_awaits_client(offer) && offer->client_pid == pid &&
	       strcmp(offer->reason, KITH_DRAIN_STOPPING) != 0;
}

/* --- the end --- */

/* A stopping node refuses the withdrawal. The service is then stored as ended, and the next process
 * withdraws it. */
static void end(struct kith_offers *o, kith_us now, uint32_t place)
{
	o->revision += o->all[place]->session != NULL;
	o->all[place]->session = NULL;
	if (kith_offers_drop_at(o, now, place) == KITH_ENOMEM)
		o->has_over = true;
}

void kith_offers_session_over(struct kith_offers *o, kith_us now, const void *session)
{
	for (uint32_t i = o->count; i-- > 0;)
		if (o->all[i]->origin == KITH_OFFER_SESSION && o->all[i]->session == session)
			end(o, now, i);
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
	if (now < o->awaited_look_at)
		return;
	o->awaited_look_at = KITH_NEVER;
	for (uint32_t i = o->count; i-- > 0;) {
		if (!kith_offer_awaits_client(o->all[i]))
			continue;
		if (now < o->awaited_until && may_run(o, o->all[i]->client_pid))
			o->awaited_look_at =
				kith_us_min(kith_us_add(now, LOOK_GAP), o->awaited_until);
		else
			end(o, now, i);
	}
}
