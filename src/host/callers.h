/* SPDX-License-Identifier: ISC */
/*
 * host/callers.h: decides whether a caller is this host, one of its containers, or another machine.
 *
 * The kernel's route back to the caller decides. So the answer to a forged source goes to a bridge of
 * this host, and reaches no other machine.
 */
#ifndef KITH_HOST_CALLERS_H
#define KITH_HOST_CALLERS_H

#include <kith/types.h>

enum kith_caller_place : uint8_t { KITH_CALLER_OTHER, KITH_CALLER_HOST, KITH_CALLER_GUEST };

enum { KITH_CALLERS_CACHED = 1024 };

/* Starts as all zeros. */
struct kith_callers {
	struct kith_cached_caller {
		struct kith_addr addr;
		enum kith_caller_place place;
		kith_us until;
	} cache[KITH_CALLERS_CACHED];
};

/* Ignores the port. A result is kept for a second. */
enum kith_caller_place kith_callers_place(struct kith_callers *c, const struct kith_addr *caller,
					  kith_us now);
/* Returns whether Docker, podman, libvirt or LXD gives this name to a bridge with this address. */
bool kith_is_guest_bridge(const char *name, const struct kith_addr *own);

#endif
