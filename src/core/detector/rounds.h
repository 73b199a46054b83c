/* SPDX-License-Identifier: ISC */
/*
 * core/detector/rounds.h: the table of probe rounds, which core/detector/probe.h runs.
 *
 * An unanswered round stays in the table for a while, so that a late ack still finds it.
 */
#ifndef KITH_CORE_ROUNDS_H
#define KITH_CORE_ROUNDS_H

#include "core/detector/queue.h"
#include "core/runtime/bucket.h"
#include "core/runtime/limits.h"
#include "core/runtime/timer.h"
#include <kith/kith.h>

/* What is done when. Times are in quarters of Td and halves of Trel after the begin
 * (core/detector/timeout.h); with Td = 200 ms an express round is 0, 200, 400 ms. */
enum kith_round_action {
	KITH_DO_PING = 1 << 0,
	KITH_DO_SECOND = 1 << 1, /* another address; an INTRO if nothing came on our session yet */
	KITH_DO_INTRO = 1 << 2,	 /* an INTRO in any case: perhaps it restarted and we do not know */
	KITH_DO_HELPERS = 1 << 3,
	KITH_DO_CONNECT = 1 << 4,
	KITH_DO_VERDICT = 1 << 5
};
struct kith_round_step {
	uint8_t quarters_td, halves_trel, actions;
};

enum { KITH_FIRST_RELAY_NUMBER = 3 };

struct kith_round {
	bool in_use;
	bool is_overdue; /* it has ended without an answer */
	enum kith_round_cause cause;
	enum kith_round_kind kind;
	struct kith_peer *target; /* borrowed; rounds end when their target goes */
	uint32_t seq;		  /* 16 numbers from here are this round's: 0-2 pings, 3- relays */
	uint8_t step;		  /* next row of the kind's time table */
	uint8_t pings, connects, refusals;
	uint8_t helper_count, first_wave, nacks;
	uint32_t helpers[KITH_HELPERS_ROUND]; /* slots of those asked */
	uint32_t cost_bytes;		      /* charged to the budget */
	kith_us begun, direct_us, relay_us;   /* Td and Trel */
	kith_us slip_us; /* how much late timers and the budget have delayed its steps */
	kith_us lag_us;	 /* of the node, when the round began */
	kith_us ping_at[3];
	uint64_t stream; /* the TCP probe under way, 0 = none */
	bool relay_begun;
	bool began_direct, has_hub_nack, awaits_hub; /* see core/mesh/mesh.h */
	bool is_light; /* pings only: the target is known to be stalled */
	bool is_blind; /* the path was silent when it began */
	bool is_new;   /* nothing was held against the target when it began */
	struct kith_timer timer;
};

struct kith_probes {
	struct kith_round
		*rounds[KITH_ROUNDS_MAX]; /* owned; the first round_count, made on demand */
	uint32_t round_count, running;
	uint32_t next_seq;
	uint32_t helper;	   /* slot + 1 of who helped last; 0: nobody yet */
	struct kith_bucket stalls; /* stall reports */
	kith_us answered;
	kith_us answered_on_port; /* see kith_node_answered_on_port() */
	bool is_port_checked;	  /* since the start, and since the last failure on the port */
	kith_us nacked_at;	  /* a relay last reported a silent target; 0: never */
};

[[nodiscard]] bool kith_probes_init(struct kith_node *n);
void kith_probes_fini(struct kith_node *n);

/* Returns whether a round of p runs that has exactly this kind. */
bool kith_rounds_has(const struct kith_node *n, const struct kith_peer *p,
		     enum kith_round_kind kind);

/* Each returns NULL if there is no such round. */

/* Returns a round that is not running, and makes one if needed. */
struct kith_round *kith_rounds_spare(struct kith_node *n);
/* Returns a running round of p that has this kind or a later one. */
struct kith_round *kith_rounds_of(const struct kith_node *n, const struct kith_peer *p,
				  enum kith_round_kind kind);
/* Returns the running or overdue round that owns a ping number. A NULL target matches any. */
struct kith_round *kith_rounds_find(struct kith_node *n, const struct kith_peer *target,
				    uint32_t seq);

#endif
