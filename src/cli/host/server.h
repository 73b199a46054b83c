/* SPDX-License-Identifier: ISC */
/* cli/host/server.h: lets `kith run` wait until a program without a check has opened its socket. */
#ifndef KITH_CLI_SERVER_H
#define KITH_CLI_SERVER_H

#include "cli/common/args.h"
#include "cli/host/child.h"
#include "host/bound.h"

/* Starts as all zeros, which awaits nothing. */
struct kith_server {
	uint16_t port; /* 0 once the wait is over */
	int64_t since_ms;
	bool is_reported;
	struct kith_bound seen; /* the sockets at the last look */
};

/* Call it before the program starts. Begins the wait, unless the flags give a check or the address
 * of another host, or systemd passes the sockets. */
void kith_server_await(struct kith_server *s, const struct kith_args *a, uint16_t port);
/* Looks at the sockets, and reports a long wait. Returns false for good once the program may be
 * serving, or after 30 seconds. */
bool kith_server_is_awaited(struct kith_server *s, struct kith_cli *c, const char *service,
			    const struct kith_child *program);
/* Ends the wait, and frees its memory. */
void kith_server_end(struct kith_server *s);
/* Returns true if a UDP socket is bound to the port. A datagram could disturb the program, and a trial
 * bind its successor, so this asks the kernel. */
bool kith_server_has_udp(uint16_t port);

#endif
