/* SPDX-License-Identifier: ISC */
/*
 * agent/fork.h: closes the agents' descriptors in the child of fork().
 *
 * A worker that kept them would hold the lock and the ports, and would make a dead member look
 * like a stalled one. These functions are thread-safe.
 */
#ifndef KITH_AGENT_FORK_H
#define KITH_AGENT_FORK_H

/* Returns false with errno. */
bool kith_fork_guard(int fd);
/* Call it before closing the descriptor. Ignores an unknown one. */
void kith_fork_release(int fd);

#endif
