/* SPDX-License-Identifier: ISC */
/*
 * codec/json.h: JSON as a form of the writer (codec/out.h), and msgpack turned into JSON.
 *
 * One line without blanks. Control characters, also U+007F to U+009F, leave as \u escapes, so that
 * a document can be shown on a terminal. Bytes leave as base64 text, floats that are no number as
 * null.
 */
#ifndef KITH_QUERY_JSON_H
#define KITH_QUERY_JSON_H

#include "codec/tree.h"
#include "codec/out.h"

extern const struct kith_form kith_form_json;

/* Writes a parsed value in the form of `w`: from the RPC's reply to the document of --json. */
void kith_write_value(struct kith_writer *w, struct kith_value v);
/* Appends a document that kith_form_json wrote to `out`, with one indented item a line. */
void kith_json_indent(struct kith_bytes json, struct kith_buf *out);

#endif
