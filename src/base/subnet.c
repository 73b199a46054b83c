/* SPDX-License-Identifier: ISC */
#include "base/subnet.h"
#include "base/addr.h"
#include "base/ascii.h"
#include <string.h>

static bool bit_at(const uint8_t *ip, size_t i)
{
	return (ip[i / 8] & 0x80 >> i % 8) != 0;
}

bool kith_subnet_read(struct kith_subnet *n, const char *text)
{
	const size_t len = strcspn(text, "/");
	char host[KITH_ADDR_TEXT_MAX] = "";
	uint64_t bits;
	size_t width;

	if (text[len] != '/' || len >= sizeof(host))
		return false;
	memcpy(host, text, len);
	text += len + 1;
	if (kith_addr_scan(host, 0, &n->addr) != 0 || n->addr.port != 0 ||
	    (text[0] == '0' && text[1] != '\0'))
		return false;
	width = n->addr.family == 4 ? 32 : 128;
	if (!kith_decimal_parse(kith_bytes_of(text), width, &bits))
		return false;
	for (size_t i = (size_t)bits; i < width; i++)
		if (bit_at(n->addr.ip, i))
			return false;
	n->bits = (uint8_t)bits;
	return true;
}

unsigned kith_subnet_common_bits(const uint8_t a[16], const uint8_t b[16])
{
	unsigned bits = 0;

	while (bits < 128 && bit_at(a, bits) == bit_at(b, bits))
		bits++;
	return bits;
}

bool kith_subnet_has(const struct kith_subnet *n, const struct kith_addr *a)
{
	return n->addr.family == a->family && kith_subnet_common_bits(n->addr.ip, a->ip) >= n->bits;
}
