/* SPDX-License-Identifier: ISC */
/*
 * daemon/path_tests.h: makes the connections of directory/families.h and directory/closed.h, and
 * stores the results of the former.
 *
 * A connection is reset in place of the last packet of its handshake, so no server accepts it.
 */
#ifndef KITH_DAEMON_PATH_TESTS_H
#define KITH_DAEMON_PATH_TESTS_H

#include "daemon/stored.h"
#include "directory/closed.h"
#include "directory/families.h"

/* At once; each holds up to two descriptors. Further tests wait for their turn. */
enum { KITH_PATH_TESTS_MAX = 16, KITH_CLOSED_TESTS_MAX = 32 };

/* Starts as all zeros. */
struct kith_path_tests {
	struct kith_running_test {
		struct kith_daemon *daemon; /* NULL: the slot is free */
		struct kith_path_test test;
		ev_io dials[2];
		ev_timer timeout, grace;
	} slots[KITH_PATH_TESTS_MAX];
	struct kith_running_closed_test {
		struct kith_daemon *daemon; /* NULL: the slot is free */
		struct kith_closed_test test;
		ev_io dials[2];
		ev_timer timeout;
	} closed_slots[KITH_CLOSED_TESTS_MAX];
	struct kith_stored file;
	struct kith_stored
		last_file; /* the write at the stop, which cannot wait for an earlier one */
	uint64_t stored_revision;
};

/* Call it once the directory lists the restored members. */
void kith_path_tests_restore(struct kith_daemon *d);
/* Applies answers.families and answers.selection. */
void kith_path_tests_configure(struct kith_daemon *d);
/* Starts the tests that are due, and returns the next deadline. */
kith_us kith_path_tests_turn(struct kith_daemon *d);
void kith_path_tests_stop(struct kith_daemon *d);

#endif
