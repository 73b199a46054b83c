/* SPDX-License-Identifier: ISC */
#include "codec/json.h"
#include "base/check.h"
#include "base/text.h"
#include "codec/utf8.h"

#include <stdio.h>
#include <string.h>

static void add(struct kith_writer *w, const char *text)
{
	kith_buf_add(w->buf, text, strlen(text));
}

static void json_item(struct kith_writer *w, uint32_t count)
{
	uint8_t *to = count > 0 ? kith_buf_extend(w->buf, 1) : NULL;

	if (to != NULL)
		*to = ',';
}

static void json_open(struct kith_writer *w, bool is_map)
{
	add(w, is_map ? "{" : "[");
}

static void json_close(struct kith_writer *w, bool is_map, size_t, uint32_t)
{
	add(w, is_map ? "}" : "]");
}

/* One character of `n` bytes: as it is, or as its escape. */
static void json_char(struct kith_writer *w, const uint8_t *p, size_t n)
{
	static const char short_escapes[] = "\"\"\\\\\bb\ff\nn\rr\tt";
	char escape[8] = "\\u00";
	uint8_t code = p[0];

	for (const char *e = short_escapes; n == 1 && *e != '\0'; e += 2)
		if ((uint8_t)e[0] == p[0]) {
			kith_buf_add(w->buf, (const char[]){'\\', e[1]}, 2);
			return;
		}
	/* Python's line readers also end a line at the line and paragraph separators. */
	if (n == 3 && p[0] == 0xE2 && p[1] == 0x80 && (p[2] == 0xA8 || p[2] == 0xA9)) {
		add(w, p[2] == 0xA8 ? "\\u2028" : "\\u2029");
		return;
	}
	if (n == 2 && p[0] == 0xC2 && p[1] < 0xA0)
		code = p[1];
	else if (n > 1 || (code >= 0x20 && code != 0x7F)) {
		kith_buf_add(w->buf, p, n);
		return;
	}
	kith_hex_write(&code, 1, escape + 4);
	kith_buf_add(w->buf, escape, 6);
}

static void json_escaped(struct kith_writer *w, const uint8_t *p, size_t len)
{
	add(w, "\"");
	for (size_t at = 0; at < len;) {
		size_t n = kith_utf8_next(p + at, len - at);

		if (n > 0)
			json_char(w, p + at, n);
		else
			add(w, KITH_UTF8_REPLACEMENT);
		at += n ? n : 1;
	}
	add(w, "\"");
}

/* Not 0 if one of the eight bytes is not itself in JSON: below ' ', above '~', a quote or a backslash.
 * The tests of a word for a byte are those of Anderson's Bit Twiddling Hacks. */
static uint64_t odd_ones(uint64_t word)
{
	const uint64_t each = 0x0101010101010101u, quotes = word ^ each * '"', slashes = word ^ each * '\\';

	return ((word - each * ' ') | (word + each) | word | ((quotes - each) & ~quotes) |
		((slashes - each) & ~slashes)) & each << 7;
}

/* Copies a word of a text, and says the same of it. */
static uint64_t copy_word(uint8_t *to, const char *from)
{
	uint64_t word;

	memcpy(&word, from, sizeof(word));
	memcpy(to, &word, sizeof(word));
	return odd_ones(word);
}

/* And of a text of 4 to 7 bytes: its halves overlap. */
static uint64_t copy_halves(uint8_t *to, const char *from, size_t len)
{
	uint32_t first, last;

	memcpy(&first, from, sizeof(first));
	memcpy(&last, from + len - sizeof(last), sizeof(last));
	memcpy(to, &first, sizeof(first));
	memcpy(to + len - sizeof(last), &last, sizeof(last));
	return odd_ones((uint64_t)first << 32 | last);
}

/* False: it has to be escaped. */
static bool copy_plain(uint8_t *to, const char *text, size_t len)
{
	uint64_t odd = 0;
	size_t at = 0;

	if (len >= 8) {
		for (; at < len - 8; at += 8)
			odd |= copy_word(to + at, text + at);
		return (odd | copy_word(to + len - 8, text + len - 8)) == 0;
	}
	if (len >= 4)
		return copy_halves(to, text, len) == 0;
	for (; at < len; at++) {
		to[at] = (uint8_t)text[at];
		odd = odd << 8 | to[at];
	}
	return odd_ones(odd | (uint64_t)0x2020202020202020u << 8 * len) == 0;
}

/* Nearly all texts are plain, and most of an answer is texts: they are written in one piece, with what
 * comes behind them. */
static void json_text_then(struct kith_writer *w, const char *text, size_t len, const char *then,
			   size_t then_len)
{
	const size_t before = w->buf->len;
	uint8_t *to = kith_buf_extend(w->buf, len + 2 + then_len);

	if (to == NULL)
		return;
	to[0] = '"';
	to[len + 1] = '"';
	memcpy(to + len + 2, then, then_len);
	if (copy_plain(to + 1, text, len))
		return;
	kith_buf_cut(w->buf, before);
	json_escaped(w, (const uint8_t *)text, len);
	kith_buf_add(w->buf, then, then_len);
}

static void json_text(struct kith_writer *w, const char *text, size_t len)
{
	json_text_then(w, text, len, "", 0);
}

