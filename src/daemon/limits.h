/* SPDX-License-Identifier: ISC */
/*
 * daemon/limits.h: reports the limits that need an operator.
 *
 * Code that enforces a limit only raises a counter. This file watches some of those counters. When
 * one rises, it logs the cause and the cure, at most once a minute, and the status has a note for a
 * minute. To watch another counter, add a row to limits.c.
 */
#ifndef KITH_DAEMON_LIMITS_H
#define KITH_DAEMON_LIMITS_H

#include "api/state/host.h"

enum { KITH_LIMITS_WATCHED = 11 };

struct kith_limit_watch {
	uint64_t seen, logged; /* values of the counter */
	kith_us shown_until, quiet_until;
};

struct kith_daemon;

/* Reads the counters. Call it at the end of each turn of the loop. */
void kith_limits_turn(struct kith_daemon *d);
/* Reports the limits that were reached in the last minute. */
void kith_limits_problems(const struct kith_daemon *d, struct kith_condition *s);

#endif
