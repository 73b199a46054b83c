/* SPDX-License-Identifier: ISC */
/*
 * daemon/net/control.h: the sockets of the RPC: the unix socket for kith, and, if configured, the
 * application socket and Serf's TCP listener. Bytes go to front/rpc/rpc.h's server and back; nothing
 * is understood here.
 */
#ifndef KITH_DAEMON_CONTROL_H
#define KITH_DAEMON_CONTROL_H

#include "daemon/config/conf.h"
#include "daemon/net/grants.h"
#include "daemon/runtime/host.h"
#include "front/rpc/rpc.h"

struct kith_control;

/* Listening sockets, opened before the node exists. */
struct kith_control_sockets {
	int local, tcp;        /* -1 = none */
	char path[256];        /* of the unix socket */
	struct kith_addr addr; /* of the TCP listener */
	int app;               /* the application socket; open only if it has a path */
	char app_path[256];
	struct kith_grants grants;
};

/* 0, or an exit code with sentences in r. */
[[nodiscard]] int kith_control_open(struct kith_control_sockets *s, const struct kith_conf *c,
				    struct kith_report *r);
/* Closes them and removes the unix socket. */
void kith_control_close(struct kith_control_sockets *s);

/* Serves them; all is borrowed, the sockets too. NULL: no memory. */
struct kith_control *kith_control_new(struct kith_host *host, struct kith_rpc *rpc,
				      const struct kith_control_sockets *s);
void kith_control_free(struct kith_control **c);
/* Writes what the server has ready; once at the end of each turn of the loop. */
void kith_control_flush(struct kith_control *c);
/* No client holds bytes that are still to be sent. */
bool kith_control_is_flushed(const struct kith_control *c);

/* Both clocks, as the server wants them. */
struct kith_rpc_time kith_control_time(void);
/* Identifies the client of a connected socket. */
struct kith_rpc_caller kith_control_caller(int fd);

#endif
