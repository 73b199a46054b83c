/* SPDX-License-Identifier: ISC */
/* cli/common/date.h: reads a date or a timestamp. */
#ifndef KITH_CLI_DATE_H
#define KITH_CLI_DATE_H

#include <stdbool.h>
#include <stdint.h>

/* Reads YYYY-MM-DD, optionally with T or a blank and HH:MM[:SS[.fraction]], and a zone: Z, UTC or
 * an offset. The default is UTC, as kith prints it. Returns false for any other text, and before
 * 1970. */
bool kith_date_parse(const char *text, int64_t *unix_ms);

#endif
