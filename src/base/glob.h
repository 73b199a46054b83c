/* SPDX-License-Identifier: ISC */
/* base/glob.h: patterns of names, as operators write them in filters and certificates. */
#ifndef KITH_BASE_GLOB_H
#define KITH_BASE_GLOB_H

#include <kith/types.h>

/* `*` is any text, `?` any one character (byte); all else itself. */
bool kith_glob_matches(struct kith_bytes glob, struct kith_bytes text);
/* Whether each pattern of `narrow` matches only what one pattern of `wide` matches. Both are lists, parted
 * by one blank each. Never wrongly true; wrongly false only where a pattern of `wide` needs several of
 * its stars for one of `narrow`. */
bool kith_globs_cover(const char *wide, const char *narrow);
/* Returns false only if no text matches both lists. It compares just the ends up to a star. */
bool kith_globs_may_overlap(const char *a, const char *b);
/* Whether one of the list matches. */
bool kith_globs_match(const char *globs, struct kith_bytes text);
/* Whether it is such a list: words of visible ASCII, one blank between two; none at all is fine. */
bool kith_globs_are_valid(const char *globs);

#endif
