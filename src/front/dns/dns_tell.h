/* SPDX-License-Identifier: ISC */
/*
 * front/dns/dns_tell.h: an answer of the DNS for people, `kith dns`: its records as text, and of
 * each instance of the service that was asked for why it is among them or not.
 *
 *	name, type -> a query as over TCP -> kith_dns_answer() -> records, read by ldns -> writer
 *	                                     what it was made of -> instances -> writer
 */
#ifndef KITH_QUERY_DNS_TELL_H
#define KITH_QUERY_DNS_TELL_H

#include "front/dns/dns.h"
#include "front/dns/dns_why.h"
#include "codec/out.h"

/* `type`: "SRV", or nothing for all; a name in none of our domains is one of the first. KITH_EINVAL, with a
 * sentence (size >= 80): it is no name or type. Else the map that is open gets what kith.dns tells
 * (codec/calls.h); w NULL: it is only judged, and KITH_ESTATE asks for a wait for tests. */
[[nodiscard]] int kith_dns_tell(struct kith_dns *dns, struct kith_rpc_time t, struct kith_bytes name,
				struct kith_bytes type, struct kith_writer *w, char *why, size_t size);

#endif
