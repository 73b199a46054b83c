/* SPDX-License-Identifier: ISC */
/* Idempotency keys and the outcome of a change, for the command and the library. */
#ifndef KITH_CLIENT_OUTCOME_H
#define KITH_CLIENT_OUTCOME_H

#include "base/refusals.h"
#include "client/exchange.h"

#include <kith/client.h>

/* Sets the key for the connection's next change. Arguments and errors as for kith_exchange_call(). */
[[nodiscard]] int kith_exchange_set_key(struct kith_exchange *x, const char *key,
					struct kith_reply *reply, int64_t deadline_ms);
/* Returns the outcome of a sent request from the result of kith_exchange_receive(). `reply` may be
 * NULL. */
enum kith_client_outcome kith_exchange_outcome(int rc, struct kith_reply *reply);
/* Returns true if a successful reply reports that its change is not on disk. */
bool kith_exchange_is_unstored(const struct kith_reply *reply);

/* The rule for retrying. Returns the cause if the request that ended with `rc` may succeed later as
 * it is. `reply` may be NULL. */
enum kith_temporary kith_exchange_temporary(const struct kith_exchange *x, int rc,
					    struct kith_reply *reply);
/* Returns true if kithd closed the connection before it had read the request. */
bool kith_exchange_is_unread(const struct kith_exchange *x);
/* Decides on a request that is safe to repeat. If kithd restarts and time remains, this pauses and
 * returns true. *has_seen_stop starts as false, so that a kithd that is simply down costs no time. */
bool kith_await_restart(enum kith_temporary cause, bool *has_seen_stop, int64_t deadline_ms);

#endif
