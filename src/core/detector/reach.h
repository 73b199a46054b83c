/* SPDX-License-Identifier: ISC */
/*
 * core/detector/reach.h: probes the members that the host relies on.
 *
 * Such a member gets a round of KITH_ROUND_REACH at the first report of its silence, and in every
 * period of an announced restart. A failed round makes it silent (core/members/silence.h) but is
 * no evidence. A stall has no suspicion to report it, so the message `stalled` does.
 *
 * During a restart, a refused or accepted connection counts as an answer. A stall report goes to
 * the ring successor and to random members. It is unsigned, so a false one costs each user one
 * ping.
 */
#ifndef KITH_CORE_REACH_H
#define KITH_CORE_REACH_H

#include <stdint.h>

struct kith_msg;
struct kith_node;
struct kith_peer;

void kith_reach_rely(struct kith_node *n, struct kith_peer *p, bool on);
/* Returns whether p is reported stalled. A connection would then only add to its load. */
bool kith_reach_is_stalled(const struct kith_node *n, const struct kith_peer *p);
/* Another member reports that p does not answer. */
void kith_reach_reported(struct kith_node *n, struct kith_peer *p);
/* Returns whether p is in use, and such a report still waits for a local round. */
bool kith_reach_is_reported(const struct kith_node *n, const struct kith_peer *p);
/* Only relays may reach p, and programs have none. Tests the direct path, unless the cluster has no
 * services. */
void kith_reach_doubt_path(struct kith_node *n, struct kith_peer *p);
/* A round of that test has failed. Returns true for the one that rules out chance. */
bool kith_reach_missed_direct(struct kith_node *n, struct kith_peer *p);
/* A packet of p arrived. That ends no silence, because links may be one-way, but a probe may. */
void kith_reach_heard(struct kith_node *n, struct kith_peer *p);
/* Reports to all members that p is stalled, if it has services. relays is 0 after a local round. */
void kith_reach_report_stall(struct kith_node *n, struct kith_peer *p, uint32_t relays);
void kith_reach_on_stalled(struct kith_node *n, struct kith_peer *from, const struct kith_msg *m);

#endif
