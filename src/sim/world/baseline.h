/* SPDX-License-Identifier: ISC */
/*
 * sim/world/baseline.h: the detectors that were published, to compare ours with: SWIM (Das, Gupta, Motivala
 * 2002) and the three parts of Lifeguard (arXiv 1707.00788), as memberlist has them; and ours without
 * a part of it. Simulations switch a node over before it starts (kith-sim experiment lifeguard);
 * nothing else can.
 *
 * What is_on alone means, "plain SWIM":
 *	- a round is one ping, three relays at Td, a verdict at Td + Trel: one path, no TCP, times fixed;
 *	- whom: the next of a shuffled list (with zones of a near and a far one), no ring neighbour, no
 *	  express rounds, no last looks;
 *	- the first suspicion makes a member suspect and starts a timer of 5 log10 n periods; later
 *	  ones are not weighed, not relayed; that it answers clears nothing, only its newer record does;
 *	- a timer that ends fails the member and tells all: the suspicion with the bit KITH_PLAIN_CONFIRM,
 *	  SWIM's confirm (memberlist's dead), believed by whoever hears it, as it comes. No refusals;
 *	- no notice of own pauses, no local health, news only on the gossip tick, refutations too.
 * Ours in all configurations: signed records and suspicions, rings of keys, joins and
 * synchronisation, number of sends, and how the failed learn of it (an asked dead member, or one that
 * is heard, gets the suspicions back), which stands for memberlist's gossip to the dead.
 *
 * One suspicion's way: kith_plain_round_failed() or received() -> suspect, timer ->
 * on_timeout() -> failed, confirm -> received() elsewhere.
 */
#ifndef KITH_SIM_BASELINE_H
#define KITH_SIM_BASELINE_H

#include <kith/types.h>

struct kith_node;
struct kith_peer;

enum { KITH_PLAIN_CONFIRM = 1 << 7 }; /* of a suspicion's path; no such bit outside simulations */

struct kith_plain {
	bool is_on;
	bool has_health;     /* LHA-Probe (§IV-A): Td, Trel and the period times local health + 1 */
	bool has_suspicion;  /* LHA-Suspicion (§IV-B): the timer begins at six times the above and
	                      * shrinks with the log of up to three other suspectors to it */
	bool has_buddy;      /* Buddy System (§IV-C): each ping of a suspect carries the suspicions */
	/* Of ours, with is_on false: */
	bool no_corroboration; /* an observer that hears a suspicion waits for its own period */
	bool no_refusal;       /* a refused connection is no more than silence */
	bool no_disputes;      /* who refutes is suspected as quickly again */
};

/* Switches the detector of a node that has not probed anybody yet. */
void kith_plain_set(struct kith_node *n, const struct kith_plain *how);

/* Suspects p after a failed round. */
void kith_plain_round_failed(struct kith_node *n, struct kith_peer *p);

#endif
