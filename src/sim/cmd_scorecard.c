/* SPDX-License-Identifier: ISC */
/* `kith-sim scorecard`: runs cells with several seeds, and prints a row of figures for each. */
#include "sim/command.h"

#include "sim/scorecard/cell.h"
#include "sim/scorecard/sites.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { RUNS_MAX = 100, NAME_COLUMNS = 32, FIGURE_COLUMNS = 18, CELLS = GRID_PRODUCT + SITES_CELLS };

const struct sim_flag sim_scorecard_flags[] = {
	{"seed", "N", "first seed (default 1)"},
	{"runs", "N", "seeds for each cell, 1 to 100 (default 3)"},
	{"list", NULL, "print the names of the cells, and run none"},
	{"trace", NULL, "also print every decision of every node, from the event on"},
	SIM_CLEAR_FLAG,
	{NULL, NULL, NULL},
};

/* The cells of sites.h follow those of the product, and patterns select them too. */
static struct grid_cell cell_at(uint32_t index)
{
	struct grid_cell cell = {.is_in_grid = true};

	if (index < GRID_PRODUCT)
		return grid_cell_at(index);
	snprintf(cell.name, sizeof(cell.name), "%s", sites_name(index - GRID_PRODUCT));
	return cell;
}

/* A pattern selects among the grid, and a full name among the whole product. */
static bool matches(const char *pattern, const struct grid_cell *cell)
{
	return strcmp(pattern, cell->name) == 0 ||
	       (cell->is_in_grid && fnmatch(pattern, cell->name, 0) == 0);
}

static bool choose_cells(const char *pattern, bool is_chosen[CELLS])
{
	bool has_match = false;

	for (uint32_t i = 0; i < CELLS; i++) {
		const struct grid_cell cell = cell_at(i);

		if (matches(pattern, &cell))
			has_match = is_chosen[i] = true;
	}
	if (!has_match)
		fprintf(stderr,
			"kith-sim: '%s' matches no cell: use a name from --list, or a pattern such "
			"as 'third/*'\n",
			pattern);
	return has_match;
}

static int ascending(const void *a, const void *b)
{
	const double x = *(const double *)a, y = *(const double *)b;

	return (x > y) - (x < y);
}

static void print_headings(void)
{
	printf("%-*s", NAME_COLUMNS, "# least/median/worst");
#define X(name, heading) printf(" %*s", FIGURE_COLUMNS, heading);
	SCORE_FIGURES(X)
#undef X
	putchar('\n');
}

static void print_row(uint32_t index, uint64_t seed, uint64_t runs, bool is_traced)
{
	const struct grid_cell cell = cell_at(index);
	double figures[RUNS_MAX][SCORE_FIGURE_COUNT];

	for (uint64_t run = 0; run < runs; run++)
		if (index < GRID_PRODUCT)
			cell_run(&cell, seed + run, is_traced, figures[run]);
		else
			sites_run(index - GRID_PRODUCT, seed + run, is_traced, figures[run]);
	printf("%-*s", NAME_COLUMNS, cell.name);
	for (int figure = 0; figure < SCORE_FIGURE_COUNT; figure++) {
		const int decimals = figure < SCORE_SENT || figure == SCORE_BEHIND;
		double values[RUNS_MAX] = {0};
		char text[64];

		for (uint64_t run = 0; run < runs; run++)
			values[run] = figures[run][figure];
		qsort(values, runs, sizeof(values[0]), ascending);
		snprintf(text, sizeof(text), "%.*f/%.*f/%.*f", decimals, values[0], decimals,
			 values[runs / 2], decimals, values[runs - 1]);
		printf(" %*s", FIGURE_COLUMNS, text);
	}
	putchar('\n');
	fflush(stdout);
}

enum sim_exit sim_cmd_scorecard(const struct sim_args *a)
{
	bool is_chosen[CELLS] = {false};
	uint64_t seed, runs;

	if (!sim_args_number(a, "seed", 0, UINT64_MAX, 1, &seed) ||
	    !sim_args_number(a, "runs", 1, RUNS_MAX, 3, &runs))
		return SIM_USAGE;
	if (a->operand_count == 0)
		(void)choose_cells("*", is_chosen);
	for (int i = 0; i < a->operand_count; i++)
		if (!choose_cells(a->operands[i], is_chosen))
			return SIM_USAGE;
	if (!sim_args_has(a, "list"))
		print_headings();
	for (uint32_t i = 0; i < CELLS; i++) {
		const struct grid_cell cell = cell_at(i);

		if (is_chosen[i] && sim_args_has(a, "list"))
			puts(cell.name);
		else if (is_chosen[i])
			print_row(i, seed, runs, sim_args_has(a, "trace"));
	}
	return SIM_HELD;
}
