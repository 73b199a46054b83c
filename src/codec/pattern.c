/* SPDX-License-Identifier: ISC */
#include "codec/pattern.h"
#include "base/ascii.h"
#include "codec/utf8.h"

#include <string.h>

/* Jumps are relative, so what belongs together can be moved and repeated as it is. */
enum op {
	TAKE,  /* one character from a to b */
	SET,   /* one character that is in one of the `a` TAKEs that follow; or in none */
	FORK,  /* to a and to b */
	JUMP,  /* to a */
	BEGIN, /* goes on at the beginning of the text */
	END,
	EDGE,  /* goes on between a word and what is none (a: 1), or elsewhere (a: 0) */
	FOUND
};

enum { CHARACTER_MAX = 0x10FFFF, REPEAT_MAX = 1000, NO_LIMIT = -1 };

struct compiler {
	struct kith_patterns *all;
	const uint8_t *p, *end;
	bool folds; /* (?i) is in force */
	const char *why;
	int rc;
};

/* --- steps ----------------------------------------------------------------------------------- */

static void fail(struct compiler *c, const char *why)
{
	if (c->rc != 0)
		return;
	c->why = why;
	c->rc = KITH_EINVAL;
	c->p = c->end;
}

static bool has_room(struct compiler *c)
{
	if (c->all->count < KITH_PATTERN_STEPS_MAX)
		return true;
	fail(c, "the patterns are too large; use fewer or smaller repetitions");
	c->rc = KITH_ETOOBIG;
	return false;
}

static void add(struct compiler *c, enum op op, int32_t a, int32_t b)
{
	if (has_room(c))
		c->all->steps[c->all->count++] =
			(struct kith_pattern_step){.op = (uint8_t)op, .folds = c->folds, .a = a, .b = b};
}

/* Before what begins at `at`. */
static void insert(struct compiler *c, uint32_t at, int32_t a, int32_t b)
{
	struct kith_pattern_step *steps = c->all->steps;

	if (!has_room(c))
		return;
	memmove(&steps[at + 1], &steps[at], (c->all->count++ - at) * sizeof(*steps));
	steps[at] = (struct kith_pattern_step){.op = FORK, .a = a, .b = b};
}

static void copy(struct compiler *c, uint32_t from, uint32_t len)
{
	for (uint32_t i = 0; i < len && has_room(c); i++)
		c->all->steps[c->all->count++] = c->all->steps[from + i];
}

/* What begins at `from` comes min to max times: the first time as it stands, then as copies. */
static void repeat(struct compiler *c, uint32_t from, int32_t min, int32_t max)
{
	const uint32_t len = c->all->count - from;
	const int32_t over = (int32_t)len + 1;

	if (max == 0) {
		c->all->count = from;
		return;
	}
	if (min == 0)
		insert(c, from, 1, over + (max == NO_LIMIT));
	from += min == 0;
	for (int32_t i = 1; i < min && c->rc == 0; i++)
		copy(c, from, len);
	if (max == NO_LIMIT)
		add(c, FORK, -(int32_t)len, 1);
	for (int32_t i = min > 1 ? min : 1; i < max && c->rc == 0; i++) {
		add(c, FORK, 1, over);
		copy(c, from, len);
	}
}

/* --- characters ------------------------------------------------------------------------------ */

static bool take(struct compiler *c, const char *text)
{
	const size_t len = strlen(text);

	if ((size_t)(c->end - c->p) < len || memcmp(c->p, text, len) != 0)
		return false;
	c->p += len;
	return true;
}

/* The character at p; *len is how many bytes it has. */
static int32_t character(const uint8_t *p, size_t left, size_t *len)
{
	int32_t value = p[0];

	*len = kith_utf8_next(p, left);
	if (*len == 0) {
		*len = 1;
		return 0xFFFD;
	}
	if (*len > 1)
		value &= 0x7F >> *len;
	for (size_t i = 1; i < *len; i++)
		value = value << 6 | (p[i] & 0x3F);
	return value;
}

static int32_t next_character(struct compiler *c)
{
	size_t len;
	const int32_t value = character(c->p, (size_t)(c->end - c->p), &len);

	c->p += len;
	return value;
}

