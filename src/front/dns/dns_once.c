/* SPDX-License-Identifier: ISC */
#include "front/dns/dns_once.h"

#include <string.h>

enum { RECORD_LEAST = 16 }; /* bytes of an A record */

void kith_dns_once_init(struct kith_dns_once *o, const struct kith_dns_writer *w, struct kith_rng *rng,
			uint32_t most)
{
	uint32_t room = 2;

	while (room < KITH_DNS_ONCE_ROOM && room / 2 < most && room / 2 < w->limit / RECORD_LEAST)
		room *= 2;
	o->w = w;
	o->secret = kith_rng_next(rng);
	o->mask = room - 1;
	memset(o->at, 0, room * sizeof(*o->at));
}

uint16_t *kith_dns_once(struct kith_dns_once *o, const uint8_t *p, size_t len)
{
	uint64_t hash = o->secret;
	uint32_t i;

	for (size_t at = 0; at < len; at += sizeof(hash)) {
		const size_t left = len - at;
		uint64_t part = 0;

		memcpy(&part, p + at, left < sizeof(part) ? left : sizeof(part));
		hash = kith_rng_mix(hash ^ part);
	}
	i = (uint32_t)hash & o->mask;
	while (o->at[i] != 0 && memcmp(kith_dns_written(o->w, o->at[i]), p, len) != 0)
		i = (i + 1) & o->mask;
	return &o->at[i];
}
