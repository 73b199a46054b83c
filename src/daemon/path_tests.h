/* SPDX-License-Identifier: ISC */
/*
 * daemon/path_tests.h: makes the connections of directory/families.h, and stores the results.
 *
 * A connection is reset in place of the last packet of its handshake, so no server accepts it.
 */
#ifndef KITH_DAEMON_PATH_TESTS_H
#define KITH_DAEMON_PATH_TESTS_H

#include "daemon/stored.h"
#include "directory/families.h"

enum { KITH_PATH_TESTS_MAX = 16 }; /* at once; each holds two descriptors */

/* Starts as all zeros. */
struct kith_path_tests {
	struct kith_running_test {
		struct kith_daemon *daemon; /* NULL: the slot is free */
		struct kith_path_test test;
		ev_io dials[2];
		ev_timer timeout, grace;
	} slots[KITH_PATH_TESTS_MAX];
	struct kith_stored file;
	struct kith_stored
		last_file; /* the write at the stop, which cannot wait for an earlier one */
	uint64_t stored_revision;
};

/* Call it once the directory lists the restored members. */
void kith_path_tests_restore(struct kith_daemon *d);
/* Applies answers.families. */
void kith_path_tests_configure(struct kith_daemon *d);
/* Starts the tests that are due, and returns the next deadline. */
kith_us kith_path_tests_turn(struct kith_daemon *d);
void kith_path_tests_stop(struct kith_daemon *d);

#endif
