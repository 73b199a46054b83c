/* SPDX-License-Identifier: ISC */
/* kith.chaos: validates a fault for this host's gossip and passes it to the daemon. */
#ifndef KITH_QUERY_CHAOS_H
#define KITH_QUERY_CHAOS_H

#include <stdint.h>

struct kith_request;

/* A cut is a loss of 100 percent. All zero: no fault. */
struct kith_gossip_fault {
	uint32_t loss_percent, delay_ms, for_ms;
};

void kith_chaos_call(struct kith_request *r);

#endif
