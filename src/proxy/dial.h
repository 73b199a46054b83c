/* SPDX-License-Identifier: ISC */
/*
 * proxy/dial.h: finds a server for each new client of one mapping, without I/O.
 *
 * A try that is refused or late starts the next one, and the first to connect wins. A client with
 * nothing to try is held. Nothing is read from a client before that, so nothing is ever replayed.
 */
#ifndef KITH_PROXY_DIAL_H
#define KITH_PROXY_DIAL_H

#include "codec/calls.h"
#include "proxy/choice.h"

enum { KITH_TRIES_MAX = 3 };

struct kith_dial_state {
	struct kith_try {
		void *handle; /* of kith_dial_io; NULL: none */
		struct kith_upstream *upstream;
		struct kith_addr addr;
		kith_us begun;
	} tries[KITH_TRIES_MAX]; /* the newest comes first */
	struct kith_link held;
	kith_us begun, deadline;
	unsigned races;
	bool was_held, is_observed, has_ended_early;
};

struct kith_dial_io {
	/* Starts a try, which ends in kith_dial_result(). Fails like kith_choice_io.probe. */
	void *(*open)(void *ctx, struct kith_dial_state *d, const struct kith_addr *to, int *error);
	void (*close)(void *ctx, void *handle);
	/* Returns true if the try's result has come, and only this process is late. */
	bool (*has_result)(void *ctx, void *handle);
	/* Returns true if the client sends no more. */
	bool (*has_ended)(void *ctx, struct kith_dial_state *d);
	/* Asks for kith_dial_wake() at this time, in place of any earlier request. */
	void (*wake_at)(void *ctx, struct kith_dial_state *d, kith_us at);
	/* Ends the dial, and takes over the handle and one of u->users. Both are NULL after a failure. */
	void (*end)(void *ctx, struct kith_dial_state *d, void *handle, struct kith_upstream *u);
	void *ctx;
};

struct kith_dialer {
	struct kith_choice choice;
	struct kith_dial_io io;
	struct kith_link held; /* the oldest comes first */
	kith_us probe_at, release_at;
	bool lacks_resources; /* the last try could not start */
	uint64_t counted[KITH_PROXY_RESULT_COUNT];
};

void kith_dialer_init(struct kith_dialer *r, struct kith_dial_io io,
		      struct kith_choice_io choice_io, uint64_t seed);
/* Probes for the held clients, and lets some of them go on. Returns when to call it again. Call it
 * also after any other function of this file, and after a change of the choice. */
kith_us kith_dialer_tick(struct kith_dialer *r, kith_us now);

/* Each of these may end the dial. */
void kith_dial_start(struct kith_dialer *r, struct kith_dial_state *d, kith_us hold_us,
		     kith_us now);
/* Takes 0 or an errno value. */
void kith_dial_result(struct kith_dialer *r, struct kith_dial_state *d, void *handle, int error,
		      kith_us now);
void kith_dial_wake(struct kith_dialer *r, struct kith_dial_state *d, kith_us now);

#endif
