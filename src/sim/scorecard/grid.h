/* SPDX-License-Identifier: ISC */
/*
 * sim/scorecard/grid.h: the cells of the scorecard (kith-sim(1), SCORECARD).
 *
 * A cell is one event, on one background, in a cluster of one shape. The grid has one cell for each
 * pair of event and background. Their shapes are chosen so that every other pair of values occurs.
 */
#ifndef KITH_SIM_GRID_H
#define KITH_SIM_GRID_H

#include <stdint.h>

#define GRID_EVENTS(X)                                                                             \
	X(NONE, "none")                                                                            \
	X(KILL, "kill")                                                                            \
	X(POWER, "power")                                                                          \
	X(FREEZE, "freeze")                                                                        \
	X(THIRD, "third")                                                                          \
	X(SITE, "site")                                                                            \
	X(RELAYED, "relayed")                                                                      \
	X(HALVES, "halves")                                                                        \
	X(ROLLING, "rolling")                                                                      \
	X(DOUBLING, "doubling")                                                                    \
	X(DEPLOY, "deploy")                                                                        \
	X(RESTART, "restart")                                                                      \
	X(BACKLOG, "backlog")

#define GRID_BACKGROUNDS(X)                                                                        \
	X(SOUND, "sound")                                                                          \
	X(LOSS_5, "loss-5")                                                                        \
	X(LOSS_25, "loss-25")                                                                      \
	X(THIN, "thin")                                                                            \
	X(SLOW, "slow")                                                                            \
	X(STUTTERS, "stutters")                                                                    \
	X(FLAPS, "flaps")                                                                          \
	X(STARVED, "starved")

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