/* Pairs of first and last character, in their order. */
static const struct {
	const char *name, *pairs;
} classes[] = {
	{"d", "09"}, {"w", "09AZ__az"}, {"s", "\t\n\f\r  "},
	{"[:alnum:]", "09AZaz"}, {"[:alpha:]", "AZaz"}, {"[:blank:]", "\t\t  "}, {"[:digit:]", "09"},
	{"[:graph:]", "!~"}, {"[:lower:]", "az"}, {"[:print:]", " ~"}, {"[:punct:]", "!/:@[`{~"},
	{"[:space:]", "\t\r  "}, {"[:upper:]", "AZ"}, {"[:word:]", "09AZ__az"},
	{"[:xdigit:]", "09AFaf"},
};

static void add_class(struct compiler *c, const char *pairs, bool is_not)
{
	int32_t next = 0;

	for (; *pairs != '\0'; pairs += 2) {
		if (!is_not)
			add(c, TAKE, pairs[0], pairs[1]);
		else if (next < pairs[0])
			add(c, TAKE, next, pairs[0] - 1);
		next = pairs[1] + 1;
	}
	if (is_not)
		add(c, TAKE, next, CHARACTER_MAX);
}

/* Of \d, \D and their like, behind the backslash; or of [:digit:]. */
static bool take_class(struct compiler *c, bool is_escape)
{
	for (size_t i = 0; i < sizeof(classes) / sizeof(classes[0]); i++) {
		const char *name = classes[i].name;
		const char capital[] = {(char)(name[0] - 'a' + 'A'), '\0'};

		if ((name[0] == '[') == is_escape)
			continue;
		if (take(c, name)) {
			add_class(c, classes[i].pairs, false);
			return true;
		}
		if (is_escape && take(c, capital)) {
			add_class(c, classes[i].pairs, true);
			return true;
		}
	}
	return false;
}

/* The character that is meant by what stands behind a backslash. */
static int32_t escaped(struct compiler *c)
{
	static const char letters[] = "tnrfv", meant[] = "\t\n\r\f\v";
	const char *letter;

	if (c->p == c->end) {
		fail(c, "a pattern may not end in a backslash");
		return 0;
	}
	letter = *c->p != '\0' ? strchr(letters, *c->p) : NULL;
	if (letter != NULL) {
		c->p++;
		return meant[letter - letters];
	}
	if ((*c->p >= '0' && *c->p <= '9') || (*c->p >= 'a' && *c->p <= 'z') ||
	    (*c->p >= 'A' && *c->p <= 'Z')) {
		fail(c, "unknown escape: use \\d \\w \\s, their capitals, \\b \\B \\A \\z or \\t \\n");
		return 0;
	}
	return next_character(c);
}

/* One item between brackets: a character, a range, a class. */
static void item(struct compiler *c)
{
	const bool is_escape = take(c, "\\");
	int32_t first, last;

	if (take_class(c, is_escape))
		return;
	if (!is_escape && take(c, "[:")) {
		fail(c, "unknown character class: use one such as [:alpha:]");
		return;
	}
	first = last = is_escape ? escaped(c) : next_character(c);
	if (c->end - c->p > 1 && c->p[0] == '-' && c->p[1] != ']') {
		c->p++;
		last = take(c, "\\") ? escaped(c) : next_character(c);
	}
	if (last < first)
		fail(c, "the range is reversed: put the lower character first");
	add(c, TAKE, first, last);
}

/* All that came since the SET at `at` is in it. */
static void end_set(struct compiler *c, uint32_t at, bool is_not)
{
	if (c->rc != 0)
		return;
	c->all->steps[at].a = (int32_t)(c->all->count - at - 1);
	c->all->steps[at].is_not = is_not;
}

/* Behind the opening bracket. */
static void set(struct compiler *c)
{
	const uint32_t at = c->all->count;
	const bool is_not = take(c, "^");

	add(c, SET, 0, 0);
	do { /* first of all a ] stands for itself */
		if (c->p == c->end)
			fail(c, "the closing ] is missing");
		else
			item(c);
	} while (c->rc == 0 && !take(c, "]"));
	end_set(c, at, is_not);
}

