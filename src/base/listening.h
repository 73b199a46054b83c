/* SPDX-License-Identifier: ISC */
/* base/listening.h: what listens on a port of this host. host/bound.h finds that out, and kithd and
 * the agent publish their services accordingly. */
#ifndef KITH_BASE_LISTENING_H
#define KITH_BASE_LISTENING_H

#include "base/time.h"

enum kith_listening {
	KITH_LISTENING_UNKNOWN, /* the sockets prove nothing, so the service counts as working */
	KITH_LISTENING_NONE,
	KITH_LISTENING_LOOPBACK, /* and at no other address */
	KITH_LISTENING_IPV4,
	KITH_LISTENING_IPV6,
	KITH_LISTENING_BOTH
};

#define KITH_LISTENING_LOOPBACK_NOTE                                                               \
	"it listens only on loopback, where other hosts cannot reach it"

/* Returns the time until the next listing, quiet_us after the last change. A listing costs more than
 * all else on an idle host, and servers start soon after a change. It is urgent while the health of
 * a service depends on it. */
static inline kith_us kith_listening_gap_us(kith_us quiet_us, bool is_urgent)
{
	const kith_us max_us = (is_urgent ? 10 : 30) * KITH_SECOND;

	return kith_us_max(2 * KITH_SECOND, kith_us_min(quiet_us / 2, max_us));
}

#endif
