/* SPDX-License-Identifier: ISC */
/*
 * registry/check_codes.h: the HTTP codes that pass a check.
 *
 * A list has codes and ranges from 200 to 599, with commas between them: "200-299,401". Blanks may
 * surround each number. An empty list means 200-299.
 */
#ifndef KITH_QUERY_CHECK_CODES_H
#define KITH_QUERY_CHECK_CODES_H

bool kith_codes_are_valid(const char *list);
/* Returns true if a valid list has a code from `first` to `last`. */
bool kith_codes_overlap(const char *list, unsigned first, unsigned last);

#endif
