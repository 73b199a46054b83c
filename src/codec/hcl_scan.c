/* SPDX-License-Identifier: ISC */
#include "codec/hcl_scan.h"
#include "base/ascii.h"
#include "base/encoding.h"
#include "base/mem.h"
#include "base/text.h"

static size_t left(const struct kith_hcl_scanner *s)
{
	return (size_t)(s->end - s->p);
}

static bool is_at(const struct kith_hcl_scanner *s, const char *mark)
{
	return left(s) >= strlen(mark) && memcmp(s->p, mark, strlen(mark)) == 0;
}

static bool is_at_any(const struct kith_hcl_scanner *s, const char *set)
{
	return s->p < s->end && *s->p != '\0' && strchr(set, *s->p) != NULL;
}

/* A line ends with LF, CRLF or CR. */
static void step(struct kith_hcl_scanner *s)
{
	s->line += is_at_any(s, "\r\n") && !is_at(s, "\r\n");
	s->p++;
}

static void skip_line(struct kith_hcl_scanner *s)
{
	for (const uint32_t line = s->line; left(s) > 0 && s->line == line;)
		step(s);
}

/* Passes a mark without a newline, if it is there. */
static bool take(struct kith_hcl_scanner *s, const char *mark)
{
	if (!is_at(s, mark))
		return false;
	s->p += strlen(mark);
	return true;
}

static struct kith_bytes take_all(struct kith_hcl_scanner *s, const char *set)
{
	const uint8_t *start = s->p;

	while (is_at_any(s, set))
		step(s);
	return (struct kith_bytes){start, (size_t)(s->p - start)};
}

/* Appends one byte to the token's text. Each line end becomes LF. */
static void copy(struct kith_hcl_scanner *s)
{
	if (!is_at(s, "\r\n"))
		kith_buf_add(&s->texts, is_at(s, "\r") ? "\n" : (const char *)s->p, 1);
	step(s);
}

void kith_hcl_scan_init(struct kith_hcl_scanner *s, struct kith_bytes text)
{
	if (text.len == 0)
		text = kith_bytes_of("");
	*s = (struct kith_hcl_scanner){.p = text.p, .end = text.p + text.len, .line = 1};
	kith_buf_init(&s->texts, &kith_alloc_libc, 2 * text.len + 1);
	s->p += kith_bom_length(text.p, text.len);
}

void kith_hcl_scan_fini(struct kith_hcl_scanner *s)
{
	kith_buf_fini(&s->texts);
}

/* Stops at a comment that has no end. */
static void skip_comments(struct kith_hcl_scanner *s)
{
	for (;;) {
		struct kith_hcl_scanner ahead;

		(void)take_all(s, " \t\r\n");
		ahead = *s;
		if (take(&ahead, "#") || take(&ahead, "//")) {
			skip_line(&ahead);
		} else if (take(&ahead, "/*")) {
			while (left(&ahead) > 0 && !is_at(&ahead, "*/"))
				step(&ahead);
			if (!take(&ahead, "*/"))
				return;
		} else {
			return;
		}
		*s = ahead;
	}
}

/* --- strings: each function returns NULL, or the problem ------------------------------------- */

static bool take_digits(struct kith_hcl_scanner *s, unsigned count, uint32_t base, uint32_t *out)
{
	for (*out = 0; count > 0; count--, s->p++) {
		const int digit = left(s) > 0 ? kith_hex_digit(*s->p) : -1;

		if (digit < 0 || (uint32_t)digit >= base)
			return false;
		*out = *out * base + (uint32_t)digit;
	}
	return true;
}

static void add_character(struct kith_buf *texts, uint32_t code)
{
	static const uint8_t leads[] = {0, 0xC0, 0xE0, 0xF0};
	const size_t more = (size_t)(code > 0x7F) + (code > 0x7FF) + (code > 0xFFFF);
	uint8_t bytes[4];

	for (size_t i = more; i > 0; i--, code >>= 6)
		bytes[i] = (uint8_t)(0x80 | (code & 0x3F));
	bytes[0] = (uint8_t)(leads[more] | code);
	kith_buf_add(texts, bytes, more + 1);
}

/* The escapes are Go's. The backslash has been passed. */
static const char *scan_escape(struct kith_hcl_scanner *s)
{
	static const char names[] = "abfnrtv\\\"", meanings[] = "\a\b\f\n\r\t\v\\\"";
	static const char problem[] = "a string has an invalid escape; write a backslash as \\\\";
	const unsigned width = take(s, "u") ? 4 : take(s, "U") ? 8 : 0;
	uint32_t code;
	uint8_t byte;

	if (width > 0) {
		if (!take_digits(s, width, 16, &code) || code > 0x10FFFF ||
		    (code >= 0xD800 && code <= 0xDFFF))
			return problem;
		add_character(&s->texts, code);
		return NULL;
	}
	if (is_at_any(s, names))
		code = (uint8_t)meanings[strchr(names, *s->p++) - names];
	else if (!(take(s, "x") ? take_digits(s, 2, 16, &code) : take_digits(s, 3, 8, &code)) ||
		 code > UINT8_MAX)
		return problem;
	byte = (uint8_t)code;
	kith_buf_add(&s->texts, &byte, 1);
	return NULL;
}

