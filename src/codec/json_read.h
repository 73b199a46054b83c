/* SPDX-License-Identifier: ISC */
/*
 * codec/json_read.h: JSON of a client, handed on to the writer (codec/out.h): in the form
 * of msgpack it is what codec/tree.h reads, so that a request is judged the same whichever way it
 * came.
 *
 * Jansson parses. A key that comes twice is refused, and so is what is nested deeper than any honest
 * document.
 */
#ifndef KITH_QUERY_JSON_READ_H
#define KITH_QUERY_JSON_READ_H

#include "codec/out.h"

/* Writes the one value of `text`. KITH_EMALFORMED, KITH_ETOOBIG (too deep), KITH_ENOMEM: nothing is
 * written, and `why` (of 128 bytes or more) says where and what. */
[[nodiscard]] int kith_json_read(struct kith_bytes text, struct kith_writer *w, char *why, size_t size);
/* For a text that kith_json_read() has accepted: appends the line of each key and value as a uint32_t. */
void kith_json_lines(struct kith_bytes text, struct kith_buf *lines);

#endif
