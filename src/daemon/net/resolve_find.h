/* SPDX-License-Identifier: ISC */
/* daemon/net/resolve_find.h: the blocking half of kithd's resolver, which runs in threads. */
#ifndef KITH_DAEMON_RESOLVE_FIND_H
#define KITH_DAEMON_RESOLVE_FIND_H

#include "host/lookup.h"

/* kith_lookup_host() with kithd's time-outs. */
kith_find_f kith_find_host;
/* Finds the addresses and ports of up to 8 random SRV targets, each in one more thread. */
kith_find_f kith_find_srv;

#endif
