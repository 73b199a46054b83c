/* SPDX-License-Identifier: ISC */
#include "files/base64.h"
#include "base/crc.h"
#include "base/cur.h"
#include <sodium.h>
#include <string.h>

int kith_base64_read(const char *text, uint8_t *out, size_t *len)
{
	size_t text_len = 0, out_len;

	/* libsodium 1.0.18 takes a byte above 127 for a digit where char is signed. */
	while (text[text_len] != '\0')
		if ((uint8_t)text[text_len++] > 127)
			return KITH_EMALFORMED;
	if (sodium_base642bin(out, *len, text, text_len, NULL, &out_len, NULL,
			      sodium_base64_VARIANT_ORIGINAL) != 0)
		return KITH_EMALFORMED;
	*len = out_len;
	return 0;
}

int kith_key_read(const char *text, uint8_t key[KITH_KEY_LEN])
{
	uint8_t raw[KITH_KEY_LEN + sizeof(uint32_t)];
	size_t len = sizeof(raw);
	int rc = KITH_EKEY;

	if (kith_base64_read(text, raw, &len) == 0 && len == sizeof(raw) &&
	    kith_get_u32(raw + KITH_KEY_LEN) == kith_crc32(raw, KITH_KEY_LEN)) {
		memcpy(key, raw, KITH_KEY_LEN);
		rc = 0;
	}
	explicit_bzero(raw, sizeof(raw));
	return rc;
}
