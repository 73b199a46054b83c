/* SPDX-License-Identifier: ISC */
#include "host/tcp.h"
#include "base/check.h"
#include "base/mem.h"
#include "host/sockaddr.h"
#include "host/sockets.h"
#include <errno.h>
#include <string.h>
#include <unistd.h>

/* Twice the node's bound: 64 KiB past a missing WRITABLE, and a frame of 64 KiB. */
enum { QUEUE_MAX_BYTES = 256 * 1024 };

static enum kith_stream_what failure_of(int error)
{
	return error == ECONNREFUSED ? KITH_STREAM_REFUSED : KITH_STREAM_FAILED;
}

int kith_tcp_connect(const struct kith_addr *to, enum kith_stream_what *failure)
{
	struct sockaddr_storage addr;
	const socklen_t len = kith_sockaddr_write(to, &addr);
	const int fd = socket(addr.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	*failure = KITH_STREAM_FAILED;
	if (fd < 0)
		return -1;
	kith_tcp_short_segments(fd);
	kith_socket_prefer_public(fd, to);
	if (connect(fd, (struct sockaddr *)&addr, len) == 0 || errno == EINPROGRESS)
		return fd;
	*failure = failure_of(errno);
	close(fd);
	return -1;
}

enum kith_stream_what kith_tcp_connect_result(int fd)
{
	int error = 0;
	socklen_t len = sizeof error;

	if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &len) != 0)
		error = errno;
	return error == 0 ? KITH_STREAM_CONNECTED : failure_of(error);
}

bool kith_tcp_queue_add(struct kith_tcp_queue *q, const uint8_t *p, size_t len)
{
	if (q->at > 0) {
		memmove(q->bytes, q->bytes + q->at, q->len - q->at);
		q->len -= q->at;
		q->at = 0;
	}
	KITH_ASSERT(q->len + len <= QUEUE_MAX_BYTES);
	if (!kith_mem_grow(&kith_alloc_libc, (void **)&q->bytes, &q->room, q->len + (uint32_t)len,
			   1))
		return false;
	memcpy(q->bytes + q->len, p, len);
	q->len += (uint32_t)len;
	return true;
}

bool kith_tcp_queue_flush(struct kith_tcp_queue *q, int fd)
{
	while (q->at < q->len) {
		const ssize_t n = send(fd, q->bytes + q->at, q->len - q->at, MSG_NOSIGNAL);

		if (n > 0)
			q->at += (uint32_t)n;
		else if (errno != EINTR)
			return errno == EAGAIN;
	}
	q->at = q->len = 0;
	return true;
}
