/* SPDX-License-Identifier: ISC */
/*
 * host/lookup.h: resolves host names with getaddrinfo(), without blocking the event loop.
 *
 * Each lookup is a detached thread that sends its answer to a socket pair. It shares no memory
 * with its caller, so a shutdown never waits for a name server.
 */
#ifndef KITH_HOST_LOOKUP_H
#define KITH_HOST_LOOKUP_H

#include "host/seeds.h"

struct kith_lookup_query {
	const char *host;
	uint16_t port;
	unsigned flags; /* for the caller's own kith_find_f */
};

struct kith_lookup_answer {
	uint64_t ticket;
	size_t count;
	size_t found; /* addrs is a random sample of a longer answer */
	struct kith_addr addrs[KITH_RESOLVED_MAX];
	char why[128];	    /* if count is 0 */
	bool is_shortage;   /* of descriptors or memory, so the name may well exist */
	bool is_incomplete; /* a source was silent, or failed for the moment */
};

/* Fills in the answer. It runs in the lookup's thread, and may block. */
typedef void kith_find_f(struct kith_lookup_query query, struct kith_lookup_answer *answer);

/* Finds the usable addresses of a host name. IPv4 comes first unless the answer is a sample. */
kith_find_f kith_lookup_host;
/* Returns whether the answer has only the loopback addresses that /etc/hosts gives to this host's
 * own name. Other hosts get other addresses for that name. */
bool kith_lookup_is_own_alias(const char *host, const struct kith_lookup_answer *answer);
/* Like kith_lookup_host(), but adds those other addresses. */
kith_find_f kith_lookup_seed;
/* Returns the slot of item number `index` in a random sample; `size` or more leaves it out. */
size_t kith_lookup_slot(size_t index, size_t size);
void kith_lookup_add(struct kith_lookup_answer *answer, struct kith_addr addr);
void kith_lookup_explain(struct kith_lookup_answer *answer, const char *why);

/* Starts a lookup that answers through a copy of fd. Returns 0 or an errno value. */
int kith_lookup_start(int fd, kith_find_f *find, struct kith_lookup_query query, uint64_t ticket);

#endif
