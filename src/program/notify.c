/* SPDX-License-Identifier: ISC */
#include "program/notify.h"
#include <fcntl.h>
#include <poll.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

enum { BARRIER_MS = 5000 };

static bool send_state(int to, const char *state, int passed)
{
	alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof passed)] = {0};
	struct iovec text = {(void *)(uintptr_t)state, strlen(state)};
	struct msghdr m = {.msg_iov = &text, .msg_iovlen = 1};

	if (passed >= 0) {
		struct cmsghdr *rights = m.msg_control = control;

		m.msg_controllen = sizeof control;
		rights->cmsg_len = CMSG_LEN(sizeof passed);
		rights->cmsg_level = SOL_SOCKET;
		rights->cmsg_type = SCM_RIGHTS;
		memcpy(CMSG_DATA(rights), &passed, sizeof passed);
	}
	return sendmsg(to, &m, MSG_NOSIGNAL) >= 0;
}

static bool notify(const char *state, int passed, int socket_flags)
{
	const char *path = getenv("NOTIFY_SOCKET");
	struct sockaddr_un a = {.sun_family = AF_UNIX};
	size_t len = path != NULL ? strlen(path) : 0;
	bool is_sent;
	int fd;

	if (len < 2 || len >= sizeof a.sun_path || (*path != '/' && *path != '@'))
		return false;
	memcpy(a.sun_path, path, len);
	if (*path == '@')
		a.sun_path[0] = '\0'; /* an abstract name has no final NUL either */
	fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | socket_flags, 0);
	if (fd < 0)
		return false;
	len += offsetof(struct sockaddr_un, sun_path) + (*path == '/');
	is_sent = connect(fd, (struct sockaddr *)&a, (socklen_t)len) == 0 && send_state(fd, state, passed);
	close(fd);
	return is_sent;
}

bool kith_notify_fd(const char *state, int passed)
{
	return notify(state, passed, 0);
}

bool kith_notify_try(const char *state)
{
	return notify(state, -1, SOCK_NONBLOCK);
}

void kith_notify(const char *state)
{
	(void)kith_notify_fd(state, -1);
}

void kith_notify_barrier(void)
{
	int ends[2];

	if (pipe2(ends, O_CLOEXEC) != 0)
		return;
	(void)kith_notify_fd("BARRIER=1", ends[1]);
	close(ends[1]);
	(void)poll(&(struct pollfd){.fd = ends[0]}, 1, BARRIER_MS);
	close(ends[0]);
}

bool kith_notify_reloading(void)
{
	char state[64];
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	snprintf(state, sizeof state, "RELOADING=1\nMONOTONIC_USEC=%lld",
		 (long long)t.tv_sec * 1000000 + t.tv_nsec / 1000);
	return kith_notify_try(state);
}

double kith_notify_watchdog_s(void)
{
	const char *us = getenv("WATCHDOG_USEC"), *pid = getenv("WATCHDOG_PID");
	double limit_us = us != NULL ? strtod(us, NULL) : 0;

	if (limit_us <= 0 || (pid != NULL && strtol(pid, NULL, 10) != (long)getpid()))
		return 0;
	return limit_us / 2e6;
}
