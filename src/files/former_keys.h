/* SPDX-License-Identifier: ISC */
/*
 * files/former_keys.h: a list of replaced cluster keys. A key does not show its age, so only such a
 * list tells a host that an unknown key is older than its own.
 *
 *	authority file --> ticket --> identity file --> files/plan.c
 *
 * These files store the list as a comment, because earlier releases refuse an unknown setting.
 */
#ifndef KITH_FILES_FORMER_KEYS_H
#define KITH_FILES_FORMER_KEYS_H

#include "base/text.h"

#include <kith/types.h>

enum { KITH_FORMER_KEYS_MAX = 64 };

/* The big-endian CRC-32 of each key, the latest first. A full list forgets the oldest. */
struct kith_former_keys {
	uint8_t crcs[KITH_FORMER_KEYS_MAX][4];
	size_t count;
};

bool kith_key_is_former(const struct kith_former_keys *former, const uint8_t key[KITH_KEY_LEN]);
void kith_former_keys_add(struct kith_former_keys *former, const uint8_t key[KITH_KEY_LEN]);
void kith_former_keys_merge(struct kith_former_keys *former, const struct kith_former_keys *later);
/* Finds the comment in a file's text. The list ends at the first malformed entry. */
void kith_former_keys_parse(struct kith_former_keys *former, const char *text, size_t len);
/* Appends the comment without the file's sending key, unless no other key is listed. */
void kith_former_keys_print(struct kith_text *t, const struct kith_former_keys *former,
			    const uint8_t sending[KITH_KEY_LEN]);

#endif