static void json_key(struct kith_writer *w, const char *p, size_t len)
{
	json_text_then(w, p, len, ":", 1);
}

/* In pieces that are a multiple of three bytes, so that no padding falls between them. */
static void json_bytes(struct kith_writer *w, const uint8_t *p, size_t len)
{
	char piece[4 * 16 + 1];

	add(w, "\"");
	while (len > 0) {
		size_t n = len < 48 ? len : 48;

		kith_base64_write(p, n, piece);
		add(w, piece);
		p += n;
		len -= n;
	}
	add(w, "\"");
}

static void json_u64(struct kith_writer *w, uint64_t v)
{
	char number[24];
	struct kith_text t;

	kith_text_init(&t, number, sizeof(number));
	kith_text_u64(&t, v);
	kith_buf_add(w->buf, number, t.len);
}

static void json_i64(struct kith_writer *w, int64_t v)
{
	char number[24];
	struct kith_text t;

	kith_text_init(&t, number, sizeof(number));
	kith_text_i64(&t, v);
	kith_buf_add(w->buf, number, t.len);
}

static void json_null(struct kith_writer *w)
{
	add(w, "null");
}

static void json_real(struct kith_writer *w, double v)
{
	char number[32];
	char *comma;

	if (!(v - v == 0)) { /* infinite, or not a number */
		json_null(w);
		return;
	}
	(void)snprintf(number, sizeof(number), "%.17g", v);
	comma = strchr(number, ','); /* the program's locale may write one */
	if (comma != NULL)
		*comma = '.';
	add(w, number);
}

static void json_bool(struct kith_writer *w, bool v)
{
	add(w, v ? "true" : "false");
}

const struct kith_form kith_form_json = {
	.item = json_item,
	.open = json_open,
	.close = json_close,
	.key = json_key,
	.text = json_text,
	.bytes = json_bytes,
	.u64 = json_u64,
	.i64 = json_i64,
	.real = json_real,
	.boolean = json_bool,
	.null = json_null,
};

/* --- msgpack to any form --------------------------------------------------------------------- */

static void write_scalar(struct kith_writer *w, struct kith_value v)
{
	struct kith_bytes bytes = {0};
	double d = 0;
	int64_t i = 0;
	uint64_t u = 0;
	bool b = false;

	switch (kith_value_type(v)) {
	case KITH_TREE_NIL:
		kith_write_null(w);
		break;
	case KITH_TREE_BOOL:
		(void)kith_value_bool(v, &b);
		kith_write_bool(w, b);
		break;
	case KITH_TREE_UINT:
		(void)kith_value_u64(v, &u);
		kith_write_u64(w, u);
		break;
	case KITH_TREE_INT:
		(void)kith_value_i64(v, &i);
		kith_write_i64(w, i);
		break;
	case KITH_TREE_REAL:
		(void)kith_value_real(v, &d);
		kith_write_real(w, d);
		break;
	case KITH_TREE_TEXT:
		(void)kith_value_text(v, &bytes);
		kith_write_textn(w, (const char *)bytes.p, bytes.len);
		break;
	case KITH_TREE_BIN:
		(void)kith_value_bytes(v, &bytes);
		kith_write_bytes(w, bytes.p, bytes.len);
		break;
	case KITH_TREE_ARRAY:
	case KITH_TREE_MAP:
		KITH_ASSERT(!"a container is no scalar");
	}
}

/* As deep as the decoder lets values be: KITH_TREE_DEPTH, which the writer takes too. */
void kith_write_value(struct kith_writer *w, struct kith_value v)
{
	struct kith_value_walk walk = kith_value_walk(v);
	struct kith_value item;
	struct kith_bytes key;

	if (kith_value_is(v, KITH_TREE_MAP)) {
		kith_write_map(w);
		while (kith_value_pair(&walk, &key, &item)) {
			kith_write_keyn(w, (const char *)key.p, key.len);
			kith_write_value(w, item);
		}
		kith_write_end(w);
	} else if (kith_value_is(v, KITH_TREE_ARRAY)) {
		kith_write_array(w);
		while (kith_value_next(&walk, &item))
			kith_write_value(w, item);
		kith_write_end(w);
	} else {
		write_scalar(w, v);
	}
}

/* --- indentation ----------------------------------------------------------------------------- */

static void break_line(struct kith_buf *out, unsigned depth)
{
	kith_buf_add(out, "\n", 1);
	while (depth-- > 0)
		kith_buf_add(out, "    ", 4);
}

void kith_json_indent(struct kith_bytes json, struct kith_buf *out)
{
	const uint8_t *end = json.p + json.len;
	unsigned depth = 0;

	for (const uint8_t *p = json.p; p < end; p++) {
		const uint8_t *start = p;
		const bool opens = *p == '{' || *p == '[';

		if (*p == '"')
			for (p++; *p != '"'; p++)
				p += *p == '\\';
		else if (*p == '}' || *p == ']')
			break_line(out, --depth);
		else if (opens && (p[1] == '}' || p[1] == ']'))
			p++;
		kith_buf_add(out, start, (size_t)(p - start) + 1);
		if (*p == ':')
			kith_buf_add(out, " ", 1);
		else if (*p == '{' || *p == '[' || *p == ',')
			break_line(out, depth += opens);
	}
	break_line(out, 0);
}
