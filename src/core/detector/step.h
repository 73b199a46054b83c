/* SPDX-License-Identifier: ISC */
/* core/detector/step.h: sends one step of a probe round, less what is useless or too costly. */
#ifndef KITH_CORE_STEP_H
#define KITH_CORE_STEP_H

#include "core/detector/rounds.h"

/* actions: enum kith_round_action. Adds the cost to the round. */
void kith_step_send(struct kith_node *n, struct kith_round *r, unsigned actions);
/* Returns whether the target's host answers for a process that does not. */
bool kith_step_is_stalled(struct kith_node *n, const struct kith_round *r);

#endif
