/* SPDX-License-Identifier: ISC */
/*
 * router NAME ADDRESS PORT UPSTREAM [TAG...]: a threaded server that registers as NAME, and passes
 * each HTTP request to the instance of UPSTREAM that owns its path. It retries on other instances,
 * avoids those that fail, and loses no request when it stops. kith-view(3) explains it.
 *
 * Its HTTP is only enough for that: one GET or POST for each connection, of up to 64 KB.
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <errno.h>
#include <kith/client.h>
#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#define CLOSE "\r\nConnection: close"

enum { WORKERS = 64, TRIES = 3, MESSAGE_BYTES = 64000 };
enum { KITHD_MS = 1000, CONNECT_MS = 500, REPLY_MS = 7000, GRACE_S = 5 };
enum outcome { SUCCEEDED, FAILED, NOT_SENT };

struct message {
	size_t len;
	char text[MESSAGE_BYTES + sizeof(CLOSE)];
};

static struct kith_client_follower *upstream;
static int listener;

/* --- sockets and HTTP --- */

static void set_timeout(int fd, int ms)
{
	const struct timeval t = {ms / 1000, ms % 1000 * 1000};

	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &t, sizeof(t)); /* also limits connect() */
	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &t, sizeof(t));
}

/* Returns a listening or a connected socket, or -1. */
static int open_socket(const char *host, uint16_t port, bool listens)
{
	struct addrinfo *a;
	char digits[8];
	bool is_open;
	int fd;

	snprintf(digits, sizeof(digits), "%u", port);
	if (host == NULL ||
	    getaddrinfo(host, digits, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &a) != 0)
		return -1;
	fd = socket(a->ai_family, SOCK_STREAM, 0);
	if (listens) {
		setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
		is_open = bind(fd, a->ai_addr, a->ai_addrlen) == 0 && listen(fd, SOMAXCONN) == 0;
	} else {
		set_timeout(fd, CONNECT_MS);
		is_open = connect(fd, a->ai_addr, a->ai_addrlen) == 0;
	}
	freeaddrinfo(a);
	if (!is_open && fd >= 0)
		close(fd);
	return is_open ? fd : -1;
}

static char *find_header(struct message *m, const char *name)
{
	char *at = strcasestr(m->text, name);

	return at != NULL && at < strstr(m->text, "\r\n\r\n") ? at : NULL;
}

static bool is_complete(struct message *m, bool may_end)
{
	const char *gap = strstr(m->text, "\r\n\r\n");
	const char *length = gap != NULL ? find_header(m, "\r\nContent-Length:") : NULL;

	if (length == NULL)
		return gap != NULL && may_end;
	return m->len - (size_t)(gap + 4 - m->text) >= strtoul(strchr(length, ':') + 1, NULL, 10);
}

/* Reads a whole message, and makes it the last one of its connection. */
static bool read_message(int fd, struct message *m, bool is_request)
{
	ssize_t got = 1;
	char *at, *rest;

	m->len = 0;
	do {
		if (got == 0 || m->len == MESSAGE_BYTES)
			return false;
		got = read(fd, m->text + m->len, MESSAGE_BYTES - m->len);
		if (got < 0)
			return false;
		m->len += (size_t)got;
		m->text[m->len] = '\0';
	} while (!is_complete(m, is_request || got == 0));
	at = find_header(m, "\r\nConnection:");
	rest = strstr(at != NULL ? at + 2 : m->text, "\r\n");
	at = at != NULL ? at : rest;
	memmove(at + strlen(CLOSE), rest, m->len + 1 - (size_t)(rest - m->text));
	memcpy(at, CLOSE, sizeof(CLOSE) - 1);
	m->len += strlen(CLOSE) - (size_t)(rest - at);
	return true;
}

static bool send_message(int fd, const struct message *m)
{
	return write(fd, m->text, m->len) == (ssize_t)m->len;
}

/* A status below 500 is a success, because a client's mistake must not eject the instance. */
static enum outcome call(const struct kith_client_service *s, const struct message *request,
			 struct message *reply)
{
	const int fd = open_socket(s->addrs[0], s->port, false);
	bool has_succeeded;
	char digit;

	if (fd < 0)
		return NOT_SENT;
	set_timeout(fd, REPLY_MS);
	has_succeeded = send_message(fd, request) && read_message(fd, reply, false) &&
			sscanf(reply->text, "HTTP/%*s %c", &digit) == 1 && digit < '5';
	close(fd);
	return has_succeeded ? SUCCEEDED : FAILED;
}

/* --- retries and circuit breakers --- */

