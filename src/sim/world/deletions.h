/* SPDX-License-Identifier: ISC */
/*
 * sim/world/deletions.h: the invariant that nothing deleted returns.
 *
 * sim/world/watch.h reports the service events of each host. The owner's own catalogue shows
 * whether an instance was deleted, or left another host's catalogue for some other reason.
 */
#ifndef KITH_SIM_DELETIONS_H
#define KITH_SIM_DELETIONS_H

#include "sim/world/checker.h"

struct deletions;

/* Ends the program without memory. */
struct deletions *deletions_new(uint32_t hosts, checker_fail_fn *fail, void *ctx);
void deletions_free(struct deletions *d);
/* The host has lost its knowledge of this owner: the host restarted, or the owner is gone. */
void deletions_forget(struct deletions *d, uint32_t host, uint32_t owner);
/* Checks how `host` now lists this instance of `owner`; `s` is NULL if it does not. */
void deletions_check(struct deletions *d, uint32_t host, uint32_t owner, const char *id,
		     const struct kith_service *s);

#endif
