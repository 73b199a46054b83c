/* SPDX-License-Identifier: ISC */
/* cli/host/descendants.h: finds the processes below this one in /proc. Without a /proc of this pid
 * namespace, it finds none. */
#ifndef KITH_CLI_DESCENDANTS_H
#define KITH_CLI_DESCENDANTS_H

#include <stdint.h>
#include <sys/types.h>

enum { KITH_PIDS_MAX = 4096 };

struct kith_pids {
	unsigned count;
	pid_t at[KITH_PIDS_MAX];
};

/* Returns false if the set has that pid already, or is full. */
bool kith_pids_add(struct kith_pids *set, pid_t pid);
/* Returns 1 for a child, 2 for a grandchild and so on, and 0 for every other process. */
unsigned kith_descendant_depth(pid_t pid);
/*
 * Returns true if the standard input of the process is a pipe, other than that of this process.
 * An exiting process counts too, because its input can no longer be inspected.
 */
bool kith_descendant_is_filter(pid_t pid);
/* Adds the descendants to the set. A daemon is a process in another session. */
void kith_descendants_find(struct kith_pids *set, bool omits_daemons);
/* Returns true if a process below the ancestor has this socket open, and `if_hidden` if /proc hides
 * the answer. */
bool kith_descendants_hold(pid_t ancestor, uint32_t socket_inode, bool if_hidden);

#endif
