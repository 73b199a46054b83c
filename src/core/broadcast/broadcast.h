/* SPDX-License-Identifier: ISC */
/* core/broadcast/broadcast.h: creates and frees the layer, and dispatches its messages. */
#ifndef KITH_CORE_BROADCAST_BROADCAST_H
#define KITH_CORE_BROADCAST_BROADCAST_H

#include "core/broadcast/repair.h"

/* Creates n->broadcasts on first use. Returns false without memory. */
bool kith_broadcast_init(struct kith_node *n);
void kith_broadcast_fini(struct kith_node *n);
/* Handles a message of this layer, and ignores any other. */
void kith_broadcast_in(struct kith_node *n, struct kith_peer *from, const struct kith_msg *m);

#endif
