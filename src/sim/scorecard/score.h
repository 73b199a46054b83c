/* SPDX-License-Identifier: ISC */
/*
 * sim/scorecard/score.h: compares each host's answers with the instances that the host can reach.
 *
 * A program has no relay, so an instance is reachable only if the direct path is open both ways.
 * The hosts that run at score_begin() are judged, except while their daemon is down or stopped.
 */
#ifndef KITH_SIM_SCORE_H
#define KITH_SIM_SCORE_H

#include "sim/world/cluster.h"

#define SCORE_SERVICE "web" /* a host registers it before any other */
enum { SCORE_LINK = 1 };    /* that of the office */

/* Columns: name, heading. */
#define SCORE_FIGURES(X)                                                                           \
	X(NAMED, "named_s")	    /* the longest that one host names one unreachable instance */ \
	X(MISSING, "missing_s")	    /* the longest that one host omits one reachable instance */   \
	X(CHANGES, "changes")	    /* instances that enter or leave the answer, per host */       \
	X(SENT, "sent_kb")	    /* by the busiest sender */                                    \
	X(RECEIVED, "received_kb")  /* addressed to the busiest receiver, even a dead one */       \
	X(LINK_KB, "link_kb")	    /* offered to SCORE_LINK in both directions */                 \
	X(BEHIND, "behind_s")	    /* until the goal of score_await() first holds */              \
	X(SUSPICIONS, "suspicions") /* signed by all hosts */

#define X(name, heading) SCORE_##name,
enum score_figure { SCORE_FIGURES(X) SCORE_FIGURE_COUNT };
#undef X

struct score;

typedef bool score_goal(struct cluster *c);

/* Returns a cluster in which every host uses every service. No host runs yet. name is borrowed. */
struct cluster *score_cluster(uint32_t hosts, uint64_t seed, const char *name);
/* Starts to measure such a cluster, and resets the network's byte counts. is_traced prints every
 * decision of every node from now on. score_end() frees the result. */
struct score *score_begin(struct cluster *c, bool is_traced);
/* Counts the host's instance as up while its daemon is down, as in an announced restart. */
void score_keep_up(struct score *s, uint32_t host);
/* Starts the clock of SCORE_BEHIND, which stays 0 without a goal. */
void score_await(struct score *s, score_goal *goal);
/* Runs the cluster, and reads the answers every 100 ms. Faults may change only between calls. */
void score_run(struct score *s, kith_us during_us);
void score_end(struct score *s, double figures[SCORE_FIGURE_COUNT]);

#endif
