/* SPDX-License-Identifier: ISC */
/*
 * host/rebind.h: keeps the gossip sockets of an interface or a subnet on its current addresses.
 *
 * Each family of such a pattern has a fixed slot among the listeners. Without a matching address
 * the slot is vacant: its family is 0, and its descriptors are -1.
 */
#ifndef KITH_HOST_REBIND_H
#define KITH_HOST_REBIND_H

#include "host/route.h"

/* Adds the vacant slots of a pattern. */
void kith_rebind_reserve(struct kith_listens *l, const struct kith_selector *pattern);
/* Moves each slot to its pattern's address, and sets l->error. */
void kith_rebind(struct kith_listens *l, const struct kith_routes *r);
/* The same before the node starts. Returns l->error. */
int kith_rebind_first(struct kith_listens *l);
bool kith_rebind_has_slots(const struct kith_listens *l);

#endif