/* --- grammar --------------------------------------------------------------------------------- */

static void alternatives(struct compiler *c);

/* Behind the opening parenthesis. What (?i) says holds up to the end of the group that it is in. */
static void group(struct compiler *c)
{
	const bool folded = c->folds;

	if (take(c, "?i)")) {
		c->folds = true;
		return;
	}
	if (take(c, "?i:"))
		c->folds = true;
	else if (!take(c, "?:") && take(c, "?"))
		fail(c, "unsupported group: after (? use only (?: or (?i)");
	alternatives(c);
	if (!take(c, ")"))
		fail(c, "the closing ) is missing");
	c->folds = folded;
}

static void escape(struct compiler *c)
{
	const uint32_t at = c->all->count;
	int32_t value;

	if (take(c, "A")) {
		add(c, BEGIN, 0, 0);
	} else if (take(c, "z")) {
		add(c, END, 0, 0);
	} else if (take(c, "b")) {
		add(c, EDGE, 1, 0);
	} else if (take(c, "B")) {
		add(c, EDGE, 0, 0);
	} else {
		add(c, SET, 0, 0);
		if (take_class(c, true)) {
			end_set(c, at, false);
			return;
		}
		c->all->count = at;
		value = escaped(c);
		add(c, TAKE, value, value);
	}
}

static void atom(struct compiler *c)
{
	if (take(c, "(")) {
		group(c);
	} else if (take(c, "[")) {
		set(c);
	} else if (take(c, "\\")) {
		escape(c);
	} else if (take(c, "^")) {
		add(c, BEGIN, 0, 0);
	} else if (take(c, "$")) {
		add(c, END, 0, 0);
	} else if (take(c, ".")) { /* all but the end of a line */
		add(c, SET, 2, 0);
		add_class(c, "\n\n", true);
	} else if (memchr("*+?{", *c->p, 4) != NULL) {
		fail(c, "the repetition has nothing to repeat");
	} else {
		const int32_t value = next_character(c);

		add(c, TAKE, value, value);
	}
}

static bool take_number(struct compiler *c, int32_t *value)
{
	uint64_t number = 0;
	const size_t len = kith_decimal_scan(c->p, (size_t)(c->end - c->p), INT32_MAX, &number);

	c->p += len;
	*value = (int32_t)number;
	return len > 0;
}

/* n}, n,} or n,m} */
static void take_counts(struct compiler *c, int32_t *min, int32_t *max)
{
	const bool has_min = take_number(c, min);

	*max = *min;
	if (take(c, ",") && !take_number(c, max))
		*max = NO_LIMIT;
	if (!has_min || !take(c, "}"))
		fail(c, "invalid repetition: use {n}, {n,} or {n,m}");
	else if (*min > REPEAT_MAX || *max > REPEAT_MAX || (*max != NO_LIMIT && *max < *min))
		fail(c, "invalid {n,m}: use n <= m <= 1000");
}

/* False: nothing repeats. */
static bool take_repetition(struct compiler *c, int32_t *min, int32_t *max)
{
	*min = 0;
	*max = NO_LIMIT;
	if (take(c, "+"))
		*min = 1;
	else if (take(c, "?"))
		*max = 1;
	else if (take(c, "{"))
		take_counts(c, min, max);
	else if (!take(c, "*"))
		return false;
	/* Whether something matches does not depend on who takes first, the greedy or the lazy. */
	(void)take(c, "?");
	return true;
}

static void sequence(struct compiler *c)
{
	int32_t min, max;

	while (c->p < c->end && *c->p != '|' && *c->p != ')') {
		const uint32_t at = c->all->count;

		atom(c);
		if (c->rc == 0 && take_repetition(c, &min, &max)) {
			if (c->rc == 0)
				repeat(c, at, min, max);
			if (take_repetition(c, &min, &max))
				fail(c, "two repetitions in a row: remove one");
		}
	}
}

static void alternatives(struct compiler *c)
{
	const uint32_t from = c->all->count;
	uint32_t jump;

	sequence(c);
	while (c->rc == 0 && take(c, "|")) {
		insert(c, from, 1, (int32_t)(c->all->count - from) + 2);
		jump = c->all->count;
		add(c, JUMP, 0, 0);
		sequence(c);
		if (c->rc == 0)
			c->all->steps[jump].a = (int32_t)(c->all->count - jump);
	}
}

