/* SPDX-License-Identifier: ISC */
/* registry/external_rules.h: what the registration of an external service must have. */
#ifndef KITH_QUERY_EXTERNAL_RULES_H
#define KITH_QUERY_EXTERNAL_RULES_H

#include "codec/tree.h"

/* Returns the reason why a registration cannot be external, as the end of a sentence, or NULL. */
const char *kith_external_problem(struct kith_value map);

#endif