static bool forward(const char *key, const struct message *request, struct message *reply)
{
	const bool may_repeat = strncmp(request->text, "GET ", 4) == 0;
	const struct kith_client_service *picked[TRIES];
	struct kith_client_view *view;
	enum outcome outcome = NOT_SENT;
	int count;

	count = kith_client_follower_pick(upstream, key, TRIES, KITHD_MS, &view, picked);
	for (int i = 0; i < count; i++) {
		outcome = call(picked[i], request, reply);
		kith_client_follower_report(upstream, view, picked[i], outcome == SUCCEEDED);
		if (outcome == SUCCEEDED || (outcome == FAILED && !may_repeat))
			break;
	}
	kith_client_view_unref(&view);
	return outcome == SUCCEEDED;
}

static void serve(int fd)
{
	static _Thread_local struct message request, reply;
	char path[1024];

	set_timeout(fd, REPLY_MS);
	if (!read_message(fd, &request, true) ||
	    find_header(&request, "\r\nTransfer-Encoding:") != NULL ||
	    (sscanf(request.text, "GET %1023s", path) != 1 &&
	     sscanf(request.text, "POST %1023s", path) != 1))
		dprintf(fd, "HTTP/1.0 400 Bad Request\r\n\r\n");
	else if (!forward(path, &request, &reply))
		dprintf(fd, "HTTP/1.0 502 Bad Gateway\r\n\r\n");
	else
		send_message(fd, &reply);
	close(fd);
}

/* accept() fails with EINVAL once the listener is shut down. */
static void *work(void *unused)
{
	for (int fd; (fd = accept(listener, NULL, NULL)) >= 0 || errno != EINVAL;)
		if (fd >= 0)
			serve(fd);
	return unused;
}

/* --- starting and stopping --- */

/* The server must not even listen before it can serve, because after a crash its callers still have
 * its address. */
static void await_upstream(void)
{
	static struct message request = {.text = "GET /health HTTP/1.0\r\n\r\n"}, reply;
	char why[512];

	for (request.len = strlen(request.text); !forward("", &request, &reply); sleep(1)) {
		kith_client_follower_why(upstream, why, sizeof(why));
		fprintf(stderr, "not ready: %s\n",
			*why != '\0' ? why : "no upstream instance works");
	}
}

/* Leaves the answers, and keeps serving until the callers have noticed. kithd may be restarting. */
static void drain(struct kith_client *c, const char *id)
{
	for (int i = 0; i < 10; i++, sleep(1)) {
		if (kith_client_drain(c, id, true, "shutting down", NULL, KITHD_MS) == 0)
			break;
		fprintf(stderr, "not drained yet: %s\n", kith_client_why(c));
	}
	sleep(GRACE_S);
}

static void run(struct kith_client *c, const struct kith_client_service *self, const sigset_t *stop)
{
	int received;

	while (kith_client_register(c, self, KITHD_MS) != 0) {
		fprintf(stderr, "not registered yet: %s\n", kith_client_why(c));
		if (sigtimedwait(stop, NULL, &(struct timespec){.tv_sec = 1}) > 0)
			return;
	}
	sigwait(stop, &received);
	drain(c, self->name);
}

int main(int argc, char **argv)
{
	const unsigned long port = argc >= 5 ? strtoul(argv[3], NULL, 10) : 0;
	struct kith_client_service self = {.port = (uint16_t)port};
	pthread_t workers[WORKERS];
	struct kith_client *c;
	sigset_t stop;

	if (port == 0 || port > UINT16_MAX) {
		fprintf(stderr, "usage: router NAME ADDRESS PORT UPSTREAM [TAG...]\n");
		return 2;
	}
	self.name = argv[1];
	self.tags = (const char *const *)argv + 5;
	signal(SIGPIPE, SIG_IGN);
	if (kith_client_follower_start(&upstream, NULL, argv[4], NULL) != 0 ||
	    kith_client_new(&c, NULL) != 0)
		return 1;
	await_upstream();
	sigemptyset(&stop);
	sigaddset(&stop, SIGINT);
	sigaddset(&stop, SIGTERM);
	pthread_sigmask(SIG_BLOCK, &stop, NULL);
	listener = open_socket(argv[2], self.port, true);
	if (listener < 0) {
		fprintf(stderr,
			"cannot listen on %s port %lu: use an address of this host and a free "
			"port\n",
			argv[2], port);
		return 1;
	}
	for (int i = 0; i < WORKERS; i++)
		if (pthread_create(&workers[i], NULL, work, NULL) != 0)
			return 1;
	run(c, &self, &stop);
	shutdown(listener, SHUT_RD);
	for (int i = 0; i < WORKERS; i++)
		pthread_join(workers[i], NULL);
	kith_client_follower_stop(&upstream);
	kith_client_free(&c);
	return 0;
}
