/* SPDX-License-Identifier: ISC */
/*
 * directory/external.h: services that run no kithd. Each checker publishes an ordinary record
 * with the mark of base/external.h, and routing.h lists one of them.
 */
#ifndef KITH_DIRECTORY_EXTERNAL_H
#define KITH_DIRECTORY_EXTERNAL_H

#include <kith/kith.h>

/* The note of a service whose health is still the initial one of its check. Such a
 * record has no vote. */
#define KITH_CHECKS_UNCHECKED "not checked yet"

/* Returns true if the record has the mark and an address. */
bool kith_is_external(const struct kith_service *s);
/* Returns the id that, with the name and the instance id, identifies an instance: its owner's, or
 * a stand-in that all checkers of an external service share. */
struct kith_mid kith_instance_owner(const struct kith_service *s);

#endif
