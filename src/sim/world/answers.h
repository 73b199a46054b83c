/* SPDX-License-Identifier: ISC */
/*
 * sim/world/answers.h: the instances that a host's answers hold, as kithd selects them
 * (directory/grade.h), and how often each has entered or left.
 */
#ifndef KITH_SIM_ANSWERS_H
#define KITH_SIM_ANSWERS_H

#include "sim/world/cluster.h"

struct answers_instance {
	uint16_t port;	  /* 0 while the answer omits it */
	uint32_t changes; /* since answers_mark() */
	uint32_t run;	  /* changes since answers_end_runs() */
};

/* Makes the node rely on each member whose services it learns of, or has restored. */
void answers_rely(struct cluster_node *n, kith_us now, const struct kith_event *e);
/* Reads the changes of the node's view, and returns whether there were any. Call it after each
 * step, so that none goes uncounted. */
bool answers_update(struct cluster_node *n);
/* Frees the answers of a process that ends. */
void answers_close(struct cluster_node *n);
/* Returns the state of an instance at a running host; all zero if the host never knew it. */
struct answers_instance answers_find(struct cluster_node *n, uint32_t owner, const char *name);
/* Returns whether the host has lost all contact, and marks its answers as stale. */
bool answers_are_stale(struct cluster_node *n);
/* Returns the highest `run` of all instances at the host, and sets *owner to that of the instance. */
uint32_t answers_longest_run(const struct cluster_node *n, uint32_t *owner);
/* These set `changes` or `run` of every instance to 0, at all hosts. */
void answers_mark(struct cluster *c);
void answers_end_runs(struct cluster *c);

#endif
