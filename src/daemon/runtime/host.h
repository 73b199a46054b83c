/* SPDX-License-Identifier: ISC */
/*
 * daemon/runtime/host.h: what the parts of the daemon share: the loop, the node, what is read of it,
 * and the log. The order of things in one turn of the loop is daemon/daemon.h's.
 */
#ifndef KITH_DAEMON_HOST_H
#define KITH_DAEMON_HOST_H

#include "daemon/runtime/counters.h"
#include "daemon/runtime/log.h"
#include <kith/kith.h>

struct ev_loop;
struct kith_directory;
struct kith_monitors;
struct kith_netwatch;
struct kith_networks;

struct kith_host {
	struct ev_loop *loop;
	struct kith_node *node;
	struct kith_directory *directory; /* of the node */
	struct kith_netwatch *netwatch;
	const struct kith_networks *local_networks;
	const struct kith_monitors *monitors;
	struct kith_chaos *chaos; /* the injected fault, or NULL */
	struct kith_control *control; /* borrowed, or NULL */
	struct kith_log *log;
	struct kith_limit_counters limits;
	const char *cluster; /* its name */
};

#endif
