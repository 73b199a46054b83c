/* SPDX-License-Identifier: ISC */
#include "host/icmp.h"
#include "host/clock.h"
#include "host/sockaddr.h"
#include <netinet/in.h>
#include <string.h>
#include <time.h>
#include <linux/errqueue.h>

static bool read_why(const struct sock_extended_err *e, enum kith_unreachable *why)
{
	if (e->ee_origin == SO_EE_ORIGIN_ICMP && e->ee_type == 3 && e->ee_code != 4)
		*why = e->ee_code == 3 ? KITH_UNREACHABLE_PORT : KITH_UNREACHABLE_HOST;
	else if (e->ee_origin == SO_EE_ORIGIN_ICMP6 && e->ee_type == 1)
		*why = e->ee_code == 4 ? KITH_UNREACHABLE_PORT : KITH_UNREACHABLE_HOST;
	else
		return false; /* packet too big, redirect or time exceeded */
	return true;
}

static bool find_why(struct msghdr *m, enum kith_unreachable *why)
{
	for (struct cmsghdr *c = CMSG_FIRSTHDR(m); c != NULL; c = CMSG_NXTHDR(m, c)) {
		struct sock_extended_err e;

		if (!(c->cmsg_level == IPPROTO_IP && c->cmsg_type == IP_RECVERR) &&
		    !(c->cmsg_level == IPPROTO_IPV6 && c->cmsg_type == IPV6_RECVERR))
			continue;
		memcpy(&e, CMSG_DATA(c), sizeof e);
		return read_why(&e, why);
	}
	return false;
}

bool kith_icmp_drain(int fd, struct kith_node *node)
{
	bool any = false;

	for (;;) {
		alignas(struct cmsghdr) char control[512];
		struct sockaddr_storage to = {0};
		uint8_t quoted[KITH_DATAGRAM_MAX];
		struct iovec piece = {quoted, sizeof quoted};
		struct msghdr m = {
			.msg_name = &to,
			.msg_namelen = sizeof to,
			.msg_iov = &piece,
			.msg_iovlen = 1,
			.msg_control = control,
			.msg_controllen = sizeof control,
		};
		ssize_t n = recvmsg(fd, &m, MSG_ERRQUEUE | MSG_DONTWAIT);
		enum kith_unreachable why;
		struct kith_addr addr;

		if (n < 0)
			return any;
		any = true;
		addr = kith_sockaddr_read(&to);
		if (addr.family != 0 && find_why(&m, &why))
			kith_node_unreachable(node, kith_clock_now(), &addr, why, quoted,
					      (size_t)n);
	}
}
