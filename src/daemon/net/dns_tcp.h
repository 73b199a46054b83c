/* SPDX-License-Identifier: ISC */
/*
 * daemon/net/dns_tcp.h: the DNS over TCP (RFC 7766): each message behind its length, several questions
 * on one connection, answered in their order. Only a forwarded query lets later ones pass.
 * A connection that is idle or does not read is closed, first of all when there are too many, so that
 * no client can keep others out.
 */
#ifndef KITH_DAEMON_DNS_TCP_H
#define KITH_DAEMON_DNS_TCP_H

#include "daemon/runtime/host.h"
#include "daemon/net/dns_forward.h"
#include "daemon/net/listen.h"
#include "front/dns/dns.h"

struct kith_dns_tcp;

/* NULL: out of memory. */
struct kith_dns_tcp *kith_dns_tcp_new(struct kith_host *host, struct kith_dns *dns,
				      struct kith_dns_forwarder *forwarder, const struct kith_listens *l,
				      int local);
void kith_dns_tcp_free(struct kith_dns_tcp **tcp);
/* Repeats the queries that wait for a lookup. */
void kith_dns_tcp_resume(struct kith_dns_tcp *tcp);
/* Accepts, reads and writes what it can without the loop. */
void kith_dns_tcp_serve(struct kith_dns_tcp *tcp);

#endif
