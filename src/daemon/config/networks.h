/* SPDX-License-Identifier: ISC */
/* daemon/config/networks.h: network.local and http.monitor. */
#ifndef KITH_DAEMON_NETWORKS_H
#define KITH_DAEMON_NETWORKS_H

#include "daemon/config/conf.h"

struct kith_networks {
	struct kith_subnet all[KITH_DNS_NETWORKS_MAX];
	size_t count;
};

struct kith_monitors {
	struct kith_networks networks;
	/* Loopback counts as a monitor. A reload cannot close the port, so it never clears this. */
	bool limits_loopback;
};

/* `m` starts zeroed. */
void kith_monitors_read(struct kith_monitors *m, const struct kith_conf *c);
void kith_networks_read(struct kith_networks *local, const struct kith_conf *c);
/* Returns true for loopback, and for an address in one of the networks. */
bool kith_networks_is_local(const struct kith_networks *local, const struct kith_addr *a);
/* Reports a network that would admit strangers, and a server that kithd cannot forward to. */
void kith_networks_check(const struct kith_conf *c, struct kith_report *r);

#endif
