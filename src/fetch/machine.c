/* SPDX-License-Identifier: ISC */
#include "fetch/machine.h"

#include <ifaddrs.h>
#include <netinet/in.h>
#include <string.h>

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

static bool is_own(const struct ifaddrs *all, const struct sockaddr *a)
{
	if (a->sa_family == AF_INET && ipv4_of(a) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET)
		return true;
	for (; all != NULL; all = all->ifa_next)
		if (all->ifa_addr != NULL && are_equal(a, all->ifa_addr))
			return true;
	return false;
}

bool kith_is_same_machine(const struct sockaddr *a, const struct sockaddr *b)
{
	struct ifaddrs *all = NULL;
	bool is_same;

	(void)getifaddrs(&all);
	is_same = are_equal(a, b) || (is_own(all, a) && is_own(all, b));
	freeifaddrs(all);
	return is_same;
}
