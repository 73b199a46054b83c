/* SPDX-License-Identifier: ISC */
/* files/base64.h: reads base64 and keys. It is not in base, because it needs libsodium. */
#ifndef KITH_FILES_BASE64_H
#define KITH_FILES_BASE64_H

#include <kith/types.h>

/* *len is the room, and then the length. Padding is required, and unused bits must be 0. Returns
 * KITH_EMALFORMED for any other text, or if the room is too small. */
[[nodiscard]] int kith_base64_read(const char *text, uint8_t *out, size_t *len);
/* Reads the text of kith_key_write(). Returns KITH_EKEY for another form or a wrong checksum. */
[[nodiscard]] int kith_key_read(const char *text, uint8_t key[KITH_KEY_LEN]);

#endif
