/* SPDX-License-Identifier: ISC */
/*
 * nss/message.h: the little of the DNS that libnss-kith speaks with the kithd of its host: a question for
 * addresses, and those of the answer. Bytes in, bytes out, nothing allocated.
 */
#ifndef KITH_NSS_MESSAGE_H
#define KITH_NSS_MESSAGE_H

#include <stddef.h>
#include <stdint.h>

enum {
	KITH_NSS_QUERY_MAX = 12 + 255 + 4,
	KITH_NSS_DOMAINS_BYTES = 8 * 256, /* dns.domain takes eight */
	KITH_NSS_ADDRS_MAX = 32, /* as many as anybody tries one after the other */
	KITH_NSS_ANSWER_MAX = 2048 /* they fit, with as many aliases; what follows is not read */
};

struct kith_nss_addrs {
	bool is_answered; /* after a failure: kithd has sent it */
	bool is_choice;   /* one instance will do; in an IPv6 answer, each instance also has IPv4 */
	uint8_t all[KITH_NSS_ADDRS_MAX][16];
	size_t count;
};

/* Returns whether the name is below kith.internal, in any letter case. */
bool kith_nss_is_ours(const char *name);
/* Returns the end of the first label service, node, addr or query that follows another label, or 0. */
size_t kith_nss_keyword_end(const char *name);
/* Returns whether the name has such a label below one of the domains, each of which ends in a newline.
 * Other names of those domains may belong to other servers. */
bool kith_nss_is_listed(const char *name, const char *domains);
/* The query for the addresses of `name` of 4 or 16 bytes; its length, 0: it is no name. */
size_t kith_nss_ask(const char *name, size_t addr_len, uint8_t out[KITH_NSS_QUERY_MAX]);
/* Takes the addresses of this length from an answer, or from its beginning. false: it is none, or says that
 * there is no such name now. */
bool kith_nss_read(const uint8_t *p, size_t len, size_t addr_len, struct kith_nss_addrs *addrs);
/* Returns true for NXDOMAIN, and for REFUSED, which means that kithd does not serve the domain. */
bool kith_nss_is_denial(const uint8_t *p, size_t len);

#endif
