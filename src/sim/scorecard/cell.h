/* SPDX-License-Identifier: ISC */
/*
 * sim/scorecard/cell.h: runs one cell of the scorecard. It forms the cluster, sets the background,
 * and then measures the event and the recovery from it.
 */
#ifndef KITH_SIM_CELL_H
#define KITH_SIM_CELL_H

#include "sim/scorecard/grid.h"
#include "sim/scorecard/score.h"

/* is_traced prints every decision of every node from the event on. */
void cell_run(const struct grid_cell *cell, uint64_t seed, bool is_traced,
	      double figures[SCORE_FIGURE_COUNT]);

#endif
