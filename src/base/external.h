/* SPDX-License-Identifier: ISC */
/* base/external.h: marks and identifies external services, alike in kithd and libkith-client. */
#ifndef KITH_BASE_EXTERNAL_H
#define KITH_BASE_EXTERNAL_H

#include <kith/types.h>

/* The mark is a pair in the service's meta, so older daemons store and relay it. */
#define KITH_EXTERNAL_KEY "kith-external"
#define KITH_EXTERNAL_VALUE "true"

/* Returns a stand-in for the owner's id that is the same for every checker: the port and an
 * FNV-1a hash of the address in lower case. */
static inline struct kith_mid kith_external_owner(struct kith_bytes address, uint16_t port)
{
	struct kith_mid owner = {{(uint8_t)(port >> 8), (uint8_t)port}};
	uint64_t hash = 0xcbf29ce484222325;

	for (size_t i = 0; i < address.len; i++) {
		const uint8_t c = address.p[i];

		hash = (hash ^ (uint8_t)(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c)) * 0x100000001b3;
	}
	for (size_t i = 0; i < sizeof(hash); i++)
		owner.b[2 + i] = (uint8_t)(hash >> 8 * i);
	return owner;
}

#endif
