/* SPDX-License-Identifier: ISC */
/* sim/world/user_events.h: sends user events in a simulated cluster, and reads the stored ones. */
#ifndef KITH_SIM_USER_EVENTS_H
#define KITH_SIM_USER_EVENTS_H

#include "sim/world/cluster.h"

#include <kith/broadcast.h>

struct user_events {
	uint32_t count, expired; /* the first includes the second */
	uint32_t lost;		 /* reported as missing before them */
	uint32_t last_seq;
	bool has_epochs_reversed; /* an event follows one of a later epoch */
};

/* Sends one event with a payload of its own. Returns the result of kith_node_user_event(). */
int user_events_send(struct cluster *c, uint32_t origin, const char *name, size_t payload_bytes);
/* Counts the origin's events with this name that a running host stores. */
struct user_events user_events_read(struct cluster *c, uint32_t host, uint32_t origin,
				    const char *name);

#endif
