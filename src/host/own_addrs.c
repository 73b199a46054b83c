/* SPDX-License-Identifier: ISC */
#include "host/own_addrs.h"
#include "base/addr.h"
#include "host/sockaddr.h"
#include <ifaddrs.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

void kith_own_addrs_read(struct kith_own_addrs *own)
{
	struct ifaddrs *all = NULL;
	size_t capacity = 1;

	if (own->all != NULL || getifaddrs(&all) != 0)
		return;
	for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next)
		capacity++;
	own->all = calloc(capacity, sizeof(*own->all));
	for (const struct ifaddrs *i = all; i != NULL && own->all != NULL; i = i->ifa_next) {
		const int family = i->ifa_addr != NULL ? i->ifa_addr->sa_family : AF_UNSPEC;
		struct sockaddr_storage s = {0};

		own->has_podman_bridge |= strncmp(i->ifa_name, "podman", strlen("podman")) == 0;
		if (family != AF_INET && family != AF_INET6)
			continue;
		memcpy(&s, i->ifa_addr,
		       family == AF_INET ? sizeof(struct sockaddr_in)
					 : sizeof(struct sockaddr_in6));
		own->all[own->count++] = kith_sockaddr_read(&s);
	}
	freeifaddrs(all);
	if (own->all != NULL)
		qsort(own->all, own->count, sizeof(*own->all), kith_addr_order);
}

void kith_own_addrs_clear(struct kith_own_addrs *own)
{
	free(own->all);
	*own = (struct kith_own_addrs){0};
}

bool kith_own_addrs_has(struct kith_own_addrs *own, struct kith_addr addr)
{
	kith_own_addrs_read(own);
	addr.port = 0;
	return own->all != NULL &&
	       bsearch(&addr, own->all, own->count, sizeof(addr), kith_addr_order) != NULL;
}

bool kith_own_addrs_pick_ipv4(struct kith_own_addrs *own, struct kith_addr *addr)
{
	kith_own_addrs_read(own);
	for (size_t i = 0; own->all != NULL && i < own->count; i++) {
		if (own->all[i].family == 4 && !kith_addr_is_loopback(&own->all[i])) {
			*addr = kith_addr_make(4, own->all[i].ip, addr->port);
			return true;
		}
	}
	return false;
}