/* Nothing replaces a ${...}, but quotes, backslashes and newlines in it are plain text. */
static const char *scan_string(struct kith_hcl_scanner *s)
{
	const char *problem = NULL;
	uint32_t braces = 0;

	while (problem == NULL && (braces > 0 || !take(s, "\""))) {
		if (left(s) == 0 || (braces == 0 && is_at_any(s, "\r\n")))
			return braces > 0 ? "a string has ${ without an end; add }"
					  : "a string has no end; add \" on the same line";
		if (braces == 0 && take(s, "\\")) {
			problem = scan_escape(s);
			continue;
		}
		if (braces == 0 && is_at(s, "${")) {
			copy(s);
			braces = 1;
		} else if (braces > 0) {
			braces += is_at(s, "{");
			braces -= is_at(s, "}");
		}
		copy(s);
	}
	return problem;
}

#define NAME_BYTES "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

static bool is_at_line_end(struct kith_hcl_scanner *s)
{
	(void)take_all(s, " \t");
	return left(s) == 0 || is_at_any(s, "\r\n");
}

static bool take_bytes(struct kith_hcl_scanner *s, struct kith_bytes mark)
{
	if (left(s) < mark.len || memcmp(s->p, mark.p, mark.len) != 0)
		return false;
	s->p += mark.len;
	return true;
}

/* As in Consul, <<- removes the indentation of the closing line if every line has it, and a plain
 * << keeps that indentation at the end of the text. */
static const char *scan_heredoc(struct kith_hcl_scanner *s)
{
	const bool is_indented = take(s, "-");
	const struct kith_bytes anchor = take_all(s, NAME_BYTES);
	struct kith_hcl_scanner last, line;
	struct kith_bytes indent;
	bool can_trim = is_indented;

	if (anchor.len == 0 || !is_at_line_end(s))
		return "a heredoc needs a name and then a new line; write <<EOF";
	skip_line(s);
	for (last = *s;; skip_line(&last)) {
		if (left(&last) == 0)
			return "a heredoc has no end; add its name on a line of its own";
		indent = take_all(&last, " \t");
		if (take_bytes(&last, anchor) && is_at_line_end(&last))
			break;
	}
	for (line = *s; line.p < indent.p; skip_line(&line))
		can_trim = can_trim && take_bytes(&line, indent);
	while (s->p < indent.p) {
		s->p += can_trim ? indent.len : 0;
		for (const uint32_t number = s->line; s->line == number;)
			copy(s);
	}
	if (!is_indented)
		kith_buf_add(&s->texts, indent.p, indent.len);
	s->p = last.p;
	return NULL;
}

struct kith_hcl_token kith_hcl_scan(struct kith_hcl_scanner *s)
{
	static const char word_bytes[] = NAME_BYTES "-+.";
	struct kith_hcl_token t = {.kind = KITH_HCL_END, .text_at = s->texts.len};

	skip_comments(s);
	t.line = s->line;
	t.source.p = s->p;
	if (is_at_any(s, word_bytes)) {
		const struct kith_bytes word = take_all(s, word_bytes);

		t.kind = KITH_HCL_WORD;
		kith_buf_add(&s->texts, word.p, word.len);
	} else if (take(s, "\"")) {
		t.kind = KITH_HCL_STRING;
		t.problem = scan_string(s);
	} else if (take(s, "<<")) {
		t.kind = KITH_HCL_HEREDOC;
		t.problem = scan_heredoc(s);
	} else if (take(s, "/*")) {
		t.problem = "a comment has no end; add */";
	} else if (is_at(s, "'") || (left(s) > 0 && *s->p >= 0x80)) {
		t.problem = "unexpected character; use plain double quotes and blanks";
	} else if (left(s) > 0) {
		t.kind = *s->p++;
	}
	t.source.len = (size_t)(s->p - t.source.p);
	t.text_len = s->texts.len - t.text_at;
	if (t.problem == NULL && t.text_len > 0 &&
	    !kith_text_is_valid(s->texts.p + t.text_at, t.text_len))
		t.problem = "a string is not UTF-8 text; write a character as \\uXXXX, and no NUL";
	kith_buf_add(&s->texts, "", 1);
	if (t.problem != NULL)
		t.kind = KITH_HCL_BAD;
	return t;
}
