/* SPDX-License-Identifier: ISC */
/*
 * Injects a fault into this daemon's gossip, in both directions. host->chaos is NULL without a
 * fault.
 *
 *	        datagrams   streams
 *	loss    dropped     a read or write pauses as for a retransmission
 *	delay   queued      each read and write pauses
 *	cut     dropped     no data moves, and no connection starts
 */
#ifndef KITH_DAEMON_CHAOS_H
#define KITH_DAEMON_CHAOS_H

#include "api/state/host.h"
#include "base/list.h"
#include "base/rng.h"
#include "daemon/net/listen.h"
#include "daemon/runtime/host.h"

#include <ev.h>

enum kith_chaos_way { KITH_CHAOS_IN, KITH_CHAOS_OUT };

struct kith_chaos {
	/* Set by the caller of kith_chaos_start(); the pointers are borrowed. */
	struct kith_gossip_fault fault;
	struct kith_host *host;
	const struct kith_listens *listens;
	struct kith_udp *udp;
	void (*send)(struct kith_udp *u, const struct kith_addr *to, const uint8_t *p, size_t len);

	struct kith_rng rng;
	struct kith_link queue; /* delayed datagrams, oldest first */
	size_t queued_bytes;
	bool is_releasing;
	ev_timer timer;
};

/* The pause of one stream; starts as all zero. Stop the timer before the stream is freed. */
struct kith_chaos_pause {
	ev_timer timer;
	kith_us until;
	int events;	     /* that wait for `until` */
	kith_us reads_until; /* reads pass until then, since a message can take several */
};

void kith_chaos_start(struct kith_chaos *c);
/* Delivers the delayed datagrams at once. */
void kith_chaos_stop(struct kith_chaos *c);

/* The hooks accept a NULL `c`. */
bool kith_chaos_is_cut(const struct kith_chaos *c);
/* Extends a cut to a TCP listener that has opened since its start. */
void kith_chaos_add_listener(const struct kith_chaos *c, int fd);
/* Returns true if the fault has dropped or queued the datagram. */
bool kith_chaos_takes(struct kith_chaos *c, enum kith_chaos_way way, const struct kith_addr *peer,
		      const uint8_t *p, size_t len);
/* Returns the events that the stream may handle now. If there are none, stops `io` for a while. */
int kith_chaos_admit(struct kith_chaos *c, struct kith_chaos_pause *pause, ev_io *io, int events);

#endif
