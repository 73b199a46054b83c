/* SPDX-License-Identifier: ISC */
#include "host/lookup.h"
#include "host/sockaddr.h"
#include "host/thread.h"
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct lookup {
	int fd; /* owned */
	uint16_t port;
	char host[KITH_SEED_TEXT_MAX + 1];
	struct kith_lookup_answer answer;
};

static void resolve(const char *host, uint16_t port, struct kith_lookup_answer *answer)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	struct addrinfo *list;
	const int error = getaddrinfo(host, NULL, &hints, &list);

	if (error != 0) {
		snprintf(answer->why, sizeof answer->why, "%s", gai_strerror(error));
		return;
	}
	for (struct addrinfo *i = list; i != NULL && answer->count < KITH_RESOLVED_MAX;
	     i = i->ai_next) {
		struct sockaddr_storage addr = {0};

		memcpy(&addr, i->ai_addr, i->ai_addrlen);
		answer->addrs[answer->count] = kith_sockaddr_read(&addr);
		answer->addrs[answer->count++].port = port;
	}
	freeaddrinfo(list);
}

static void *run(void *ctx)
{
	struct lookup *l = ctx;

	resolve(l->host, l->port, &l->answer);
	(void)send(l->fd, &l->answer, sizeof l->answer, MSG_NOSIGNAL);
	close(l->fd);
	free(l);
	return NULL;
}

int kith_lookup_start(int fd, const char *host, uint16_t port, uint64_t ticket)
{
	struct lookup *l = calloc(1, sizeof *l);
	pthread_t thread;
	int error = EMFILE;

	if (l == NULL)
		return ENOMEM;
	snprintf(l->host, sizeof l->host, "%s", host);
	l->port = port;
	l->answer.ticket = ticket;
	l->fd = fcntl(fd, F_DUPFD_CLOEXEC, 0);
	if (l->fd >= 0)
		error = kith_thread_start(&thread, run, l);
	if (error == 0) {
		pthread_detach(thread);
		return 0;
	}
	if (l->fd >= 0)
		close(l->fd);
	free(l);
	return error;
}
