/* SPDX-License-Identifier: ISC */
#include "cli/host/trial.h"

#include "base/addr.h"
#include "host/sockaddr.h"
#include "host/sockets.h"
#include <errno.h>
#include <poll.h>
#include <unistd.h>

bool kith_trial_bind(const struct kith_addr *a)
{
	const struct kith_addr at = kith_addr_make(a->family, a->ip, 0);
	struct sockaddr_storage s;
	const socklen_t size = kith_sockaddr_write(&at, &s);
	const int fd = socket(s.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	bool is_bound;

	if (fd < 0)
		return false;
	is_bound = bind(fd, (const struct sockaddr *)&s, size) == 0;
	close(fd);
	return is_bound;
}

static enum kith_trial failure_of(int error)
{
	return error == ECONNREFUSED ? KITH_TRIAL_REFUSED
	       : error == ECONNRESET ? KITH_TRIAL_CLOSED
				     : KITH_TRIAL_SILENT;
}

enum kith_trial kith_trial_connect(const struct kith_addr *a, int watch_ms)
{
	const int fd = kith_tcp_connect(a, NULL);
	enum kith_trial got = KITH_TRIAL_ACCEPTED;
	int error = ETIMEDOUT;

	if (fd < 0)
		return failure_of(errno);
	if (poll(&(struct pollfd){fd, POLLOUT, 0}, 1, KITH_TRIAL_MS) == 1)
		error = kith_tcp_result(fd);
	if (error != 0)
		got = failure_of(error);
	else if (watch_ms > 0 && poll(&(struct pollfd){fd, POLLIN, 0}, 1, watch_ms) == 1 &&
		 recv(fd, &(char){0}, 1, 0) <= 0)
		got = KITH_TRIAL_CLOSED;
	close(fd);
	return got;
}
