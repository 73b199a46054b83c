/* SPDX-License-Identifier: ISC */
/* front/dns/dns_nat.h: decides whether the name of a member behind NAT has an A record. */
#ifndef KITH_QUERY_DNS_NAT_H
#define KITH_QUERY_DNS_NAT_H

#include "directory/directory.h"

/* Returns whether the member has only private IPv4 addresses from behind another NAT. In this host's
 * network, such an address may be a stranger's. */
bool kith_dns_has_only_foreign_ipv4(const struct kith_directory *d, const struct kith_member *m);

#endif
