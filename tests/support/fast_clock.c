/* SPDX-License-Identifier: ISC */
/*
 * A library to preload, which puts a program on the clock of fast_clock.py.
 *
 * The file $FAST_CLOCK holds the Unix time in microseconds, as a native int64_t. In a daemon,
 * $FAST_TURNS names a socket to the driver and the driver's epoll descriptor. The daemon then does
 * not sleep in its event loop: it sends its timeout to the driver, and waits for its next turn.
 */
#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/timex.h>
#include <time.h>
#include <unistd.h>

enum { SECOND_US = 1000000, BOOT_UNIX_S = 1700000000 };

static volatile int64_t *now_us;

__attribute__((constructor)) static void start(void)
{
	const char *path = getenv("FAST_CLOCK");
	const int fd = path != NULL ? open(path, O_RDWR | O_CLOEXEC) : -1;

	now_us = mmap(NULL, sizeof(*now_us), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (now_us == MAP_FAILED)
		abort();
	close(fd);
}

int clock_gettime(clockid_t id, struct timespec *t)
{
	int64_t us;

	if (now_us == NULL) /* the constructor of another library came first */
		start();
	us = *now_us;
	t->tv_sec = us / SECOND_US - (id == CLOCK_REALTIME ? 0 : BOOT_UNIX_S);
	t->tv_nsec = us % SECOND_US * 1000;
	return 0;
}

int gettimeofday(struct timeval *out, void *zone)
{
	struct timespec t;

	(void)zone;
	clock_gettime(CLOCK_REALTIME, &t);
	TIMESPEC_TO_TIMEVAL(out, &t);
	return 0;
}

time_t time(time_t *out)
{
	struct timespec t;

	clock_gettime(CLOCK_REALTIME, &t);
	if (out != NULL)
		*out = t.tv_sec;
	return t.tv_sec;
}

int adjtimex(struct timex *t)
{
	t->status = 0;
	return TIME_OK;
}

/* Minutes would pass on the fast clock while a real disk writes. */
int fsync(int fd)
{
	(void)fd;
	return 0;
}

/* Returns the socket to the driver. Its epoll then reports input that waits in `loop_fd`. */
static int meet_driver(int loop_fd)
{
	char *rest = getenv("FAST_TURNS");
	struct epoll_event e = {.events = EPOLLIN};

	if (rest == NULL)
		abort();
	e.data.fd = (int)strtol(rest, &rest, 10);
	if (epoll_ctl((int)strtol(rest, NULL, 10), EPOLL_CTL_ADD, loop_fd, &e) != 0)
		abort();
	return e.data.fd;
}

/* Sends a number to the driver, and returns its next command. */
static char exchange(int driver, int64_t number)
{
	char command;
	ssize_t len;

	if (write(driver, &number, sizeof(number)) != sizeof(number))
		_exit(1);
	do
		len = read(driver, &command, 1);
	while (len < 0 && errno == EINTR);
	if (len != 1)
		_exit(1);
	return command;
}

static int64_t heap_bytes(void)
{
#if __GLIBC_MINOR__ >= 33
	const struct mallinfo2 m = mallinfo2();
#else
	const struct mallinfo m = mallinfo();
#endif

	return (int64_t)m.uordblks + (int64_t)m.hblkhd;
}

int epoll_wait(int fd, struct epoll_event *events, int count, int timeout_ms)
{
	static int driver = -1;

	if (timeout_ms != 0) {
		if (driver < 0)
			driver = meet_driver(fd);
		for (char command = exchange(driver, timeout_ms); command == 'h';)
			command = exchange(driver, heap_bytes());
	}
	*now_us += 1; /* libev runs a timer only after its time */
	return epoll_pwait(fd, events, count, 0, NULL);
}
