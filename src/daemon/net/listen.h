/* SPDX-License-Identifier: ISC */
/*
 * daemon/net/listen.h: the sockets of gossip, and those of the DNS: for each address a UDP socket and a TCP
 * listener on one port; and the TCP listeners of HTTP. IPv6 sockets are IPv6 only and [::] opens 0.0.0.0
 * beside it, so that no address ever arrives mapped and each family's socket options mean what they say.
 */
#ifndef KITH_DAEMON_LISTEN_H
#define KITH_DAEMON_LISTEN_H

#include "daemon/config/conf.h"
#include "daemon/runtime/log.h"
#include "host/sockets.h"

/* Opens what an option says, KITH_OPTION_NETWORK_LISTEN, _DNS_LISTEN or _HTTP_LISTEN. 0, or an exit code
 * (71, 77) with sentences in r. log may be NULL. */
[[nodiscard]] int kith_listens_open(struct kith_listens *l, const struct kith_conf *c,
				    enum kith_option_id id, struct kith_log *log, struct kith_report *r);

enum { KITH_LISTEN_SETTINGS = 4 };

/* The configuration and the listeners of the running kithd. `conf` is NULL in any other process. */
struct kith_listens_in_use {
	const struct kith_conf *conf;
	const struct kith_listens *all[KITH_LISTEN_SETTINGS];
};

/* Reports listeners that share a port, and an empty network.listen. Returns 0 or 78. */
[[nodiscard]] int kith_listens_check_settings(const struct kith_conf *c, bool has_dns,
					      struct kith_report *r);
/* Reports each address that this host lacks. The running kithd also reports each port that is forbidden
 * or belongs to another program. Returns 0 or 78. */
[[nodiscard]] int kith_listens_check(const struct kith_conf *c, const struct kith_listens_in_use *in_use,
				     struct kith_report *r);
/* The addresses of gossip that would be opened, with no sockets (-1): to check a configuration while a
 * daemon runs. */
void kith_listens_pretend(struct kith_listens *l, const struct kith_conf *c);

/* A TCP listener with short segments, not blocking. -1 with errno. */
int kith_listen_tcp(const struct kith_addr *a);

#endif
