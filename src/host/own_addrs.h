/* SPDX-License-Identifier: ISC */
/* host/own_addrs.h: the addresses of this host's interfaces, read on demand. */
#ifndef KITH_HOST_OWN_ADDRS_H
#define KITH_HOST_OWN_ADDRS_H

#include <kith/types.h>

/* Listing thousands takes milliseconds, so the questions share one list. Starts as all zeros. */
struct kith_own_addrs {
	struct kith_addr *all; /* owned and sorted; NULL until it is read */
	size_t count;
	bool has_podman_bridge;
};

/* Fills the struct, unless it is filled already. The questions below call it themselves. */
void kith_own_addrs_read(struct kith_own_addrs *own);
/* Ignores the port. Returns false if the system does not list the interfaces. */
bool kith_own_addrs_has(struct kith_own_addrs *own, struct kith_addr addr);
/* Sets the host of *addr to an IPv4 address outside loopback. Returns false if there is none. */
bool kith_own_addrs_pick_ipv4(struct kith_own_addrs *own, struct kith_addr *addr);
/* Frees the list, so that the next question reads it again. */
void kith_own_addrs_clear(struct kith_own_addrs *own);

#endif
