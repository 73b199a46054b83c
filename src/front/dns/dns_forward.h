/* SPDX-License-Identifier: ISC */
/*
 * front/dns/dns_forward.h: the messages of a forwarded query. The daemon sends and receives
 * them.
 *
 * An upstream query is the client's header and question, and an OPT record if the client sent one.
 * That record has the DO flag and the largest answer for the client, but no options: they are valid
 * for one hop (RFC 6891, 6.1.1). Each `query` below is an upstream query.
 */
#ifndef KITH_QUERY_DNS_FORWARD_H
#define KITH_QUERY_DNS_FORWARD_H

#include "front/dns/dns_name.h"

enum { KITH_DNS_UPSTREAM_MAX = 12 + KITH_DNS_NAME_MAX + 4 + 11 };

enum kith_dns_result {
	KITH_DNS_FAILURE, /* another server may do better */
	KITH_DNS_DENIAL,  /* no such name, or no records of this type */
	KITH_DNS_RECORDS
};

/* The way to repeat a query whose reply is unusable. */
enum kith_dns_fallback { KITH_DNS_NO_FALLBACK, KITH_DNS_OVER_TCP, KITH_DNS_WITHOUT_EDNS };

struct kith_dns_question;

/* Writes the upstream query for a client's question. */
struct kith_bytes kith_dns_upstream_query(uint8_t out[KITH_DNS_UPSTREAM_MAX],
					  const struct kith_dns_question *q, uint16_t udp_size);
/* Writes an upstream query for the TXT records of a name. */
struct kith_bytes kith_dns_upstream_probe(uint8_t out[KITH_DNS_UPSTREAM_MAX],
					  const struct kith_dns_name *name);
/* Writes an upstream query that needs no other server: for localhost, without recursion. */
struct kith_bytes kith_dns_upstream_ping(uint8_t out[KITH_DNS_UPSTREAM_MAX]);
/* Writes an upstream query for the addresses of a name; family is 4 or 6. */
struct kith_bytes kith_dns_upstream_lookup(uint8_t out[KITH_DNS_UPSTREAM_MAX],
					   const struct kith_dns_name *name, int family,
					   bool has_edns);
struct kith_dns_name kith_dns_upstream_name(struct kith_bytes query);
/* Returns true if both ask for the same name and type. */
bool kith_dns_upstream_is_same(struct kith_bytes query, struct kith_bytes other);
/* Returns true if two upstream queries differ only in their ids and letter case. */
bool kith_dns_upstream_is_identical(struct kith_bytes query, struct kith_bytes other);

/* These five take any bytes as the reply. An error reply may lack the question. */
bool kith_dns_upstream_is_reply(struct kith_bytes query, struct kith_bytes reply);
enum kith_dns_result kith_dns_upstream_result(struct kith_bytes reply);
/* Returns true if the server did not try to resolve the name: any failure but SERVFAIL. */
bool kith_dns_upstream_is_refusal(struct kith_bytes reply);
enum kith_dns_fallback kith_dns_upstream_fallback(struct kith_bytes reply);
/* Calls on_addr for each A and AAAA record of the answer section; the port is 0. */
void kith_dns_upstream_addrs(struct kith_bytes reply,
			     void (*on_addr)(void *ctx, struct kith_addr addr), void *ctx);

/* Writes the answer SERVFAIL. */
struct kith_bytes kith_dns_upstream_failure(uint8_t out[KITH_DNS_UPSTREAM_MAX],
					    struct kith_bytes query);
/* Writes the answer for a reply that lacks the question, or for no reply: the server's FORMERR,
 * NOTIMP or REFUSED, and otherwise SERVFAIL. */
struct kith_bytes kith_dns_upstream_error(uint8_t out[KITH_DNS_UPSTREAM_MAX],
					  struct kith_bytes query, struct kith_bytes reply);
/* Turns a server's answer into the client's, in place: restores the id and the letter case,
 * and truncates an answer that is too long for UDP. Returns no bytes if the
 * message does not answer the query. */
struct kith_bytes kith_dns_upstream_answer(struct kith_bytes query, bool is_tcp, uint8_t *answer,
					   size_t len);

#endif
