/* SPDX-License-Identifier: ISC */
/*
 * proxy/choice.h: chooses the address for each connection of one mapping, without I/O.
 *
 * Each instance has its turn at intervals that are inverse to its weight, so every run of as many
 * connections as the weights add up to gives exact shares. A choice costs O(log n).
 *
 * Clients dial only addresses that are not avoided. Only probes dial the others, and only passing
 * clients trigger probes, so an idle proxy sends nothing.
 */
#ifndef KITH_PROXY_CHOICE_H
#define KITH_PROXY_CHOICE_H

#include "base/heap.h"
#include "base/list.h"
#include "base/rng.h"

#include <uthash.h>

enum {
	KITH_UPSTREAM_ADDRS_MAX = 4,
	KITH_RANKS_MAX = 16,
	KITH_PROBES_MAX = 32 /* of one mapping at a time */
};

#define KITH_HELD_PROBE_GAP_US (100 * KITH_MS)

struct kith_endpoint {
	struct kith_upstream *upstream;
	struct kith_addr addr;
	struct kith_link avoided; /* it is in the list while it is avoided */
	bool is_confirmed;	  /* a probe has failed too */
	int error;		  /* the errno value of the last failure */
	void *probe;		  /* of kith_choice_io; NULL: none */
	kith_us probed_at, probe_gap_us;
	kith_us rtt_us; /* measured here; 0: unknown */
};

/* One instance. It stays while connections use it, also after it has left the answer. */
struct kith_upstream {
	UT_hash_handle hh;
	struct kith_heap_node turn;
	struct kith_endpoint endpoints[KITH_UPSTREAM_ADDRS_MAX];
	uint8_t endpoint_count, tier;
	bool is_listed;
	bool lacks_role; /* it is not listed, and lacks a tag of the mapping */
	uint32_t weight, users;
	int32_t rtt_us;	  /* kithd's estimate; negative: unknown */
	double turn_left; /* while it has no turn: the part of its interval that remains */
	uint64_t answer;  /* the last one that listed it */
	const char *name; /* for the log; it follows the key */
	char key[];
};

/* One instance of kithd's answer. */
struct kith_choice_row {
	const char *key, *name;
	struct kith_addr addrs[KITH_UPSTREAM_ADDRS_MAX];
	size_t addr_count;
	uint32_t weight; /* 0: the last resort of its rank */
	unsigned rank;	 /* a lower one goes first */
	int32_t rtt_us;
};

struct kith_choice_io {
	/* Starts a probe, which ends in kith_choice_probed(). Returns NULL, with an errno value, if the
	 * address fails at once, and with 0 if this host lacks the resources. */
	void *(*probe)(void *ctx, struct kith_endpoint *e, int *error);
	void (*cancel)(void *ctx, void *probe);
	/* e->is_confirmed has changed. */
	void (*on_change)(void *ctx, const struct kith_endpoint *e);
	void *ctx;
};

struct kith_choice {
	struct kith_choice_io io;
	struct kith_upstream *upstreams; /* owned; by key */
	struct kith_tier {
		struct kith_heap turns;
		int64_t time;
	} tiers[2 * KITH_RANKS_MAX];
	struct kith_link avoided; /* the longest without a probe comes first */
	kith_us probe_at;	  /* no probe is due earlier, unless a client is held */
	size_t probe_count, confirmed_count, listed_count;
	uint64_t answer;
	struct kith_rng rng;
};

void kith_choice_init(struct kith_choice *c, struct kith_choice_io io, uint64_t seed);
/* No connection may use an instance any more. */
void kith_choice_fini(struct kith_choice *c);
/* A new answer: begin, put each row, and end. Of two rows with one key, the first counts. */
void kith_choice_begin(struct kith_choice *c);
void kith_choice_put(struct kith_choice *c, const struct kith_choice_row *row);
void kith_choice_end(struct kith_choice *c);
struct kith_upstream *kith_choice_find(const struct kith_choice *c, const char *key);
/* Ends one of u->users. That may free it. */
void kith_choice_release(struct kith_choice *c, struct kith_upstream *u);

bool kith_choice_has_any(const struct kith_choice *c);
/* Returns the next address of `same`, which may be NULL, or else takes a turn. NULL: there is none. */
struct kith_endpoint *kith_choice_next(struct kith_choice *c, struct kith_upstream *same);
/* Returns how long a try may be silent before the next one starts beside it. */
kith_us kith_choice_patience_us(const struct kith_endpoint *e);
/* The results of a client's try. The instance may have lost the address meanwhile. */
void kith_choice_failed(struct kith_choice *c, struct kith_upstream *u,
			const struct kith_addr *addr, int error);
void kith_choice_connected(struct kith_choice *c, struct kith_upstream *u,
			   const struct kith_addr *addr, kith_us took_us);
/* Starts the probes that are due. For a held client, refusing addresses are due sooner. */
void kith_choice_probe(struct kith_choice *c, bool is_held, kith_us now);
/* Takes a probe's result, 0 or an errno value. The caller has ended the probe. */
void kith_choice_probed(struct kith_choice *c, struct kith_endpoint *e, int error, kith_us now);

#endif
