/* SPDX-License-Identifier: ISC */
/*
 * cli/handle/cursors.h: the last event that a handler has finished, for each origin and epoch.
 *
 * The file is an array of 32-byte slots, overwritten in place. No slot crosses a disk sector.
 * Integers are little-endian.
 *
 *	slot 0   "kith-handle cursors 1\n" and two NULs, since_unix_ms u64
 *	others   origin[16], epoch u32, seq u32, sent_unix_ms u64
 */
#ifndef KITH_CLI_HANDLE_CURSORS_H
#define KITH_CLI_HANDLE_CURSORS_H

#include <kith/types.h>

enum {
	KITH_CURSOR_LEN = 32,
	KITH_CURSORS_MAX = 32768 /* twice kithd's logs; the oldest makes room */
};

struct kith_cursors {
	int fd;		       /* borrowed; -1 keeps the cursors in memory */
	int64_t since_unix_ms; /* the handler ignores earlier events */
	uint32_t count;
	uint8_t slots[KITH_CURSORS_MAX][KITH_CURSOR_LEN];
};

struct kith_position {
	struct kith_mid origin;
	uint32_t epoch, seq;
	int64_t sent_unix_ms;
};

/* Reads the file, or starts an empty one at since_unix_ms. Returns 0 or errno; EILSEQ if it has
 * another format. */
int kith_cursors_load(struct kith_cursors *c, int fd, int64_t since_unix_ms);
/* Returns the unix time up to which a position may be missing: the file's start, or its oldest slot. */
int64_t kith_cursors_horizon_ms(const struct kith_cursors *c);
/* Returns the last finished seq of that origin and epoch, or 0. */
uint32_t kith_cursors_get(const struct kith_cursors *c, const struct kith_position *at);
/* Stores a position. Returns 0, or errno if it is only in memory. */
int kith_cursors_set(struct kith_cursors *c, const struct kith_position *at);

#endif
