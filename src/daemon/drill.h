/* SPDX-License-Identifier: ISC */
/* One run of kith chaos: its permission, its time limit and its reports. net/chaos.c injects the
 * fault. */
#ifndef KITH_DAEMON_DRILL_H
#define KITH_DAEMON_DRILL_H

#include "daemon/net/chaos.h"

struct kith_daemon;

struct kith_drill {
	struct kith_chaos chaos;
	ev_timer end;
	char text[96];
};

/* The callback `chaos` of struct kith_rpc_host. */
bool kith_drill_set(void *daemon, const struct kith_gossip_fault *fault);
/* Ends the current fault, if there is one. */
void kith_drill_end(struct kith_daemon *d, const char *why);
/* Describes the current fault and its remaining time. Returns NULL if there is none. */
const char *kith_drill_describe(struct kith_daemon *d);

#endif
