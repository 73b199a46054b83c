/* SPDX-License-Identifier: ISC */
/*
 * core/detector/marked.h: the members whose record has the mark KITH_MEMBER_BEHIND_NAT.
 *
 * One seed has not reached such a member, but this node may. In a full mesh, the answers omit the
 * member until it has answered at an advertised address. Its regular probe can be many minutes away,
 * so it gets a few pings at growing gaps.
 */
#ifndef KITH_CORE_MARKED_H
#define KITH_CORE_MARKED_H

#include "core/members/peer.h"

struct kith_marked {
	struct kith_timer timer;
	kith_us gap_us;
	uint32_t cursor;
};

/* Returns whether p has the mark, and has never answered this node at an advertised address. */
bool kith_marked_is_behind_nat(const struct kith_node *n, const struct kith_peer *p);
/* Returns whether that keeps p out of the answers of a full mesh. */
bool kith_marked_is_hidden(const struct kith_node *n, const struct kith_peer *p);
/* Call it before p, which may be new, gets this record. */
void kith_marked_on_record(struct kith_node *n, struct kith_peer *p,
			   const struct kith_member_fact *record);
/* p has answered a ping or a connection at one of its advertised addresses. */
void kith_marked_on_answer(struct kith_node *n, struct kith_peer *p);

#endif
