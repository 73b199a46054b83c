/* SPDX-License-Identifier: ISC */
#include "sim/scorecard/grid.h"

#include <stdio.h>

#define X(name, word) word,
static const char *const event_words[] = {GRID_EVENTS(X)};
static const char *const background_words[] = {GRID_BACKGROUNDS(X)};
#undef X
static const uint32_t sizes[GRID_SIZES] = {20, 100, 300};

/* Many services are slow to simulate, so those events mostly get the smallest size. On the thin
 * link they get zones, and every host has an instance. */
static uint32_t shape_of(uint32_t event, uint32_t background)
{
	const uint32_t zones = (event + background / 2) % 2, used = (event / 2 + background) % 2;
	uint32_t size = (event + background) % GRID_SIZES;

	if (grid_changes_services(event) && background == GRID_THIN)
		return 4 + 2 + 1;
	if (grid_changes_services(event))
		size = background == GRID_SOUND ? GRID_SIZES - 1 : 0;
	return 4 * size + 2 * zones + used;
}

struct grid_cell grid_cell_at(uint32_t index)
{
	const uint32_t event = index / GRID_SHAPES / GRID_BACKGROUND_COUNT;
	const uint32_t background = index / GRID_SHAPES % GRID_BACKGROUND_COUNT;
	const uint32_t size = index / 4 % GRID_SIZES, zones = index / 2 % 2, used = index % 2;
	struct grid_cell cell = {
		.event = event,
		.background = background,
		.hosts = sizes[size],
		.has_zones = zones,
		.is_all_used = used,
		.is_in_grid = index % GRID_SHAPES == shape_of(event, background),
	};

	snprintf(cell.name, sizeof(cell.name), "%s/%s/%u/%s/%s", event_words[event],
		 background_words[background], cell.hosts, zones ? "zones" : "flat",
		 used ? "all" : "few");
	return cell;
}
