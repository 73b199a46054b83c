/* SPDX-License-Identifier: ISC */
#include "daemon/net/held.h"
#include "base/addr.h"
#include "base/bytes.h"
#include "program/notify.h"
#include "host/sockaddr.h"
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

#define STORE_NAME "kith-stored"
#define BRIDGES_NAME "kith-bridges"

enum { FIRST_FD = 3, BAD_CONFIG = 78 };

static struct listener {
	int fd; /* -1 once it is released */
	bool is_used, is_activated, is_held, is_marked;
} listeners[2 * KITH_HELD_MAX];
static size_t count;
static struct kith_addr bridges_addr;

/* Returns 0 for an unset variable, and -1 if it is not a number. */
static long number_in(const char *variable)
{
	const char *text = getenv(variable);
	char *end;
	const long number = strtol(text != NULL ? text : "", &end, 10);

	return *end == '\0' ? number : -1;
}

static int socket_option(int fd, int name)
{
	int value;
	socklen_t len = sizeof value;

	return getsockopt(fd, SOL_SOCKET, name, &value, &len) == 0 ? value : -1;
}

static bool prepare(int fd)
{
	return (socket_option(fd, SO_TYPE) == SOCK_DGRAM ||
		socket_option(fd, SO_ACCEPTCONN) == 1) &&
	       fcntl(fd, F_SETFD, FD_CLOEXEC) == 0 && fcntl(fd, F_SETFL, O_NONBLOCK) == 0;
}

/* Takes one name from a list that colons separate. */
static struct kith_bytes next_name(const char **names)
{
	const char *name = *names != NULL ? *names : "";
	const size_t len = strcspn(name, ":");

	*names = name + len + (name[len] == ':');
	return (struct kith_bytes){(const uint8_t *)name, len};
}

int kith_held_inherit(struct kith_report *r)
{
	const long passed = number_in("LISTEN_PID") == getpid() ? number_in("LISTEN_FDS") : 0;
	const char *names = getenv("LISTEN_FDNAMES");
	bool has_stored = false;

	if (passed < 0 || passed > KITH_HELD_MAX) {
		kith_report_add(r, "LISTEN_FDS", 0, "'%s' is not a number from 0 to %d",
				getenv("LISTEN_FDS"), KITH_HELD_MAX);
		return BAD_CONFIG;
	}
	for (int fd = FIRST_FD; fd < FIRST_FD + passed; fd++) {
		const struct kith_bytes name = next_name(&names);
		const bool is_stored = kith_bytes_are(name, STORE_NAME);

		if (!prepare(fd)) {
			kith_report_add(r, "LISTEN_FDS", 0,
					"descriptor %d is not a listening socket; use "
					"ListenStream= or ListenDatagram=, with Accept=no",
					fd);
			return BAD_CONFIG;
		}
		has_stored |= is_stored;
		if (kith_bytes_are(name, BRIDGES_NAME))
			bridges_addr = kith_sockaddr_local(fd);
		listeners[count++] =
			(struct listener){.fd = fd, .is_activated = !is_stored, .is_held = true};
	}
	/* If this start fails, clients are refused instead of left waiting. */
	if (has_stored)
		kith_notify("FDSTOREREMOVE=1\nFDNAME=" STORE_NAME);
	unsetenv("LISTEN_PID");
	unsetenv("LISTEN_FDS");
	unsetenv("LISTEN_FDNAMES");
	return 0;
}

struct kith_addr kith_held_bridges_addr(void)
{
	return bridges_addr;
}

static bool is_available(const struct listener *l, int type)
{
	return !l->is_used && socket_option(l->fd, SO_TYPE) == type;
}

static void release(struct listener *l)
{
	close(l->fd);
	*l = (struct listener){.fd = -1};
}

static bool overlaps(const struct kith_addr *a, const struct kith_addr *b)
{
	return a->family == b->family && a->port == b->port &&
	       (kith_addr_is_unspecified(a) || kith_addr_is_unspecified(b));
}

int kith_held_take(const struct kith_addr *a, int type)
{
	for (struct listener *l = listeners; l < listeners + count; l++) {
		const struct kith_addr bound = kith_sockaddr_local(l->fd);

		if (!is_available(l, type))
			continue;
		if (kith_addr_eq(&bound, a)) {
			l->is_used = true;
			return l->fd;
		}
		/* A listener of the previous configuration would make bind(2) fail. */
		if (!l->is_activated && overlaps(&bound, a)) {
			release(l);
			kith_notify_barrier();
		}
	}
	return -1;
}

/* Writes the path or the address of a socket. */
static void describe(int fd, char *out, size_t size)
{
	const struct kith_addr ip = kith_sockaddr_local(fd);
	struct sockaddr_un a = {0};
	socklen_t len = sizeof a;

	if (getsockname(fd, (struct sockaddr *)&a, &len) == 0 && a.sun_family == AF_UNIX)
		snprintf(out, size, "%.*s", (int)sizeof a.sun_path, a.sun_path);
	else
		kith_addr_print(&ip, out, size);
}

static struct listener *find_unix(const char *path)
{
	for (struct listener *l = listeners; l < listeners + count; l++) {
		char bound[sizeof(struct sockaddr_un)];

		if (!is_available(l, SOCK_STREAM))
			continue;
		describe(l->fd, bound, sizeof bound);
		if (strcmp(bound, path) == 0 && access(path, F_OK) == 0)
			return l;
	}
	return NULL;
}

int kith_held_take_unix(const char *path)
{
	struct listener *l = find_unix(path);

	if (l == NULL)
		return -1;
	l->is_used = true;
	return l->fd;
}

void kith_held_discard_unix(const char *path)
{
	struct listener *l = find_unix(path);

	if (l == NULL || l->is_activated)
		return;
	release(l);
	kith_notify_barrier();
}

void kith_held_discard_stored(void)
{
	for (struct listener *l = listeners; l < listeners + count; l++)
		if (l->fd >= 0 && !l->is_activated)
			release(l);
}

static struct listener *find(int fd)
{
	for (struct listener *l = listeners; l < listeners + count; l++)
		if (l->fd == fd)
			return l;
	return NULL;
}

void kith_held_add(int fd)
{
	struct listener *l = find(fd);

	if (fd < 0 || number_in("FDSTORE") <= 0)
		return;
	if (l != NULL)
		l->is_marked = !l->is_activated;
	else if (count < sizeof listeners / sizeof *listeners)
		listeners[count++] =
			(struct listener){.fd = fd, .is_used = true, .is_marked = true};
}

static void warn_of_unused(int fd, struct kith_log *log)
{
	char address[sizeof(struct sockaddr_un)], text[2 * sizeof address];

	describe(fd, address, sizeof address);
	snprintf(text, sizeof text,
		 "the inherited socket %s is not served; add it to kith.conf, or remove it from "
		 "the socket unit",
		 address);
	kith_log(log, CONFIG_WARNING, kith_f_text("what", text));
}

void kith_held_commit(struct kith_log *log)
{
	for (struct listener *l = listeners; l < listeners + count; l++) {
		if (l->is_marked)
			l->is_held =
				kith_notify_fd("FDSTORE=1\nFDPOLL=0\nFDNAME=" STORE_NAME, l->fd);
		if (l->is_used || l->fd < 0)
			continue;
		if (l->is_activated)
			warn_of_unused(l->fd, log);
		release(l);
	}
}

bool kith_held_has(int fd)
{
	const struct listener *l = find(fd);

	return l != NULL && l->is_held;
}

bool kith_held_is_activated(int fd)
{
	const struct listener *l = find(fd);

	return l != NULL && l->is_activated;
}
