/* SPDX-License-Identifier: ISC */
/*
 * core/broadcast/repair.h: finds and fetches missing events.
 *
 * A later event reveals a gap. A lost tail takes this exchange:
 * digest (one sum) -> digest (each range) -> heads -> fetch -> events.
 */
#ifndef KITH_CORE_BROADCAST_REPAIR_H
#define KITH_CORE_BROADCAST_REPAIR_H

#include "core/broadcast/courier.h"
#include "core/broadcast/journal.h"

enum { KITH_EVENT_HEAD_LEN = 24 }; /* origin, epoch, seq */

void kith_repair_write_head(uint8_t *out, const struct kith_event_log *log, uint32_t seq);
/* Returns the event digest, which is 0 if this node advertises no log. */
uint32_t kith_repair_digest(const struct kith_node *n);
/* Adds the event digest to a packet, if this node advertises any log. */
void kith_repair_add_digest(struct kith_node *n, struct kith_packet *pk);
/* Sends that digest in a packet of its own. */
void kith_repair_show_digest(struct kith_node *n, struct kith_peer *to);
/* Sends the digest to random members for a short while, after new events. */
void kith_repair_announce(struct kith_node *n);
/* Notes that `from` has the log up to `seq`, and fetches the missing part. */
void kith_repair_expect(struct kith_node *n, struct kith_event_log *log,
			const struct kith_peer *from, uint32_t seq);
/* Notes that `from` no longer has the log's next event. Returns whether to give it up. */
bool kith_repair_denied(struct kith_event_log *log, const struct kith_peer *from);

void kith_repair_digest_in(struct kith_node *n, struct kith_peer *from, const struct kith_msg *m);
void kith_repair_heads_in(struct kith_node *n, struct kith_peer *from, const struct kith_msg *m);
void kith_repair_fetch_in(struct kith_node *n, struct kith_peer *from, const struct kith_msg *m);
/* Keeps the certificate of an origin that is not a member here, for the events that follow. */
void kith_repair_sender_in(struct kith_node *n, struct kith_peer *from, const struct kith_msg *m);

#endif
