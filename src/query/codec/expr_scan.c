/* SPDX-License-Identifier: ISC */
#include "query/codec/expr_scan.h"

#include <string.h>

/* --- mistakes -------------------------------------------------------------------------------- */

bool kith_scan_blame(struct kith_scan *s, struct kith_word w)
{
	if (s->rc != 0)
		return false;
	s->rc = KITH_EINVAL;
	kith_text_str(&s->why, "filter, character ");
	kith_text_u64(&s->why, (uint64_t)(w.p - s->text) + 1);
	if (w.len > 0) {
		kith_text_str(&s->why, ", '");
		kith_text_mem(&s->why, w.p, w.len < 64 ? w.len : 64);
		kith_text_str(&s->why, "'");
	}
	kith_text_str(&s->why, ": ");
	return true;
}

void kith_scan_fail(struct kith_scan *s, struct kith_word w, const char *why)
{
	if (kith_scan_blame(s, w))
		kith_text_str(&s->why, why);
}

void kith_scan_fail_here(struct kith_scan *s, const char *why)
{
	kith_scan_fail(s, (struct kith_word){.p = s->p}, why);
}

/* --- words ----------------------------------------------------------------------------------- */

static bool is_blank(char c)
{
	return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

static bool is_quote(char c)
{
	return c == '"' || c == '\'' || c == '`';
}

void kith_scan_blanks(struct kith_scan *s)
{
	while (is_blank(*s->p))
		s->p++;
}

static bool is_end_of_word(char c)
{
	return c == '\0' || is_blank(c) || c == '(' || c == ')';
}

bool kith_scan_take(struct kith_scan *s, const char *words)
{
	const char *start = s->p;

	while (*words != '\0') {
		const size_t len = strcspn(words, " ");

		kith_scan_blanks(s);
		if (strncmp(s->p, words, len) != 0 || !is_end_of_word(s->p[len])) {
			s->p = start;
			return false;
		}
		s->p += len;
		words += len + (words[len] == ' ');
	}
	return true;
}

bool kith_scan_next_is(struct kith_scan *s, const char *word)
{
	const char *start = s->p;
	const bool is = kith_scan_take(s, word);

	s->p = start;
	return is;
}

/* What stands in quotes, as it is meant: the text is made shorter in its place. */
static struct kith_word take_quoted(struct kith_scan *s)
{
	const char quote = *s->p;
	char *out = &s->text[s->p - s->text + 1];
	struct kith_word w = {.p = out, .is_quoted = true};

	for (s->p++; *s->p != quote; s->p++) {
		if (*s->p == '\0') {
			kith_scan_fail(s, (struct kith_word){.p = w.p - 1}, "the closing quote is missing");
			return w;
		}
		if (quote == '"' && *s->p == '\\' && s->p[1] != '\\' && s->p[1] != '"') {
			kith_scan_fail_here(s, "double quotes allow only the escapes \\\" and \\\\; use "
					       "`...` for literal text");
			return w;
		}
		if (quote == '"' && *s->p == '\\')
			s->p++;
		*out++ = *s->p;
	}
	s->p++;
	w.len = (size_t)(out - w.p);
	return w;
}

struct kith_word kith_scan_word(struct kith_scan *s, const char *ends)
{
	struct kith_word w;

	if (is_quote(*s->p))
		return take_quoted(s);
	w = (struct kith_word){.p = s->p};
	while (!is_end_of_word(*s->p) && strchr(ends, *s->p) == NULL &&
	       !(*s->p == '[' && is_quote(s->p[1])))
		s->p++;
	w.len = (size_t)(s->p - w.p);
	return w;
}

/* --- values ---------------------------------------------------------------------------------- */

bool kith_word_is_among(struct kith_word w, const char *words)
{
	while (*words != '\0') {
		const size_t len = strcspn(words, " ");

		if (len == w.len && memcmp(words, w.p, len) == 0)
			return true;
		words += len + (words[len] == ' ');
	}
	return false;
}

bool kith_word_time(struct kith_word w, int64_t *us)
{
	static const struct {
		const char *unit;
		int64_t us;
	} units[] = {{"us", 1}, {"ms", 1000}, {"s", 1000000}, {"m", 60000000}, {"h", 3600000000}};
	int64_t value = 0, divisor = 1;
	size_t i = 0;
	bool has_point = false;

	for (; i < w.len && (w.p[i] == '.' ? !has_point : w.p[i] >= '0' && w.p[i] <= '9'); i++) {
		if (w.p[i] == '.') {
			has_point = true;
		} else if (value < 100000000 && divisor < 100000000) { /* more digits are beyond any use */
			value = value * 10 + (w.p[i] - '0');
			divisor *= has_point ? 10 : 1;
		} else if (!has_point) {
			return false;
		}
	}
	for (size_t k = 0; i > has_point && k < sizeof(units) / sizeof(units[0]); k++)
		if (strlen(units[k].unit) == w.len - i && memcmp(units[k].unit, w.p + i, w.len - i) == 0) {
			*us = value * units[k].us / divisor;
			return true;
		}
	return false;
}

bool kith_word_number(struct kith_word w, int64_t *value)
{
	const size_t sign = w.len > 0 && w.p[0] == '-';

	*value = 0;
	if (w.len == sign || w.len > 18 + sign) /* all of 18 digits fit */
		return false;
	for (size_t i = sign; i < w.len; i++) {
		if (w.p[i] < '0' || w.p[i] > '9')
			return false;
		*value = *value * 10 + (w.p[i] - '0');
	}
	*value = sign ? -*value : *value;
	return true;
}

