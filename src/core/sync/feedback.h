/* SPDX-License-Identifier: ISC */
/*
 * core/sync/feedback.h: reports from peers about the local node.
 *
 * - The responder of a synchronisation sends `seen` if the caller does not advertise its source
 *   address. It goes by stream, because no datagram reaches a host that advertises a wrong address.
 *   core/local/nat.h acts on that report. The others are for diagnosis only.
 * - An ack to a quarantined member is followed by `quarantined`.
 * - An ack to a member that accepts no connections is followed by `no_tcp`.
 * - A branch also sends those two notices in reply to the ack of a hub.
 * - A peer that does not know the cluster key closes the stream after the first message.
 */
#ifndef KITH_CORE_FEEDBACK_H
#define KITH_CORE_FEEDBACK_H

#include "core/transport/packet.h"
#include "core/transport/stream.h"

struct kith_feedback_state {
	struct kith_addr seen_at;
	struct kith_mid quarantined_by;
	kith_us quarantined_until; /* the report is outdated from then on */
	uint32_t hangups;
};

/* Fills in `seen` for the caller of s; it borrows from s. Returns false if none is due. */
bool kith_feedback_seen(const struct kith_node *n, const struct kith_stream *s, struct kith_msg *m);
/* Handles `seen`. Returns false if it is malformed. */
bool kith_feedback_on_seen(struct kith_node *n, struct kith_stream *s, const struct kith_msg *m);
/* Adds `quarantined` and `no_tcp` to a packet, if they apply to the receiver. */
void kith_feedback_add_notices(const struct kith_node *n, struct kith_packet *pk);
/* In a partial mesh, adds `seen` to an ack if the receiver's outer address may have changed. */
void kith_feedback_add_source(const struct kith_node *n, struct kith_packet *pk);
/* Records whether `by` quarantines the local node. */
void kith_feedback_on_quarantine(struct kith_node *n, const struct kith_peer *by, bool is_on);
/* Records a stream that ends: whether it was accepted, and whether the peer hung up at once. */
void kith_feedback_on_end(struct kith_node *n, const struct kith_stream *s,
			  enum kith_seed_result result);
void kith_feedback_read(const struct kith_node *n, struct kith_feedback *f);

#endif
