/* SPDX-License-Identifier: ISC */
/*
 * front/dns/dns_why.h: the reasons that `kith dns -v` gives for the instances of one answer.
 *
 * The code that omits an instance records its reason there. Only kith_dns_explain() supplies a table,
 * so an ordinary answer records nothing.
 */
#ifndef KITH_QUERY_DNS_WHY_H
#define KITH_QUERY_DNS_WHY_H

#include "directory/directory.h"

/* Why an instance is in an answer, or is not. Columns: name, word, meaning. */
#define KITH_DNS_WHYS(X)                                                                           \
	X(NAMED, "named", "it is in the answer")                                                   \
	X(TYPE, "type", "it has no record of the requested type")                                  \
	X(LIMIT, "limit", "the answer is full, or has reached dns.max-addresses or 16 host names") \
	X(HOSTNAME, "hostname", "it is at a host name, and other instances have addresses")        \
	X(UNRESOLVED, "unresolved", "this host knows no address for its host name")                \
	X(ALIAS, "alias", "the answer is a CNAME, which names only one instance")                  \
	X(GONE, "gone", "its host failed, left, or is unconfirmed or quarantined")                 \
	X(UNREACHABLE, "unreachable", "this host has no direct path to its host")                  \
	X(DRAINED, "drained", "it is in maintenance")                                              \
	X(CRITICAL, "critical", "its checks fail")                                                 \
	X(CLOSED, "closed", "tests of its port, or of most ports of its host, fail")               \
	X(SILENT, "silent", "its host did not answer this host's last probe")                      \
	X(EJECTED, "ejected", "its circuit breaker is open")                                       \
	X(WARNING, "warning", "its checks warn, and dns.only-passing is set")                      \
	X(ZONE, "zone", "it is not in the requested zone")                                         \
	X(TAG, "tag", "it lacks the requested tag")                                                \
	X(IDLE, "idle", "its weight is 0, and other instances are available")                      \
	X(FAR, "far", "dns.prefer omits it: enough other instances are nearer")

enum kith_dns_why {
#define X(upper, word, meaning) KITH_DNS_WHY_##upper,
	KITH_DNS_WHYS(X)
#undef X
};

struct kith_dns_whys {
	struct kith_dns_why_entry *all; /* owned; sorted by the address of the instance */
	uint32_t count, room;
};

/* Starts a table of the range's instances, each with the reason TYPE: no step has omitted it, and
 * yet it has given no record. Returns false without memory. */
bool kith_dns_whys_begin(struct kith_dns_whys *w, const struct kith_offer_range *range);
/* Resets every reason to TYPE. */
void kith_dns_whys_reset(struct kith_dns_whys *w);
/* Records a reason. The first omission of an instance stands, unless the answer names it later. */
void kith_dns_whys_note(struct kith_dns_whys *w, const struct kith_offer *o, enum kith_dns_why why);
const char *kith_dns_whys_word(const struct kith_dns_whys *w, const struct kith_offer *o);

#endif
