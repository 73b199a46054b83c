/* SPDX-License-Identifier: ISC */
/* daemon/dialer.h: runs host/path_tests.h in kithd's loop, and logs and stores the results of
 * directory/families.h. */
#ifndef KITH_DAEMON_DIALER_H
#define KITH_DAEMON_DIALER_H

#include "daemon/stored.h"
#include "host/path_tests.h"

/* Starts as all zeros. */
struct kith_dialer {
	struct kith_path_tests tests;
	ev_io replies;
	struct kith_stored file;
	struct kith_stored
		last_file; /* the write at the stop, which cannot wait for an earlier one */
	uint64_t stored_revision;
	struct kith_stored lookups_file; /* the names of the services with a closed instance */
};

/* Returns false with errno. */
[[nodiscard]] bool kith_dialer_start(struct kith_daemon *d);
/* Call it once the directory lists the restored members. */
void kith_dialer_restore(struct kith_daemon *d);
/* Applies answers.families and answers.selection. */
void kith_dialer_configure(struct kith_daemon *d);
/* Starts the tests that are due, and returns the next deadline. */
kith_us kith_dialer_turn(struct kith_daemon *d);
void kith_dialer_stop(struct kith_daemon *d);

#endif
