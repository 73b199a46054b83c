/* SPDX-License-Identifier: ISC */
/*
 * core/detector/suspect.h: evidence against one incarnation of a member, and the conclusion that this host
 * draws from it (3-membership.md, The detector). One case's way: an own failed round or another
 * member's signed suspicion opens it; judge() weighs it after each change: suspect at
 * evidence 2; failed with enough evidence, time, and a last look of our own that failed too. A
 * newer record of the member, or its answer to a round begun later, closes it.
 *
 * No number of others makes a host that can reach X call X failed.
 */
#ifndef KITH_CORE_SUSPECT_H
#define KITH_CORE_SUSPECT_H

#include "core/members/evidence.h"
#include "core/runtime/limits.h"
#include "core/transport/gossip.h"
#include "core/trust/fact.h"
#include "wire/record.h"
#include <kith/kith.h>

struct kith_peer;
struct kith_packet;

/* How a round of ours failed. */
struct kith_round_verdict {
	enum kith_suspicion_kind kind;
	uint8_t path; /* KITH_PATH_... */
	kith_us begun;
	bool is_express;
	bool is_triple_refused;
	bool is_alone; /* nobody at all was heard meanwhile: it is we who are deaf */
	bool is_unconfirmed; /* of the members that were asked to help none says that it is silent */
};

/* A round of ours on p failed. Who was alone, or is mute, concludes for itself, and tells nobody. */
void kith_suspect_round_failed(struct kith_node *n, struct kith_peer *p,
			       const struct kith_round_verdict *v);
/* The hubs agree that p, which is up here and no neighbour, has failed. */
void kith_suspect_adopt(struct kith_node *n, struct kith_peer *p, const struct kith_mid *hub);
/* The member `by` has declared p failed, which is up here. */
void kith_suspect_witnessed(struct kith_node *n, struct kith_peer *p, const struct kith_mid *by);
/* p answered a round that began at `begun`. That also ends its failure. */
void kith_suspect_answered(struct kith_node *n, struct kith_peer *p, kith_us begun);
/* What this member said of others counts no longer. */
void kith_suspect_disown(struct kith_node *n, const struct kith_mid *by);
/* A round of ours on p ended without a verdict: the case is judged anew. */
void kith_suspect_look_again(struct kith_node *n, struct kith_peer *p);
/* Something else of p was opened while there is a case or it is held failed. */
void kith_suspect_heard(struct kith_node *n, struct kith_peer *p);
/* A verified suspicion of exactly the stored incarnation of `target`. True: it was taken. */
bool kith_suspect_received(struct kith_node *n, struct kith_peer *by, struct kith_peer *target,
			   const struct kith_suspicion *s, struct kith_fact *record,
			   uint32_t expires);
/* Whether kith_suspect_received() could take it: known before the signature is checked. */
bool kith_suspect_wants(const struct kith_node *n, const struct kith_peer *by,
			const struct kith_peer *target);
/* The timer of p's case fired. */
void kith_suspect_on_case(struct kith_node *n, struct kith_peer *p);

#endif
