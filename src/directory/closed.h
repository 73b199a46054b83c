/* SPDX-License-Identifier: ISC */
/*
 * directory/closed.h: finds the instances whose ports drop this host's connections.
 *
 *	kith_closed_look_up() -> kith_closed_next() -> a connection -> kith_closed_conclude()
 *
 * 1. After a lookup, this host tests each owner's gossip port until that replies once. A refusal
 *    is a reply too. On a sound network, that is the only test.
 * 2. While the gossip port is silent, this host tests the ports of the instance.
 * 3. The instance is closed if all those ports are silent. A service on UDP drops TCP and works,
 *    so an instance of the service must also have accepted TCP, or the owner must be silent.
 *
 * grade.h omits a closed instance only from an answer that keeps a preferred one, and not for a
 * client on another host. The caller makes the connections; an embedded member makes none.
 */
#ifndef KITH_DIRECTORY_CLOSED_H
#define KITH_DIRECTORY_CLOSED_H

#include "directory/families.h"

struct kith_ranked;

/* Each of these starts as zeros. */
struct kith_closed {
	struct kith_ranked *queue; /* every port under test, by the time of its next test */
	kith_us paced_until;	   /* no test starts earlier */
	uint32_t moves;		   /* of the local node; each makes all gossip ports untested */
	bool is_on;
};

struct kith_closed_member {
	struct kith_ranked *ports; /* owned, by number; 0 is the gossip port */
	uint32_t open_in;	   /* 1 + kith_closed.moves when its gossip port replied, or 0 */
};

struct kith_closed_name {
	kith_us witness_at; /* no further instance is tested for `accepts_tcp` before then */
	kith_us witness_gap_us;
	uint32_t witness_turn; /* the place of the next such instance */
	uint8_t lookup_ages;   /* reviews of age until the lookup is forgotten */
	bool accepts_tcp;      /* an instance has accepted a test */
};

struct kith_closed_test {
	struct kith_path_test path; /* to[1] has the family 0 unless the member has both families */
	kith_us started_at;
	kith_us timeout_us;
};

/* The ports that are silent together with their member's gossip port. */
struct kith_closed_summary {
	uint32_t count;
	const struct kith_member *member; /* of the first, by name and number; NULL without any */
	uint16_t port;
};

/* Starts or ends the tests. While they are off, no instance is closed. */
void kith_closed_configure(struct kith_directory *d, bool is_on);
/* Reports a lookup of a service, whose owners are then tested for an hour or two. Changes no entry
 * of the directory. */
void kith_closed_look_up(struct kith_directory *d, struct kith_bytes name);
/* Returns false if no test is due. Each test must end in kith_closed_conclude(). */
bool kith_closed_next(struct kith_directory *d, kith_us now, struct kith_closed_test *test);
kith_us kith_closed_deadline(const struct kith_closed *c);
/* Applies test->path.results. If `was_made` is false, the test is only repeated later. */
void kith_closed_conclude(struct kith_directory *d, const struct kith_closed_test *test,
			  bool was_made);
/* Covers one member of the directory, or all for NULL. */
struct kith_closed_summary kith_closed_summarize(const struct kith_directory *d,
						 const struct kith_member *m);

#endif
