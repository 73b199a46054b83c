/* SPDX-License-Identifier: ISC */
/*
 * core/node/wiring.h: the callback tables through which lower layers reach higher ones.
 */
#ifndef KITH_CORE_WIRING_H
#define KITH_CORE_WIRING_H

#include "core/node/node.h"

extern const kith_timer_handler kith_wiring_timers[KITH_TIMER_COUNT];

/* Points a new node to its parts, its callbacks and the default detector. */
void kith_wiring_connect(struct kith_node_block *b);

#endif
