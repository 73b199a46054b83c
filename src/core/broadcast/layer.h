/* SPDX-License-Identifier: ISC */
/* core/broadcast/layer.h: the state and the bounds of user events and queries. */
#ifndef KITH_CORE_BROADCAST_LAYER_H
#define KITH_CORE_BROADCAST_LAYER_H

#include "base/list.h"
#include "core/local/partner.h"
#include "core/members/peer.h"
#include "core/runtime/bucket.h"
#include "core/runtime/state.h"
#include "wire/envelope.h"
#include "wire/msg.h"

enum {
	/* Stored events, at most 1.4 KB each. One origin's share holds a whole burst. The last
	   event of each log is extra. */
	KITH_JOURNAL_MAX = 8192,
	KITH_JOURNAL_PER_LOG = 2048,
	/* Events that wait behind a gap. One for each log is extra. */
	KITH_WAITING_MAX = 1024,
	KITH_WAITING_PER_LOG = 256,
	/* Logs: one for each origin and epoch. */
	KITH_EVENT_LOGS_MAX = 16384,
	KITH_EVENT_LOGS_PER_ORIGIN = 8,
	KITH_EVENT_LOGS_RESERVED = 4096, /* for origins that are members */
	/* Incoming queries, 1.4 KB each. Answered ones make room for new ones. */
	KITH_INBOX_MAX = 512,
	/* Signature checks: a tenth of a core, and no probe waits longer than about 15 ms. */
	KITH_BROADCAST_CHECKS_PER_S = 2000,
	KITH_BROADCAST_CHECKS_BURST = 256,
	/* Datagrams sent on request, once for repairs and once for queries. With the 200 a second
	   of the push, a peer stays below its limit of 1,000, which probes share. */
	KITH_BROADCAST_REPLIES_PER_S = 300,
	KITH_BROADCAST_REPLIES_BURST = 128,
	KITH_PUSH_FANOUT = 4,
	KITH_EVENT_RANGES = 64 /* of origin ids, each with a digest */
};

#define KITH_BROADCAST_PACE (20 * KITH_MS) /* between two batches of datagrams */

/* A growing array of pointers. */
struct kith_pointers {
	void **at;
	uint32_t count, room;
};

struct kith_broadcasts {
	uint64_t ltime;
	struct kith_bucket checks;

	/* journal.c */
	struct kith_pointers logs;     /* owns struct kith_event_log; by origin and epoch */
	struct kith_pointers journal;  /* delivered struct kith_stored_event; by index */
	struct kith_cert_fact *sender; /* owned reference, or NULL; of the last sender message */
	uint64_t last_index;
	uint32_t waiting;
	uint32_t digests[KITH_EVENT_RANGES];
	struct kith_timer sweep;

	/* spread.c */
	struct kith_bucket events_sent;
	uint64_t pushed_index;
	struct kith_mid push_to[KITH_PUSH_FANOUT];
	uint32_t push_count;
	kith_us next_pick, next_push;
	struct kith_timer push;

	/* repair.c */
	struct kith_link incomplete; /* of struct kith_event_log */
	struct kith_bucket surveys, first_fetches, repairs;
	struct kith_standstill standstill;
	uint32_t announcements;
	/* The far member that last listed an unknown origin among others; else a zero id. */
	struct kith_far_source {
		struct kith_mid mid;
		kith_us listed_at;
		uint32_t log_count; /* of this node, at that time */
	} far_source;
	struct kith_timer fetch, announce;

	/* handoff.c */
	uint64_t handoff_index;
	kith_us next_offer;

	/* inbox.c and outbox.c */
	struct kith_link inbox, outbox;
	uint64_t inbox_index;
	uint64_t results; /* added so far, and the ends of freed queries */
	uint32_t outbox_count, query_seq;
	struct kith_bucket queries_sent, query_replies;
	kith_us next_ask;
	struct kith_timer ask;
};

#endif
