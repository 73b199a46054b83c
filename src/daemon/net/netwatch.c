/* SPDX-License-Identifier: ISC */
#include "daemon/net/netwatch.h"
#include "base/addr.h"
#include "daemon/runtime/clock.h"
#include "daemon/net/route.h"
#include "query/services/directory.h"
#include <errno.h>
#include <ev.h>
#include <linux/rtnetlink.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { READS_MAX = 256 }; /* netlink messages in one turn of the loop */

/* The delay also joins the steps of one change: delete an address, add one, add a route. */
static const double delay_s = 0.25, poll_s = 1.;

struct kith_netwatch {
	struct kith_host *host;	    /* borrowed */
	struct kith_seeder *seeder; /* borrowed */
	struct kith_advertise_inputs inputs;
	struct kith_advertised own;
	struct kith_addr last_source; /* of the route to the last connected peer */
	ev_io netlink;		      /* fd -1: not available */
	ev_timer timer;
};

static void schedule(struct kith_netwatch *w, double after_s)
{
	if (ev_is_active(&w->timer))
		return;
	ev_timer_set(&w->timer, after_s, 0.);
	ev_timer_start(w->host->loop, &w->timer);
}

void kith_netwatch_choose(struct kith_netwatch *w)
{
	struct kith_advertised next = w->own;

	w->inputs.seeds = kith_seeder_addrs(w->seeder, &w->inputs.seed_count);
	if (!kith_advertise(&next, &w->inputs) || w->netlink.fd < 0)
		schedule(w, poll_s);
	if (kith_addrs_eq(next.addrs, next.count, w->own.addrs, w->own.count) ||
	    kith_node_advertise(w->host->node, kith_clock_now(), next.addrs, next.count) != 0)
		return;
	kith_log(w->host->log, ADVERTISE_CHANGED, kith_f_addr("addr", &next.addrs[0]),
		 kith_f_addr("was", &w->own.addrs[0]), kith_f_number("addresses", next.count));
	w->own = next;
	kith_directory_expire(w->host->directory);
	kith_seeder_retry(w->seeder);
}

static void on_timer(struct ev_loop *loop, ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	kith_netwatch_choose(timer->data);
}

/* The messages are not parsed: any of them, or their loss (ENOBUFS), leads to a new choice. */
static void on_netlink(struct ev_loop *loop, ev_io *io, int events)
{
	char byte;

	(void)loop;
	(void)events;
	for (int i = 0; i < READS_MAX; i++)
		if (recv(io->fd, &byte, sizeof byte, 0) < 0 && errno != ENOBUFS)
			break;
	kith_netwatch_touch(io->data);
}

void kith_netwatch_touch(struct kith_netwatch *w)
{
	w->last_source = (struct kith_addr){0};
	schedule(w, delay_s);
}

void kith_netwatch_connected(struct kith_netwatch *w, const struct kith_addr *peer)
{
	struct kith_addr source;
	struct kith_view view;

	if (w == NULL || peer->family == 0 || kith_addr_is_loopback(peer))
		return;
	kith_node_view(w->host->node, &view);
	if (view.alive > 1 && view.synced != KITH_NEVER)
		return;
	source = kith_route_source(peer);
	if (kith_addr_eq(&source, &w->last_source))
		return;
	w->last_source = source;
	w->inputs.caller = *peer;
	kith_netwatch_choose(w);
}

static int open_netlink(void)
{
	const struct sockaddr_nl groups = {
		.nl_family = AF_NETLINK,
		.nl_groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV4_ROUTE |
			     RTMGRP_IPV4_RULE | RTMGRP_IPV6_IFADDR | RTMGRP_IPV6_ROUTE,
	};
	const int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE);

	if (fd < 0 || bind(fd, (const struct sockaddr *)&groups, sizeof groups) == 0)
		return fd;
	close(fd);
	return -1;
}

struct kith_netwatch *kith_netwatch_new(struct kith_host *host, const struct kith_conf *c,
					const struct kith_listens *l, struct kith_seeder *seeder)
{
	struct kith_netwatch *w = calloc(1, sizeof *w);
	struct kith_member self;

	if (w == NULL)
		return NULL;
	w->host = host;
	w->seeder = seeder;
	w->inputs = (struct kith_advertise_inputs){
		.configured = kith_advertise_setting(c),
		.listens = l,
		.node = host->node,
		.log = host->log,
	};
	kith_node_self(host->node, &self);
	memcpy(w->own.addrs, self.addrs, sizeof w->own.addrs);
	w->own.count = self.addr_count;
	ev_init(&w->timer, on_timer);
	ev_io_init(&w->netlink, on_netlink, open_netlink(), EV_READ);
	w->timer.data = w->netlink.data = w;
	if (w->netlink.fd >= 0)
		ev_io_start(host->loop, &w->netlink);
	return w;
}

void kith_netwatch_free(struct kith_netwatch **w)
{
	if (*w == NULL)
		return;
	ev_timer_stop((*w)->host->loop, &(*w)->timer);
	ev_io_stop((*w)->host->loop, &(*w)->netlink);
	if ((*w)->netlink.fd >= 0)
		close((*w)->netlink.fd);
	free(*w);
	*w = NULL;
}
