/* SPDX-License-Identifier: ISC */
/*
 * core/detector/dispute.h: a member that is suspected and refutes, again and again, as one does that loses
 * most packets. Each turn is four suspicions and a new record for everybody to carry, a second long; what
 * is learned from it is nothing. So whoever has seen it refute KITH_DISPUTED times, each within
 * KITH_DISPUTE_MEMORY of the one before, takes its time: after a refutation nobody of us says a thing for
 * KITH_DISPUTE_WAIT times S; while one of others stands it is left alone for S before we add to it; and it
 * takes 2 S to convict. What was not said counts for nothing, as nobody had to refute it. A refused
 * connection is another matter: it is said at once. And what the member says of others, whom it hears as
 * badly, we weigh and do not pass on.
 *
 * It takes two suspicions that were refuted together, or one member could slow down what all others
 * conclude of one that is well; and those by disputed members do not count, or a few that hear badly would
 * make everybody disputed. Two insiders still can (kith-protocol(7), INSIDERS). With three suspicions they
 * could not, but one host of a hundred that loses 80 % would cost the others 2.4 times as much.
 * The damping delays a verdict by up to 7 S.
 *
 *	a newer record, while suspicions stood -> kith_dispute_refuted() -> kith_is_disputed() for a while
 */
#ifndef KITH_CORE_DISPUTE_H
#define KITH_CORE_DISPUTE_H

#include "core/detector/timeout.h"
#include "core/transport/gossip.h"
#include <kith/types.h>
#include <stdint.h>

struct kith_node;
struct kith_peer;
struct kith_case;

/* p has a newer record of the same life, which refutes what may be held against it: its case is still
 * open. */
void kith_dispute_refuted(struct kith_node *n, struct kith_peer *p);
bool kith_is_disputed(const struct kith_node *n, const struct kith_peer *p);
/* Returns whether p has refuted at least once. Other nodes may then already consider it disputed,
 * and relay its refutation slowly. */
bool kith_has_refuted_lately(const struct kith_node *n, const struct kith_peer *p);
/* Whether one more suspicion of p, or answer of it, is no news: it is disputed, or quarantined
 * (core/members/flap.h). All have to carry what is told of it, so that is told seldom. */
bool kith_is_noisy(const struct kith_node *n, const struct kith_peer *p);
/* How a suspicion of p of that kind (enum kith_suspicion_kind) is told. */
enum kith_lane kith_dispute_lane(const struct kith_node *n, const struct kith_peer *p, uint8_t kind);
/* Whether a suspicion of c's target may be signed now. S: kith_timeout_base_us(). */
bool kith_dispute_may_say(struct kith_node *n, const struct kith_case *c);

/* Who refutes in it again refutes again and again: longer than a turn of the slowest dispute. */
#define KITH_DISPUTE_MEMORY(n) (24 * kith_timeout_base_us(n))

#endif
