/* SPDX-License-Identifier: ISC */
/*
 * core/local/partner.h: whom a node synchronises with (core/sync/sync.h), and when.
 *
 * To join, with distinct members until three, or all there are, have told what they know: one alone
 * could lie. Later because something is missing that gossip does not bring: the roots on acks differ
 * for longer than news is under way, or a member names many records that we lack. Views that cannot
 * become equal must not cost much, so there is a gap between two that we start, which doubles while
 * they bring little and is short again once a root was equal.
 *
 * Where many things differ, as after a mass start or a cut, each host lacks what only a few have. So
 * one that brought much is followed by the next with anybody: views grow by a factor each round.
 */
#ifndef KITH_CORE_PARTNER_H
#define KITH_CORE_PARTNER_H

#include "core/runtime/limits.h"
#include "core/runtime/timer.h"
#include <kith/kith.h>

struct kith_peer;

/* A difference between a local and a remote digest. */
struct kith_standstill {
	uint64_t difference;
	kith_us since;
};

struct kith_partners {
	struct kith_mid with[KITH_JOIN_PARTNERS]; /* who told us what they know, to join */
	uint32_t count;
	bool is_joined;
	bool is_informed;      /* kith_view.informed */
	bool was_deferred;     /* a peer has deferred a sync (core/sync/defer.h) */
	enum kith_ready ready; /* as the host has set it */
	kith_us learning_until; /* a ready member has sent a frame lately */
	kith_us expects_until;  /* that, or a peer has reported the same */
	kith_us doubts_until;   /* this node has joined through a waiting peer lately */
	uint64_t stream;       /* the one that we started; 0 = none */
	kith_us wait;          /* next back-off, when it failed */
	kith_us gap;           /* between two that we start */
	kith_us began, synced; /* the last that we started, and any; KITH_NEVER */
	kith_us partner_ran_since; /* the earliest time at which one was running; KITH_NEVER */
	bool has_witness;      /* one was with a process that has run since before the snapshot */
	kith_us backoff_until; /* of an overloaded node; 0 = not drawn yet */
	kith_us differs_since; /* first ack with another root; KITH_NEVER: none is unexplained */
	uint64_t differs_sum;  /* of the local view at that time */
	bool is_catching_up;   /* another one is due at the timer, whatever comes meanwhile */
	bool is_behind;        /* so is this one, unless an equal root comes first */
	uint8_t agreed;        /* acks in a row with our root, while it was this */
	uint8_t failures;      /* syncs that failed since the last equal root */
	uint64_t agreed_sum;
	struct kith_timer timer;
};

[[nodiscard]] bool kith_partners_init(struct kith_node *n);
void kith_partners_fini(struct kith_node *n);
/* No more of them: we leave. */
void kith_partners_stop(struct kith_node *n);
/* Unless we have joined, somebody is asked as soon as this input is over. */
void kith_partner_now(struct kith_node *n);
/* Returns whether a sync with this peer informs the node. Ask before kith_partner_synced(). */
bool kith_partner_is_ready(const struct kith_node *n, const struct kith_mid *peer, uint32_t hello_flags);
/* Call it for each frame of a sync, even of a refused one. */
void kith_partner_heard(struct kith_node *n, const struct kith_mid *peer, uint32_t hello_flags);
/* See kith_view.learning. */
bool kith_partner_is_learning(const struct kith_node *n);
uint32_t kith_partner_hello_flags(const struct kith_node *n);
/* Returns whether the host has reported that the view may lack the cluster, and that still holds. */
bool kith_partner_is_waiting(const struct kith_node *n);
/* A synchronisation with this member is complete; `news` records were. is_ours: we began it. */
void kith_partner_synced(struct kith_node *n, const struct kith_mid *peer, uint32_t news,
			 bool is_ours);
/* p has shown the same view digest. A waiting node that cannot dial p counts that as a sync. */
void kith_partner_agrees(struct kith_node *n, const struct kith_peer *p);
/* The stream of one that we began ended. */
void kith_partner_on_end(struct kith_node *n, uint64_t stream, enum kith_seed_result result);
/* Returns the node's place among the repairers of its zone, or KITH_ZONE_REPAIRERS if it is none. */
uint32_t kith_partner_repair_rank(const struct kith_node *n);
/* Returns whether the node may repair its view from p: only repairers do so across zones. */
bool kith_partner_may_repair(const struct kith_node *n, const struct kith_peer *p);
/* Notes a difference, and returns whether it has outlasted the repairers, so that any node may act. */
bool kith_partner_is_stuck(const struct kith_node *n, struct kith_standstill *s, uint64_t difference);
/* Starts a sync with p and returns true, if one may start now. */
bool kith_partner_try(struct kith_node *n, const struct kith_peer *p);
/* p has what we lack: it is synchronised with, or when the gap is over, somebody. */
void kith_partner_behind(struct kith_node *n, const struct kith_peer *p);
/* An ack of p, which is not remote, carried another root than ours, or the same. */
void kith_partner_root(struct kith_node *n, const struct kith_peer *p, bool differs);

/* A synchronisation that brought so many was more than news under way. */
#define KITH_SYNC_BULK(n) (8 + (n)->peers->count / 128)

#endif
