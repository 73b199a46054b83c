/* SPDX-License-Identifier: ISC */
/* containers/health.h: decides whether a container's instance passes, without I/O. */
#ifndef KITH_CONTAINERS_HEALTH_H
#define KITH_CONTAINERS_HEALTH_H

#include "containers/service.h"

/* One run of a container, from its start. The engine reports its end late, and not at all while it is
 * down. Starts as all zeros. */
struct kith_run {
	int64_t stopping_until_ms;
	bool has_exited; /* by its pidfd */
};

enum kith_listener { KITH_LISTENER_NONE, KITH_LISTENER_LOOPBACK, KITH_LISTENER_FOUND };

/* Takes a kill event. Only a signal that stops the container counts. */
void kith_run_take_kill(struct kith_run *run, const struct kith_container *c, int signal,
			int64_t now_ms);
/* Takes a new inspection, and moves `fresh` into `known`. Returns true if a new run has begun. */
bool kith_run_take_facts(struct kith_run *run, struct kith_container *known,
			 struct kith_container *fresh);
/* Returns the reason why the instance is critical whatever its sockets are, or NULL. */
const char *kith_health_obstacle(const struct kith_container *c, const struct kith_run *run,
				 const char *fault, int64_t now_ms);
/* Writes the reason why these sockets make it critical, or "". */
void kith_health_of_listener(enum kith_listener found, struct kith_inner_port port,
			     char note[KITH_FAULT_SIZE]);
/* Returns the pause before the next look at an instance's sockets. A look costs the kernel
 * milliseconds, so all waiting instances share 20 looks a second, and the others share two.
 * `peers` counts the instances in the same state. waited_ms is negative for one that listens. */
int64_t kith_health_look_gap_ms(size_t peers, int64_t waited_ms);

#endif
