/* SPDX-License-Identifier: ISC */
/*
 * daemon/net/dns_cache.h: caches the addresses of the outside host names in the service catalogue.
 * Only a query starts a lookup, and a name has one lookup at a time.
 * "Host names" in front/dns/README.md has the rules.
 */
#ifndef KITH_DAEMON_DNS_CACHE_H
#define KITH_DAEMON_DNS_CACHE_H

#include "daemon/net/dns_forward.h"
#include "daemon/runtime/host.h"
#include "front/dns/dns.h"

struct kith_dns_cache;

/* Borrows the forwarder. The loop calls on_settled when a name is no longer pending. Returns NULL
 * without memory. */
struct kith_dns_cache *kith_dns_cache_new(struct kith_host *host,
					  struct kith_dns_forwarder *forwarder,
					  void (*on_settled)(void *ctx), void *ctx);
void kith_dns_cache_free(struct kith_dns_cache **cache);
/* A kith_dns_lookup_f; ctx is the cache. */
struct kith_dns_lookup kith_dns_cache_lookup(void *ctx, struct kith_bytes host);
/* Makes the next query for each name refresh it. The addresses stay as a fallback. */
void kith_dns_cache_expire(struct kith_dns_cache *cache);

#endif
