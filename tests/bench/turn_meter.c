/* SPDX-License-Identifier: ISC */
/*
 * A library for LD_PRELOAD that measures the turns of kithd's loop, in processor time of its
 * thread. The file $TURNS holds a struct turns, which stalls.py reads and resets. The exit counts
 * as a last turn.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <time.h>

static volatile struct turns {
	double longest_ms, total_ms;
} * turns;
static double began_ms;
static int loop_fd;

static double used_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
	return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

__attribute__((destructor)) static void end_turn(void)
{
	const double turn_ms = used_ms() - began_ms;

	if (turns == NULL)
		return;
	if (turn_ms > turns->longest_ms)
		turns->longest_ms = turn_ms;
	turns->total_ms += turn_ms;
}

int epoll_wait(int epfd, struct epoll_event *events, int maxevents, int timeout)
{
	int count;

	if (turns == NULL) {
		const char *path = getenv("TURNS");

		turns = mmap(NULL, sizeof(*turns), PROT_READ | PROT_WRITE, MAP_SHARED,
			     path != NULL ? open(path, O_RDWR | O_CLOEXEC) : -1, 0);
		if (turns == MAP_FAILED)
			abort();
		loop_fd = epfd;
	}
	if (epfd != loop_fd)
		return epoll_pwait(epfd, events, maxevents, timeout, NULL);
	end_turn();
	count = epoll_pwait(epfd, events, maxevents, timeout, NULL);
	began_ms = used_ms();
	return count;
}
