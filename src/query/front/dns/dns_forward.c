/* SPDX-License-Identifier: ISC */
#include "query/front/dns/dns_forward.h"
#include "query/front/dns/dns_wire.h"

#include <ldns/rr.h>
#include <ldns/util.h>
#include <ldns/wire2host.h>
#include <string.h>

enum { QUESTION_FIXED = 4, RECORD_FIXED = 10, OPT_LEN = 1 + RECORD_FIXED, OPTION_FIXED = 4 };
enum { OPTION_COOKIE = 10 }; /* RFC 7873 */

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

bool kith_dns_upstream_has_edns(struct kith_bytes query)
{
	return LDNS_ARCOUNT(query.p) != 0;
}

static size_t question_end(struct kith_bytes query)
{
	return query.len - (kith_dns_upstream_has_edns(query) ? OPT_LEN : 0);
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

/* Skips the records that begin at `at`. Returns false unless they end with the message. *opt is the
 * offset of the fixed part of the OPT record, if that is the last record. */
static bool skip_records(const uint8_t *p, size_t len, size_t at, size_t *opt)
{
	for (unsigned left = (unsigned)LDNS_ANCOUNT(p) + LDNS_NSCOUNT(p) + LDNS_ARCOUNT(p);
	     left > 0; left--) {
		while (at < len && p[at] != 0 && p[at] <= KITH_DNS_LABEL_MAX)
			at += 1U + p[at];
		at += at < len && p[at] != 0 ? 2 : 1; /* a pointer, or the root */
		if (at + RECORD_FIXED > len)
			return false;
		*opt = ldns_read_uint16(p + at) == LDNS_RR_TYPE_OPT ? at : 0;
		at += RECORD_FIXED + (size_t)ldns_read_uint16(p + at + RECORD_FIXED - 2);
	}
	return at == len;
}

/* Newer c-ares sends a cookie of its own, and a client would reject the answer to that. Returns the
 * new length. */
static size_t remove_cookie(uint8_t *p, size_t len, size_t opt)
{
	const size_t data = opt + RECORD_FIXED;

	for (size_t at = data, next; at + OPTION_FIXED <= len; at = next) {
		next = at + OPTION_FIXED + ldns_read_uint16(p + at + 2);
		if (next > len || ldns_read_uint16(p + at) != OPTION_COOKIE)
			continue;
		memmove(p + at, p + next, len - next);
		len -= next - at;
		ldns_write_uint16(p + data - 2, (uint16_t)(len - data));
		break;
	}
	return len;
}

struct kith_bytes kith_dns_upstream_answer(struct kith_bytes query, bool is_tcp, uint8_t *answer,
					   size_t len)
{
	const size_t end = question_end(query);
	const size_t limit =
		end < query.len ? ldns_read_uint16(query.p + end + 3) : KITH_DNS_UDP_LEAST;
	size_t opt = 0;
	bool is_whole;

	if (!kith_dns_upstream_is_same(query, (struct kith_bytes){answer, len}) ||
	    LDNS_QR_WIRE(answer) == 0)
		return (struct kith_bytes){NULL, 0};
	memcpy(answer, query.p, 2);
	memcpy(answer + KITH_DNS_HEADER, query.p + KITH_DNS_HEADER, end - KITH_DNS_HEADER);
	is_whole = skip_records(answer, len, end, &opt);
	if (is_whole && opt != 0)
		len = remove_cookie(answer, len, opt);
	/* Older c-ares cuts an overlong datagram in the middle of a record. */
	if (!is_tcp && (len > limit || (!is_whole && len >= KITH_DNS_UDP_LEAST))) {
		answer[2] |= LDNS_TC_MASK;
		memcpy(answer + LDNS_QDCOUNT_OFF, query.p + LDNS_QDCOUNT_OFF,
		       query.len - LDNS_QDCOUNT_OFF);
		len = query.len;
	}
	return (struct kith_bytes){answer, len};
}
