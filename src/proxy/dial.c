/* SPDX-License-Identifier: ISC */
#include "proxy/dial.h"
#include "base/time.h"

#include <errno.h>

#define FIRST_LOOK_US (50 * KITH_MS)
#define LOOK_GAP_US KITH_SECOND
#define RELEASE_GAP_US (2 * KITH_MS)
#define TRYING_MIN_US (3 * KITH_SECOND) /* a short hold does not end the tries that are under way */

/* All held clients at once would overflow the queue of the first server that returns. */
enum { RELEASES_PER_TICK = 16 };
enum { DOUBLINGS_MAX = 5 };

void kith_dialer_init(struct kith_dialer *r, struct kith_dial_io io,
		      struct kith_choice_io choice_io, uint64_t seed)
{
	*r = (struct kith_dialer){.io = io};
	kith_choice_init(&r->choice, choice_io, seed);
	kith_list_init(&r->held);
}

static void end_try(struct kith_dialer *r, struct kith_try *t)
{
	if (t->handle == NULL)
		return;
	r->io.close(r->io.ctx, t->handle);
	kith_choice_release(&r->choice, t->upstream);
	*t = (struct kith_try){};
}

/* `won` is one of the tries, or NULL. */
static void end(struct kith_dialer *r, struct kith_dial_state *d, const struct kith_try *won)
{
	for (struct kith_try *t = d->tries; t < d->tries + KITH_TRIES_MAX; t++)
		if (t != won)
			end_try(r, t);
	kith_list_remove(&d->held);
	r->counted[KITH_PROXY_FAILED] += won == NULL;
	r->io.end(r->io.ctx, d, won != NULL ? won->handle : NULL,
		  won != NULL ? won->upstream : NULL);
}

/* A client that closes while it waits may have repeated its request elsewhere. One that had ended
 * at the first look has only sent all that it has, and awaits the reply. */
static bool has_given_up(struct kith_dialer *r, struct kith_dial_state *d)
{
	const bool has_ended = d->was_held && !d->has_ended_early && r->io.has_ended(r->io.ctx, d);

	if (d->was_held && !d->is_observed) {
		d->is_observed = true;
		d->has_ended_early = has_ended;
		return false;
	}
	return has_ended;
}

static kith_us deadline_of(const struct kith_dial_state *d)
{
	kith_us deadline = d->deadline;

	for (const struct kith_try *t = d->tries; t < d->tries + KITH_TRIES_MAX; t++)
		if (t->handle != NULL)
			deadline = kith_us_max(deadline, d->begun + TRYING_MIN_US);
	return deadline;
}

static void hold(struct kith_dialer *r, struct kith_dial_state *d, kith_us now)
{
	if (now >= deadline_of(d)) {
		end(r, d, NULL);
		return;
	}
	r->counted[KITH_PROXY_HELD] += !d->was_held;
	d->was_held = true;
	if (!kith_list_has(&d->held))
		kith_list_append(&r->held, &d->held);
	r->io.wake_at(
		r->io.ctx, d,
		kith_us_min(deadline_of(d), now + (d->is_observed ? LOOK_GAP_US : FIRST_LOOK_US)));
}

/* If many addresses in a row are late, the network probably is, and more tries would make that worse. */
static kith_us patience_us(const struct kith_dial_state *d, const struct kith_endpoint *e)
{
	const unsigned doublings = d->races < KITH_TRIES_MAX ? 0 : d->races - KITH_TRIES_MAX + 1;

	return kith_choice_patience_us(e)
	       << (doublings < DOUBLINGS_MAX ? doublings : DOUBLINGS_MAX);
}

