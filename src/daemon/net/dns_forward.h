/* SPDX-License-Identifier: ISC */
/*
 * daemon/net/dns_forward.h: holds the forwarded queries, merges identical ones, and shares the
 * places fairly. See "Forwarding" in kith-dns(7).
 */
#ifndef KITH_DAEMON_DNS_FORWARD_H
#define KITH_DAEMON_DNS_FORWARD_H

#include "daemon/config/conf.h"
#include "daemon/runtime/host.h"
#include "front/dns/dns.h"

struct kith_dns_forwarder;

struct kith_dns_asker {
	struct kith_addr addr;
	bool is_tcp;
	/* Must not call the forwarder. It may run while another query is being forwarded. */
	void (*on_answer)(void *ctx, struct kith_bytes answer);
	void *ctx;
};

/* Borrows both. Returns NULL without memory. */
struct kith_dns_forwarder *kith_dns_forwarder_new(struct kith_host *host,
						  struct kith_dns_counters *counters);
/* Answers the pending queries with SERVFAIL. */
void kith_dns_forwarder_free(struct kith_dns_forwarder **forwarder);
void kith_dns_forwarder_configure(struct kith_dns_forwarder *f, const struct kith_conf *c);
bool kith_dns_forwarder_is_on(const struct kith_dns_forwarder *f);
/* Returns true if dns.forward names its servers, which then replace the system's for kithd too. */
bool kith_dns_forwarder_replaces_system(const struct kith_dns_forwarder *f);
/* Describes one faulty server: a loop comes first, then a refusal, then silence. */
void kith_dns_forwarder_problems(const struct kith_dns_forwarder *f, struct kith_condition *s);

/* Sends an upstream query and returns no bytes; on_answer is called once, later. If the query
 * cannot be sent, returns the client's answer instead, borrowed until the next call. */
struct kith_bytes kith_dns_forward(struct kith_dns_forwarder *f, const struct kith_dns_asker *asker,
				   struct kith_bytes query);
/* Answers the pending queries of this ctx with SERVFAIL. */
void kith_dns_forward_cancel(struct kith_dns_forwarder *f, const void *ctx);

#endif