void kith_patterns_init(struct kith_patterns *all)
{
	all->count = 0;
}

int kith_pattern_compile(struct kith_patterns *all, struct kith_pattern *p, struct kith_bytes value,
			 const char **why)
{
	struct compiler c = {.all = all, .p = value.p, .end = value.p + value.len};

	p->at = all->count;
	if (value.len > KITH_REGEX_MAX) {
		*why = "the pattern exceeds 256 bytes";
		return KITH_ETOOBIG;
	}
	alternatives(&c);
	if (c.p < c.end)
		fail(&c, "the opening ( is missing");
	add(&c, FOUND, 0, 0);
	*why = c.why;
	return c.rc;
}

/* --- matching -------------------------------------------------------------------------------- */

/* States to be followed, each once. */
struct states {
	uint16_t at[KITH_PATTERN_STEPS_MAX];
	uint32_t count;
	uint8_t has[KITH_PATTERN_STEPS_MAX / 8];
};

enum { NOTHING = -1 }; /* before the text, and behind it */

static void clear(struct states *s)
{
	s->count = 0;
	memset(s->has, 0, sizeof(s->has));
}

static void enter(struct states *s, uint32_t at)
{
	if ((s->has[at / 8] >> at % 8 & 1) != 0)
		return;
	s->has[at / 8] |= (uint8_t)(1u << at % 8);
	s->at[s->count++] = (uint16_t)at;
}

static bool is_letter(int32_t c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

static bool is_of_word(int32_t c)
{
	return is_letter(c) || (c >= '0' && c <= '9') || c == '_';
}

static bool is_between(const struct kith_pattern_step *s, int32_t c)
{
	const int32_t other = s->folds && is_letter(c) ? c ^ 0x20 : c;

	return (c >= s->a && c <= s->b) || (other >= s->a && other <= s->b);
}

static bool is_in_set(const struct kith_pattern_step *set, int32_t c)
{
	for (int32_t i = 1; i <= set->a; i++)
		if (is_between(&set[i], c))
			return !set->is_not;
	return set->is_not;
}

/* Goes on from all states at a place between two characters. True: the pattern is found. */
static bool follow(const struct kith_pattern_step *steps, struct states *now, struct states *next,
		   int32_t before, int32_t c)
{
	for (uint32_t i = 0; i < now->count; i++) {
		const uint32_t at = now->at[i];
		const struct kith_pattern_step *s = &steps[at];

		switch ((enum op)s->op) {
		case TAKE:
			if (c != NOTHING && is_between(s, c))
				enter(next, at + 1);
			break;
		case SET:
			if (c != NOTHING && is_in_set(s, c))
				enter(next, at + 1 + (uint32_t)s->a);
			break;
		case FORK:
			enter(now, at + (uint32_t)s->b);
			enter(now, at + (uint32_t)s->a);
			break;
		case JUMP:
			enter(now, at + (uint32_t)s->a);
			break;
		case BEGIN:
		case END:
			if ((s->op == BEGIN ? before : c) == NOTHING)
				enter(now, at + 1);
			break;
		case EDGE:
			if ((is_of_word(before) != is_of_word(c)) == (s->a != 0))
				enter(now, at + 1);
			break;
		case FOUND:
			return true;
		}
	}
	return false;
}

bool kith_pattern_matches(const struct kith_patterns *all, const struct kith_pattern *p,
			  struct kith_bytes text)
{
	struct states lists[2], *now = &lists[0], *next = &lists[1], *done;
	int32_t before = NOTHING, c = NOTHING;
	size_t at = 0, len = 0;

	clear(now);
	for (;;) {
		enter(now, p->at); /* it may begin anywhere */
		c = at < text.len ? character(text.p + at, text.len - at, &len) : NOTHING;
		clear(next);
		if (follow(all->steps, now, next, before, c))
			return true;
		if (c == NOTHING)
			return false;
		at += len;
		before = c;
		done = now;
		now = next;
		next = done;
	}
}
