/* SPDX-License-Identifier: ISC */
/*
 * query/services/external.h: services that run no kithd. Each checker publishes an ordinary record
 * with the mark of base/external.h, and routing.h lists one of them.
 */
#ifndef KITH_QUERY_EXTERNAL_H
#define KITH_QUERY_EXTERNAL_H

#include "query/codec/tree.h"
#include <kith/kith.h>

/* Returns true if the record has the mark and an address. */
bool kith_is_external(const struct kith_service *s);
/* Returns the id that, with the name and the instance id, identifies an instance: its owner's, or
 * a stand-in that all checkers of an external service share. */
struct kith_mid kith_instance_owner(const struct kith_service *s);
/* Returns the reason why a registration cannot be external, as the end of a sentence, or NULL. */
const char *kith_external_problem(struct kith_value map);

#endif
