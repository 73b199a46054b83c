/* SPDX-License-Identifier: ISC */
/*
 * core/sync/call_back.h: tells another member at which addresses connections reach it.
 *
 * core/local/nat.h is the other end. Only a connection shows that an address leads to a member,
 * because every NAT lets the replies to a datagram back in.
 */
#ifndef KITH_CORE_CALL_BACK_H
#define KITH_CORE_CALL_BACK_H

#include "core/transport/stream.h"

struct kith_peer;

/* p has completed the sync s. Dials p if its hello has asked for that. */
void kith_call_back_on_sync(struct kith_node *n, const struct kith_stream *s, struct kith_peer *p);
/* p has asked for a call at the inner address that its outer one replaces. */
void kith_call_back_inside(struct kith_node *n, struct kith_peer *p);
/* Fills in `found` for the responder of s; it borrows from s. Returns false if none is due. */
bool kith_call_back_found(const struct kith_node *n, const struct kith_stream *s,
			  struct kith_msg *m);
/* Handles `found`. Returns false if it is malformed. */
bool kith_call_back_on_found(struct kith_node *n, struct kith_stream *s, const struct kith_msg *m);

#endif
