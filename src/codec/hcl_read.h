/* SPDX-License-Identifier: ISC */
/*
 * codec/hcl_read.h: converts HCL 1, the syntax of Consul's files, to the value of the same
 * file in JSON.
 *
 *	a = 1   b { c = 2 }       {"a": 1, "b": {"c": 2}}
 *	b "x" { c = 2 }           {"b": {"x": {"c": 2}}}
 *	b { c = 1 }  b { c = 2 }  {"b": [{"c": 1}, {"c": 2}]}
 *
 * As in Consul, the blocks and lists of a repeated key add up to one list, and of other values the
 * last counts.
 */
#ifndef KITH_QUERY_HCL_READ_H
#define KITH_QUERY_HCL_READ_H

#include "codec/out.h"

/* Returns true if the text starts with a bracket after its comments. No HCL file does. */
bool kith_hcl_is_json(struct kith_bytes text);

/* Writes one map. Unless `lines` is NULL, it gets the line of each key and value as a uint32_t, in
 * the order of writing. After KITH_EMALFORMED or KITH_ENOMEM nothing is written, and `why` (of 128
 * bytes or more) has the line, the problem and the cure. */
[[nodiscard]] int kith_hcl_read(struct kith_bytes text, struct kith_writer *w,
				struct kith_buf *lines, char *why, size_t size);

#endif
