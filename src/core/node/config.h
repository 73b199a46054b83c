/* SPDX-License-Identifier: ISC */
/*
 * core/node/config.h: defaults and the ranges of a configuration, checked once at the door so that the
 * core may assert them.
 */
#ifndef KITH_CORE_CONFIG_H
#define KITH_CORE_CONFIG_H

#include <kith/kith.h>

/* Copies a program's configuration, which may end before the optional fields; those get their defaults.
 * KITH_EINVAL: it lacks a required field, or is larger than this library's. */
[[nodiscard]] int kith_config_complete(struct kith_config *out, const struct kith_config *given);
/* 0, or KITH_EINVAL for a field out of its range. */
[[nodiscard]] int kith_config_check(const struct kith_config *c);

#endif
