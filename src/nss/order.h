/* SPDX-License-Identifier: ISC */
/*
 * nss/order.h: keeps kithd's first address first.
 *
 * getaddrinfo(3) sorts addresses by the bits that they share with the caller's own (RFC 3484, section 6,
 * rule 9), so one instance would get every call. That rule compares only addresses of one family.
 * - An IPv4 address that would overtake the first one goes last, as ::ffff:a.b.c.d.
 * - Such an IPv6 address is omitted, if every instance is also in the list with IPv4.
 * - Nothing changes unless kithd has marked the answer, and this process can use the result.
 */
#ifndef KITH_NSS_ORDER_H
#define KITH_NSS_ORDER_H

#include "nss/message.h"

/* Leaves the addresses in three lists, which the caller returns in this order. Preserves errno. */
void kith_nss_order(struct kith_nss_addrs *six, struct kith_nss_addrs *four,
		    struct kith_nss_addrs *mapped);
/* Returns whether this program tries IPv6 addresses first, wherever they stand in the list.
 * kith_nss_order() then leaves `four` as it is, and may add a copy of each of its addresses to `six`. */
bool kith_nss_begins_with_six(void);

#endif
