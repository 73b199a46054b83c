/* SPDX-License-Identifier: ISC */
/*
 * core/sync/border.h: decides when a repairer synchronises with another zone. The repairers are
 * three members of each zone; core/local/partner.c chooses them without an election.
 *
 * A different digest over there usually means that news is under way, or that another repairer is
 * at work. So the node pings that member again, and synchronises once neither digest has moved.
 * The first repairer of a zone that returns from an outage does not wait.
 *
 * During a partition, every host dials its seeds and the failed members. If a known member of another
 * zone answers at its usual address, such a dial ends with the handshake and starts a probe. The
 * records that the sides have missed thus cross once, not once for each host.
 */
#ifndef KITH_CORE_BORDER_H
#define KITH_CORE_BORDER_H

#include "core/local/partner.h"
#include <kith/types.h>

struct kith_peer;
struct kith_stream;

struct kith_border {
	struct kith_timer timer; /* is set while a member is watched */
	struct kith_mid watched;
	uint64_t their_root, local_sum; /* at its last answer */
	kith_us gap_us;			/* between two pings */
	/* A larger zone needs no watch, because a sync has just brought much. */
	kith_us hurry_until;
	uint16_t synced_zone; /* of that sync */
	uint32_t pings;
	bool is_asked; /* the last ping has no answer yet */
};

[[nodiscard]] bool kith_border_init(struct kith_node *n);
void kith_border_fini(struct kith_node *n);
/* Takes the view digest from a ping or an ack of a remote member. is_answer: it is the direct ack
 * of a local round. */
void kith_border_on_root(struct kith_node *n, struct kith_peer *p, const uint8_t root[8],
			 bool differs, bool is_answer);
/* Call it when a sync has brought news. A repairer then pings a far member, because no backup
 * carries those records there, and because only the ack shows the events that a restarted zone
 * lacks. */
void kith_border_on_news(struct kith_node *n, const struct kith_stream *s, uint32_t records);
/* Returns whether a dialled stream has done its job with the handshake. During a partition all
 * hosts dial their seeds and the failed members, and each would fetch the same records when the
 * link returns. */
bool kith_border_needs_no_sync(const struct kith_node *n, const struct kith_stream *s);

#endif
