/* SPDX-License-Identifier: ISC */
/*
 * front/http/http_meanings.h: the descriptions in the OpenAPI document.
 *
 * Both functions return NULL for a name that explains itself. tests/system/http/openapi.py lists those
 * names, and fails for any other without a description.
 */
#ifndef KITH_QUERY_HTTP_MEANINGS_H
#define KITH_QUERY_HTTP_MEANINGS_H

#include <stddef.h>

/* The owner is an object or a call of http_schema.c. An empty name means the object itself. */
const char *kith_field_meaning(const char *owner, const char *name, size_t len);
const char *kith_argument_meaning(const char *call, const char *name);

#endif
