/* SPDX-License-Identifier: ISC */
/*
 * daemon/net/grants.h: decides the access of a client of the application socket. Every user may
 * connect to that socket; the kernel reports the groups that the client had at that moment.
 */
#ifndef KITH_DAEMON_GRANTS_H
#define KITH_DAEMON_GRANTS_H

#include "api/state/host.h"
#include "daemon/config/conf.h"
#include <sys/types.h>

struct kith_grant {
	bool is_for_all;
	size_t count;
	gid_t groups[KITH_GROUPS_MAX];
};

struct kith_grants {
	struct kith_grant app, read;
};

/* Reads control.app-group and control.read-group. Returns false if they grant nothing. */
bool kith_grants_read(struct kith_grants *g, const struct kith_conf *c);
/* Returns the access of the socket's peer, which is never KITH_ACCESS_FULL. Root counts as an
 * application in any group, so that a program behaves alike under every user. */
enum kith_access kith_grants_access(const struct kith_grants *g, int fd);

#endif
