/* SPDX-License-Identifier: ISC */
/* daemon/switches.h: records in the history when a failover list changes its entry. */
#ifndef KITH_DAEMON_SWITCHES_H
#define KITH_DAEMON_SWITCHES_H

#include "directory/failover.h"

struct kith_daemon;

struct kith_switches {
	struct kith_switch *lists; /* owned; in the order of the configuration */
	uint32_t count;
	uint64_t index; /* of the directory, at the last look */
};

/* Takes over the lists of d->conf. A list that stays keeps its last entry. */
void kith_switches_configure(struct kith_daemon *d);
/* Looks at the lists whose services have changed; once in each turn of the loop. */
void kith_switches_turn(struct kith_daemon *d);
void kith_switches_fini(struct kith_switches *s);

#endif
