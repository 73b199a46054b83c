/* SPDX-License-Identifier: ISC */
/*
 * directory/address.h: the addresses of a service that other hosts can trust.
 *
 * Peers accept an address that its member advertises, and any other only with the certificate's
 * right `external`. A tagged address of Consul travels in the meta, which peers do not check, so
 * each reader applies that rule itself:
 *
 *	kith-tagged-NAME = "PORT own ADDRESS"        it is on the service's host
 *	kith-tagged-NAME = "PORT external ADDRESS"   it is elsewhere
 */
#ifndef KITH_DIRECTORY_ADDRESS_H
#define KITH_DIRECTORY_ADDRESS_H

#include "base/addr.h"
#include "directory/meta.h"
#include <kith/kith.h>

struct kith_tagged {
	struct kith_bytes name, address;
	uint16_t port;
	bool is_own;
};

enum { KITH_ADDRESS_LIST_BYTES = 1 + KITH_ADDRS_MAX * KITH_ADDR_TEXT_MAX };

/* Encodes the member's addresses as those of a service, without family 4 or 6; 0 omits none. */
struct kith_bytes kith_address_list(const struct kith_member *m, uint8_t omitted_family,
				    uint8_t out[KITH_ADDRESS_LIST_BYTES]);
/* Moves the member's addresses of this family behind the others. */
void kith_address_demote(struct kith_member *m, uint8_t family);
/* Returns true if the member advertises both families, and not on loopback. */
bool kith_address_is_dual(const struct kith_member *m);
/* Returns the family, 4 or 6, of the first of a service's addresses; 0 for a name or none. */
uint8_t kith_address_first_family(struct kith_bytes addrs);
/* Returns true if a service has addresses of its own, and no IP literal of this family. */
bool kith_address_lacks(struct kith_bytes addrs, uint8_t family);
bool kith_address_is_advertised(const struct kith_member *m, struct kith_bytes host);
/* Returns true for localhost and loopback addresses. */
bool kith_address_is_loopback(struct kith_bytes host);
/* Returns true if other hosts could not use it: loopback, or the member's bare name. */
bool kith_address_is_local(const struct kith_member *m, struct kith_bytes host);
/* Returns true if the member may send clients to this host. */
bool kith_address_is_allowed(const struct kith_member *m, struct kith_bytes host);
/* Returns the host of SCHEME://HOST[:PORT][/...] or HOST:PORT, or else the whole text. An IPv6
 * address keeps its brackets. */
struct kith_bytes kith_address_host(struct kith_bytes text);

/* Parses a pair of the meta. Returns false if it is no tagged address. */
bool kith_tagged_read(struct kith_bytes key, struct kith_bytes value, struct kith_tagged *out);
/* Returns false at the end. Start with *at = 0. */
bool kith_tagged_next(struct kith_bytes meta, size_t *at, struct kith_tagged *out);

#endif
