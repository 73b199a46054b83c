/* SPDX-License-Identifier: ISC */
/*
 * daemon/net/netwatch.h: keeps the advertised addresses current while kithd runs.
 *
 * A netlink message, a new seed or a member event makes the choice (daemon/net/advertise.h) stale.
 * It is then made again, at most four times a second. Without netlink it is made every second.
 */
#ifndef KITH_DAEMON_NETWATCH_H
#define KITH_DAEMON_NETWATCH_H

#include "daemon/net/advertise.h"
#include "daemon/net/seeds.h"

/* The configuration is copied; the rest is borrowed. Returns NULL without memory. */
struct kith_netwatch *kith_netwatch_new(struct kith_host *host, const struct kith_conf *c,
					const struct kith_listens *l, struct kith_seeder *seeder);
void kith_netwatch_free(struct kith_netwatch **w);
/* Makes the choice now. */
void kith_netwatch_choose(struct kith_netwatch *w);
/* The seeds or the members changed. */
void kith_netwatch_touch(struct kith_netwatch *w);
/* A connection with `peer` is about to carry the member record. A host that knows no live member
 * chooses at once, so that the cluster never learns a provisional address. w may be NULL. */
void kith_netwatch_connected(struct kith_netwatch *w, const struct kith_addr *peer);

#endif
