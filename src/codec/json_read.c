/* SPDX-License-Identifier: ISC */
#include "codec/json_read.h"
#include "base/encoding.h"
#include "base/text.h"
#include "codec/limits.h"

#include <jansson.h>
#include <string.h>

/* The writer asserts where it is nested too deeply: a client must not get there. */
static bool is_shallow(json_t *v, uint32_t depth)
{
	const char *key;
	json_t *item;
	size_t i;

	if (depth == 0)
		return false;
	if (json_is_array(v)) {
		json_array_foreach(v, i, item)
			if (!is_shallow(item, depth - 1))
				return false;
	} else if (json_is_object(v)) {
		json_object_foreach(v, key, item)
			if (!is_shallow(item, depth - 1))
				return false;
	}
	return true;
}

static void write(struct kith_writer *w, json_t *v)
{
	const char *key;
	json_t *item;
	size_t i;

	switch (json_typeof(v)) {
	case JSON_OBJECT:
		kith_write_map(w);
		json_object_foreach(v, key, item) {
			kith_write_key(w, key);
			write(w, item);
		}
		kith_write_end(w);
		break;
	case JSON_ARRAY:
		kith_write_array(w);
		json_array_foreach(v, i, item)
			write(w, item);
		kith_write_end(w);
		break;
	case JSON_STRING:
		kith_write_textn(w, json_string_value(v), json_string_length(v));
		break;
	case JSON_INTEGER:
		if (json_integer_value(v) >= 0)
			kith_write_u64(w, (uint64_t)json_integer_value(v));
		else
			kith_write_i64(w, json_integer_value(v));
		break;
	case JSON_REAL:
		kith_write_real(w, json_real_value(v));
		break;
	case JSON_TRUE:
	case JSON_FALSE:
		kith_write_bool(w, json_is_true(v));
		break;
	case JSON_NULL:
		kith_write_null(w);
		break;
	}
}

/* Returns the cure for a common mistake, judged by the last byte that the parser read, or "". */
static const char *cure_of(const json_error_t *e, struct kith_bytes text)
{
	size_t at = (size_t)e->position;
	uint8_t last;

	if (json_error_code(e) == json_error_invalid_utf8)
		return "; save the file as UTF-8";
	if (json_error_code(e) != json_error_invalid_syntax || at == 0 || at > text.len)
		return "";
	last = text.p[--at];
	if (last == '/' || last == '#')
		return "; JSON has no comments";
	if (last == '\'' || last >= 0x80)
		return "; use plain double quotes and blanks";
	while (at > 0 && text.p[at - 1] <= ' ')
		at--;
	return (last == '}' || last == ']') && at > 0 && text.p[at - 1] == ',' ? "; remove the last comma" : "";
}

/* JSON starts with an ASCII character, so UTF-16 without a byte order mark has a zero byte there. */
static bool is_utf16(struct kith_bytes text)
{
	return kith_is_utf16((const char *)text.p, text.len) ||
	       (text.len >= 2 && (text.p[0] == 0) != (text.p[1] == 0));
}

static int objection(const json_error_t *e, struct kith_bytes text, char *why, size_t size)
{
	const enum json_error_code code = json_error_code(e);
	struct kith_text t;

	kith_text_init(&t, why, size);
	kith_text_str(&t, "line ");
	kith_text_i64(&t, e->line);
	kith_text_str(&t, ", column ");
	kith_text_i64(&t, e->column);
	kith_text_str(&t, ": ");
	kith_text_str(&t, e->text);
	kith_text_str(&t, cure_of(e, text));
	return code == json_error_out_of_memory ? KITH_ENOMEM : KITH_EMALFORMED;
}

int kith_json_read(struct kith_bytes text, struct kith_writer *w, char *why, size_t size)
{
	const size_t bom_len = kith_bom_length(text.p, text.len); /* RFC 8259, 8.1 allows it */
	json_error_t error;
	struct kith_text t;
	json_t *v;

	if (is_utf16(text)) {
		kith_text_init(&t, why, size);
		kith_text_str(&t, "the body is UTF-16; save the file as UTF-8");
		return KITH_EMALFORMED;
	}
	if (bom_len > 0)
		text = (struct kith_bytes){text.p + bom_len, text.len - bom_len};
	v = json_loadb((const char *)text.p, text.len,
		       JSON_REJECT_DUPLICATES | JSON_DECODE_ANY | JSON_ALLOW_NUL, &error);
	if (v == NULL)
		return objection(&error, text, why, size);
	if (!is_shallow(v, KITH_RPC_DEPTH_MAX)) {
		json_decref(v);
		kith_text_init(&t, why, size);
		kith_text_str(&t, "the JSON is nested too deeply");
		return KITH_ETOOBIG;
	}
	write(w, v);
	json_decref(v);
	return 0;
}

/* Jansson keeps the order of the text, but no positions. */
void kith_json_lines(struct kith_bytes text, struct kith_buf *lines)
{
	bool is_due = true; /* a key or value may come next */
	uint32_t line = 1;

	for (size_t i = 0; i < text.len; i++) {
		const uint8_t c = text.p[i];

		line += c == '\n';
		if (c <= ' ' || c >= 0x80) /* a blank, or the byte order mark */
			continue;
		if (is_due && c != '}' && c != ']')
			kith_buf_add(lines, &line, sizeof(line));
		is_due = strchr("{[:,", c) != NULL;
		while (c == '"' && text.p[++i] != '"')
			i += text.p[i] == '\\';
	}
}
