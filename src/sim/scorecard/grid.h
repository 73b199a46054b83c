/* SPDX-License-Identifier: ISC */
/*
 * sim/scorecard/grid.h: the cells of the scorecard (kith-sim(1), SCORECARD).
 *
 * A cell is one event, on one background, in a cluster of one shape. The grid has one cell for each
 * pair of event and background. Their shapes are chosen so that every other pair of values occurs.
 *
 * A cluster has 20, 100 or 300 hosts in three sites, which are zones unless it is flat. The main
 * site has half of the hosts, an office has ten (four of 20), and a second site has the rest. Every
 * host uses one service, which has an instance on all hosts, or on a few: three in the office and
 * seven elsewhere. A single failure strikes one of the office's instances, the victim.
 *
 * The measurement lasts 100 s from the event. After 70 s, links come back and a frozen host
 * continues. score.h defines the figures, and compares the answers every 100 ms.
 */
#ifndef KITH_SIM_GRID_H
#define KITH_SIM_GRID_H

#include <stdint.h>

#define GRID_EVENTS(X)                                                                             \
	X(NONE, "none")                                                                            \
	X(KILL, "kill")		/* the victim's daemon is killed */                                \
	X(POWER, "power")	/* the victim loses power */                                       \
	X(FREEZE, "freeze")	/* the victim's processes stop */                                  \
	X(THIRD, "third")	/* every third host loses power */                                 \
	X(SITE, "site")		/* the office is cut off */                                        \
	X(RELAYED, "relayed")	/* the office and the second site lose only their own link */      \
	X(HALVES, "halves")	/* the main site is cut off */                                     \
	X(ROLLING, "rolling")	/* every 3 s, a twentieth of the daemons restart */                \
	X(DOUBLING, "doubling") /* half of the hosts join the other half at once */                \
	X(DEPLOY, "deploy")	/* the main site replaces 500 other instances at once */           \
	X(RESTART, "restart")	/* a daemon restarts with 500 unchanged services */                \
	X(BACKLOG, "backlog")	/* the office misses a minute and 650 replaced instances */

#define GRID_BACKGROUNDS(X)                                                                        \
	X(SOUND, "sound")                                                                          \
	X(LOSS_5, "loss-5")                                                                        \
	X(LOSS_25, "loss-25")                                                                      \
	X(THIN, "thin")		/* the office has 1 Mbit/s, 40 ms and a queue of 500 ms */         \
	X(SLOW, "slow")		/* the office has a round trip of 200 ms */                        \
	X(STUTTERS, "stutters") /* the victim has paused twice for 2.8 s */                        \
	X(FLAPS, "flaps")	/* the office has been cut off four times for 15 s */              \
	X(STARVED, "starved")	/* the hosts share five times their idle processor time */

#define X(name, word) GRID_##name,
enum grid_event { GRID_EVENTS(X) GRID_EVENT_COUNT };
enum grid_background { GRID_BACKGROUNDS(X) GRID_BACKGROUND_COUNT };
#undef X

enum {
	GRID_SIZES = 3,
	GRID_SHAPES = GRID_SIZES * 2 * 2,
	GRID_PRODUCT = GRID_EVENT_COUNT * GRID_BACKGROUND_COUNT * GRID_SHAPES
};

struct grid_cell {
	enum grid_event event;
	enum grid_background background;
	uint32_t hosts;
	bool has_zones;
	bool is_all_used; /* every host has an instance, instead of ten hosts */
	bool is_in_grid;
	char name[48]; /* such as third/loss-5/300/zones/few */
};

static inline bool grid_changes_services(enum grid_event event)
{
	return event >= GRID_DEPLOY;
}

/* Returns a cell of the whole product. index is below GRID_PRODUCT. */
struct grid_cell grid_cell_at(uint32_t index);

#endif
