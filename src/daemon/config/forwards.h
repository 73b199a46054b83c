/* SPDX-License-Identifier: ISC */
/* daemon/config/forwards.h: chooses the servers of dns.forward, and never kithd itself. */
#ifndef KITH_DAEMON_FORWARDS_H
#define KITH_DAEMON_FORWARDS_H

#include "daemon/config/conf.h"

struct kith_forwards {
	struct kith_addr named[KITH_DNS_FORWARD_MAX]; /* family 0 stands for "system" */
	struct kith_addr listeners[KITH_LISTENS_MAX];
	size_t named_count, listener_count;
	bool follows_system;
};

void kith_forwards_read(struct kith_forwards *f, const struct kith_conf *c);
/* Writes the servers in their order, and returns their number. `resolv_conf` may be NULL. */
size_t kith_forwards_list(const struct kith_forwards *f, FILE *resolv_conf,
			  struct kith_addr servers[KITH_DNS_FORWARD_MAX]);
/* Reports a named server that is kithd's own listener. */
void kith_forwards_check(const struct kith_conf *c, struct kith_report *r);
/* Adds the containers' address to dns.listen, and makes "system" the default of dns.forward. An address
 * of zeros changes nothing. */
void kith_forwards_serve_bridges(struct kith_conf *c, struct kith_addr listener);

#endif
