/* SPDX-License-Identifier: ISC */
/*
 * wire/roles.h: the roles of a service, which are the tags that its checks decide
 * (base/checked_tags.h). Each function takes a valid body.
 */
#ifndef KITH_WIRE_ROLES_H
#define KITH_WIRE_ROLES_H

#include "wire/service.h"

/* Returns whether `a` has a role, and `b` lacks that tag. */
bool kith_roles_exceed(const struct kith_service_body *a, const struct kith_service_body *b);
/* Returns how long the roles outlast an announced stop of their owner; KITH_NEVER if it does not say. */
kith_us kith_roles_grace_us(const struct kith_service_body *body);
/* Encodes the tags that are no roles, and returns their length. With `out` NULL, only measures. */
size_t kith_roles_omit(const struct kith_service_body *body, uint8_t *out);

#endif
