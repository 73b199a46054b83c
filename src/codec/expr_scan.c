/* SPDX-License-Identifier: ISC */
#include "codec/expr_scan.h"
#include "base/ascii.h"

#include <stdckdint.h>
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

/* Returns the length in UTF-8, or 0 if the code is no character. */
static size_t put_character(char *out, uint32_t code)
{
	static const uint8_t leads[] = {0, 0xC0, 0xE0, 0xF0};
	const size_t more = (size_t)(code >= 0x80) + (code >= 0x800) + (code >= 0x10000);

	if (code > 0x10FFFF || (code >= 0xD800 && code <= 0xDFFF))
		return 0;
	for (size_t i = more; i > 0; i--, code >>= 6)
		out[i] = (char)(0x80 | (code & 0x3F));
	out[0] = (char)(leads[more] | code);
	return more + 1;
}

/* Decodes one of Go's escapes. Returns the bytes written, fewer than it has; 0 if it is invalid. */
static size_t take_escape(struct kith_scan *s, char *out)
{
	static const char letters[] = "abfnrtv\\\"", meant[] = "\a\b\f\n\r\t\v\\\"";
	const char kind = s->p[1], *letter = kind != '\0' ? strchr(letters, kind) : NULL;
	const bool is_character = kind == 'u' || kind == 'U';
	const unsigned base = is_character || kind == 'x' ? 16 : 8;
	const size_t len = kind == 'U' ? 10 : kind == 'u' ? 6 : 4;
	uint32_t code = 0;

	if (letter != NULL) {
		*out = meant[letter - letters];
		s->p += 2;
		return 1;
	}
	for (size_t i = base == 16 ? 2 : 1; i < len; i++) {
		const int digit = kith_hex_digit(s->p[i]);

		if (digit < 0 || (unsigned)digit >= base)
			return 0;
		code = code * base + (unsigned)digit;
	}
	s->p += len;
	*out = (char)code;
	return is_character ? put_character(out, code) : code <= UINT8_MAX;
}

/* What stands in quotes, as it is meant: the text is made shorter in its place. */
static struct kith_word take_quoted(struct kith_scan *s)
{
	const char quote = *s->p;
	char *out = &s->text[s->p - s->text + 1];
	struct kith_word w = {.p = out, .is_quoted = true};

	for (s->p++; *s->p != quote;) {
		const struct kith_word place = {.p = s->p};
		size_t len = 1;

		if (*s->p == '\0') {
			kith_scan_fail(s, (struct kith_word){.p = w.p - 1}, "the closing quote is missing");
			return w;
		}
		if (quote == '"' && *s->p == '\\')
			len = take_escape(s, out);
		else
			*out = *s->p++;
		if (len == 0) {
			kith_scan_fail(s, place, "invalid escape: write \\\\ for a backslash, or use `...` for "
						 "literal text");
			return w;
		}
		out += len;
	}
	s->p++;
	w.len = (size_t)(out - w.p);
	return w;
}

static bool is_index(const char *p)
{
	return *p == '[' && is_quote(p[1 + strspn(p + 1, " \t\r\n")]);
}

static struct kith_word take_plain(struct kith_scan *s, const char *ends)
{
	struct kith_word w = {.p = s->p};

	while (!is_end_of_word(*s->p) && strchr(ends, *s->p) == NULL && !is_index(s->p))
		s->p++;
	w.len = (size_t)(s->p - w.p);
	return w;
}

static struct kith_word take_index(struct kith_scan *s)
{
	struct kith_word key;

	kith_scan_blanks(s);
	key = take_quoted(s);
	kith_scan_blanks(s);
	if (*s->p == ']')
		s->p++;
	else
		kith_scan_fail(s, key, "the closing ] is missing");
	return key;
}

struct kith_word kith_scan_word(struct kith_scan *s, const char *ends)
{
	struct kith_word w;

	if (is_quote(*s->p))
		return take_quoted(s);
	w = take_plain(s, ends);
	while (w.len > 0 && s->rc == 0 && (is_index(s->p) || *s->p == '.')) {
		const struct kith_word part = *s->p++ == '[' ? take_index(s) : take_plain(s, ends);
		char *end = s->text + (w.p - s->text) + w.len;

		memmove(end + 1, part.p, part.len);
		*end = '.';
		w.len += 1 + part.len;
		w.has_index = true;
	}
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
	uint64_t value = 0, divisor = 1;
	size_t i = kith_decimal_scan(w.p, w.len, 999999999, &value);
	const bool has_point = i < w.len && w.p[i] == '.';

	for (i += has_point; has_point && i < w.len && kith_is_digit(w.p[i]); i++)
		if (value < 100000000 && divisor < 100000000) { /* more digits are beyond any use */
			value = value * 10 + (uint64_t)(w.p[i] - '0');
			divisor *= 10;
		}
	for (size_t k = 0; i > has_point && k < sizeof(units) / sizeof(units[0]); k++)
		if (strlen(units[k].unit) == w.len - i && memcmp(units[k].unit, w.p + i, w.len - i) == 0) {
			*us = (int64_t)value * units[k].us / (int64_t)divisor;
			return true;
		}
	return false;
}

/* Takes the prefix of a number as Go writes it: 0x, 0o, 0b, or 0 for octal. */
static unsigned take_base(struct kith_word w, size_t *at)
{
	static const char letters[] = "xXoObB";
	static const uint8_t bases[] = {16, 8, 2};
	const char *letter;

	if (w.len - *at < 2 || w.p[*at] != '0')
		return 10;
	letter = memchr(letters, w.p[*at + 1], sizeof(letters) - 1);
	*at += letter != NULL ? 2 : 0;
	return letter != NULL ? bases[(letter - letters) / 2] : 8;
}

bool kith_word_number(struct kith_word w, bool is_go, int64_t *value)
{
	const size_t sign = w.len > 0 && (w.p[0] == '-' || w.p[0] == '+');
	size_t at = sign;
	const unsigned base = is_go ? take_base(w, &at) : 10;

	*value = 0;
	if (at == w.len)
		return false;
	for (; at < w.len; at++) {
		const unsigned digit = (unsigned)kith_hex_digit(w.p[at]); /* -1 exceeds any base */

		if (is_go && w.p[at] == '_' && at > sign && at + 1 < w.len && w.p[at + 1] != '_')
			continue;
		if (digit >= base || ckd_mul(value, *value, base) || ckd_add(value, *value, digit))
			return false;
	}
	*value = w.p[0] == '-' ? -*value : *value;
	return true;
}
