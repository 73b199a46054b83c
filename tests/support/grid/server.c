/* SPDX-License-Identifier: ISC */
/*
 * server NAME STEP...: prints its pid, takes the steps, and then answers every call with NAME.
 *
 *	tcp ADDRESS PORT	listens; "::" serves both families
 *	tcp6 ADDRESS PORT	listens only for IPv6
 *	udp ADDRESS PORT	binds
 *	inherit FD		takes a listener from the service manager
 *	enter PATH		opens the further sockets in that network namespace
 *	pause SECONDS		is busy with its start
 */
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

enum { SOCKETS_MAX = 128, ON = 1 };

static struct pollfd sockets[SOCKETS_MAX];
static bool is_udp[SOCKETS_MAX];
static nfds_t count;

static void require(bool holds, const char *what)
{
	if (!holds) {
		perror(what);
		exit(1);
	}
}

static void add(int fd)
{
	require(count < SOCKETS_MAX && fcntl(fd, F_SETFL, O_NONBLOCK) == 0, "add");
	sockets[count++] = (struct pollfd){.fd = fd, .events = POLLIN};
}

static void open_socket(const char *kind, const char *address, const char *port)
{
	const bool is_datagram = strcmp(kind, "udp") == 0;
	const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST,
				       .ai_socktype = is_datagram ? SOCK_DGRAM : SOCK_STREAM};
	const int only_ipv6 = strcmp(kind, "tcp6") == 0;
	struct addrinfo *a;
	int fd;

	require(getaddrinfo(address, port, &hints, &a) == 0, address);
	fd = socket(a->ai_family, a->ai_socktype, 0);
	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){ON}, sizeof(int));
	setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &only_ipv6, sizeof only_ipv6);
	require(bind(fd, a->ai_addr, a->ai_addrlen) == 0, address);
	require(is_datagram || listen(fd, SOMAXCONN) == 0, "listen");
	freeaddrinfo(a);
	add(fd);
	is_udp[count - 1] = is_datagram;
}

/* Returns the number of its words. */
static int take_step(char **words)
{
	if (strcmp(words[0], "inherit") == 0) {
		add((int)strtol(words[1], NULL, 10));
	} else if (strcmp(words[0], "enter") == 0) {
		require(setns(open(words[1], O_RDONLY), CLONE_NEWNET) == 0, words[1]);
	} else if (strcmp(words[0], "pause") == 0) {
		sleep((unsigned)strtoul(words[1], NULL, 10));
	} else {
		open_socket(words[0], words[1], words[2]);
		return 3;
	}
	return 2;
}

static void answer(nfds_t i, const char *name)
{
	struct sockaddr_storage from;
	socklen_t len = sizeof from;
	char request;
	int fd;

	if (is_udp[i]) {
		if (recvfrom(sockets[i].fd, &request, 1, 0, (struct sockaddr *)&from, &len) >= 0)
			sendto(sockets[i].fd, name, strlen(name), 0, (struct sockaddr *)&from, len);
	} else if ((fd = accept(sockets[i].fd, NULL, NULL)) >= 0) {
		send(fd, name, strlen(name), MSG_NOSIGNAL);
		close(fd);
	}
}

int main(int argc, char **argv)
{
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	printf("%d\n", (int)getpid());
	fflush(stdout);
	for (int at = 2; at < argc;)
		at += take_step(argv + at);
	while (poll(sockets, count, -1) >= 0)
		for (nfds_t i = 0; i < count; i++)
			if (sockets[i].revents != 0)
				answer(i, argv[1]);
	return 1;
}
