/* SPDX-License-Identifier: ISC */
/*
 * core/members/silence.h: whether this node's last probe of a member failed.
 *
 * Answers cannot wait for a verdict, and they may err, because the next probe corrects them. So
 * silence needs no evidence from others, and changes no status. core/detector/reach.h probes.
 *
 * A member whose silences keep ending by themselves is damped: a further silence shows only once it
 * outlasts those, so that the answers do not change with each pause.
 *
 * Programs have no relay, so a member that answers only through relays is silent too.
 */
#ifndef KITH_CORE_SILENCE_H
#define KITH_CORE_SILENCE_H

#include "core/runtime/timer.h"
#include <kith/types.h>

struct kith_peer;

struct kith_silence {
	bool is_silent;
	bool is_damped;		/* this silence is not shown yet */
	bool is_path_doubted;	/* perhaps only relays reach it; until a direct answer */
	uint8_t direct_misses;	/* failed direct rounds since then, saturating */
	kith_us delay_us;	/* a damped silence shows after this long */
	uint8_t alarms;		/* silences that ended with the member up, saturating */
	kith_us alarms_until;	/* they are forgotten then */
	uint8_t misses;		/* failed rounds since the last answer, saturating */
	uint8_t skips;		/* periods of its restart without a probe, in a row */
	kith_us silent_at;	/* start of the silence */
	kith_us reported_until; /* a report waits for a probe; 0: none */
	kith_us relayed_until;	/* a stall was reported; more reports are not relayed */
	struct kith_timer timer;
};

/* Returns whether p is up or restarting, silent, and not damped. */
bool kith_peer_is_silent(const struct kith_peer *p);
/* Records a failed round. Without memory it does nothing. */
void kith_silence_missed(struct kith_node *n, struct kith_peer *p);
/* Records an unanswered ping of a silent member, which ends the damping once its delay is over. */
void kith_silence_continues(struct kith_node *n, struct kith_peer *p);
/* Records a failed round on a path in doubt. */
void kith_silence_missed_direct(struct kith_node *n, struct kith_peer *p);
/* Records that the direct path works. Call it before kith_silence_end(). */
void kith_silence_direct(struct kith_peer *p);
/* Records an answer of p, or of its host during a restart. */
void kith_silence_end(struct kith_node *n, struct kith_peer *p);
/* p has a newer record, or its first. A restarting p must have a ledger. */
void kith_silence_on_record(struct kith_node *n, struct kith_peer *p, bool is_first,
			    bool is_refutation);
/* Returns whether the state is worth no memory. */
bool kith_silence_is_idle(const struct kith_node *n, const struct kith_silence *s);

#endif
