/* SPDX-License-Identifier: ISC */
#include "front/dns/dns_forward.h"
#include "front/dns/dns.h"
#include "front/dns/dns_wire.h"

#include <ldns/rr.h>
#include <ldns/util.h>
#include <ldns/wire2host.h>
#include <string.h>

enum { QUESTION_FIXED = 4, RECORD_FIXED = 10, OPT_LEN = 1 + RECORD_FIXED };

struct kith_bytes kith_dns_upstream_query(uint8_t out[KITH_DNS_UPSTREAM_MAX],
					  const struct kith_dns_question *q, uint16_t udp_size)
{
	uint8_t *fixed = out + KITH_DNS_HEADER + q->name.len, *opt = fixed + QUESTION_FIXED;

	memset(out, 0, KITH_DNS_UPSTREAM_MAX);
	ldns_write_uint16(out, q->id);
	out[2] = LDNS_RD_MASK;
	out[3] = (uint8_t)((q->authentic_data ? LDNS_AD_MASK : 0) |
			   (q->checking_disabled ? LDNS_CD_MASK : 0));
	ldns_write_uint16(out + LDNS_QDCOUNT_OFF, 1);
	ldns_write_uint16(out + LDNS_ARCOUNT_OFF, q->has_edns);
	memcpy(out + KITH_DNS_HEADER, q->name.b, q->name.len);
	ldns_write_uint16(fixed, q->type);
	ldns_write_uint16(fixed + 2, q->class);
	ldns_write_uint16(opt + 1, LDNS_RR_TYPE_OPT);
	ldns_write_uint16(opt + 3, udp_size);
	opt[7] = q->dnssec_ok ? KITH_DNS_FLAG_DO : 0;
	return (struct kith_bytes){out, (size_t)(opt - out) + (q->has_edns ? OPT_LEN : 0)};
}

struct kith_bytes kith_dns_upstream_probe(uint8_t out[KITH_DNS_UPSTREAM_MAX],
					  const struct kith_dns_name *name)
{
	const struct kith_dns_question q = {
		.name = *name, .type = LDNS_RR_TYPE_TXT, .class = LDNS_RR_CLASS_IN};

	return kith_dns_upstream_query(out, &q, 0);
}

struct kith_bytes kith_dns_upstream_ping(uint8_t out[KITH_DNS_UPSTREAM_MAX])
{
	const struct kith_dns_question q = {
		.name = {.b = "\11localhost", .len = sizeof("\11localhost")},
		.type = LDNS_RR_TYPE_A,
		.class = LDNS_RR_CLASS_IN};
	const struct kith_bytes query = kith_dns_upstream_query(out, &q, 0);

	LDNS_RD_CLR(out);
	return query;
}

struct kith_bytes kith_dns_upstream_lookup(uint8_t out[KITH_DNS_UPSTREAM_MAX],
					   const struct kith_dns_name *name, int family,
					   bool has_edns)
{
	const struct kith_dns_question q = {.name = *name,
					    .type = family == 4 ? LDNS_RR_TYPE_A
								: LDNS_RR_TYPE_AAAA,
					    .class = LDNS_RR_CLASS_IN,
					    .has_edns = has_edns};

	return kith_dns_upstream_query(out, &q, KITH_DNS_UDP_MOST);
}

static size_t question_end(struct kith_bytes query)
{
	return query.len - (LDNS_ARCOUNT(query.p) != 0 ? OPT_LEN : 0);
}

struct kith_dns_name kith_dns_upstream_name(struct kith_bytes query)
{
	struct kith_dns_name name = {
		.len = (uint8_t)(question_end(query) - QUESTION_FIXED - KITH_DNS_HEADER)};

	memcpy(name.b, query.p + KITH_DNS_HEADER, name.len);
	return name;
}

bool kith_dns_upstream_is_same(struct kith_bytes query, struct kith_bytes other)
{
	const size_t fixed = question_end(query) - QUESTION_FIXED, len = fixed - KITH_DNS_HEADER;

	return other.len >= fixed + QUESTION_FIXED && LDNS_QDCOUNT(other.p) == 1 &&
	       memcmp(query.p + fixed, other.p + fixed, QUESTION_FIXED) == 0 &&
	       kith_fold_compare((struct kith_bytes){query.p + KITH_DNS_HEADER, len},
				 (struct kith_bytes){other.p + KITH_DNS_HEADER, len}) == 0;
}

struct kith_bytes kith_dns_upstream_failure(uint8_t out[KITH_DNS_UPSTREAM_MAX],
					    struct kith_bytes query)
{
	memcpy(out, query.p, query.len);
	out[2] |= LDNS_QR_MASK;
	out[3] = (uint8_t)((out[3] & LDNS_CD_MASK) | LDNS_RA_MASK | KITH_DNS_SERVFAIL);
	return (struct kith_bytes){out, query.len};
}

struct kith_bytes kith_dns_upstream_error(uint8_t out[KITH_DNS_UPSTREAM_MAX],
					  struct kith_bytes query, struct kith_bytes reply)
{
	const int rcode =
		reply.len >= KITH_DNS_HEADER ? LDNS_RCODE_WIRE(reply.p) : KITH_DNS_SERVFAIL;
	struct kith_bytes answer = kith_dns_upstream_failure(out, query);

