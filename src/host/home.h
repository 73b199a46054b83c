/* SPDX-License-Identifier: ISC */
/*
 * host/home.h: notices that this host has moved to another network, also while it was off.
 *
 * The home is the IPv4 address that the host advertised at its last contact with another host. The
 * host has moved if it has lost that address and advertises another. IPv6 is left out, because its
 * addresses change without a move, and are not used twice.
 *
 * The file `home` has the address in one line. It is only a hint, so its errors are not reported.
 */
#ifndef KITH_HOST_HOME_H
#define KITH_HOST_HOME_H

#include "files/state.h"
#include "host/netwatch.h"
#include "host/saver.h"

/* The owner sets the first four fields, which are borrowed, and zeroes the rest. */
struct kith_home {
	const struct kith_node *node;
	const struct kith_state *state;
	struct kith_netwatch *netwatch;
	struct kith_saver *saver;

	kith_us moved_at; /* the last move, unless the host is back at home; or KITH_NEVER */

	struct kith_addr addr;	     /* the home, or family 0; the saver reads it while it writes */
	struct kith_addr advertised; /* at the last tick that had one */
	struct kith_addr present;    /* the last of those that an interface had, or family 0 */
	kith_us present_at, answered_at;
	bool is_away, is_writing;
	struct kith_saver_task task;
};

/* Reads the file. Call it before the first tick. */
void kith_home_restore(struct kith_home *h);
/* Updates moved_at, and stores a new home. Call it after kith_netwatch_tick(). */
void kith_home_tick(struct kith_home *h, kith_us now);

#endif
