/* SPDX-License-Identifier: ISC */
/* registry/role.h: the checks of a definition that decide a tag. */
#ifndef KITH_QUERY_ROLE_H
#define KITH_QUERY_ROLE_H

#include "registry/definition.h"

bool kith_check_decides(const struct kith_check *c, struct kith_bytes tag);
/* Returns the check of the service's role with one holder, or NULL. That is the declared role, or else
 * the first of the tags primary, master and leader. An external service has none. */
const struct kith_check *kith_claim_check(const struct kith_definition *d);
bool kith_role_is_declared(const struct kith_definition *d);
/* The record must fit with all tags of the checks and with a claim, or a promotion could not be
 * published. An earlier release has stored definitions without room for the claim. */
bool kith_roles_have_room(const struct kith_definition *d, bool is_stored);

#endif
