/* SPDX-License-Identifier: ISC */
/*
 * A library to preload. It adds the seconds in the file $SHIFT_FILE, a native int64_t, to the wall
 * clock. libfaketime would do that too, but kithd would notice a step only after a minute.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/timerfd.h>
#include <sys/timex.h>
#include <time.h>
#include <unistd.h>

static const volatile int64_t *shift_s;
static int (*real_gettime)(clockid_t, struct timespec *);
static int (*real_settime)(int, int, const struct itimerspec *, struct itimerspec *);

__attribute__((constructor)) static void start(void)
{
	const char *path = getenv("SHIFT_FILE");
	const int fd = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;

	*(void **)&real_gettime = dlsym(RTLD_NEXT, "clock_gettime");
	*(void **)&real_settime = dlsym(RTLD_NEXT, "timerfd_settime");
	shift_s = mmap(NULL, sizeof(*shift_s), PROT_READ, MAP_SHARED, fd, 0);
	if (shift_s == MAP_FAILED)
		abort();
	close(fd);
}

int clock_gettime(clockid_t id, struct timespec *t)
{
	int result;

	if (shift_s == NULL)
		start();
	result = real_gettime(id, t);
	if (id == CLOCK_REALTIME)
		t->tv_sec += *shift_s;
	return result;
}

time_t time(time_t *out)
{
	struct timespec t;

	clock_gettime(CLOCK_REALTIME, &t);
	if (out != NULL)
		*out = t.tv_sec;
	return t.tv_sec;
}

/* The kernel cannot report these steps, so a timer that waits for one fires every 100 ms. */
int timerfd_settime(int fd, int flags, const struct itimerspec *value, struct itimerspec *old)
{
	static const struct itimerspec soon = {.it_value = {.tv_nsec = 100000000}};

	return (flags & TFD_TIMER_CANCEL_ON_SET) != 0 ? real_settime(fd, 0, &soon, old)
						      : real_settime(fd, flags, value, old);
}

/* The clock is synchronised if $SHIFT_SYNCED is set. */
int adjtimex(struct timex *t)
{
	t->status = getenv("SHIFT_SYNCED") != NULL ? 0 : STA_UNSYNC;
	return t->status == 0 ? TIME_OK : TIME_ERROR;
}
