/* SPDX-License-Identifier: ISC */
#include "host/lookup.h"
#include "base/addr.h"
#include "host/clock.h"
#include "host/sockaddr.h"
#include "host/thread.h"
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/utsname.h>
#include <unistd.h>

struct lookup {
	int fd; /* owned */
	struct kith_lookup_query query;
	kith_find_f *find;
	struct kith_lookup_answer answer;
	char host[];
};

size_t kith_lookup_slot(size_t index, size_t size)
{
	size_t draw;

	if (index < size)
		return index;
	kith_clock_entropy((uint8_t *)&draw, sizeof draw);
	return draw % (index + 1);
}

void kith_lookup_add(struct kith_lookup_answer *answer, struct kith_addr addr)
{
	size_t at;

	if (!kith_addr_is_usable(&addr) || kith_addr_is_among(&addr, answer->addrs, answer->count))
		return;
	at = kith_lookup_slot(answer->found++, KITH_RESOLVED_MAX);
	if (at < KITH_RESOLVED_MAX)
		answer->addrs[at] = addr;
	if (answer->count < KITH_RESOLVED_MAX)
		answer->count++;
}

void kith_lookup_explain(struct kith_lookup_answer *answer, const char *why)
{
	snprintf(answer->why, sizeof answer->why, "%s", why);
}

static void add_family(struct kith_lookup_answer *answer, const struct addrinfo *list, int family,
		       uint16_t port)
{
	for (const struct addrinfo *i = list; i != NULL; i = i->ai_next) {
		struct sockaddr_storage raw = {0};
		struct kith_addr addr;

		if (i->ai_family != family)
			continue;
		memcpy(&raw, i->ai_addr, i->ai_addrlen);
		addr = kith_sockaddr_read(&raw);
		addr.port = port;
		kith_lookup_add(answer, addr);
	}
}

void kith_lookup_host(struct kith_lookup_query query, struct kith_lookup_answer *answer)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	struct addrinfo *list;
	int error;

	errno = 0;
	error = getaddrinfo(query.host, NULL, &hints, &list);
	if (error != 0) {
		answer->is_shortage = error == EAI_MEMORY || errno == EMFILE || errno == ENFILE;
		answer->is_incomplete = error == EAI_AGAIN;
		kith_lookup_explain(answer, gai_strerror(error));
		return;
	}
	add_family(answer, list, AF_INET, query.port);
	add_family(answer, list, AF_INET6, query.port);
	freeaddrinfo(list);
	if (answer->count == 0)
		kith_lookup_explain(answer, "the name has no usable address");
}

bool kith_lookup_is_own_alias(const char *host, const struct kith_lookup_answer *answer)
{
	static const struct kith_addr of_debian = {.family = 4, .ip = {127, 0, 1, 1}};
	const size_t label_len = strcspn(host, ".");
	struct utsname system;
	bool is_own = uname(&system) == 0 && strcspn(system.nodename, ".") == label_len &&
		      strncasecmp(system.nodename, host, label_len) == 0 &&
		      strncasecmp("localhost", host, sizeof "localhost" - 1) != 0;

	for (size_t i = 0; i < answer->count; i++) {
		if (!kith_addr_is_loopback(&answer->addrs[i]))
			return false;
		is_own |= kith_addr_same_host(&answer->addrs[i], &of_debian);
	}
	return is_own && answer->count > 0;
}

/* No line of /etc/hosts matches a name with a last dot. */
void kith_lookup_seed(struct kith_lookup_query query, struct kith_lookup_answer *answer)
{
	char absolute[KITH_SEED_TEXT_MAX + sizeof "."];

	kith_lookup_host(query, answer);
	if (!kith_lookup_is_own_alias(query.host, answer))
		return;
	snprintf(absolute, sizeof absolute, "%s.", query.host);
	query.host = absolute;
	kith_lookup_host(query, answer);
}

static void *run(void *ctx)
{
	struct lookup *l = ctx;

	l->find(l->query, &l->answer);
	(void)send(l->fd, &l->answer, sizeof l->answer, MSG_NOSIGNAL);
	close(l->fd);
	free(l);
	return NULL;
}

int kith_lookup_start(int fd, kith_find_f *find, struct kith_lookup_query query, uint64_t ticket)
{
	const size_t size = strlen(query.host) + 1;
	struct lookup *l = calloc(1, sizeof *l + size);
	pthread_t thread;
	int error = EMFILE;

	if (l == NULL)
		return ENOMEM;
	l->query = query;
	l->query.host = memcpy(l->host, query.host, size);
	l->find = find;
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
