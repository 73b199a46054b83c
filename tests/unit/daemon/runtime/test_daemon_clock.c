/* SPDX-License-Identifier: ISC */
/* The daemon's timers do not depend on the date. */
#include "daemon/daemon.h"
#include "host/clock.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <cmocka.h>

static void the_clock_watch_has_no_fixed_date(void **state)
{
	const int fd = timerfd_create(CLOCK_REALTIME, TFD_CLOEXEC);
	struct itimerspec left;

	(void)state;
	kith_clock_watch(fd);
	assert_int_equal(timerfd_gettime(fd, &left), 0);
	assert_in_range(left.it_value.tv_sec, 86000, 86400);
	close(fd);
}

static void snapshots_are_spaced_by_uptime(void **state)
{
	static struct kith_daemon d;

	(void)state;
	d.host.loop = ev_loop_new(EVFLAG_NOENV);
	d.snapshot.saved = kith_clock_now();
	d.snapshot.gap = 60 * KITH_SECOND;
	d.snapshot.due = d.snapshot.saved + 300 * KITH_SECOND;
	kith_keep_changed(&d);
	assert_in_range((int)ev_timer_remaining(d.host.loop, &d.snapshot_timer), 30, 60);
	ev_loop_destroy(d.host.loop);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_clock_watch_has_no_fixed_date),
		cmocka_unit_test(snapshots_are_spaced_by_uptime),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
