/* SPDX-License-Identifier: ISC */
/* base/subnet.h: a range of addresses with a common prefix. */
#ifndef KITH_BASE_SUBNET_H
#define KITH_BASE_SUBNET_H

#include <kith/types.h>

struct kith_subnet {
	struct kith_addr addr;
	uint8_t bits;
};

/* Parses "10.0.0.0/8" or "fd00::/8". Returns false if a bit beyond the prefix is set. */
[[nodiscard]] bool kith_subnet_read(struct kith_subnet *n, const char *text);
bool kith_subnet_has(const struct kith_subnet *n, const struct kith_addr *a);
/* Returns the length of the common prefix of two addresses: 128 if they are equal. */
unsigned kith_subnet_common_bits(const uint8_t a[16], const uint8_t b[16]);

#endif
