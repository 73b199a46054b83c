/* SPDX-License-Identifier: ISC */
/*
 * sim/scorecard/sites.h: the cells of the scorecard outside its grid (kith-sim(1), SCORECARD).
 *
 * The grid has three sites, one link and no other news. Each of these cells has another layout: a
 * main site, and equal offices that each have a zone and a link of their own.
 */
#ifndef KITH_SIM_SITES_H
#define KITH_SIM_SITES_H

#include "sim/scorecard/score.h"

enum { SITES_CELLS = 12 };

/* Returns a name such as sites/outage. index is below SITES_CELLS. */
const char *sites_name(uint32_t index);
/* is_traced prints every decision of every node from the event on. */
void sites_run(uint32_t index, uint64_t seed, bool is_traced, double figures[SCORE_FIGURE_COUNT]);

#endif
