/* SPDX-License-Identifier: ISC */
/*
 * client/fork.h: a client in the child of fork(). The head of kith/client.h has the rules.
 *
 * A worker drops the parent's session. A child that has called setsid(), as daemon() does, keeps it
 * as c->inherited, because its open socket keeps the services listed. The child never sends on that
 * socket, which other processes may share.
 */
#ifndef KITH_CLIENT_FORK_H
#define KITH_CLIENT_FORK_H

#include <stdint.h>

struct kith_client;

/* Forgets the inherited descriptors that the program has closed or replaced. */
void kith_fork_verify(struct kith_client *c);
/* Begins a call. In a new child, this parts the client from its parent's connections. */
void kith_fork_enter(struct kith_client *c);
/* Returns true if the client has inherited services, and their process has ended. */
bool kith_fork_is_orphan(const struct kith_client *c);
/* If `id` is inherited, moves all inherited services to the client's own session. A parent that
 * still runs keeps their ids. */
void kith_fork_take_over(struct kith_client *c, const char *id, int64_t deadline_ms);
/* Closes the inherited socket once kithd knows that all its services have moved. */
void kith_fork_settle(struct kith_client *c);
/* Moves a daemon's inherited services to its own session if kithd has closed their socket. */
void kith_fork_recover(struct kith_client *c);
/* Ends a session's socket in all processes that share it, so that none recovers its services. */
void kith_fork_end_socket(int fd);

#endif
