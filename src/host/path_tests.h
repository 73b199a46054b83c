/* SPDX-License-Identifier: ISC */
/*
 * host/path_tests.h: makes the connections of directory/families.h and directory/closed.h, and
 * reports the connections of other programs.
 *
 * A connection is reset in place of the last packet of its handshake, so no server accepts it.
 */
#ifndef KITH_HOST_PATH_TESTS_H
#define KITH_HOST_PATH_TESTS_H

#include "base/list.h"
#include "host/connections.h"
#include <kith/types.h>
#include <pthread.h>

struct kith_directory;
struct kith_node;
struct kith_path_test;

/* The descriptors that the running tests may hold. The tests of families have their own, so that no
 * waiting answer queues behind a silent port. Those of ports get more if the process's limit is high. */
enum { KITH_FAMILY_FILES = 32, KITH_PORT_FILES_MIN = 64, KITH_PORT_FILES_MAX = 512 };

struct kith_path_tests {
	/* The caller sets these. */
	struct kith_directory *directory; /* borrowed; needed from the first turn on */
	struct kith_node
		*node; /* the directory's, likewise; it reports a failed port to its owner */
	/* Optional. Gets each test of families, and the result of kith_families_conclude(). */
	void (*on_families)(void *ctx, const struct kith_path_test *test, int omitted);
	void *ctx;

	int fd; /* when it is readable, call kith_path_tests_read() */
	struct kith_link running;
	uint32_t family_files, port_files;
	kith_us ends_at;    /* no running test needs attention earlier */
	kith_us look_at;    /* for connections that hang */
	kith_us uses_until; /* the last listing of accepted connections holds until then */
	uint64_t repeated_syns;

	/* A thread lists the connections, which takes long on a busy host. The tests wait for it. */
	pthread_t lister;
	enum kith_connection_kind listed;
	int listed_fd; /* in the set of `fd`; readable when the thread has its result */
	bool is_listing;
};

/* Returns false with errno. */
[[nodiscard]] bool kith_path_tests_open(struct kith_path_tests *all);
/* Abandons the running tests. `all` may also be all zeros. */
void kith_path_tests_close(struct kith_path_tests *all);
/* Takes the replies that have arrived. */
void kith_path_tests_read(struct kith_path_tests *all, kith_us now);
/* Ends and starts the tests that are due, and returns the next deadline. That is `now` if a test has
 * ended, because the directory then needs an update. */
kith_us kith_path_tests_turn(struct kith_path_tests *all, kith_us now);

#endif
