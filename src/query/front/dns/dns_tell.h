/* SPDX-License-Identifier: ISC */
/*
 * query/front/dns/dns_tell.h: an answer of the DNS for people, `kith dns`: its records as text, and of
 * each instance of the service that was asked for why it is among them or not.
 *
 *	name, type -> a query as over TCP -> kith_dns_answer() -> records, read by ldns -> writer
 *	                                     what it was made of -> instances -> writer
 */
#ifndef KITH_QUERY_DNS_TELL_H
#define KITH_QUERY_DNS_TELL_H

#include "query/front/dns/dns.h"
#include "query/codec/out.h"

/* Why an instance is named, or is not: the first that holds. Columns: name, word, meaning. */
#define KITH_DNS_WHYS(X) \
	X(NAMED, "named", "it is in the answer") \
	X(TYPE, "type", "it has no record of the requested type") \
	X(LIMIT, "limit", "the answer is full, or has reached dns.max-addresses") \
	X(GONE, "gone", "its host failed, left, or is unconfirmed or quarantined") \
	X(UNREACHABLE, "unreachable", "this host has no direct path to its host") \
	X(DRAINED, "drained", "it is in maintenance") \
	X(CRITICAL, "critical", "its checks fail") \
	X(SILENT, "silent", "its host did not answer this host's last probe") \
	X(EJECTED, "ejected", "its circuit breaker is open") \
	X(WARNING, "warning", "its checks warn, and dns.only-passing is set") \
	X(ZONE, "zone", "it is not in the requested zone") \
	X(TAG, "tag", "it lacks the requested tag") \
	X(IDLE, "idle", "its weight is 0, and other instances are available") \
	X(FAR, "far", "dns.prefer omits it: enough other instances are nearer")

/* `type`: "SRV", or nothing for all; a name in none of our domains is one of the first. KITH_EINVAL, with a
 * sentence (size >= 80): it is no name or type. Else the map that is open gets what kith.dns tells
 * (query/codec/calls.h); w NULL: it is only judged, and KITH_ESTATE asks for a wait for tests. */
KITH_MUST_USE int kith_dns_tell(struct kith_dns *dns, struct kith_rpc_time t, struct kith_bytes name,
				struct kith_bytes type, struct kith_writer *w, char *why, size_t size);

#endif
