/* SPDX-License-Identifier: ISC */
#include "fetch/machine.h"

#include <netinet/in.h>
#include <string.h>
#include <unistd.h>

enum { DEBIAN_HOST_ADDRESS = 0x7F000101 }; /* 127.0.1.1, which /etc/hosts gives the host's name */

static uint32_t ipv4_of(const struct sockaddr *a)
{
	return ntohl(((const struct sockaddr_in *)(const void *)a)->sin_addr.s_addr);
}

static const struct in6_addr *ipv6_of(const struct sockaddr *a)
{
	return &((const struct sockaddr_in6 *)(const void *)a)->sin6_addr;
}

static bool are_equal(const struct sockaddr *a, const struct sockaddr *b)
{
	if (a->sa_family != b->sa_family)
		return false;
	return a->sa_family == AF_INET
		       ? ipv4_of(a) == ipv4_of(b)
		       : memcmp(ipv6_of(a), ipv6_of(b), sizeof(struct in6_addr)) == 0;
}

/* The kernel reaches an own address from that address. */
static bool is_own(const struct sockaddr *a)
{
	const int fd = socket(a->sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	socklen_t len =
		a->sa_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);
	struct sockaddr_storage source = {};
	const bool is_source = fd >= 0 && connect(fd, a, len) == 0 &&
			       getsockname(fd, (struct sockaddr *)&source, &len) == 0 &&
			       are_equal(a, (struct sockaddr *)&source);

	if (fd >= 0)
		close(fd);
	return is_source || (a->sa_family == AF_INET && ipv4_of(a) == DEBIAN_HOST_ADDRESS);
}

bool kith_is_same_machine(const struct sockaddr *a, const struct sockaddr *b)
{
	return are_equal(a, b) || (is_own(a) && is_own(b));
}
