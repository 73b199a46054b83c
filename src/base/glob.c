/* SPDX-License-Identifier: ISC */
#include "base/glob.h"
#include <string.h>

/* Whether one byte of the glob, no star, takes this one of the text. Where that is a pattern itself, its
 * star is more than any one character. */
static bool takes(uint8_t glob, uint8_t text, bool is_pattern)
{
	return glob == text || (glob == '?' && !(is_pattern && text == '*'));
}

static bool matches(struct kith_bytes glob, struct kith_bytes text, bool is_pattern)
{
	size_t g = 0, t = 0, star = SIZE_MAX, star_t = 0;

	while (t < text.len) {
		if (g < glob.len && glob.p[g] == '*') {
			star = g++;
			star_t = t;
		} else if (g < glob.len && takes(glob.p[g], text.p[t], is_pattern)) {
			g++;
			t++;
		} else if (star != SIZE_MAX) {
			/* The last star takes one more; earlier ones need not be tried again. */
			g = star + 1;
			t = ++star_t;
		} else {
			return false;
		}
	}
	while (g < glob.len && glob.p[g] == '*')
		g++;
	return g == glob.len;
}

bool kith_glob_matches(struct kith_bytes glob, struct kith_bytes text)
{
	return matches(glob, text, false);
}

/* The next of the list; false at its end. */
static bool next_glob(const char **globs, struct kith_bytes *glob)
{
	if (**globs == '\0')
		return false;
	*glob = (struct kith_bytes){(const uint8_t *)*globs, strcspn(*globs, " ")};
	*globs += glob->len;
	*globs += **globs == ' ' ? 1 : 0;
	return true;
}

static bool any_matches(const char *globs, struct kith_bytes text, bool is_pattern)
{
	struct kith_bytes glob;

	while (next_glob(&globs, &glob))
		if (matches(glob, text, is_pattern))
			return true;
	return false;
}

bool kith_globs_match(const char *globs, struct kith_bytes text)
{
	return any_matches(globs, text, false);
}

bool kith_globs_cover(const char *wide, const char *narrow)
{
	struct kith_bytes glob;

	while (next_glob(&narrow, &glob))
		if (!any_matches(wide, glob, true))
			return false;
	return true;
}

/* Compares from the first or the last byte, up to a star or the end of either. */
static bool ends_agree(struct kith_bytes a, struct kith_bytes b, bool is_backward)
{
	for (size_t i = 0; i < a.len && i < b.len; i++) {
		const uint8_t x = a.p[is_backward ? a.len - 1 - i : i];
		const uint8_t y = b.p[is_backward ? b.len - 1 - i : i];

		if (x == '*' || y == '*')
			return true;
		if (x != y && x != '?' && y != '?')
			return false;
	}
	return true;
}

bool kith_globs_may_overlap(const char *a, const char *b)
{
	struct kith_bytes x, y;

	while (next_glob(&a, &x))
		for (const char *rest = b; next_glob(&rest, &y);)
			if (ends_agree(x, y, false) && ends_agree(x, y, true))
				return true;
	return false;
}

bool kith_globs_are_valid(const char *globs)
{
	const size_t len = strlen(globs);

	if (len > 0 && (globs[0] == ' ' || globs[len - 1] == ' '))
		return false;
	for (size_t i = 0; i < len; i++)
		if (globs[i] < 0x20 || globs[i] > 0x7e || (globs[i] == ' ' && globs[i + 1] == ' '))
			return false;
	return true;
}
