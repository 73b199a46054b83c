/* SPDX-License-Identifier: ISC */
/* daemon/net/resolve_find.h: the blocking half of kithd's resolver, which runs in threads. */
#ifndef KITH_DAEMON_RESOLVE_FIND_H
#define KITH_DAEMON_RESOLVE_FIND_H

#include "host/lookup.h"

enum kith_find_flag {
	KITH_FIND_PATIENT = 1, /* uses the time-outs of resolv.conf, instead of two tries of 2 s */
	KITH_FIND_SEED = 2     /* adds the name servers' addresses to those from libnss_kith */
};

enum { KITH_FIND_PATIENT_MIN_S = 6 }; /* for a name server, whatever resolv.conf allows */

/* Asks the sources of nsswitch.conf, and then the name servers if that gives no address. */
kith_find_f kith_find_host;
/* The same for an absolute name with its last dot, which /etc/hosts may list without that dot. */
kith_find_f kith_find_target;
/* Finds the addresses and ports of up to 8 random SRV targets, each in one more thread. */
kith_find_f kith_find_srv;

#endif