/* Starts one more try, at the other addresses of `same` first, or else holds the client. */
static void try_next(struct kith_dialer *r, struct kith_dial_state *d, struct kith_upstream *same,
		     kith_us now)
{
	struct kith_endpoint *e;
	void *handle = NULL;

	if (now >= kith_us_max(d->deadline, d->begun + TRYING_MIN_US)) {
		end(r, d, NULL);
		return;
	}
	while ((e = kith_choice_next(&r->choice, same)) != NULL) {
		int error = 0;

		handle = r->io.open(r->io.ctx, d, &e->addr, &error);
		if (error == 0)
			break;
		same = e->upstream;
		kith_choice_failed(&r->choice, same, &e->addr, error);
		r->counted[KITH_PROXY_RETRIED]++;
	}
	r->lacks_resources = e != NULL && handle == NULL;
	if (handle != NULL) {
		e->upstream->users++;
		end_try(r, &d->tries[KITH_TRIES_MAX - 1]);
		memmove(d->tries + 1, d->tries, sizeof(d->tries) - sizeof(*d->tries));
		d->tries[0] = (struct kith_try){handle, e->upstream, e->addr, now};
		kith_list_remove(&d->held);
		r->io.wake_at(r->io.ctx, d, now + patience_us(d, e));
	} else {
		hold(r, d, now);
	}
	kith_choice_probe(&r->choice, false, now);
}

void kith_dial_start(struct kith_dialer *r, struct kith_dial_state *d, kith_us hold_us, kith_us now)
{
	*d = (struct kith_dial_state){.begun = now, .deadline = now + hold_us};
	r->counted[KITH_PROXY_ACCEPTED]++;
	try_next(r, d, NULL, now);
}

void kith_dial_result(struct kith_dialer *r, struct kith_dial_state *d, void *handle, int error,
		      kith_us now)
{
	struct kith_try *t = d->tries;
	struct kith_upstream *u;

	while (t->handle != handle)
		t++;
	u = t->upstream;
	if (error != 0)
		kith_choice_failed(&r->choice, u, &t->addr, error);
	else
		kith_choice_connected(&r->choice, u, &t->addr, now - t->begun);
	/* An instance that has left the answer meanwhile may be a former primary. */
	if (error == 0 && u->is_listed) {
		end(r, d, has_given_up(r, d) ? NULL : t);
		return;
	}
	u = u->is_listed ? u : NULL;
	end_try(r, t);
	r->counted[KITH_PROXY_RETRIED]++;
	if (t == d->tries || kith_list_has(&d->held))
		try_next(r, d, u, now);
}

void kith_dial_wake(struct kith_dialer *r, struct kith_dial_state *d, kith_us now)
{
	const struct kith_try *t = d->tries;

	if (has_given_up(r, d)) {
		end(r, d, NULL);
	} else if (kith_list_has(&d->held)) {
		hold(r, d, now);
	} else if (!r->io.has_result(r->io.ctx, t->handle)) {
		kith_choice_failed(&r->choice, t->upstream, &t->addr, ETIMEDOUT);
		r->counted[KITH_PROXY_RACED]++;
		d->races++;
		try_next(r, d, t->upstream, now);
	}
}

kith_us kith_dialer_tick(struct kith_dialer *r, kith_us now)
{
	if (kith_list_is_empty(&r->held))
		return KITH_NEVER;
	if (now >= r->probe_at) {
		kith_choice_probe(&r->choice, true, now);
		r->probe_at = now + KITH_HELD_PROBE_GAP_US;
		r->lacks_resources = false;
	}
	if (r->lacks_resources || !kith_choice_has_any(&r->choice))
		return r->probe_at;
	if (now < r->release_at)
		return r->release_at;
	r->release_at = now + RELEASE_GAP_US;
	for (int i = 0; i < RELEASES_PER_TICK && !kith_list_is_empty(&r->held); i++) {
		struct kith_dial_state *d =
			KITH_CONTAINER(r->held.next, struct kith_dial_state, held);

		if (has_given_up(r, d))
			end(r, d, NULL);
		else
			try_next(r, d, NULL, now);
	}
	return r->release_at;
}
