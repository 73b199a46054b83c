/* SPDX-License-Identifier: ISC */
#include "cli/host/trial.h"

#include "base/addr.h"
#include "host/sockaddr.h"
#include "host/sockets.h"
#include <errno.h>
#include <poll.h>
#include <unistd.h>

/* Returns a new socket, or -1. *error gets the result of connect(2) or bind(2). */
static int start(const struct kith_addr *a, bool connects, int *error)
{
	const struct kith_addr at = kith_addr_make(a->family, a->ip, connects ? a->port : 0);
	struct sockaddr_storage s;
	const struct sockaddr *to = (const struct sockaddr *)&s;
	const socklen_t size = kith_sockaddr_write(&at, &s);
	const int fd = socket(s.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	*error = fd < 0 || (connects ? connect(fd, to, size) : bind(fd, to, size)) != 0 ? errno : 0;
	return fd;
}

bool kith_trial_bind(const struct kith_addr *a)
{
	int error;
	const int fd = start(a, false, &error);

	if (fd >= 0)
		close(fd);
	return error == 0;
}

enum kith_trial kith_trial_connect(const struct kith_addr *a, int watch_ms)
{
	int error;
	const int fd = start(a, true, &error);
	enum kith_trial got;

	if (fd < 0)
		return KITH_TRIAL_SILENT;
	if (error == 0 ||
	    (error == EINPROGRESS && poll(&(struct pollfd){fd, POLLOUT, 0}, 1, KITH_TRIAL_MS) == 1))
		error = kith_tcp_result(fd);
	if (error != 0)
		got = error == ECONNREFUSED ? KITH_TRIAL_REFUSED
		      : error == ECONNRESET ? KITH_TRIAL_CLOSED
					    : KITH_TRIAL_SILENT;
	else if (watch_ms > 0 && poll(&(struct pollfd){fd, POLLIN, 0}, 1, watch_ms) == 1 &&
		 recv(fd, &(char){0}, 1, 0) <= 0)
		got = KITH_TRIAL_CLOSED;
	else
		got = KITH_TRIAL_ACCEPTED;
	close(fd);
	return got;
}
