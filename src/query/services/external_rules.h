/* SPDX-License-Identifier: ISC */
/* query/services/external_rules.h: what the registration of an external service must have. */
#ifndef KITH_QUERY_EXTERNAL_RULES_H
#define KITH_QUERY_EXTERNAL_RULES_H

#include "query/codec/tree.h"

/* Returns the reason why a registration cannot be external, as the end of a sentence, or NULL. */
const char *kith_external_problem(struct kith_value map);

#endif
