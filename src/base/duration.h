/* SPDX-License-Identifier: ISC */
/* base/duration.h: parses durations as Go does, and with days: 0, 500ms, 1.5s, 1h30m, 2d. */
#ifndef KITH_BASE_DURATION_H
#define KITH_BASE_DURATION_H

#include "base/bytes.h"

#define KITH_DURATION_MAX_US (INT64_C(3650) * 86400 * KITH_SECOND)

/* Rounds down. Returns KITH_EINVAL or KITH_ETOOBIG, and then leaves *us unchanged. */
[[nodiscard]] int kith_duration_scan(struct kith_bytes text, kith_us *us);
/* For commands and settings. Returns false unless the duration is whole milliseconds. */
[[nodiscard]] bool kith_duration_parse(const char *text, int64_t *ms);

#endif
