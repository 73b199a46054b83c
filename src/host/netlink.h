/* SPDX-License-Identifier: ISC */
/* host/netlink.h: reads one of the kernel's tables; see netlink(7). */
#ifndef KITH_HOST_NETLINK_H
#define KITH_HOST_NETLINK_H

#include <linux/netlink.h>
#include <stddef.h>
#include <stdint.h>

/* Takes one row. Returns false to give up. */
typedef bool kith_netlink_row_f(void *ctx, const struct nlmsghdr *h);

/* Sends a request of at most 64 bytes. Returns true if on_row has taken the whole table. */
bool kith_netlink_dump(int protocol, uint16_t type, const void *request, size_t len,
		       kith_netlink_row_f *on_row, void *ctx);
/* The same for a request that names one row. on_row is not called if there is none. */
void kith_netlink_ask(int protocol, uint16_t type, const void *request, size_t len,
		      kith_netlink_row_f *on_row, void *ctx);
/* Returns the value of the attribute with this type and length, or NULL. */
const uint8_t *kith_netlink_attribute(const struct nlmsghdr *h, size_t body_len, uint16_t type,
				      size_t len);

static inline const void *kith_netlink_body(const struct nlmsghdr *h)
{
	return (const uint8_t *)h + NLMSG_HDRLEN;
}

#endif
