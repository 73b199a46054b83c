/* SPDX-License-Identifier: ISC */
/* core/node/kept_format.h: the parts of the format in kept.h that its writer and its reader share. */
#ifndef KITH_CORE_KEPT_FORMAT_H
#define KITH_CORE_KEPT_FORMAT_H

#include "core/node/node.h"

enum { VERSION = 1 };
enum {
	FLAG_UNCONFIRMED = 1 << 0,
	FLAG_READY = 1 << 1,
	FLAG_UNINFORMED = 1 << 2,
	FLAG_SILENT = 1 << 3
};
enum { FLAG_VERDICT = 1 << 4 }; /* of a tombstone; the branches of a hub depend on its verdicts */
enum { FLAG_HUB = 1 << 5, FLAG_REACHED = 1 << 6 };
enum { FLAG_LATER_ADDRESS = 1 << 4, FLAG_PATH_OPEN = 1 << 7 }; /* of a member, with FLAG_REACHED */
/* The row of a mark with the result of core/local/nat.h. Stored digests have the highest bit set,
 * so none is 0. */
enum { ROW_NAT = 1 << 7, ROW_ALONE = 1 << 0, ROW_MARKED = 1 << 1, ROW_SETTLED = 1 << 2 };
enum { ROW_RETURNED = 1 << 3, ROW_OTHER_FAMILY = 1 << 4 };
enum kind { MEMBER = 1, TOMB = 2, MARK = 3, WORD = 4, SERVICE = 5, FORMER = 6 };
static_assert(KITH_STATUS_ALIVE == 0 && KITH_STATUS_RESTARTING == 1 && KITH_STATUS_SUSPECT == 2 &&
		      KITH_STATUS_FAILED == 3 && KITH_STATUS_LEFT == 4,
	      "statuses are kept by their numbers");

static_assert(KITH_KEPT_HEAD + (KITH_LOST_MAX + 1) * 24 + KITH_KEPT_MAC <= KITH_KEPT_MAX,
	      "a mark fits");

static inline void make_mac(const struct kith_node *n, const uint8_t *p, size_t len,
			    uint8_t mac[KITH_KEPT_MAC])
{
	const struct kith_bytes parts[] = {{n->cid.b, sizeof(n->cid.b)}, {p, len}};

	kith_hash(mac, KITH_KEPT_MAC, KITH_LABEL_KEPT, n->own->secrets->snapshot_key, KITH_KEY_LEN,
		  parts, 2);
}

#endif
