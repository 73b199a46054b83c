/* SPDX-License-Identifier: ISC */
/* files/secret.h: finds a passphrase, token or key in the first line of a file. */
#ifndef KITH_FILES_SECRET_H
#define KITH_FILES_SECRET_H

#include <kith/types.h>

/* Points *secret at the first line, without byte order mark, surrounding blanks and line end.
 * Returns NULL, or a message if the text holds no secret; *secret is empty then. */
const char *kith_secret_line(const char *text, size_t len, struct kith_bytes *secret);

#endif
