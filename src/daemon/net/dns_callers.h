/* SPDX-License-Identifier: ISC */
/* daemon/net/dns_callers.h: decides which DNS clients are local, and which get no answer at all. */
#ifndef KITH_DAEMON_DNS_CALLERS_H
#define KITH_DAEMON_DNS_CALLERS_H

#include "daemon/runtime/host.h"

enum kith_dns_caller {
	KITH_DNS_CALLER_LOCAL, /* loopback, network.local, or a bridge of this host's containers */
	KITH_DNS_CALLER_REMOTE,
	KITH_DNS_CALLER_IGNORED
};

/* A link-local listener serves only this host and its local clients, although a neighbour can route
 * to it. */
enum kith_dns_caller kith_dns_caller(const struct kith_host *host, const struct kith_addr *client,
				     bool is_listener_link_local, kith_us now);
bool kith_dns_is_link_local(int fd);

#endif
