/* SPDX-License-Identifier: ISC */
/*
 * core/node/wiring.h: the callback tables through which lower layers reach higher ones.
 */
#ifndef KITH_CORE_WIRING_H
#define KITH_CORE_WIRING_H

#include "core/members/peer.h"
#include "core/runtime/timer.h"
#include "core/transport/stream.h"

extern const kith_timer_handler kith_wiring_timers[KITH_TIMER_COUNT];
extern const struct kith_peer_hooks kith_wiring_peers;
extern const struct kith_stream_hooks kith_wiring_streams;

#endif
