/* SPDX-License-Identifier: ISC */
/*
 * A library for LD_PRELOAD that measures the turns of kithd's loop, in processor time of its
 * thread. The file $TURNS holds a struct turns, which stalls.py reads and resets. The exit counts
 * as a last turn. A DNS query waits until the turn ends, or until kithd reads from $DNS_PORT.
 */
#include <fcntl.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static volatile struct turns {
	double longest_ms, total_ms, dns_wait_ms;
} *turns;
static double began_ms, dns_read_ms;
static int loop_fd, dns_fd = -1;

static double used_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
	return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

static void end_dns_wait(void)
{
	const double now_ms = used_ms();

	if (now_ms - dns_read_ms > turns->dns_wait_ms)
		turns->dns_wait_ms = now_ms - dns_read_ms;
	dns_read_ms = now_ms;
}

int recvmmsg(int fd, struct mmsghdr *messages, unsigned count, int flags, struct timespec *timeout)
{
	const char *port = getenv("DNS_PORT");
	struct sockaddr_in addr = {0};

	if (dns_fd < 0 && port != NULL &&
	    getsockname(fd, (struct sockaddr *)&addr, &(socklen_t){sizeof(addr)}) == 0 &&
	    ntohs(addr.sin_port) == strtol(port, NULL, 10))
		dns_fd = fd;
	if (fd == dns_fd && turns != NULL)
		end_dns_wait();
	return (int)syscall(SYS_recvmmsg, fd, messages, count, flags, timeout);
}

__attribute__((destructor)) static void end_turn(void)
{
	const double turn_ms = used_ms() - began_ms;

	if (turns == NULL)
		return;
	if (turn_ms > turns->longest_ms)
		turns->longest_ms = turn_ms;
	turns->total_ms += turn_ms;
	end_dns_wait();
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
	began_ms = dns_read_ms = used_ms();
	return count;
}
