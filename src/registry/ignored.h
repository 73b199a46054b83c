/* SPDX-License-Identifier: ISC */
/*
 * registry/ignored.h: the fields of a registration that kith accepts but does not support.
 * A service and each check store their names as a list, "Connect, Kind", so that the log and
 * `kith status` can report them for as long as the registration lasts.
 */
#ifndef KITH_QUERY_IGNORED_H
#define KITH_QUERY_IGNORED_H

#include "registry/definition.h"

/* Adds a name, unless the list has it. A full list ends with "...". */
void kith_ignored_add(char list[KITH_IGNORED_MAX + 1], struct kith_bytes name);
/* Lists the fields of a service and its checks together. Returns false if there are none. */
bool kith_ignored_of(const struct kith_definition *d, char list[KITH_IGNORED_MAX + 1]);

#endif
