/* SPDX-License-Identifier: ISC */
/* base/escape.h: decides which bytes may reach a terminal or a log, and escapes the others. */
#ifndef KITH_BASE_ESCAPE_H
#define KITH_BASE_ESCAPE_H

#include "base/text.h"

/* Returns the length of the printable UTF-8 character at p, or 0. Control characters, line breaks
 * and marks that change the direction of writing are not printable. len > 0. */
size_t kith_printable_len(const char *p, size_t len);
/* Appends the bytes, with \xNN for each unprintable one. Never cuts inside a character. */
void kith_text_escaped(struct kith_text *t, const char *p, size_t len);

#endif
