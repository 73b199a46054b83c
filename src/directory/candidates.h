/* SPDX-License-Identifier: ISC */
/* directory/candidates.h: the instances that a pick chooses from, for kithd and the agent. */
#ifndef KITH_DIRECTORY_CANDIDATES_H
#define KITH_DIRECTORY_CANDIDATES_H

#include "base/rendezvous.h"
#include "directory/grade.h"

/* Stores the selected instances with their places in the range, and returns their number. `out`
 * needs room for the whole range. */
uint32_t kith_candidates_list(const struct kith_selection *s,
			      struct kith_rendezvous_candidate *out);

#endif
