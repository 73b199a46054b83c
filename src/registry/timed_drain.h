/* SPDX-License-Identifier: ISC */
/*
 * registry/timed_drain.h: the operator's drains that last for a given time.
 *
 * The timed drain of a service belongs to its id, and is independent of the plain drain, which
 * belongs to one registration. The host's plain drain already outlasts everything, so the timed drain
 * of the host is that drain with an end. In each function, an id of NULL means the host.
 */
#ifndef KITH_QUERY_TIMED_DRAIN_H
#define KITH_QUERY_TIMED_DRAIN_H

#include "registry/overrides.h"

/* Returns the reason for a drain without an end that covers the id, or NULL. Here, "" is the host. */
const char *kith_lasting_drain_reason(const struct kith_offers *o, const char *id);
/* Drains until that time, which is `until_s` in unix time, in place of an earlier timed drain.
 * A drain without an end stays. The id need not be registered.
 * See kith_offers_drain() for the reason and the errors; KITH_EFULL: too many ids have overrides. */
[[nodiscard]] int kith_timed_drain_start(struct kith_offers *o, kith_us now, const char *id,
					 const char *reason, kith_us until, uint32_t until_s);
/* Call it after the operator's plain drain or undrain, which replaces a timed drain. The errors of
 * kith_node_service_put(). */
[[nodiscard]] int kith_timed_drain_cancel(struct kith_offers *o, kith_us now, const char *id);
/* Does that for the host and for all ids. */
[[nodiscard]] int kith_timed_drain_cancel_all(struct kith_offers *o, kith_us now);

/* Ends one drain whose time is over, and stores its id: "" for the host. Returns false if there is
 * none. No drain ends while the host shuts down. */
bool kith_timed_drain_expire(struct kith_offers *o, kith_us now, char id[KITH_SERVICE_ID_MAX + 1]);
/* Returns when to call that function next, or KITH_NEVER. */
kith_us kith_timed_drain_deadline(const struct kith_offers *o);

#endif
