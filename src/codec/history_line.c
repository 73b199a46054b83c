/* SPDX-License-Identifier: ISC */
#include "codec/history_line.h"

#include "base/ascii.h"
#include "base/crc.h"
#include "base/glob.h"
#include "base/text.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { CRC_DIGITS = 8 };

static void checksum(const char *line, size_t len, char out[CRC_DIGITS + 1])
{
	snprintf(out, CRC_DIGITS + 1, "%08" PRIx32,
		 kith_crc32(line + CRC_DIGITS, len - CRC_DIGITS));
}

static void add_field(struct kith_text *t, const char *text)
{
	const size_t start = t->len + 1;

	kith_text_str(t, "\t");
	if (text != NULL)
		kith_text_mem(t, text, strnlen(text, KITH_HISTORY_FIELD_BYTES));
	for (size_t i = start; i < t->len; i++)
		if (iscntrl((unsigned char)t->buf[i]))
			t->buf[i] = ' ';
}

size_t kith_history_format(const struct kith_history_entry *e, char line[KITH_HISTORY_LINE_BYTES])
{
	char crc[CRC_DIGITS + 1];
	struct kith_text t;

	kith_text_init(&t, line, KITH_HISTORY_LINE_BYTES);
	kith_text_str(&t, "00000000\t");
	kith_text_i64(&t, e->unix_ms);
#define X(name) add_field(&t, e->name);
	KITH_HISTORY_FIELDS(X)
#undef X
	checksum(line, t.len, crc);
	memcpy(line, crc, CRC_DIGITS);
	kith_text_str(&t, "\n");
	return t.len;
}

struct kith_bytes kith_history_take_line(struct kith_bytes *lines)
{
	const uint8_t *end = memchr(lines->p, '\n', lines->len);
	const struct kith_bytes line = {lines->p,
					end != NULL ? (size_t)(end + 1 - lines->p) : lines->len};

	lines->p += line.len;
	lines->len -= line.len;
	return line;
}

static const char *take_field(char **rest)
{
	const char *field = *rest;

	*rest += strcspn(field, "\t");
	if (**rest != '\0')
		*(*rest)++ = '\0';
	return field;
}

bool kith_history_parse(struct kith_bytes line, char texts[KITH_HISTORY_LINE_BYTES],
			struct kith_history_entry *e)
{
	char crc[CRC_DIGITS + 1], *rest = texts + CRC_DIGITS + 1;

	while (line.len > 0 && (line.p[line.len - 1] == '\n' || line.p[line.len - 1] == '\r'))
		line.len--;
	if (line.len <= CRC_DIGITS || line.len >= KITH_HISTORY_LINE_BYTES)
		return false;
	memcpy(texts, line.p, line.len);
	texts[line.len] = '\0';
	checksum(texts, line.len, crc);
	if (memcmp(texts, crc, CRC_DIGITS) != 0)
		return false;
	e->unix_ms = strtoll(take_field(&rest), NULL, 10);
#define X(name) e->name = take_field(&rest);
	KITH_HISTORY_FIELDS(X)
#undef X
	return true;
}

static struct kith_bytes lower(const char *text, uint8_t out[KITH_HISTORY_FIELD_BYTES])
{
	const size_t len = strnlen(text, KITH_HISTORY_FIELD_BYTES);

	for (size_t i = 0; i < len; i++)
		out[i] = kith_ascii_lower(text[i]);
	return (struct kith_bytes){out, len};
}

bool kith_history_matches(const struct kith_history_query *q, const char *name)
{
	uint8_t glob[KITH_HISTORY_FIELD_BYTES], text[KITH_HISTORY_FIELD_BYTES];

	return kith_glob_matches(lower(q->name, glob), lower(name, text));
}
