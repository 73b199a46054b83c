/* SPDX-License-Identifier: ISC */
/* sim/world/key_order.h: the invariants of a rotation. Keys are numbered by generation. */
#ifndef KITH_SIM_KEY_ORDER_H
#define KITH_SIM_KEY_ORDER_H

#include "sim/world/checker.h"

enum { KEY_GENERATIONS_MAX = 64 };

/* One host's keys. Each set has a bit for each generation. */
struct key_sample {
	uint32_t sender, stored_sender;
	uint64_t accepted;
	uint64_t needed;    /* members that are one step away may send with these */
	uint64_t forbidden; /* made after the host's revocation */
	uint64_t confirmed_number, stored_number;
};

/* *last_sender belongs to one process, and starts at 0. */
void key_order_check(uint32_t *last_sender, uint32_t host, const struct key_sample *s,
		     checker_fail_fn *fail, void *ctx);

#endif
