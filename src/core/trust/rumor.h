/* SPDX-License-Identifier: ISC */
/*
 * core/trust/rumor.h: the queue of records that wait to be gossiped, by priority and number of
 * sends.
 *
 * The holder of a record keeps its rumor number, and drops the rumor with the record.
 * core/transport/gossip.h sends from the queue.
 */
#ifndef KITH_CORE_RUMOR_H
#define KITH_CORE_RUMOR_H

#include "base/slab.h"
#include "core/runtime/bucket.h"
#include "core/runtime/limits.h"
#include "core/runtime/timer.h"
#include "core/trust/fact.h"

/* In order of priority. Every fifth slot of a packet goes to a lower lane. */
enum kith_lane {
	KITH_LANE_URGENT, /* refutations, leaves, suspicions */
	KITH_LANE_RECORD, /* joins, changes, and bad news of services (core/local/offer.h) */
	KITH_LANE_SERVICE,
	KITH_LANE_NOISE, /* members under suspicion damping (core/detector/dispute.h) */
	KITH_LANE_LAZY,	 /* refreshes and synced records; at most KITH_GOSSIP_LAZY_MAX */
	KITH_LANE_COUNT
};
enum { KITH_SENDS_MAX = 64 }; /* 4 ln of 2^20 members is 56 */

/* 24 bytes, as each member may have one. Its number is its table index + 1; 0 means none. */
struct kith_rumor {
	uint32_t next, prev;	  /* in its list, which is in the order of age */
	struct kith_fact *record; /* owned reference */
	uint32_t stamp;		  /* last packet that carried it */
	uint8_t lane, sent;
	uint8_t depth;	     /* of the local node in its tree (core/transport/tree.h) */
	bool is_routed : 1;  /* it has a depth */
	bool is_pending : 1; /* and waits to be forwarded */
	bool is_intro : 1;   /* of a new or renewed member: others need the certificate too */
	bool is_fragile : 1; /* a leave, or a record that rate limits may have dropped elsewhere */
};

struct kith_rumor_list {
	uint32_t first, last;
};

struct kith_gossip {
	struct kith_slab rumors;
	struct kith_rumor_list queue[KITH_LANE_COUNT][KITH_SENDS_MAX];
	uint64_t busy[KITH_LANE_COUNT]; /* bit i: the list of those sent i times is not empty */
	uint32_t count, lazy_count;
	uint32_t packet_stamp, last_put_id;
	uint32_t picks; /* counts slots for the fifth */
	struct kith_timer tick;
	struct kith_bucket relayed; /* datagrams of news relayed on receipt */
	struct kith_timer news;	    /* fires when the current input is handled */
	bool has_news;		    /* a record was to be relayed on receipt */
	uint8_t observer_turn;	    /* counts announcements to observers */
	uint16_t retried;	    /* bit i: the i-th last answered probe needed a retry */
	struct kith_bucket routed;  /* datagrams sent down the tree */
	struct kith_bucket reserve; /* as many more for bad news of services */
	uint32_t pending[KITH_TREE_PENDING], pending_count; /* rumor numbers */
};

static inline struct kith_rumor *kith_rumor_at(const struct kith_gossip *g, uint32_t number)
{
	return kith_slab_at(&g->rumors, number - 1);
}

/* Queues the record and stores its rumor number in *r. Evicts a rumor if there is no room. */
void kith_rumor_add(struct kith_node *n, uint32_t *r, struct kith_fact *record,
		    enum kith_lane lane);
/* Removes the record from the queue if it is still there, and sets *r to 0. */
void kith_rumor_drop(struct kith_node *n, uint32_t *r, const struct kith_fact *record);
/* Returns the record's rumor, or NULL if it is not queued. */
struct kith_rumor *kith_rumor_of(const struct kith_node *n, uint32_t r,
				 const struct kith_fact *record);
void kith_rumor_remove(struct kith_node *n, uint32_t number);
/* Counts one send, which moves the rumor behind those with fewer sends. */
void kith_rumor_sent(struct kith_node *n, uint32_t number);

#endif
