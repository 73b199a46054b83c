/* SPDX-License-Identifier: ISC */
/*
 * core/node/lifecycle.h: starts the local node, and runs the periodic work that spans several
 * layers.
 */
#ifndef KITH_CORE_LIFECYCLE_H
#define KITH_CORE_LIFECYCLE_H

#include <kith/kith.h>

/* Loads the identity, checks its certificate and asks the host to store a new epoch. */
[[nodiscard]] int kith_lifecycle_init(struct kith_node *n, const struct kith_config *c);
/* The host has stored an epoch. Signs its first record, and starts the node if it is new. */
void kith_lifecycle_persisted(struct kith_node *n, uint64_t token);

#endif
