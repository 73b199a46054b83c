/* SPDX-License-Identifier: ISC */
/* Encodes tags and service fields from C strings, and reads one tag. */
#include "base/cur.h"
#include "base/text.h"
#include <kith/kith.h>
#include <kith/tags.h>
#include <string.h>

/* Type bytes of msgpack. A "fix" type carries a small count in its low bits. */
enum {
	FIXMAP = 0x80,
	FIXARRAY = 0x90,
	FIXSTR = 0xa0,
	UINT16 = 0xcd,
	STR8 = 0xd9,
	STR16 = 0xda,
	ARRAY16 = 0xdc,
	MAP16 = 0xde
};
enum { ITEMS_MAX = KITH_SERVICE_WORDS_MAX };

static void put_u16(struct kith_wr *w, uint8_t type, size_t value)
{
	kith_wr_u8(w, type);
	kith_wr_u8(w, (uint8_t)(value >> 8));
	kith_wr_u8(w, (uint8_t)value);
	w->bad |= value > UINT16_MAX;
}

static void put_count(struct kith_wr *w, uint8_t fix_type, uint8_t long_type, size_t count)
{
	if (count < 16)
		kith_wr_u8(w, (uint8_t)(fix_type | count));
	else
		put_u16(w, long_type, count);
	w->bad |= count > ITEMS_MAX;
}

static void put_text(struct kith_wr *w, const char *text, size_t len)
{
	if (len < 32) {
		kith_wr_u8(w, (uint8_t)(FIXSTR | len));
	} else if (len <= UINT8_MAX) {
		kith_wr_u8(w, STR8);
		kith_wr_u8(w, (uint8_t)len);
	} else {
		put_u16(w, STR16, len);
	}
	kith_wr_bytes(w, text, len);
}

static int finish(const struct kith_wr *w, size_t *len)
{
	if (w->bad)
		return KITH_ETOOBIG;
	*len = kith_wr_len(w);
	return 0;
}

static int count_texts(const char *const *texts, size_t *count)
{
	for (*count = 0; texts != NULL && texts[*count] != NULL; ++*count)
		if (!kith_text_is_valid(texts[*count], strlen(texts[*count])))
			return KITH_EINVAL;
	return *count > ITEMS_MAX ? KITH_ETOOBIG : 0;
}

static bool has_later_value(const char *const *pair)
{
	const size_t prefix_len = strcspn(*pair, "=") + 1;

	for (const char *const *later = pair + 1; *later != NULL; later++)
		if (strncmp(*later, *pair, prefix_len) == 0)
			return true;
	return false;
}

int kith_tags_encode(const char *const *pairs, uint8_t *out, size_t *len)
{
	size_t count, keys = 0;
	struct kith_wr w;
	const int error = count_texts(pairs, &count);

	if (error != 0)
		return error;
	for (size_t i = 0; i < count; i++) {
		if (pairs[i][0] == '=' || strchr(pairs[i], '=') == NULL)
			return KITH_EINVAL;
		keys += !has_later_value(&pairs[i]);
	}
	kith_wr_init(&w, out, *len);
	put_count(&w, FIXMAP, MAP16, keys);
	for (size_t i = 0; i < count; i++) {
		const size_t key_len = strcspn(pairs[i], "=");
		const char *value = pairs[i] + key_len + 1;

		if (has_later_value(&pairs[i]))
			continue;
		put_text(&w, pairs[i], key_len);
		put_text(&w, value, strlen(value));
	}
	return finish(&w, len);
}

int kith_texts_encode(const char *const *texts, uint8_t *out, size_t *len)
{
	struct kith_wr w;
	size_t count;
	const int error = count_texts(texts, &count);

	if (error != 0)
		return error;
	kith_wr_init(&w, out, *len);
	put_count(&w, FIXARRAY, ARRAY16, count);
	for (size_t i = 0; i < count; i++)
		put_text(&w, texts[i], strlen(texts[i]));
	return finish(&w, len);
}

int kith_ports_encode(const struct kith_named_port *ports, uint8_t *out, size_t *len)
{
	struct kith_wr w;
	size_t count = 0;

	for (; ports != NULL && ports[count].name != NULL; count++)
		if (!kith_text_is_valid(ports[count].name, strlen(ports[count].name)))
			return KITH_EINVAL;
	kith_wr_init(&w, out, *len);
	put_count(&w, FIXMAP, MAP16, count);
	for (size_t i = 0; i < count; i++) {
		put_text(&w, ports[i].name, strlen(ports[i].name));
		put_u16(&w, UINT16, ports[i].port);
	}
	return finish(&w, len);
}

int kith_tag_get(struct kith_bytes tags, const char *key, char *value, size_t size)
{
	struct kith_bytes k, v;
	size_t at = 0;

	while (kith_tag_next(tags, &at, &k, &v) == 1) {
		if (k.len != strlen(key) || memcmp(k.p, key, k.len) != 0)
			continue;
		if (v.len >= size)
			return KITH_ETOOBIG;
		memcpy(value, v.p, v.len);
		value[v.len] = '\0';
		return 0;
	}
	return KITH_ENOTFOUND;
}
