/* SPDX-License-Identifier: ISC */
/*
 * daemon/checks/life.h: looks for a sign of life of another machine, with a TCP connection.
 *
 * Any reply counts, also a refusal, because the service may use only UDP.
 * registry/offers_sockets.c decides when to look, and what silence means.
 */
#ifndef KITH_DAEMON_LIFE_H
#define KITH_DAEMON_LIFE_H

#include "registry/offers.h"
#include <ev.h>

enum { KITH_LIFE_TESTS_MAX = 16 };

struct kith_life_test {
	struct kith_offers *offers; /* borrowed; gets the result */
	struct kith_addr addr;
	ev_io io; /* active while the test runs */
	ev_timer timeout;
	bool is_repeated;
};

/* Starts as all zeros. */
struct kith_life_tests {
	struct kith_life_test tests[KITH_LIFE_TESTS_MAX];
};

/* Starts a test, which ends with kith_offers_report_life(). Returns false if too many are running. */
bool kith_life_test(struct kith_life_tests *l, struct ev_loop *loop, struct kith_offers *offers,
		    const struct kith_addr *a);
/* Ends all tests without a result. */
void kith_life_stop(struct kith_life_tests *l, struct ev_loop *loop);

#endif
