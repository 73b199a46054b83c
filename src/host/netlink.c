/* SPDX-License-Identifier: ISC */
#include "host/netlink.h"
#include "base/check.h"
#include <errno.h>
#include <linux/rtnetlink.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

const uint8_t *kith_netlink_attribute(const struct nlmsghdr *h, size_t body_len, uint16_t type,
				      size_t len)
{
	const uint8_t *p = (const uint8_t *)h;
	struct rtattr attr;

	for (size_t at = NLMSG_SPACE(body_len); at + sizeof attr <= h->nlmsg_len;
	     at += RTA_ALIGN(attr.rta_len)) {
		memcpy(&attr, p + at, sizeof attr);
		if (attr.rta_len < sizeof attr || at + attr.rta_len > h->nlmsg_len)
			break;
		if (attr.rta_type == type && attr.rta_len == RTA_LENGTH(len))
			return p + at + RTA_LENGTH(0);
	}
	return NULL;
}

/* A dump that fails, as without the module of its protocol, also ends with NLMSG_DONE. */
static bool is_success(const struct nlmsghdr *h, size_t len)
{
	int error = 0;

	if (len >= NLMSG_LENGTH(sizeof error) && h->nlmsg_len >= NLMSG_LENGTH(sizeof error))
		memcpy(&error, kith_netlink_body(h), sizeof error);
	return h->nlmsg_type == NLMSG_DONE && error >= 0;
}

static bool read_rows(int fd, kith_netlink_row_f *on_row, void *ctx)
{
	union {
		struct nlmsghdr align;
		uint8_t bytes[8192];
	} in;
	ssize_t len;

	while ((len = recv(fd, &in, sizeof in, 0)) > 0 || (len < 0 && errno == EINTR)) {
		for (size_t at = 0; len > 0 && at + sizeof in.align <= (size_t)len;) {
			const struct nlmsghdr *h = (const void *)(in.bytes + at);

			if (h->nlmsg_type < NLMSG_MIN_TYPE)
				return is_success(h, (size_t)len - at);
			if (h->nlmsg_len < sizeof *h || at + h->nlmsg_len > (size_t)len ||
			    !on_row(ctx, h))
				return false;
			at += NLMSG_ALIGN(h->nlmsg_len);
		}
	}
	return false;
}

static bool exchange(int protocol, uint16_t type, uint16_t flags, const void *request, size_t len,
		     kith_netlink_row_f *on_row, void *ctx)
{
	struct {
		struct nlmsghdr head;
		uint8_t body[64];
	} out = {.head = {.nlmsg_len = (uint32_t)NLMSG_LENGTH(len),
			  .nlmsg_type = type,
			  .nlmsg_flags = NLM_F_REQUEST | flags}};
	const int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, protocol);
	bool is_whole;

	KITH_ASSERT(len <= sizeof out.body);
	if (fd < 0)
		return false;
	memcpy(out.body, request, len);
	is_whole = send(fd, &out, out.head.nlmsg_len, 0) > 0 && read_rows(fd, on_row, ctx);
	close(fd);
	return is_whole;
}

bool kith_netlink_dump(int protocol, uint16_t type, const void *request, size_t len,
		       kith_netlink_row_f *on_row, void *ctx)
{
	return exchange(protocol, type, NLM_F_DUMP, request, len, on_row, ctx);
}

/* The acknowledgement ends the answer. */
void kith_netlink_ask(int protocol, uint16_t type, const void *request, size_t len,
		      kith_netlink_row_f *on_row, void *ctx)
{
	(void)exchange(protocol, type, NLM_F_ACK, request, len, on_row, ctx);
}
