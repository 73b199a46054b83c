/* SPDX-License-Identifier: ISC */
/*
 * daemon/net/resolve.h: runs the lookups of host/lookup.h on libev.
 *
 * All questions for one name share up to two threads, so a slow name delays no other name. The
 * loop keeps running meanwhile, and can answer libnss_kith for those threads.
 *
 * - The quick thread passes over a silent name server after 2 s.
 * - The patient thread waits as long as any other program would. It starts if the quick thread is
 *   busy or slow, and so also makes up for a lost packet.
 *
 * The first complete answer ends all questions for the name.
 */
#ifndef KITH_DAEMON_RESOLVE_H
#define KITH_DAEMON_RESOLVE_H

#include "host/seeds.h"

struct ev_loop;
struct kith_resolver;

/* Receives the addresses with their ports; `why` explains a count of 0. */
typedef void (*kith_resolved_f)(void *ctx, uint64_t ticket, const struct kith_addr *addrs,
				size_t count, const char *why);

struct kith_resolver_question {
	const char *host; /* an SRV name if it begins with an underscore */
	uint16_t port;
	bool is_seed;
	bool is_target;	   /* an absolute name from a service; see kith_find_target() */
	double patience_s; /* from this age on, the failure of one thread is the answer */
	kith_resolved_f on_resolved;
	void *ctx;
	uint64_t ticket;
};

/* `why` is this pointer if the fault is kithd's, and says nothing about the name. */
extern const char kith_resolver_shortage[];

/* Returns NULL without memory or descriptors. */
struct kith_resolver *kith_resolver_new(struct ev_loop *loop);
/* Open questions get no answer. Does not wait for their threads. */
void kith_resolver_free(struct kith_resolver **resolver);
/* Asks for a host's addresses, or for those of the SRV targets. The answer comes exactly once,
 * perhaps before this returns. */
void kith_resolver_submit(struct kith_resolver *r, const struct kith_resolver_question *question);
/* The same for a seed that no client waits for. */
void kith_resolver_ask(struct kith_resolver *r, const char *host, uint16_t port,
		       kith_resolved_f on_resolved, void *ctx, uint64_t ticket);

#endif
