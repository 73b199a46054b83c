/* SPDX-License-Identifier: ISC */
/* base/grace.h: the value that kithd and kith-sim pass to kith_node_service_grace(). */
#ifndef KITH_BASE_GRACE_H
#define KITH_BASE_GRACE_H

#include <kith/types.h>

/* A session that was not stored must register again, and `kith run` tries that every second. */
#define KITH_INVENTORY_GRACE_US (2 * KITH_SECOND)

#endif
