/* SPDX-License-Identifier: ISC */
/*
 * base/refusals.h: parts of kithd's refusals that its clients act on. These refusals share
 * their error code with others, and released daemons send the same words, so the words must not
 * change.
 */
#ifndef KITH_BASE_REFUSALS_H
#define KITH_BASE_REFUSALS_H

#define KITH_REFUSAL_TAKEN " is registered by another running program"
#define KITH_REFUSAL_QUEUED "this program gets the id when that program ends"
#define KITH_REFUSAL_LIMIT "kithd has reached its limit of"
#define KITH_REFUSAL_TOO_FAST "applications have made too many changes"

#endif
