/* SPDX-License-Identifier: ISC */
/*
 * api/broadcast/fleet_report.h: turns the members' answers into the reply of kith.fleet.
 *
 * Every host reports a failed member, and other shared problems. Those that the asking host sees
 * too are the survey's causes. They appear once, and a member's own state omits them.
 */
#ifndef KITH_QUERY_BROADCAST_FLEET_REPORT_H
#define KITH_QUERY_BROADCAST_FLEET_REPORT_H

#include "api/request/request.h"
#include "api/state/problems.h"
#include "codec/summary.h"
#include <kith/broadcast.h>

/* What a member means for the verdict of the fleet, the worst first. */
enum kith_fleet_rank {
	KITH_FLEET_FAILED,
	KITH_FLEET_OVERDUE,
	KITH_FLEET_DEGRADED,
	KITH_FLEET_SILENT,
	KITH_FLEET_EXCUSED,
	KITH_FLEET_WITNESS, /* degraded only by the causes */
	KITH_FLEET_HEALTHY,
	KITH_FLEET_GONE, /* left or departed; the reply omits it */
	KITH_FLEET_RANKS
};

/* The ids of a member's cluster keys; the first sends. There are none without an answer. */
struct kith_fleet_keys {
	uint8_t count;
	uint8_t ids[KITH_CLUSTER_KEYS_MAX][KITH_KEY_ID_LEN];
};

struct kith_fleet_row {
	struct kith_mid mid, issuer;
	char name[KITH_NAME_MAX + 1];
	uint32_t not_after;
	uint8_t version[3];
	struct kith_fleet_keys keys;
	enum kith_fleet_rank rank;
	uint8_t *answer; /* owned; the fields borrow from it */
	struct kith_bytes fields[KITH_SUMMARY_FIELDS];
};

struct kith_survey {
	uint32_t token, keys_token; /* of its two queries; 0 once that has ended */
	uint32_t count;
	kith_us ended;			 /* KITH_NEVER while it runs */
	struct kith_fleet_cause *causes; /* owned */
	uint32_t cause_count, cause_room;
	struct kith_problem_counts shared; /* of the causes */
	uint32_t ranked[KITH_FLEET_RANKS];
	struct kith_fleet_row rows[]; /* the query's targets come first, until it is judged */
};

/* Finds the causes, ranks the members that answered, and sorts the rows. */
void kith_fleet_judge(struct kith_app *s, struct kith_survey *v);
void kith_fleet_reply(struct kith_request *r, const struct kith_survey *v);

#endif
