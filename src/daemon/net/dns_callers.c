/* SPDX-License-Identifier: ISC */
#include "daemon/net/dns_callers.h"
#include "base/addr.h"
#include "daemon/config/networks.h"
#include "host/callers.h"
#include "host/sockaddr.h"

enum kith_dns_caller kith_dns_caller(const struct kith_host *host, const struct kith_addr *client,
				     bool is_listener_link_local, kith_us now)
{
	static struct kith_callers callers; /* like the routes, one for the process */
	enum kith_caller_place place;

	if (kith_networks_is_local(host->local_networks, client))
		return KITH_DNS_CALLER_LOCAL;
	place = kith_callers_place(&callers, client, now);
	/* A container on the host's network asks the link-local listener from that same address. */
	if (place == KITH_CALLER_GUEST ||
	    (place == KITH_CALLER_HOST && kith_addr_is_link_local4(client)))
		return KITH_DNS_CALLER_LOCAL;
	return is_listener_link_local && place == KITH_CALLER_OTHER ? KITH_DNS_CALLER_IGNORED
								    : KITH_DNS_CALLER_REMOTE;
}

bool kith_dns_is_link_local(int fd)
{
	const struct kith_addr own = kith_sockaddr_local(fd);

	return kith_addr_is_link_local4(&own);
}
