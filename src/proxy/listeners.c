/* SPDX-License-Identifier: ISC */
#include "proxy/listeners.h"
#include "base/addr.h"
#include "host/callers.h"
#include "host/clock.h"
#include "host/sockaddr.h"
#include "host/sockets.h"
#include "program/say.h"

#include <errno.h>
#include <stdio.h>
#include <sys/un.h>
#include <unistd.h>

#define HOLD_US (10 * KITH_SECOND)
#define SAY_GAP_US (60 * KITH_SECOND)

enum { BACKLOG = 65535 }; /* the kernel lowers it to net.core.somaxconn */
enum { ACCEPTS_PER_TURN = 32 };
static const ev_tstamp shortage_s = 0.1;

struct listener {
	struct kith_link link;
	struct kith_addr addr;
	struct kith_proxy_route *route; /* NULL: none yet, or none any more */
	ev_io io;
	int mark_fd;   /* see use_mark() */
	unsigned turn; /* of the loop, when it last had a client */
};

static struct {
	struct kith_link all;
	const struct kith_proxy_settings *settings;
	struct kith_callers callers;
	size_t clients, clients_max;
	bool is_paused, was_full;
	ev_timer shortage;
	kith_us say_full_at, say_denied_at;
} gate = {.all = {&gate.all, &gate.all}};

static struct listener *next(const struct listener *l)
{
	struct kith_link *link = l != NULL ? l->link.next : gate.all.next;

	return link != &gate.all ? KITH_CONTAINER(link, struct listener, link) : NULL;
}

static struct listener *find(const struct kith_addr *a)
{
	struct listener *l = next(NULL);

	while (l != NULL && !kith_addr_eq(&l->addr, a))
		l = next(l);
	return l;
}

bool kith_listeners_have(const struct kith_addr *a)
{
	for (const struct listener *l = next(NULL); l != NULL; l = next(l))
		if (l->addr.port == a->port && l->addr.family == a->family &&
		    (kith_addr_eq(&l->addr, a) ||
		     (kith_addr_is_unspecified(&l->addr) &&
		      kith_callers_place(&gate.callers, a, kith_clock_now()) == KITH_CALLER_HOST)))
			return true;
	return false;
}

/* --- the limit ------------------------------------------------------------------------------- */

static void set_watchers(void)
{
	for (struct listener *l = next(NULL); l != NULL; l = next(l)) {
		if (l->route != NULL && !gate.is_paused)
			ev_io_start(EV_DEFAULT_UC, &l->io);
		else
			ev_io_stop(EV_DEFAULT_UC, &l->io);
	}
}

static void review_limit(void)
{
	const bool is_full = gate.clients >= gate.clients_max || ev_is_active(&gate.shortage);

	if (is_full == gate.is_paused)
		return;
	gate.is_paused = is_full;
	gate.was_full |= is_full;
	if (is_full && kith_clock_now() >= gate.say_full_at) {
		gate.say_full_at = kith_clock_now() + SAY_GAP_US;
		kith_say("%zu clients use all descriptors, so new ones wait; raise LimitNOFILE or "
			 "ulimit -Hn",
			 gate.clients);
	}
	set_watchers();
}

static void on_shortage_over(struct ev_loop *, ev_timer *, int)
{
	review_limit();
}

void kith_listeners_client_ended(void)
{
	gate.clients--;
	review_limit();
}

bool kith_listeners_were_full(void)
{
	const bool was_full = gate.was_full;

	gate.was_full = gate.is_paused;
	return was_full;
}

void kith_listeners_configure(const struct kith_proxy_settings *s, size_t clients_max)
{
	gate.settings = s;
	gate.clients_max = clients_max;
	review_limit();
}

/* --- callers --------------------------------------------------------------------------------- */

static bool is_allowed(const struct kith_addr *caller)
{
	for (size_t i = 0; i < gate.settings->allowed_count; i++)
		if (kith_subnet_has(&gate.settings->allowed[i], caller))
			return true;
	return kith_callers_place(&gate.callers, caller, kith_clock_now()) != KITH_CALLER_OTHER;
}

static void deny(struct kith_proxy_route *r, int fd, struct kith_addr caller)
{
	caller.port = 0;
	kith_addr_print(&caller, r->denied, sizeof(r->denied));
	r->dialer.counted[KITH_PROXY_DENIED]++;
	kith_close_with_reset(fd);
	if (kith_clock_now() < gate.say_denied_at)
		return;
	gate.say_denied_at = kith_clock_now() + SAY_GAP_US;
	kith_say("%s: denying %s, which is neither this host nor one of its containers; allow its "
		 "network "
		 "to admit it",
		 r->mapping.text, r->denied);
}

