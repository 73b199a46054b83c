/* SPDX-License-Identifier: ISC */
/* The daemon's timers do not depend on the date. */
#include "host/clock.h"
#include "host/snapshot.h"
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
	struct kith_snapshot s = {.saved = kith_clock_now(), .gap = 60 * KITH_SECOND};

	(void)state;
	s.due = s.saved + 300 * KITH_SECOND;
	kith_snapshot_changed(&s);
	assert_in_range((s.due - kith_clock_now()) / KITH_SECOND, 30, 60);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_clock_watch_has_no_fixed_date),
		cmocka_unit_test(snapshots_are_spaced_by_uptime),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
