/* SPDX-License-Identifier: ISC */
/*
 * sim/world/link.h: links that many hosts share, such as the uplink of a site.
 *
 * A packet crosses the link of its sender upwards and that of its receiver downwards, unless both
 * hosts are behind the same link. Each direction has one queue for UDP and TCP together.
 */
#ifndef KITH_SIM_LINK_H
#define KITH_SIM_LINK_H

#include <kith/types.h>
#include <stddef.h>

enum { LINKS_MAX = 16 };
enum link_way { LINK_UP, LINK_DOWN };

struct link_shape {
	uint32_t bytes_per_s; /* of each direction, with headers; 0: no limit */
	uint32_t loss_ppm;
	kith_us queue_us; /* a packet that would wait longer is dropped */
	kith_us delay_us; /* one way */
};

struct link {
	struct link_shape shape;
	kith_us free_at[2];	/* by way: when the last queued packet has left */
	uint64_t offered_bytes; /* both ways, dropped packets included */
};

/* Returns whether the queue would drop a packet that arrives at this time. */
bool link_is_full(const struct link *l, enum link_way way, kith_us at);
/* Queues a packet that arrives at this time, and returns when it has left; the delay comes on top. */
kith_us link_cross(struct link *l, enum link_way way, kith_us at, size_t len);
/* Returns the longest round trip that the link adds. */
kith_us link_round_trip_us(const struct link *l);

#endif
