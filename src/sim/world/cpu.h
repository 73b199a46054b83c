/* SPDX-License-Identifier: ISC */
/*
 * sim/world/cpu.h: processor time that hosts share, as on a hypervisor or under a container's
 * limit.
 *
 * Without a budget, work takes no time. With one, a process runs in turns, like kithd's event loop:
 *
 *	1. Input or a deadline puts it on the run queue; at the head, if it is below its fair share.
 *	2. At the head of the queue, it reads a batch of input.
 *	3. It pays for that work in time slices, and returns to the end of the queue after each.
 *	4. It runs its timers and sends its output, and pays for those too.
 */
#ifndef KITH_SIM_CPU_H
#define KITH_SIM_CPU_H

#include "sim/world/cluster.h"

struct cpu_budget {
	struct cpu_budget *next;
	struct cluster *cluster;
	uint32_t millicores; /* at least 1; may change at any time */
	struct cpu_task *first, *last;
	uint32_t hosts, waiting;
	uint64_t share_ns; /* the fair share so far of a task that never sleeps */
	bool is_busy;
	uint64_t used_ns;
	kith_us longest_turn_us; /* from step 1 to the output of step 4 */
};

/* The cluster owns the budget. */
struct cpu_budget *cpu_budget_new(struct cluster *c, uint32_t millicores);
/* Moves the host to the budget, from its next time slice on. */
void cpu_assign(struct cpu_budget *b, uint32_t host);
/* Returns the host's even share of its budget, or UINT32_MAX without one. */
uint32_t cpu_millicores(const struct cluster_node *n);
/* Schedules a turn. Returns false if the host has no budget. */
bool cpu_wake(struct cluster *c, uint32_t host);
void cpu_fini(struct cluster *c);

#endif
