/* SPDX-License-Identifier: ISC */
/* Extends a digest of base/digest.h by a parsed value. */
#ifndef KITH_QUERY_DIGEST_H
#define KITH_QUERY_DIGEST_H

#include "base/digest.h"
#include "codec/tree.h"

/* Ignores the order of map keys, and the top-level key `except` ("" for none). */
uint64_t kith_digest_value(uint64_t digest, struct kith_value value, const char *except);

#endif
