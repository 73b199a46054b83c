/* SPDX-License-Identifier: ISC */
/*
 * files/receipt.h: how an embedded member, which has no control socket, confirms a change of its
 * identity file. It lists checksums of the values in use in the state directory's lock file, which
 * the next holder empties:
 *
 *	pid 4711
 *	keys 0a1b2c3d          the cluster keys, in their order
 *	certificate 4e5f6a7b
 *	refused 00000000       the last certificate that the node did not take
 */
#ifndef KITH_FILES_RECEIPT_H
#define KITH_FILES_RECEIPT_H

#include "files/state.h"

enum kith_receipt_line {
	KITH_RECEIPT_KEYS,
	KITH_RECEIPT_CERTIFICATE,
	KITH_RECEIPT_REFUSED,
	KITH_RECEIPT_LINES
};

enum kith_holder {
	KITH_HOLDER_NONE,
	KITH_HOLDER_EMBEDDED,
	KITH_HOLDER_OTHER /* kithd, or unknown for lack of access */
};

/* Returns the CRC-32 of the file's value for a line. */
uint32_t kith_receipt_sum(const struct kith_idfile *f, enum kith_receipt_line line);
/* Replaces the receipt of a locked directory, without a sync. Returns false on a write error. */
bool kith_receipt_write(const struct kith_state *s, const uint32_t sums[KITH_RECEIPT_LINES]);
/* Returns the kind of process that has locked a state directory. */
enum kith_holder kith_receipt_holder(const char *dir);
/* Returns whether a line of the directory's receipt matches the file. */
bool kith_receipt_lists(const char *dir, const struct kith_idfile *f, enum kith_receipt_line line);

#endif
