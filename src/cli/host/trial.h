/* SPDX-License-Identifier: ISC */
/* cli/host/trial.h: brief trials of a TCP address of this host. */
#ifndef KITH_CLI_TRIAL_H
#define KITH_CLI_TRIAL_H

#include <kith/types.h>

enum { KITH_TRIAL_MS = 100 };

enum kith_trial {
	KITH_TRIAL_SILENT, /* no reply within KITH_TRIAL_MS, or this process could not try */
	KITH_TRIAL_REFUSED,
	KITH_TRIAL_CLOSED, /* accepted, and then closed without a byte */
	KITH_TRIAL_ACCEPTED
};

/* Returns true if a program could listen at the address. Ignores the port. */
bool kith_trial_bind(const struct kith_addr *a);
/* Connects, and then watches for up to watch_ms whether the peer closes. */
enum kith_trial kith_trial_connect(const struct kith_addr *a, int watch_ms);

#endif
