/* SPDX-License-Identifier: ISC */
/*
 * core/members/isolation.h: decides whether the local node may be cut off.
 *
 * A mass failure lasts while more than a third of the members are failed, and at least two. Members
 * that left, announced their stop or may sleep do not count, because their silence has a known
 * cause. Nor do members that failed long ago, unless no other member is left: a cluster of spot
 * instances collects many of those. The protocol then prepares for many returns, which cost by the
 * member.
 *
 * The node may be cut off if the missing hosts (census.h) pass that threshold too. It is then
 * isolated, unless a scale-in explains them. Only these two verdicts leave the core.
 */
#ifndef KITH_CORE_ISOLATION_H
#define KITH_CORE_ISOLATION_H

#include "core/members/peer.h"

/* Returns whether the member declares that its absence is sleep. */
bool kith_peer_may_sleep(const struct kith_peer *p);
/* Returns whether the member has failed after it announced a restart, or that it may sleep. */
bool kith_peer_is_stopped(const struct kith_peer *p);
/* Returns whether a mass failure lasts, or ended within KITH_FLAP_REJOINED. */
bool kith_mass_failure_is_recent(const struct kith_node *n);
/* These two enclose every change of a member's status or record. */
void kith_isolation_count_out(struct kith_node *n, const struct kith_peer *p);
void kith_isolation_count_in(struct kith_node *n, struct kith_peer *p);
/* Stops counting the failures that are no longer recent. */
void kith_isolation_sweep(struct kith_node *n);
/* Call it after the member counts changed. A timer then emits KITH_EVENT_ISOLATED or
 * KITH_EVENT_REJOINED. */
void kith_isolation_judge(struct kith_node *n);
/* Call it after any other change of a member. */
void kith_isolation_judge_soon(struct kith_node *n);
/* Reports whether the local clock differs from the cluster's. */
void kith_isolation_on_clock(struct kith_node *n, bool differs);
bool kith_isolation_may_be_cut_off(const struct kith_node *n);

#endif
