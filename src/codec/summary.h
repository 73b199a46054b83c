/* SPDX-License-Identifier: ISC */
/*
 * codec/summary.h: a member's answer to the built-in status query.
 *
 * Each field is a line of words with one space between them. A reader ignores further lines. The
 * words are codes and names of settings, never messages or values, so an answer holds no secret.
 */
#ifndef KITH_QUERY_CODEC_SUMMARY_H
#define KITH_QUERY_CODEC_SUMMARY_H

#include <kith/types.h>

/* No handler gets a name with this prefix. */
#define KITH_SUMMARY_QUERY "_serf_kith-status"

enum kith_summary_field {
	KITH_SUMMARY_STATE,
	KITH_SUMMARY_BUILD,
	KITH_SUMMARY_PROFILE,
	KITH_SUMMARY_PROBLEMS,
	KITH_SUMMARY_NOTES,
	KITH_SUMMARY_PENDING,
	KITH_SUMMARY_FIELDS
};

/* Splits the text into fields that borrow from it. Returns false if a line is missing, or has
 * anything but printable ASCII. */
bool kith_summary_read(struct kith_bytes text, struct kith_bytes fields[KITH_SUMMARY_FIELDS]);

#endif
