/* SPDX-License-Identifier: ISC */
/*
 * core/node/message.h: what the messages of an opened datagram lead to: one table, kind to handler.
 * Those of a stream are core/sync/sync's.
 */
#ifndef KITH_CORE_MESSAGE_H
#define KITH_CORE_MESSAGE_H

#include "wire/msg.h"

struct kith_node;
struct kith_peer;

/* `from` sealed this plaintext to us. helper: who carried it, NULL if it came directly; then the
 * answer to a ping goes back the same way. */
void kith_message_in(struct kith_node *n, struct kith_peer *from, struct kith_bytes plain,
		     struct kith_peer *helper);

#endif
