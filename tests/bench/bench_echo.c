/* SPDX-License-Identifier: ISC */
/*
 * bench_echo [BYTES]: prints a port of 127.0.0.1 and answers there without looking at the request.
 * No server can answer a client faster on this machine.
 *
 * Without an argument, it returns each datagram as a DNS answer. With one, it answers each read on
 * a TCP connection with an HTTP response that has a body of that size.
 */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

enum { BATCH = 32, ROOM = 512, BUFFER = 4 << 20, BODY_MAX = 1 << 20 };

static struct mmsghdr messages[BATCH];
static struct iovec pieces[BATCH];
static struct sockaddr_in from[BATCH];
static unsigned char data[BATCH][ROOM];

static int receive(int fd)
{
	for (int i = 0; i < BATCH; i++) {
		pieces[i] = (struct iovec){data[i], ROOM};
		messages[i].msg_hdr = (struct msghdr){
			.msg_name = &from[i],
			.msg_namelen = sizeof from[i],
			.msg_iov = &pieces[i],
			.msg_iovlen = 1,
		};
	}
	return recvmmsg(fd, messages, BATCH, MSG_WAITFORONE, NULL);
}

static void send_back(int fd, int count)
{
	for (int i = 0; i < count; i++) {
		pieces[i].iov_len = messages[i].msg_len;
		data[i][2] |= 0x80; /* QR: RFC 1035, section 4.1.1 */
	}
	for (int at = 0; at < count;) {
		const int sent = sendmmsg(fd, messages + at, (unsigned)(count - at), 0);

		at += sent > 0 ? sent : 1;
	}
}

static void watch(int set, int fd)
{
	struct epoll_event readable = {.events = EPOLLIN, .data.fd = fd};

	(void)epoll_ctl(set, EPOLL_CTL_ADD, fd, &readable);
}

static void serve_http(int listener, size_t body_len)
{
	static char response[ROOM + BODY_MAX];
	const int head_len =
		snprintf(response, ROOM, "HTTP/1.1 200 OK\r\nContent-Length: %zu\r\n\r\n", body_len);
	const int set = epoll_create1(EPOLL_CLOEXEC);
	struct epoll_event ready[BATCH];

	watch(set, listener);
	for (;;) {
		const int count = epoll_wait(set, ready, BATCH, -1);

		for (int i = 0; i < count; i++) {
			const int fd = ready[i].data.fd;

			if (fd == listener)
				watch(set, accept4(listener, NULL, NULL, SOCK_CLOEXEC));
			else if (recv(fd, data[0], ROOM, 0) <= 0 ||
				 send(fd, response, (size_t)head_len + body_len, MSG_NOSIGNAL) < 0)
				close(fd);
		}
	}
}

int main(int argc, char **argv)
{
	struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	const size_t body_len = argc > 1 ? strtoul(argv[1], NULL, 10) : 0;
	const int fd = socket(AF_INET, argc > 1 ? SOCK_STREAM : SOCK_DGRAM, 0), room = BUFFER;
	socklen_t len = sizeof at;

	if (body_len > BODY_MAX) {
		fprintf(stderr, "bench_echo: %s bytes are too many: use %d at most\n", argv[1], BODY_MAX);
		return 1;
	}
	(void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &room, sizeof room);
	if (bind(fd, (const void *)&at, len) != 0 || getsockname(fd, (void *)&at, &len) != 0 ||
	    (argc > 1 && listen(fd, SOMAXCONN) != 0)) {
		perror("bench_echo");
		return 1;
	}
	printf("%u\n", ntohs(at.sin_port));
	fflush(stdout);
	if (argc > 1)
		serve_http(fd, body_len);
	for (;;)
		send_back(fd, receive(fd));
}
