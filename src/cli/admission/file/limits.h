/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/file/limits.h: compares two scopes or two certificates, and names what the second
 * adds. Every command that signs again reports a widening through this file. Dates are not
 * compared.
 */
#ifndef KITH_CLI_LIMITS_H
#define KITH_CLI_LIMITS_H

#include "cli/common/answer.h"

#include <kith/trust.h>

/* Borrows its texts from a scope or a certificate. */
struct kith_limits {
	const char *names, *zone, *services;
	uint8_t rights, flags;
	uint16_t hours, live_max;
	bool is_host; /* an empty zone is then no zone, instead of any */
};

/* A set of limits, with a bit for each. */
typedef unsigned kith_limit_set;

enum { KITH_LIMITS_TEXT = 400 };

struct kith_limits kith_limits_of_scope(const struct kith_vouching *scope);
struct kith_limits kith_limits_of_host(const struct kith_certificate *cert);
/* Returns the limits in which `after` allows something that `before` does not. */
kith_limit_set kith_limits_widened(struct kith_limits before, struct kith_limits after);
/* Returns `text`, which describes those limits: "services 'db', no events". */
const char *kith_limits_text(struct kith_limits limits, kith_limit_set set,
			     char text[KITH_LIMITS_TEXT]);
/* As kith_limits_widened(), and names the result on standard error, even with --quiet or --json. */
kith_limit_set kith_limits_warn(struct kith_cli *c, const char *name, struct kith_limits before,
				struct kith_limits after);
/* Adds the key "widened". */
void kith_limits_write(kith_limit_set set, struct kith_answer *an);
/* Prints a whole scope. */
void kith_limits_print(struct kith_cli *c, const struct kith_vouching *scope);
/* Warns if the patterns of --service are narrower than those that the host has already. */
void kith_limits_warn_not_narrowed(struct kith_cli *c, const struct kith_certificate *old,
				   const char *asked);

#endif
