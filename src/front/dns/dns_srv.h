/* SPDX-License-Identifier: ISC */
/* front/dns/dns_srv.h: the SRV records of a service, and the addresses of their targets. */
#ifndef KITH_QUERY_DNS_SRV_H
#define KITH_QUERY_DNS_SRV_H

#include "front/dns/dns_answer.h"

/* Writes the records for a->picked, or for a stable subset if not all fit. */
void kith_dns_srv(struct kith_dns_answer *a);

#endif
