/* SPDX-License-Identifier: ISC */
#include "base/external.h"
#include "base/addr.h"
#include "base/ascii.h"

#include <string.h>

static struct kith_bytes canonical(struct kith_bytes address, char room[KITH_ADDR_TEXT_MAX])
{
	struct kith_addr addr;

	if (address.len > 1 && address.p[address.len - 1] == '.')
		address.len--;
	if (address.len == 0 || address.len >= KITH_ADDR_TEXT_MAX)
		return address;
	memcpy(room, address.p, address.len);
	room[address.len] = '\0';
	if (kith_addr_scan(room, 0, &addr) != 0)
		return address;
	kith_addr_print(&addr, room, KITH_ADDR_TEXT_MAX);
	return (struct kith_bytes){(const uint8_t *)room, strlen(room)};
}

struct kith_mid kith_external_owner(struct kith_bytes address, uint16_t port)
{
	struct kith_mid owner = {{(uint8_t)(port >> 8), (uint8_t)port}};
	uint64_t hash = 0xcbf29ce484222325;
	char room[KITH_ADDR_TEXT_MAX];

	address = canonical(address, room);
	for (size_t i = 0; i < address.len; i++)
		hash = (hash ^ kith_ascii_lower(address.p[i])) * 0x100000001b3;
	for (size_t i = 0; i < sizeof(hash); i++)
		owner.b[2 + i] = (uint8_t)(hash >> 8 * i);
	return owner;
}
