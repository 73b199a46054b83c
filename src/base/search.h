/* SPDX-License-Identifier: ISC */
/* base/search.h: the binary search for a position, which bsearch(3) does not give. */
#ifndef KITH_BASE_SEARCH_H
#define KITH_BASE_SEARCH_H

/* Yields the first position below `count` at which `is_below` is false, or else `count`. That expression
 * sees the position as `at`, and is evaluated about log2(count) times:
 *
 *	const uint32_t place = KITH_LOWER_BOUND(i, t->count, t->ports[i] < port);
 */
/* NOLINTBEGIN(bugprone-macro-parentheses): `at` is a declarator */
#define KITH_LOWER_BOUND(at, count, is_below)                                                      \
	__extension__({                                                                            \
		typeof_unqual(count) search_low = 0, search_high = (count);                        \
		while (search_low < search_high) {                                                 \
			const typeof(search_low) at = search_low + (search_high - search_low) / 2; \
			if (is_below)                                                              \
				search_low = at + 1;                                               \
			else                                                                       \
				search_high = at;                                                  \
		}                                                                                  \
		search_low;                                                                        \
	})
/* NOLINTEND(bugprone-macro-parentheses) */

#endif
