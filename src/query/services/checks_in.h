/* SPDX-License-Identifier: ISC */
/*
 * query/services/checks_in.h: the state of the health checks.
 */
#ifndef KITH_QUERY_CHECKS_IN_H
#define KITH_QUERY_CHECKS_IN_H

#include "base/rng.h"
#include "query/services/checks.h"

struct entry {
	struct kith_checked shown; /* its output is owned, or "" */
	char *output;              /* owned; NULL: "" */
	kith_us started, due;      /* due: KITH_NEVER while it runs; TTL: when it is over */
	uint64_t token;            /* of the run; 0: none */
	bool is_better;            /* what the last results in a row say, and */
	uint16_t row;              /* how many they are */
	bool is_known;             /* results, before a restart or since, support its health */
	bool is_last;              /* kith_checks_run_last() awaits its result */
};

struct group {
	char service[KITH_SERVICE_ID_MAX + 1];
	struct entry *entries; /* owned */
	uint32_t count;
	struct kith_verdict verdict;
	uint64_t revision; /* of the verdict's last change */
	bool lacks_reason; /* no result since the start supports the verdict */
	kith_us note_free_at; /* the earliest time for another change of the note alone */
	bool is_damped; /* the note says that it is held down */
	kith_us free_at[KITH_CHECKS_BETTER]; /* when it may be told to be better again; a ring */
	uint32_t next_free;
	kith_us held_until; /* it is better or has a new note, but that is not told yet; else KITH_NEVER */
};

struct kith_checks {
	struct kith_alloc alloc;
	struct kith_rng rng;
	struct group **all; /* owned, each of them too; by the id of the service */
	uint32_t count, room;
	uint64_t last_token, revision;
	uint64_t dropped; /* revision at which a service, or the host, last lost all its checks */
	kith_us deadline;
	uint64_t counted[KITH_CHECK_KIND_COUNT][KITH_SERVICE_HEALTH_COUNT];
};

#endif
