/* SPDX-License-Identifier: ISC */
/*
 * daemon/net/local.h: the unix sockets that kithd listens on: for kith, for HTTP, and for the DNS. Who
 * is in the group of control.group may use them, and nobody before that is set. One that is left from a
 * crash is replaced; one that another kithd serves is not.
 */
#ifndef KITH_DAEMON_LOCAL_H
#define KITH_DAEMON_LOCAL_H

#include "base/beside.h"
#include "daemon/config/conf.h"
#include <sys/types.h>

/* Makes the directory that a socket lies in, and those above it, where they are missing: a user's run-time
 * directory starts empty, and below /usr/local there is none. A new one belongs to `owner`. */
void kith_local_make_directory(const char *socket, uid_t owner);
/* 0 and the socket, or an exit code with sentences in r. */
[[nodiscard]] int kith_local_open(int *fd, const char *path, const struct kith_conf *c,
				  struct kith_report *r);
/* Checks the control socket's path and group without opening it. Returns 0 or 78. The running kithd
 * passes its configuration as `in_use`, and any other process NULL. */
[[nodiscard]] int kith_local_check(const struct kith_conf *c, const struct kith_conf *in_use,
				   bool starts_as_root, struct kith_report *r, struct kith_report *hints);
/* Returns true if the path exists and nobody listens there. */
bool kith_local_refuses(const char *path);
/* Closes it and removes its file, unless a service manager holds it; fd -1: neither. */
void kith_local_close(int *fd, const char *path);

#endif
