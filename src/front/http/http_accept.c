/* SPDX-License-Identifier: ISC */
#include "front/http/http_accept.h"
#include "directory/directory.h"

#include <string.h>

enum { WEIGHT_MAX = 1000 };

enum match { MATCH_NONE, MATCH_ANY, MATCH_SUBTYPES, MATCH_EXACT };

struct rank {
	enum match match;
	int weight;	/* q, in thousandths */
	const char *at; /* the media range in the header */
};

static bool is_same(const char *a, const char *b, size_t len)
{
	return kith_fold_compare((struct kith_bytes){(const uint8_t *)a, len},
				 (struct kith_bytes){(const uint8_t *)b, len}) == 0;
}

static enum match match_of(const char *range, const char *type)
{
	const size_t len = strcspn(range, ",; \t");
	const size_t subtype = strcspn(type, "/") + 1;

	if (len == strlen(type) && is_same(range, type, len))
		return MATCH_EXACT;
	if (len == subtype + 1 && range[subtype] == '*' && is_same(range, type, subtype))
		return MATCH_SUBTYPES;
	return range[0] == '*' ? MATCH_ANY : MATCH_NONE;
}

static int read_weight(const char *p)
{
	int weight = 0;

	if (*p == '1')
		return WEIGHT_MAX;
	p += strspn(p, "0");
	if (*p++ != '.')
		return 0;
	for (int unit = WEIGHT_MAX / 10; *p >= '0' && *p <= '9'; unit /= 10)
		weight += (*p++ - '0') * unit;
	return weight;
}

static int weight_of(const char *range)
{
	for (const char *p = range + strcspn(range, ",;"); *p == ';'; p += strcspn(p, ",;")) {
		p += strspn(p, "; \t");
		if ((p[0] == 'q' || p[0] == 'Q') && p[1] == '=')
			return read_weight(p + 2);
	}
	return WEIGHT_MAX;
}

/* The most specific media range decides. */
static struct rank rank_of(const char *accept, const char *type)
{
	struct rank best = {MATCH_NONE, 0, accept};

	for (const char *p = accept; *p != '\0'; p += strcspn(p, ",")) {
		struct rank each;

		p += strspn(p, ", \t");
		each = (struct rank){match_of(p, type), weight_of(p), p};
		if (each.match > best.match ||
		    (each.match != MATCH_NONE && each.match == best.match &&
		     each.weight > best.weight))
			best = each;
	}
	return best;
}

bool kith_http_prefers(const char *accept, const char *type, const char *usual)
{
	struct rank wanted;
	struct rank other;

	if (accept == NULL)
		return false;
	wanted = rank_of(accept, type);
	other = rank_of(accept, usual);
	if (wanted.match != MATCH_EXACT || wanted.weight == 0)
		return false;
	if (wanted.weight != other.weight)
		return wanted.weight > other.weight;
	return other.match != MATCH_EXACT || wanted.at < other.at;
}
