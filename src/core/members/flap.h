/* SPDX-License-Identifier: ISC */
/*
 * core/members/flap.h: a member that fails and comes back, again and again, does harm with each of its
 * turns: whoever follows them moves its load to and fro. As BGP damps routes (RFC 2439), each return from
 * failed costs a penalty, which halves in KITH_FLAP_HALF_LIFE. Above KITH_FLAP_QUARANTINE the member
 * is quarantined: here its status goes on to change, and is told to nobody until it has not
 * returned for KITH_QUARANTINE_FIRST, or an operator releases it. Each repeat doubles that time.
 *
 * An announced absence costs nothing. Nor does a return in a mass failure, or soon after: then
 * many came back at once, and it was the network that failed. Members that fail together and
 * return together share a link, so their returns cost nothing either.
 *
 *	kith_flap_returned() at each return -> kith_flap_is_quarantined() before a status is told
 *	-> kith_flap_on_release()
 */
#ifndef KITH_CORE_FLAP_H
#define KITH_CORE_FLAP_H

#include "core/runtime/timer.h"

struct kith_peer;

struct kith_flap {
	uint32_t penalty; /* in thousandths of a return, at `at` */
	kith_us at;
	kith_us length_us;      /* of the last quarantine, from its last return; 0: none */
	kith_us quarantined_at; /* that return */
	struct kith_timer release; /* set: it is quarantined */
	kith_us failed_at;         /* the start of its last failure */
	uint32_t failed_epoch;
};

/* The last return of any member whose process had kept running. */
struct kith_flap_return {
	struct kith_mid mid;
	kith_us failed_at, at;
	bool is_shared;
};

void kith_flap_failed(struct kith_node *n, struct kith_peer *p);
/* It is back from failed without having announced its absence. */
void kith_flap_returned(struct kith_node *n, struct kith_peer *p);
bool kith_flap_is_quarantined(const struct kith_peer *p);
/* When it is released if it keeps still; KITH_NEVER: it is not quarantined. */
kith_us kith_flap_released_at(const struct kith_peer *p);
/* By command: what it did is forgotten as well. It is quarantined. */
void kith_flap_release(struct kith_node *n, struct kith_peer *p);
/* Its penalty is worth no memory any more. */
bool kith_flap_is_calm(const struct kith_node *n, const struct kith_flap *f);

#endif
