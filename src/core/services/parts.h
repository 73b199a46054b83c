/* SPDX-License-Identifier: ISC */
/*
 * core/services/parts.h: a service whose tags and meta find no room in one record. It is told in several,
 * each a record of the same owner like any other, so that gossip, synchronisation, rates and room are what
 * they are for all:
 *
 *	body -> kith_parts_cut() -> its own record and those of its parts -> ... -> core/services/catalogue
 *	-> kith_parts_join(), as soon as all are there -> the whole, which is what is listed
 *
 * The record of the service holds a digest of what its parts hold together. Where a newer record of either
 * has come and not yet of the other, the digest does not fit, and what was whole before stays listed. So a
 * change of its health or port is one small record, and its parts stay as they are.
 */
#ifndef KITH_CORE_PARTS_H
#define KITH_CORE_PARTS_H

#include "core/trust/fact.h"

/* The bodies of one service: its own first, then those of its parts. */
struct kith_fragments {
	uint32_t count;
	struct kith_fragment {
		uint8_t key[KITH_SERVICE_KEY];
		uint32_t len;
		uint8_t body[KITH_PARTS_BODY];
	} all[1 + KITH_PARTS_MAX];
};

struct kith_service_entries;

/* The key of a part from that of its service, or the other way round. */
void kith_part_key(const uint8_t key[KITH_SERVICE_KEY], uint8_t index, uint8_t out[KITH_SERVICE_KEY]);
/* KITH_EINVAL: a field is out of its range; KITH_ETOOBIG: tags and meta are longer than
 * KITH_SERVICE_WORDS_MAX, or all else than one record. */
[[nodiscard]] int kith_parts_cut(const struct kith_service_body *whole, struct kith_fragments *out);
/* The whole of a service that was cut, from what its owner offers: a new reference; NULL: a part is missing
 * or of another time, or there is no memory. */
[[nodiscard]] struct kith_service_record *kith_parts_join(struct kith_node *n,
							  const struct kith_service_entries *all,
							  const struct kith_service_record *cut);

#endif