/* Returns false if no client waits, or none can be accepted. */
static bool accept_one(struct listener *l)
{
	struct sockaddr_storage s;
	const int fd = accept4(l->io.fd, (struct sockaddr *)&s, &(socklen_t){sizeof(s)},
			       SOCK_NONBLOCK | SOCK_CLOEXEC);
	struct kith_addr caller;

	if (fd < 0 && (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) &&
	    !ev_is_active(&gate.shortage)) {
		ev_timer_init(&gate.shortage, on_shortage_over, shortage_s, 0.);
		ev_timer_start(EV_DEFAULT_UC, &gate.shortage);
	}
	if (fd >= 0) {
		caller = kith_sockaddr_read(&s);
		if (is_allowed(&caller)) {
			gate.clients++;
			kith_proxy_route_accept(l->route, fd,
						gate.settings->has_hold ? gate.settings->hold_us
									: HOLD_US);
		} else {
			deny(l->route, fd, caller);
		}
	}
	review_limit();
	return fd >= 0 && !gate.is_paused;
}

/* A second call would mostly find nobody, so a queue is only emptied further while it stays long. */
static void on_caller(struct ev_loop *loop, ev_io *io, int)
{
	struct listener *l = io->data;
	const bool was_busy = l->turn + 1 == ev_iteration(loop);

	l->turn = ev_iteration(loop);
	for (int i = was_busy ? ACCEPTS_PER_TURN : 1; i > 0 && accept_one(l);)
		i--;
}

/* --- sockets --------------------------------------------------------------------------------- */

static bool refuse(const struct kith_mapping *m, const struct kith_addr *a, int error, char *why)
{
	const char *cure =
		error == EACCES ? "; use the unit kith-proxy, or a port from 1024 up"
		: error == EADDRINUSE
			? "; choose another port, or stop the program that ss -ltnp shows"
			: "";
	char text[KITH_ADDR_TEXT_MAX];

	return kith_proxy_refuse(why, "'%s': cannot listen on %s: %s%s", m->text,
				 kith_addr_print(a, text, sizeof(text)), strerror(error), cure);
}

/* A proxy marks each address with an abstract socket, whose name lives as long as its listener, and in
 * the same network namespace. Returns the descriptor, or -1. */
static int use_mark(const struct kith_addr *a, bool is_own)
{
	const int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct sockaddr_un name = {.sun_family = AF_UNIX};
	const struct sockaddr *place = (const struct sockaddr *)&name;
	char text[KITH_ADDR_TEXT_MAX];
	const int len = snprintf(name.sun_path + 1, sizeof(name.sun_path) - 1, "kith-proxy/%s",
				 kith_addr_print(a, text, sizeof(text)));
	const socklen_t size =
		(socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)len);

	if (fd < 0 || (is_own ? bind(fd, place, size) : connect(fd, place, size)) == 0)
		return fd;
	close(fd);
	return -1;
}

bool kith_listeners_is_marked(const struct kith_addr *a)
{
	const int fd = use_mark(a, false);

	if (fd >= 0)
		close(fd);
	return fd >= 0;
}

bool kith_listeners_open(const struct kith_mapping *m, char why[KITH_PROXY_WHY_SIZE])
{
	for (const struct kith_addr *a = m->listen; a < m->listen + m->listen_count; a++) {
		struct listener *l;
		int fd;

		if (find(a) != NULL)
			continue;
		fd = kith_socket_bind_early(a, SOCK_STREAM); /* a bridge may appear later */
		if (fd < 0 && errno == EAFNOSUPPORT && a > m->listen)
			continue;
		if (fd < 0 || listen(fd, BACKLOG) != 0) {
			refuse(m, a, errno, why);
			if (fd >= 0)
				close(fd);
			return false;
		}
		kith_carry_prepare(fd);
		l = kith_new_or_exit(sizeof(*l));
		l->addr = *a;
		l->mark_fd = use_mark(a, true);
		ev_io_init(&l->io, on_caller, fd, EV_READ);
		l->io.data = l;
		kith_list_append(&gate.all, &l->link);
	}
	return true;
}

bool kith_listeners_is_taken(const struct kith_mapping *m, char why[KITH_PROXY_WHY_SIZE])
{
	for (const struct kith_addr *a = m->listen; a < m->listen + m->listen_count; a++) {
		const int fd = kith_socket_bind_early(a, SOCK_STREAM);

		if (fd >= 0)
			close(fd);
		else if (errno == EADDRINUSE && !kith_listeners_is_marked(a))
			return !refuse(m, a, EADDRINUSE, why);
	}
	return false;
}

void kith_listeners_assign(struct kith_proxy_route *r)
{
	for (size_t i = 0; i < r->mapping.listen_count; i++) {
		struct listener *l = find(&r->mapping.listen[i]);

		if (l != NULL)
			l->route = r;
	}
	set_watchers();
}

void kith_listeners_unassign(struct kith_proxy_route *r)
{
	for (struct listener *l = next(NULL); l != NULL; l = next(l)) {
		for (int i = 0; i < BACKLOG && l->route == r && !gate.is_paused && accept_one(l);)
			i++;
		l->route = l->route != r ? l->route : NULL;
	}
	set_watchers();
}

void kith_listeners_close_unassigned(void)
{
	for (struct listener *l = next(NULL), *after; l != NULL; l = after) {
		after = next(l);
		if (l->route != NULL)
			continue;
		close(l->io.fd);
		if (l->mark_fd >= 0)
			close(l->mark_fd);
		kith_list_remove(&l->link);
		free(l);
	}
}
