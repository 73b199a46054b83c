/* SPDX-License-Identifier: ISC */
/* unit/core/core_disk.h: what the host of the node of unit/core/core_fix.h keeps over its restarts. */
#ifndef KITH_TEST_CORE_DISK_H
#define KITH_TEST_CORE_DISK_H

#include "unit/core/core_fix.h"

enum { DISK_ENTRIES = 64 };

/* Entries in the order in which they were given out. */
extern struct core_disk {
	size_t count;
	struct {
		size_t len;
		uint8_t bytes[KITH_KEPT_ENTRY_MAX];
	} entries[DISK_ENTRIES];
} disk;

int empty_disk(void **state);
/* Takes what the node gives out; returns how many. */
size_t keep(struct fix *f);
int64_t unix_ms(const struct fix *f);
/* The process ends; the next one is made `later`, its epoch not persisted yet. */
void dies_and_starts(struct fix *f, kith_us later);
/* And now it is. */
void goes_on(struct fix *f);
int give(struct fix *f, size_t i);
/* Newest first; returns how many were taken, marks included. */
size_t give_all(struct fix *f);

#endif
