/* SPDX-License-Identifier: ISC */
/*
 * registry/override_copy.h: keeps an override out of a definition that a script has copied.
 *
 * Consul's agent routes show an overridden service with the meta pair kith-overridden=true. A
 * registration with that pair is an edited copy of such an answer, so it does not state the values that
 * the override had put there. A registration without the pair states all its values.
 */
#ifndef KITH_QUERY_OVERRIDE_COPY_H
#define KITH_QUERY_OVERRIDE_COPY_H

#include "registry/offers.h"

/* Gives each value of a copy that still equals the override's the value of the registered definition.
 * Returns false if the result is too large; then `d` is of no use. */
[[nodiscard]] bool kith_override_take_out(const struct kith_offers *o, struct kith_definition *d);

#endif
