/* SPDX-License-Identifier: ISC */
#include "daemon/net/keepalive.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

enum { SILENCE_MAX_MS = 45000 };

static const double look_s = 5.;

void kith_keepalive_start(int fd)
{
	static const int on = 1, idle_s = 30, interval_s = 10, probes = 3;

	(void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof(idle_s));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &interval_s, sizeof(interval_s));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &probes, sizeof(probes));
}

/* The kernel sends no keepalives while data is in flight, and retransmits for a quarter of an hour.
 * TCP_USER_TIMEOUT would shorten that, but it also ends a live client that does not read. */
static void on_look(struct ev_loop *, ev_timer *timer, int)
{
	const int fd = *(const int *)timer->data;
	struct tcp_info info;
	socklen_t len = sizeof(info);

	if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) == 0 &&
	    info.tcpi_last_ack_recv >= SILENCE_MAX_MS &&
	    (info.tcpi_retransmits > 0 || info.tcpi_probes > 1))
		(void)shutdown(fd, SHUT_RDWR);
}

void kith_keepalive_watch(struct ev_loop *loop, ev_timer *timer, int *fd)
{
	kith_keepalive_start(*fd);
	ev_timer_init(timer, on_look, look_s, look_s);
	timer->data = fd;
	ev_timer_start(loop, timer);
}
