/* SPDX-License-Identifier: ISC */
/*
 * sim/world/stability.h: the invariants that kith never makes a bad network worse: the ceiling,
 * recovery and calm of kith-protocol(7), CONGESTION CONTROL.
 *
 * sim/world/watch.h takes a sample of each host once a second.
 */
#ifndef KITH_SIM_STABILITY_H
#define KITH_SIM_STABILITY_H

#include "sim/world/checker.h"

/* The stated bounds. They are not read from the core, which would then always agree with them. */
enum {
	STABILITY_WINDOW = 10,		       /* samples that a rate is averaged over */
	STABILITY_CEILING_BYTES_PER_S = 64000, /* while a third of the datagrams are late or lost */
	STABILITY_LOSSY_BYTES_PER_S = 8000, /* in the third window in which a third are dropped */
	STABILITY_LEAST_DATAGRAMS = 10,	    /* in such a window, or the host cannot see the loss */
	STABILITY_REST_BYTES_PER_S = 2000,
	STABILITY_SERVED_BYTES_PER_S = 200, /* on top of each, for each branch of a hub */
	STABILITY_CHANGES = 8
};
#define STABILITY_CALM_US (600 * KITH_SECOND) /* in which STABILITY_CHANGES are allowed */

/* The counters run from the start of the process. */
struct stability_sample {
	kith_us now;
	uint64_t detection_bytes; /* of probes and relaying, with headers */
	uint64_t payload_bytes;	  /* all that the host sent */
	uint64_t datagrams;
	uint64_t dropped, delayed; /* of those; see struct net_host */
	bool is_recovered;	   /* the time for recovery has passed */
	uint32_t served;	   /* the branches that may need this host as their hub */
	uint32_t missing;  /* a host with an instance that the answers lack, or UINT32_MAX */
	uint32_t changes;  /* the most of one instance under these conditions */
	uint32_t changing; /* the host of that instance */
};

/* All zero before the first sample. */
struct stability {
	struct stability_sample samples[3 * STABILITY_WINDOW + 1]; /* a ring */
	uint64_t count;
	uint64_t light_at; /* the count at the end of the last window with up to 25 % loss */
};

/* Adds a sample of the host, and calls `fail` for each invariant that it breaks. */
void stability_add(struct stability *s, uint32_t host, const struct stability_sample *sample,
		   checker_fail_fn *fail, void *ctx);

#endif
