/* SPDX-License-Identifier: ISC */
/*
 * core/transport/pace.h: keeps a sync with another zone from filling the link's queue.
 *
 * TCP slows down only when a queue overflows, and by then the probes of all hosts are late. So the
 * node writes one window, sends an empty `put` behind it, and continues when that is answered. The
 * delay of the answer sets the next window.
 */
#ifndef KITH_CORE_PACE_H
#define KITH_CORE_PACE_H

#include "core/runtime/timer.h"

struct kith_peer;
struct kith_stream;

/* All zero is the state of a new stream. */
struct kith_pace {
	struct kith_timer timer; /* is set while the stream waits */
	kith_us asked_at, least_rtt_us;
	uint32_t put_id;
	uint32_t written_bytes; /* of the current window */
	int8_t doublings;	/* of the first window; negative: halvings */
	bool has_answer;	/* datagrams pass */
};

/* Returns SIZE_MAX for a stream within the zone. */
size_t kith_pace_window_bytes(const struct kith_node *n, const struct kith_stream *s);
/* Returns whether the stream may write another frame. Otherwise its `writable` hook runs later. */
bool kith_pace_allows(struct kith_node *n, struct kith_stream *s);
void kith_pace_on_frame(const struct kith_node *n, struct kith_stream *s);
void kith_pace_on_got(struct kith_node *n, const struct kith_peer *from, uint32_t put_id);

#endif
