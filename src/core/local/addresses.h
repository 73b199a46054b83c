/* SPDX-License-Identifier: ISC */
/*
 * core/local/addresses.h: writes the addresses of the local member record, and its marks for NAT.
 *
 * The host supplies the inner addresses, and core/local/nat.h the outer one.
 */
#ifndef KITH_CORE_ADDRESSES_H
#define KITH_CORE_ADDRESSES_H

#include "core/local/nat.h"

/* Never returns 0. */
uint32_t kith_addresses_digest(const struct kith_addr *a);
/* Returns the first inner address of the family that other hosts could dial, or NULL. */
const struct kith_addr *kith_addresses_first_inner(const struct kith_nat *t, uint8_t family);
/* Returns whether t->result is about a present inner address. A host may lack that address for a
 * while, as before its first DHCP lease. */
bool kith_addresses_have_result(const struct kith_nat *t);
/* See kith_node_outer_address(). Returns family 0 without one. */
struct kith_addr kith_addresses_outer(const struct kith_node *n);
/* Unless the result holds, starts an empty one for that inner address. NULL changes nothing. */
void kith_addresses_renew_result(struct kith_nat *t, const struct kith_addr *inner);
/* Returns the result for a snapshot. */
struct kith_nat_result kith_addresses_kept_result(const struct kith_node *n);
/* Returns whether another member lists the address. */
bool kith_addresses_is_taken(const struct kith_node *n, const struct kith_addr *addr);
/* Returns whether an inner address is that of a seed. */
bool kith_addresses_have_seed(const struct kith_node *n);
/* Signs a new record if its addresses or its marks change. */
void kith_addresses_publish(struct kith_node *n);

#endif
