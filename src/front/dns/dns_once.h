/* SPDX-License-Identifier: ISC */
/*
 * front/dns/dns_once.h: what an answer says already, so that each place is named once, however
 * often it was registered.
 *
 *	said = kith_dns_once(&o, bytes, len);
 *	if (*said == 0)
 *		write them, and *said = where they lie
 *
 * A hash table of offsets into the message. It has a secret, since whoever offers a service chooses its
 * address.
 */
#ifndef KITH_QUERY_DNS_ONCE_H
#define KITH_QUERY_DNS_ONCE_H

#include "base/rng.h"
#include "front/dns/dns_wire.h"

enum { KITH_DNS_ONCE_ROOM = 8192 }; /* twice as many as a message has records, of 16 bytes or more */

struct kith_dns_once {
	const struct kith_dns_writer *w; /* borrowed */
	uint64_t secret;
	uint32_t mask;
	uint16_t at[KITH_DNS_ONCE_ROOM];
};

/* Nothing is said yet; `most` different things may be, or as many as fit into the message. */
void kith_dns_once_init(struct kith_dns_once *o, const struct kith_dns_writer *w, struct kith_rng *rng,
			uint32_t most);
/* Its place in the table. Texts are of one length, or tell where they end. */
uint16_t *kith_dns_once(struct kith_dns_once *o, const uint8_t *p, size_t len);

#endif
