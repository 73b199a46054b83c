/* SPDX-License-Identifier: ISC */
/*
 * front/dns/dns.h: the DNS's door: bytes of a query in, bytes of the answer out. No I/O and no
 * clock; the host has the sockets, and says what time it is.
 *
 *	query --dns_wire--> question --dns_name--> meaning --dns_answer, dns_service--> records
 *	--dns_wire--> answer; what the records say is in the directory (directory/directory.h)
 *
 * It writes one answer at a time, in one buffer. The directory keeps and bounds the selections of instances
 * (directory/memo.h), so each directory may have only one DNS. kith-dns(7) describes the answers.
 */
#ifndef KITH_QUERY_DNS_H
#define KITH_QUERY_DNS_H

#include "api/state/host.h"
#include "directory/directory.h"
#include "front/dns/dns_name.h"

/* Columns and kinds as in kith/stats.h. */
#define KITH_DNS_COUNTERS_BY_KIND(X, NOW) \
	X(queries, "queries answered") \
	X(queries_tcp, "queries answered over TCP") \
	X(truncated, "truncated answers; the client retries over TCP") \
	X(partial, "TCP answers that omit instances, because a DNS message cannot hold them all") \
	X(nxdomain, "NXDOMAIN answers: no such name, or no usable instance") \
	X(refused, "queries refused: other domains, or zone transfers") \
	X(malformed, "malformed queries") \
	X(unsupported, "queries of a kind or version that is not supported") \
	X(limited, "UDP queries over the source's rate limit; the client retries over TCP") \
	X(unready, "queries that failed: host not ready, out of memory, or host unresolved") \
	X(ignored, "packets that are not queries") \
	X(unsent, "answers that the kernel refused to send") \
	X(forwarded, "queries for other domains from clients that may use dns.forward") \
	X(forward_failed, "of those, queries that no server answered") \
	X(forward_limited, "of those, queries that failed because too many others were pending") \
	X(forward_looped, "of those, queries that a server sent back to kithd") \
	NOW(forward_pending, "forwarded queries that wait for an answer now") \
	NOW(connections, "TCP connections now") \
	X(connections_opened, "TCP connections accepted") \
	X(connections_dropped, "TCP connections closed: over the limit, or malformed data")
#define KITH_DNS_COUNTERS(X) KITH_DNS_COUNTERS_BY_KIND(X, X)
struct kith_dns_counters {
#define X(name, help) uint64_t name;
	KITH_DNS_COUNTERS(X)
#undef X
};

enum kith_dns_prefer {
	KITH_DNS_PREFER_ANY,     /* all instances, in random order */
	KITH_DNS_PREFER_ZONE,    /* those of the own zone, unless they are few */
	KITH_DNS_PREFER_NEAREST, /* the nearest ones, and all that are about as near */
	KITH_DNS_PREFER_HOST     /* those of this host, unless they are few */
};

enum {
	KITH_DNS_QUERY_MAX = 512, /* a question is at most 271 bytes, and what may follow is padding */
	KITH_DNS_UDP_LEAST = 512, /* an answer so long everybody takes, RFC 1035 */
	KITH_DNS_UDP_MOST = 4096
};

/* The known addresses of an outside host name, borrowed until the next lookup. */
struct kith_dns_lookup {
	const struct kith_addr *addrs;
	size_t count;    /* 0: unknown */
	bool is_pending; /* a better result is expected soon */
	bool is_slow;    /* a result is still possible, but only worth the wait without any other address */
	const struct kith_addr *early; /* those of one family, while the lookup of the other goes on */
	size_t early_count;
};

/* Must not block. `host` is a valid, non-empty name from the service catalogue. */
typedef struct kith_dns_lookup (*kith_dns_lookup_f)(void *ctx, struct kith_bytes host);

/* Domains are as kith_dns_domain_read() takes them. */
struct kith_dns_config {
	const char *const *domains; /* the first one is that of answers about addresses */
	size_t domain_count;        /* 1 to KITH_DNS_DOMAINS_MAX */
	const char *const *networks; /* as kith_subnet_read() takes them */
	size_t network_count;       /* 0 to KITH_DNS_NETWORKS_MAX */
	const char *cluster;        /* its name, borrowed for good; NULL: none that anybody asks by */
	uint32_t ttl_s, negative_ttl_s;
	uint16_t udp_limit;         /* KITH_DNS_UDP_LEAST to KITH_DNS_UDP_MOST */
	uint16_t max_addrs;         /* in an A or AAAA answer for a service; 0: all */
	enum kith_dns_prefer prefer;
	uint32_t zone_min;          /* fewer than these are few */
	bool only_passing;
};

enum kith_dns_transport {
	KITH_DNS_UDP,
	KITH_DNS_UDP_LIMITED, /* the answer says no more than: ask over TCP */
	KITH_DNS_TCP
};

struct kith_dns;

/* The directory is borrowed; `seed` is for the order of answers. KITH_EINVAL: a domain; KITH_ENOMEM. */
[[nodiscard]] int kith_dns_new(struct kith_dns **dns, const struct kith_dns_config *c,
			       struct kith_directory *directory, const uint8_t seed[16]);
void kith_dns_free(struct kith_dns **dns);
/* Other settings from now on. KITH_EINVAL: a domain, and nothing changed. */
[[nodiscard]] int kith_dns_set(struct kith_dns *dns, const struct kith_dns_config *c);

/* The answer, borrowed until the next one; none is due when it is empty. */
struct kith_bytes kith_dns_answer(struct kith_dns *dns, enum kith_dns_transport transport,
				  struct kith_rpc_time t, struct kith_bytes query);

struct kith_dns_client {
	enum kith_dns_transport transport;
	const struct kith_addr *addr; /* may be NULL; selects the subset if an SRV answer does not fit */
	bool may_forward;
	bool may_await_tests; /* see kith_families_look_up() */
	bool may_lack_ipv4;   /* it is on another host, or asks through libnss_kith; see targets.h */
	bool is_nss;          /* it asks on the Unix socket of libnss_kith */
	bool has_own_paths;   /* see kith_dns_is_elsewhere() */
};

/* Returns true unless a query from this address comes from this host. */
bool kith_dns_is_remote(const struct kith_dns *dns, const struct kith_addr *source);
/* Returns whether the source is neither loopback nor an address of this member, in either family. Such a
 * client may reach a port that is closed to this host. */
bool kith_dns_is_elsewhere(const struct kith_dns *dns, const struct kith_addr *source);

enum kith_dns_outcome {
	KITH_DNS_ANSWERED,
	KITH_DNS_DEFERRED, /* nothing is counted; repeat the query after a lookup has settled, or a walk */
	KITH_DNS_FORWARD   /* the message is an upstream query; see dns_forward.h */
};

/* Like kith_dns_answer(), for a caller that can wait for lookups and forward queries. In a pause
 * (directory/pause.h) it defers each query that needs another server, because asking one may log, and a
 * line of the log may go into the reply that the walk is writing. */
[[nodiscard]] enum kith_dns_outcome kith_dns_try_answer(struct kith_dns *dns, struct kith_dns_client client,
							struct kith_rpc_time t, struct kith_bytes query,
							struct kith_bytes *message);
/* Sets the source of addresses for outside host names. Without one, all are unknown. */
void kith_dns_set_lookup(struct kith_dns *dns, kith_dns_lookup_f lookup, void *ctx);

/* The library that reads and writes messages, with its version. */
const char *kith_dns_library(void);

/* The host counts its connections there. */
struct kith_dns_counters *kith_dns_counters(struct kith_dns *dns);

#endif