	if (rcode != KITH_DNS_FORMERR && rcode != KITH_DNS_NOTIMP && rcode != KITH_DNS_REFUSED)
		return answer;
	out[3] = (uint8_t)((out[3] & 0xf0) | rcode);
	/* A client recognises a server without EDNS by the missing OPT record (RFC 6891, 7). */
	if (rcode != KITH_DNS_REFUSED && LDNS_ARCOUNT(reply.p) == 0) {
		ldns_write_uint16(out + LDNS_ARCOUNT_OFF, 0);
		answer.len = question_end(query);
	}
	return answer;
}

bool kith_dns_upstream_is_identical(struct kith_bytes query, struct kith_bytes other)
{
	const size_t end = question_end(query);

	return query.len == other.len &&
	       memcmp(query.p + 2, other.p + 2, KITH_DNS_HEADER - 2) == 0 &&
	       memcmp(query.p + end, other.p + end, query.len - end) == 0 &&
	       kith_dns_upstream_is_same(query, other);
}

bool kith_dns_upstream_is_reply(struct kith_bytes query, struct kith_bytes reply)
{
	return reply.len >= KITH_DNS_HEADER && memcmp(query.p, reply.p, 2) == 0 &&
	       LDNS_QR_WIRE(reply.p) != 0 &&
	       (LDNS_QDCOUNT(reply.p) == 0 || kith_dns_upstream_is_same(query, reply));
}

enum kith_dns_result kith_dns_upstream_result(struct kith_bytes reply)
{
	const uint8_t *p = reply.p;

	if (reply.len < KITH_DNS_HEADER || LDNS_QDCOUNT(p) != 1)
		return KITH_DNS_FAILURE;
	if (LDNS_RCODE_WIRE(p) != KITH_DNS_NOERROR)
		return LDNS_RCODE_WIRE(p) == KITH_DNS_NXDOMAIN ? KITH_DNS_DENIAL : KITH_DNS_FAILURE;
	if (LDNS_ANCOUNT(p) > 0 || LDNS_TC_WIRE(p) != 0)
		return KITH_DNS_RECORDS;
	/* Without either flag, an empty answer is a referral from a server that does not recurse. */
	return LDNS_AA_WIRE(p) != 0 || LDNS_RA_WIRE(p) != 0 ? KITH_DNS_DENIAL : KITH_DNS_FAILURE;
}

bool kith_dns_upstream_is_refusal(struct kith_bytes reply)
{
	return reply.len >= KITH_DNS_HEADER && LDNS_RCODE_WIRE(reply.p) != KITH_DNS_SERVFAIL &&
	       kith_dns_upstream_result(reply) == KITH_DNS_FAILURE;
}

enum kith_dns_fallback kith_dns_upstream_fallback(struct kith_bytes reply)
{
	if (reply.len < KITH_DNS_HEADER)
		return KITH_DNS_NO_FALLBACK;
	if (LDNS_RCODE_WIRE(reply.p) == KITH_DNS_FORMERR ||
	    LDNS_RCODE_WIRE(reply.p) == KITH_DNS_NOTIMP)
		return KITH_DNS_WITHOUT_EDNS;
	return LDNS_TC_WIRE(reply.p) != 0 ? KITH_DNS_OVER_TCP : KITH_DNS_NO_FALLBACK;
}

/* The result may lie beyond the message. */
static size_t skip_name(struct kith_bytes m, size_t at)
{
	while (at < m.len && m.p[at] != 0 && m.p[at] <= KITH_DNS_LABEL_MAX)
		at += 1U + m.p[at];
	return at + (at < m.len && m.p[at] != 0 ? 2 : 1); /* a pointer, or the root */
}

void kith_dns_upstream_addrs(struct kith_bytes reply,
			     void (*on_addr)(void *ctx, struct kith_addr addr), void *ctx)
{
	size_t at = skip_name(reply, KITH_DNS_HEADER) + QUESTION_FIXED;

	if (kith_dns_upstream_result(reply) != KITH_DNS_RECORDS)
		return;
	for (unsigned left = LDNS_ANCOUNT(reply.p); left > 0; left--) {
		const size_t fixed = skip_name(reply, at), data = fixed + RECORD_FIXED;
		uint16_t type, len;

		if (data > reply.len)
			return;
		type = ldns_read_uint16(reply.p + fixed);
		len = ldns_read_uint16(reply.p + data - 2);
		at = data + len;
		if (at <= reply.len && ((type == LDNS_RR_TYPE_A && len == 4) ||
					(type == LDNS_RR_TYPE_AAAA && len == 16))) {
			struct kith_addr addr = {.family = type == LDNS_RR_TYPE_A ? 4 : 6};

			memcpy(addr.ip, reply.p + data, len);
			on_addr(ctx, addr);
		}
	}
}

struct kith_bytes kith_dns_upstream_answer(struct kith_bytes query, bool is_tcp, uint8_t *answer,
					   size_t len)
{
	const size_t end = question_end(query);
	const size_t limit =
		end < query.len ? ldns_read_uint16(query.p + end + 3) : KITH_DNS_UDP_LEAST;

	if (!kith_dns_upstream_is_same(query, (struct kith_bytes){answer, len}) ||
	    LDNS_QR_WIRE(answer) == 0)
		return (struct kith_bytes){NULL, 0};
	memcpy(answer, query.p, 2);
	memcpy(answer + KITH_DNS_HEADER, query.p + KITH_DNS_HEADER, end - KITH_DNS_HEADER);
	if (!is_tcp && len > limit) {
		answer[2] |= LDNS_TC_MASK;
		memcpy(answer + LDNS_QDCOUNT_OFF, query.p + LDNS_QDCOUNT_OFF,
		       query.len - LDNS_QDCOUNT_OFF);
		len = query.len;
	}
	return (struct kith_bytes){answer, len};
}
