/* SPDX-License-Identifier: ISC */
#include "codec/summary.h"

bool kith_summary_read(struct kith_bytes text, struct kith_bytes fields[KITH_SUMMARY_FIELDS])
{
	size_t start = 0, count = 0;

	for (size_t i = 0; i < text.len && count < KITH_SUMMARY_FIELDS; i++) {
		if (text.p[i] == '\n') {
			fields[count++] = (struct kith_bytes){text.p + start, i - start};
			start = i + 1;
		} else if (text.p[i] < ' ' || text.p[i] > '~') {
			return false;
		}
	}
	return count == KITH_SUMMARY_FIELDS;
}
