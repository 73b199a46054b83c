/* SPDX-License-Identifier: ISC */
/*
 * daemon/net/held.h: listeners that a service manager holds open while kithd restarts, so that
 * local queries wait in the kernel and none fails.
 *
 * - A listener arrives by sd_listen_fds(3), from a socket unit or from the manager's store.
 * - The configuration still names every address. An inherited listener only replaces bind(2).
 *   The exception is that of kithd-bridges.socket, so that enabling that unit is enough.
 * - If $FDSTORE is positive, kithd stores the listeners for local clients after each start.
 * - Gossip listeners are never stored: peers need a refused connection as evidence of a crash.
 *
 * The state is global, like the descriptor table that it describes.
 */
#ifndef KITH_DAEMON_HELD_H
#define KITH_DAEMON_HELD_H

#include "daemon/runtime/log.h"
#include "files/report.h"
#include <kith/types.h>

enum { KITH_HELD_MAX = 64 };

/* Takes over the descriptors of $LISTEN_FDS. Returns 0, or 78 with a message in r. */
[[nodiscard]] int kith_held_inherit(struct kith_report *r);
/* Returns the address of the sockets named kith-bridges, or zeros. */
struct kith_addr kith_held_bridges_addr(void);
/* Return the inherited socket with this address, which the caller then owns, or -1. */
int kith_held_take(const struct kith_addr *a, int type);
int kith_held_take_unix(const char *path);
/* Closes the stored socket with this path, if there is one, and waits until the manager has too. */
void kith_held_discard_unix(const char *path);
/* Closes all stored sockets, so that their clients are refused while the start is delayed. */
void kith_held_discard_stored(void);
/* Marks a listener for the store. Ignores -1. */
void kith_held_add(int fd);
/* Ends the start: stores the marked listeners, and closes inherited sockets that are unused. */
void kith_held_commit(struct kith_log *log);
/* Returns true if this listener outlives the process. */
bool kith_held_has(int fd);
/* Returns true if the manager created this listener, and so decides its permissions. */
bool kith_held_is_activated(int fd);

#endif
