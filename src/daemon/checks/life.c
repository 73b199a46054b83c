/* SPDX-License-Identifier: ISC */
#include "daemon/checks/life.h"
#include "host/clock.h"
#include "host/sockets.h"
#include <errno.h>
#include <unistd.h>

/* Less than the three seconds after which ARP gives up. */
static const double timeout_s = 2.5;

static void hang_up(struct kith_life_test *t, struct ev_loop *loop)
{
	ev_timer_stop(loop, &t->timeout);
	ev_io_stop(loop, &t->io);
	close(t->io.fd);
}

static void on_timeout(struct ev_loop *loop, ev_timer *timer, int)
{
	struct kith_life_test *t = timer->data;

	hang_up(t, loop);
	kith_offers_report_life(t->offers, kith_clock_now(), &t->addr, true);
}

static void dial(struct kith_life_test *t, struct ev_loop *loop);

/* A firewall's rejection and a failed ARP give the same error, but only the firewall repeats it at once. */
static void on_reply(struct ev_loop *loop, ev_io *io, int)
{
	struct kith_life_test *t = io->data;
	const int error = kith_tcp_result(io->fd);

	hang_up(t, loop);
	if (error == EHOSTUNREACH && !t->is_repeated) {
		t->is_repeated = true;
		dial(t, loop);
	} else {
		kith_offers_report_life(t->offers, kith_clock_now(), &t->addr, false);
	}
}

/* A failure on this host says nothing about the other machine, so the last result stays. */
static void dial(struct kith_life_test *t, struct ev_loop *loop)
{
	const int fd = kith_tcp_test(&t->addr);

	if (fd < 0)
		return;
	ev_io_init(&t->io, on_reply, fd, EV_WRITE);
	ev_timer_init(&t->timeout, on_timeout, timeout_s, 0.);
	ev_set_priority(&t->timeout, -1); /* a reply that is ready goes first */
	t->io.data = t->timeout.data = t;
	ev_now_update(loop);
	ev_io_start(loop, &t->io);
	ev_timer_start(loop, &t->timeout);
}

bool kith_life_test(struct kith_life_tests *l, struct ev_loop *loop, struct kith_offers *offers,
		    const struct kith_addr *a)
{
	for (struct kith_life_test *t = l->tests; t < l->tests + KITH_LIFE_TESTS_MAX; t++) {
		if (ev_is_active(&t->io))
			continue;
		*t = (struct kith_life_test){.offers = offers, .addr = *a};
		dial(t, loop);
		return true;
	}
	return false;
}

void kith_life_stop(struct kith_life_tests *l, struct ev_loop *loop)
{
	for (struct kith_life_test *t = l->tests; t < l->tests + KITH_LIFE_TESTS_MAX; t++)
		if (ev_is_active(&t->io))
			hang_up(t, loop);
}
