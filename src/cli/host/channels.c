/* SPDX-License-Identifier: ISC */
#include "cli/host/channels.h"

#include "base/cur.h"
#include "base/mem.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { CHANNELS_MAX = 16, CHANNEL_AT = 1, LENGTH_AT = 5, HEAD_BYTES = 7, PAYLOAD_MAX = UINT16_MAX };
enum { INPUT = CHANNELS_MAX, CONTROL, POLLED };
enum frame_type { OPEN = 'o', DATA = 'd', CLOSE = 'c' };

struct session {
	const struct kith_channels *ends;
	struct pollfd polled[POLLED];
	uint32_t ids[CHANNELS_MAX], last_id;
	uint8_t frame[HEAD_BYTES + PAYLOAD_MAX];
};

union descriptor {
	struct cmsghdr head;
	char bytes[CMSG_SPACE(sizeof(int))];
};

/* Reads (POLLIN) or writes (POLLOUT) all the bytes. Requests and replies alternate, so the two ends
 * never both wait to write. */
static bool transfer(int fd, short direction, uint8_t *p, size_t len)
{
	while (len > 0) {
		const ssize_t done = direction == POLLIN ? read(fd, p, len) : write(fd, p, len);

		if (done > 0) {
			p += done;
			len -= (size_t)done;
		} else if (done < 0 && (errno == EAGAIN || errno == EINTR)) {
			(void)poll(&(struct pollfd){fd, direction, 0}, 1, -1);
		} else {
			return false;
		}
	}
	return true;
}

/* The payload is in place. A failure shows as the end of the input. */
static void send_frame(struct session *s, enum frame_type type, uint32_t id, size_t len)
{
	s->frame[0] = (uint8_t)type;
	kith_put_u32(s->frame + CHANNEL_AT, id);
	kith_put_u16(s->frame + LENGTH_AT, (uint16_t)len);
	(void)transfer(s->ends->out, POLLOUT, s->frame, HEAD_BYTES + len);
}

static bool add_channel(struct session *s, uint32_t id, int fd)
{
	for (size_t i = 0; i < CHANNELS_MAX; i++) {
		if (s->polled[i].fd < 0) {
			s->polled[i].fd = fd;
			s->ids[i] = id;
			return true;
		}
	}
	close(fd);
	return false;
}

static void remove_channel(struct session *s, size_t i)
{
	if (s->polled[i].fd >= 0)
		close(s->polled[i].fd);
	s->polled[i].fd = -1;
}

static void answer(struct session *s, uint32_t id, size_t len)
{
	struct kith_buf reply;
	int fd;

	kith_buf_init(&reply, &kith_alloc_libc, PAYLOAD_MAX);
	fd = s->ends->answer(s->ends->ctx, (struct kith_bytes){s->frame + HEAD_BYTES, len}, &reply);
	if (reply.len > 0)
		memcpy(s->frame + HEAD_BYTES, reply.p, reply.len);
	send_frame(s, DATA, id, reply.len);
	kith_buf_fini(&reply);
	if (fd < 0 || !add_channel(s, id, fd))
		send_frame(s, CLOSE, id, 0);
}

static bool receive_frame(struct session *s)
{
	uint32_t id;
	size_t len;

	if (!transfer(s->ends->in, POLLIN, s->frame, HEAD_BYTES) ||
	    (s->frame[0] != DATA && s->frame[0] != CLOSE &&
	     (s->frame[0] != OPEN || s->ends->answer == NULL)))
		return false;
	id = kith_get_u32(s->frame + CHANNEL_AT);
	len = kith_get_u16(s->frame + LENGTH_AT);
	if (!transfer(s->ends->in, POLLIN, s->frame + HEAD_BYTES, len))
		return false;
	if (s->frame[0] == OPEN) {
		answer(s, id, len);
		return true;
	}
	for (size_t i = 0; i < CHANNELS_MAX; i++) {
		if (s->polled[i].fd < 0 || s->ids[i] != id)
			continue;
		if (s->frame[0] == CLOSE)
			remove_channel(s, i);
		else /* a closed socket may still hold its last bytes, so read_channel() ends it */
			(void)transfer(s->polled[i].fd, POLLOUT, s->frame + HEAD_BYTES, len);
	}
	return true;
}

static void read_channel(struct session *s, size_t i)
{
	const ssize_t len = read(s->polled[i].fd, s->frame + HEAD_BYTES, PAYLOAD_MAX);

	if (len > 0) {
		send_frame(s, DATA, s->ids[i], (size_t)len);
	} else if (len == 0 || (errno != EAGAIN && errno != EINTR)) {
		send_frame(s, CLOSE, s->ids[i], 0);
		remove_channel(s, i);
	}
}

static struct msghdr message_of(struct iovec *request, union descriptor *d)
{
	return (struct msghdr){.msg_iov = request,
			       .msg_iovlen = 1,
			       .msg_control = d,
			       .msg_controllen = sizeof(*d)};
}

static bool accept_channel(struct session *s)
{
	struct iovec request = {s->frame + HEAD_BYTES, PAYLOAD_MAX};
	union descriptor d;
	struct msghdr m = message_of(&request, &d);
	const ssize_t len = recvmsg(s->ends->control, &m, 0);
	int fd;

	if (len <= 0 || CMSG_FIRSTHDR(&m) == NULL)
		return false;
	memcpy(&fd, d.bytes + CMSG_LEN(0), sizeof(fd));
	if (add_channel(s, ++s->last_id, fd))
		send_frame(s, OPEN, s->last_id, (size_t)len);
	return true;
}

int kith_channel_open(int control, const struct kith_buf *request)
{
	struct iovec bytes = {request->p, request->len};
	union descriptor d = {.bytes = {0}};
	const struct msghdr m = message_of(&bytes, &d);
	int pair[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) != 0)
		return -1;
	d.head.cmsg_len = CMSG_LEN(sizeof(int));
	d.head.cmsg_level = SOL_SOCKET;
	d.head.cmsg_type = SCM_RIGHTS;
	memcpy(d.bytes + CMSG_LEN(0), &pair[1], sizeof(int));
	if (sendmsg(control, &m, MSG_NOSIGNAL) < 0) {
		close(pair[0]);
		pair[0] = -1;
	}
	close(pair[1]);
	return pair[0];
}

void kith_channels_run(const struct kith_channels *ends)
{
	struct session s = {.ends = ends};
	bool is_open = true;

	for (size_t i = 0; i < POLLED; i++)
		s.polled[i] = (struct pollfd){-1, POLLIN, 0};
	s.polled[INPUT].fd = ends->in;
	s.polled[CONTROL].fd = ends->control;
	while (is_open && poll(s.polled, POLLED, -1) > 0) {
		for (size_t i = 0; i < CHANNELS_MAX; i++)
			if (s.polled[i].revents != 0)
				read_channel(&s, i);
		is_open = (s.polled[INPUT].revents == 0 || receive_frame(&s)) &&
			  (s.polled[CONTROL].revents == 0 || accept_channel(&s));
	}
	/* The control socket ends first, so that a verb can tell why its channel has ended. */
	if (ends->control >= 0)
		close(ends->control);
	for (size_t i = 0; i < CHANNELS_MAX; i++)
		remove_channel(&s, i);
}
