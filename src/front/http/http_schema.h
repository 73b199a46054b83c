/* SPDX-License-Identifier: ISC */
/*
 * front/http/http_schema.h: the schemas of the OpenAPI document. tests/system/http/openapi.py
 * fails for a response field that they lack.
 *
 * A type is text, time, int, bool, or the name of an object in http_schema.c. The prefix [] makes
 * it an array, {} a map, and * allows null.
 */
#ifndef KITH_QUERY_HTTP_SCHEMA_H
#define KITH_QUERY_HTTP_SCHEMA_H

#include "codec/out.h"

/* Adds the description, unless it is NULL, to an open map. */
void kith_schema_describe(struct kith_writer *w, const char *description);

/* Each of these functions writes one value. */
void kith_schema_write(struct kith_writer *w, const char *type, const char *description);
/* The schema of a success of the call with this name. */
void kith_schema_write_result(struct kith_writer *w, const char *call);
/* The named objects, for components.schemas. */
void kith_schema_write_objects(struct kith_writer *w);

#endif
