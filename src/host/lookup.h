/* SPDX-License-Identifier: ISC */
/*
 * host/lookup.h: resolves host names with getaddrinfo(), without blocking the agent.
 *
 * Each lookup is a detached thread that sends its answer to a socket pair. It shares no memory
 * with the agent, so closing the agent never waits for a name server.
 */
#ifndef KITH_HOST_LOOKUP_H
#define KITH_HOST_LOOKUP_H

#include "host/seeds.h"

struct kith_lookup_answer {
	uint64_t ticket;
	size_t count;
	struct kith_addr addrs[KITH_RESOLVED_MAX];
	char why[128]; /* if count is 0 */
};

/* Starts a lookup that answers through a copy of fd. Returns 0 or an errno value. */
int kith_lookup_start(int fd, const char *host, uint16_t port, uint64_t ticket);

#endif
