/* SPDX-License-Identifier: ISC */
#include "files/former_keys.h"

#include "base/crc.h"
#include "base/cur.h"

#include <string.h>

static const char label[] = "# former-keys =";

static bool has(const struct kith_former_keys *former, uint32_t crc)
{
	for (size_t i = 0; i < former->count; i++)
		if (kith_get_u32(former->crcs[i]) == crc)
			return true;
	return false;
}

static void add(struct kith_former_keys *former, uint32_t crc)
{
	if (has(former, crc))
		return;
	memmove(former->crcs + 1, former->crcs, sizeof former->crcs - sizeof *former->crcs);
	kith_put_u32(former->crcs[0], crc);
	former->count += former->count < KITH_FORMER_KEYS_MAX;
}

bool kith_key_is_former(const struct kith_former_keys *former, const uint8_t key[KITH_KEY_LEN])
{
	return has(former, kith_crc32(key, KITH_KEY_LEN));
}

void kith_former_keys_add(struct kith_former_keys *former, const uint8_t key[KITH_KEY_LEN])
{
	add(former, kith_crc32(key, KITH_KEY_LEN));
}

void kith_former_keys_merge(struct kith_former_keys *former, const struct kith_former_keys *later)
{
	for (size_t i = later->count; i-- > 0;)
		add(former, kith_get_u32(later->crcs[i]));
}

void kith_former_keys_parse(struct kith_former_keys *former, const char *text, size_t len)
{
	const size_t label_len = strlen(label);
	uint8_t crc[sizeof *former->crcs];
	char hex[2 * sizeof crc + 1] = "";
	size_t at = label_len;

	*former = (struct kith_former_keys){.count = 0};
	while (at < len && memcmp(text + at - label_len, label, label_len) != 0)
		at++;
	for (; at + sizeof hex <= len && text[at] == ' '; at += sizeof hex) {
		memcpy(hex, text + at + 1, sizeof hex - 1);
		if (kith_hex_read(hex, crc, sizeof crc) != 0)
			return;
		add(former, kith_get_u32(crc));
	}
}

void kith_former_keys_print(struct kith_text *t, const struct kith_former_keys *former,
			    const uint8_t sending[KITH_KEY_LEN])
{
	if (former->count == (size_t)kith_key_is_former(former, sending))
		return;
	kith_text_str(t, label);
	for (size_t i = former->count; i-- > 0;) {
		if (kith_get_u32(former->crcs[i]) == kith_crc32(sending, KITH_KEY_LEN))
			continue;
		kith_text_str(t, " ");
		kith_text_hex(t, former->crcs[i], sizeof *former->crcs);
	}
	kith_text_str(t, "\n");
}
