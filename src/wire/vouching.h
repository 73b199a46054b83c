/* SPDX-License-Identifier: ISC */
/*
 * wire/vouching.h: the body of a vouching, kind 3 (wire/record.h): an authority, which owns the record,
 * lets a key sign certificates inside a scope. Epoch zero; seq is the unix second it was signed in; it
 * expires when the key's time is over. Of two for one key the one that lasts longer counts, then the later.
 *
 *	0 key[32] | 32 flags | 33 rights | 34 hours u16 | 36 live_max u16
 *	38 len+name pattern | len+zone | len+service patterns
 *
 * An unknown flag is malformed, because it could be a restriction.
 */
#ifndef KITH_WIRE_VOUCHING_H
#define KITH_WIRE_VOUCHING_H

#include "wire/record.h"
#include <kith/trust.h>

/* v->until is the record's and left as it is. KITH_EMALFORMED: also a flag without a meaning here, since
 * it may forbid something, and a ticket that may do more. */
[[nodiscard]] int kith_vouching_body_read(struct kith_bytes body, struct kith_vouching *v);
/* *len is room in, length out. KITH_EINVAL. */
[[nodiscard]] int kith_vouching_body_write(const struct kith_vouching *v, uint8_t *out, size_t *len);

#endif
