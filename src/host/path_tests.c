/* SPDX-License-Identifier: ISC */
#include "host/path_tests.h"
#include "base/addr.h"
#include "base/time.h"
#include "directory/directory.h"
#include "host/connections.h"
#include "host/sockets.h"
#include "host/thread.h"
#include <errno.h>
#include <kith/mesh.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>

enum { PORT_SHARE = 16 }; /* divides the descriptor limit */

/* For families.h. The kernel repeats a SYN after 1 s and 3 s, or each second. */
#define GOSSIP_TIMEOUT_US (3500 * KITH_MS)
#define PORT_TIMEOUT_US (1500 * KITH_MS)
#define GRACE_US (100 * KITH_MS) /* how late a family may be while an answer waits */

#define LOOK_GAP_US KITH_SECOND
#define LIST_GAP_US (3 * KITH_SECOND)
#define USES_GAP_US (200 * KITH_MS)
#define BUSY_GAP_US (60 * KITH_SECOND) /* after a full listing, which takes 25 ms */

struct running {
	struct kith_link link;
	struct kith_path_test test;
	struct dial {
		struct running *of;
		int fd; /* -1: it has ended */
	} dials[2];
	kith_us ends_at, grace_at;
};

static struct running *running_of(struct kith_link *link)
{
	return KITH_CONTAINER(link, struct running, link);
}

bool kith_path_tests_open(struct kith_path_tests *all)
{
	all->fd = epoll_create1(EPOLL_CLOEXEC);
	if (all->fd < 0)
		return false;
	kith_list_init(&all->running);
	all->ends_at = KITH_NEVER;
	all->listed_fd = eventfd(0, EFD_CLOEXEC);
	return all->listed_fd >= 0 && epoll_ctl(all->fd, EPOLL_CTL_ADD, all->listed_fd,
						&(struct epoll_event){.events = EPOLLIN}) == 0;
}

/* --- one test --- */

static uint32_t *count_of(struct kith_path_tests *all, const struct kith_path_test *test)
{
	return test->timeout_us != 0 ? &all->port_files : &all->family_files;
}

static uint32_t files_of(const struct kith_path_test *test)
{
	return test->to[0].family != 0 && test->to[1].family != 0 ? 2 : 1;
}

/* A forked child may hold a copy of the socket, which would keep it in the epoll set. */
static void hang_up(struct kith_path_tests *all, struct dial *d)
{
	if (d->fd < 0)
		return;
	(void)epoll_ctl(all->fd, EPOLL_CTL_DEL, d->fd, NULL);
	close(d->fd);
	d->fd = -1;
}

static void release(struct kith_path_tests *all, struct running *r)
{
	hang_up(all, &r->dials[0]);
	hang_up(all, &r->dials[1]);
	kith_list_remove(&r->link);
	*count_of(all, &r->test) -= files_of(&r->test);
	free(r);
}

/* Returns whether the port has failed. */
static bool conclude(struct kith_path_tests *all, kith_us now, const struct kith_path_test *test)
{
	if (test->is_inner) {
		if (kith_path_test_result(test) == KITH_DIAL_ACCEPTED)
			kith_node_report_closed(all->node, &test->mid);
		return false;
	}
	if (test->timeout_us == 0) {
		const int omitted = kith_families_conclude(all->directory, now, test);

		if (all->on_families != NULL)
			all->on_families(all->ctx, test, omitted);
	}
	return kith_closed_conclude(all->directory, now, test);
}

/* The kernel chooses the source, as it does for a client. Returns 0, or why nothing was sent; EMFILE
 * stands for any lack of resources. */
static int dial(struct kith_path_tests *all, struct dial *d, const struct kith_addr *addr)
{
	struct epoll_event event = {.events = EPOLLOUT, .data.ptr = d};

	if (addr->family == 0)
		return ENETUNREACH;
	d->fd = kith_tcp_test(addr);
	if (d->fd < 0)
		return errno == ENFILE || errno == ENOMEM || errno == ENOBUFS ? EMFILE : errno;
	if (epoll_ctl(all->fd, EPOLL_CTL_ADD, d->fd, &event) == 0)
		return 0;
	hang_up(all, d);
	return EMFILE;
}

static kith_us round_trip_us(const struct kith_node *node, const struct kith_mid *mid)
{
	struct kith_member m;

	return kith_node_member(node, mid, &m) == 0 && m.rtt >= 0 ? m.rtt : GRACE_US;
}

static void attend(struct kith_path_tests *all, const struct running *r)
{
	all->ends_at = kith_us_min(all->ends_at, kith_us_min(r->ends_at, r->grace_at));
}

static void start(struct kith_path_tests *all, kith_us now, struct kith_path_test *test)
{
	struct running *r = malloc(sizeof(*r));
	int errors[2];

	if (r == NULL) {
		test->is_void = true;
		(void)conclude(all, now, test);
		return;
	}
	*r = (struct running){.test = *test, .dials = {{r, -1}, {r, -1}}, .grace_at = KITH_NEVER};
	kith_list_append(&all->running, &r->link);
	*count_of(all, test) += files_of(test);
	for (int i = 0; i < 2; i++)
		errors[i] = dial(all, &r->dials[i], &test->to[i]);
	r->test.has_no_route = errors[0] == ENETUNREACH && errors[1] == ENETUNREACH;
	r->test.is_void = errors[0] == EMFILE || errors[1] == EMFILE;
	for (int i = 0; i < 2 && r->test.is_void; i++)
		hang_up(all, &r->dials[i]); /* half a test would blame one family */
	if (test->timeout_us != 0)
		r->ends_at = now + (r->test.has_no_route ? 0 : test->timeout_us);
	else
		r->ends_at = now + (test->port != 0 ? PORT_TIMEOUT_US : GOSSIP_TIMEOUT_US);
	if (test->is_awaited)
		r->grace_at = now + round_trip_us(all->directory->node, &test->mid) + GRACE_US;
	attend(all, r);
}

/* A port that is closed at an outer address may be open at the address which that has replaced. */
static void finish(struct kith_path_tests *all, kith_us now, struct running *r)
{
	struct kith_path_test inner = {.mid = r->test.mid,
				       .port = r->test.port,
				       .timeout_us = PORT_TIMEOUT_US,
				       .is_inner = true};
	const bool has_failed = conclude(all, now, &r->test);

	release(all, r);
	if (!has_failed || inner.port == 0 ||
	    !kith_node_inner_address(all->node, &inner.mid, &inner.to[0]))
		return;
	inner.to[0].port = inner.port;
	start(all, now, &inner);
}

/* Returns whether the test is over. One family that accepts is enough for closed.h. */
static bool take_reply(struct kith_path_tests *all, kith_us now, struct dial *d)
{
	struct running *r = d->of;
	const int error = kith_tcp_result(d->fd);
	struct tcp_info info;

	if (error == ECONNREFUSED &&
	    getsockopt(d->fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof(info)}) == 0)
		r->test.is_rejected |= info.tcpi_segs_in == 0; /* a reset counts as a segment */
	hang_up(all, d);
	if (error == 0 || error == ECONNREFUSED) {
		r->test.results[d - r->dials] = error == 0 ? KITH_DIAL_ACCEPTED : KITH_DIAL_REFUSED;
		r->grace_at = r->test.is_awaited ? now + GRACE_US : KITH_NEVER;
		attend(all, r);
	}
	return (r->dials[0].fd < 0 && r->dials[1].fd < 0) ||
	       (error == 0 && r->test.timeout_us != 0 && !r->test.needs_both);
}

/* --- the connections of programs --- */

static bool is_under_test(const struct kith_path_tests *all, const struct kith_addr *to)
{
	for (struct kith_link *l = all->running.next; l != &all->running; l = l->next)
		if (kith_addr_is_among(to, running_of(l)->test.to, 2))
			return true;
	return false;
}

/* Frees the listing, which may be NULL. */
static void apply_listing(struct kith_path_tests *all, kith_us now, struct kith_connections *c)
{
	const bool is_full = c != NULL && c->count == KITH_CONNECTIONS_MAX;
	size_t count = 0;

	if (all->listed == KITH_CONNECTIONS_ACCEPTED) {
		all->uses_until = now + (is_full ? BUSY_GAP_US : USES_GAP_US);
		if (c != NULL)
			kith_closed_spare(all->directory, now, c->to, c->count);
	} else if (c != NULL) {
		for (size_t i = 0; i < c->count; i++)
			if (!is_under_test(all, &c->to[i]))
				c->to[count++] = c->to[i];
		kith_closed_doubt(all->directory, now, c->to, count);
	}
	free(c);
}

static void *list_connections(void *tests)
{
	const struct kith_path_tests *all = tests;
	struct kith_connections *c = kith_connections_list(all->listed);

	(void)eventfd_write(all->listed_fd, 1);
	return c;
}

static struct kith_connections *end_listing(struct kith_path_tests *all)
{
	void *c = NULL;

	(void)pthread_join(all->lister, &c);
	(void)eventfd_read(all->listed_fd, &(eventfd_t){});
	all->is_listing = false;
	return c;
}

static void start_listing(struct kith_path_tests *all, kith_us now, enum kith_connection_kind kind)
{
	all->listed = kind;
	all->is_listing = kith_thread_start(&all->lister, list_connections, all) == 0;
	if (!all->is_listing) /* a limit on tasks must not hide the calls that hang */
		apply_listing(all, now, kith_connections_list(kind));
}

/* --- all tests --- */

void kith_path_tests_read(struct kith_path_tests *all, kith_us now)
{
	struct epoll_event event;

	while (epoll_wait(all->fd, &event, 1, 0) == 1) {
		struct dial *d = event.data.ptr;

		if (d == NULL)
			apply_listing(all, now, end_listing(all));
		else if (take_reply(all, now, d))
			finish(all, now, d->of);
	}
}

/* After a pause of this process, the replies precede the timeouts. */
static void end_due(struct kith_path_tests *all, kith_us now)
{
	kith_path_tests_read(all, now);
	all->ends_at = KITH_NEVER;
	for (struct kith_link *l = all->running.next, *next; l != &all->running; l = next) {
		struct running *r = running_of(l);

		next = l->next;
		if (now >= r->ends_at) {
			finish(all, now, r);
			continue;
		}
		if (now >= r->grace_at) {
			r->grace_at = KITH_NEVER;
			kith_families_anticipate(all->directory, now, &r->test);
		}
		attend(all, r);
	}
}

static bool has_room_for_port(const struct kith_path_tests *all)
{
	const uint32_t needed = all->port_files + 2;
	struct rlimit files;

	return needed <= KITH_PORT_FILES_MIN ||
	       (needed <= KITH_PORT_FILES_MAX && getrlimit(RLIMIT_NOFILE, &files) == 0 &&
		needed <= files.rlim_cur / PORT_SHARE);
}

static void look_for_hangs(struct kith_path_tests *all, kith_us now)
{
	const uint64_t former = all->repeated_syns;

	all->repeated_syns = kith_connections_count_repeats();
	all->look_at = now + (all->repeated_syns != former ? LIST_GAP_US : LOOK_GAP_US);
	if (all->repeated_syns != former)
		start_listing(all, now, KITH_CONNECTIONS_HANGING);
}

/* Without room for a further test, the end of a running one brings the next turn. So does the end of
 * a listing, during which no test times out: it would pass for a program's connection. */
kith_us kith_path_tests_turn(struct kith_path_tests *all, kith_us now)
{
	struct kith_directory *d = all->directory;
	struct kith_path_test test;
	kith_us due = KITH_NEVER;

	if (all->is_listing)
		return KITH_NEVER;
	if (now >= all->ends_at) {
		end_due(all, now);
		due = now;
	}
	if (d->closed.port_count > 0 && now >= all->look_at)
		look_for_hangs(all, now);
	while (all->family_files < KITH_FAMILY_FILES && kith_families_next(d, now, &test))
		start(all, now, &test);
	/* A client may use all the connections that a server's rate limit allows this host. */
	if (!all->is_listing && now >= all->uses_until && kith_closed_may_spare(&d->closed, now) &&
	    has_room_for_port(all))
		start_listing(all, now, KITH_CONNECTIONS_ACCEPTED);
	if (all->is_listing)
		return due;
	if (has_room_for_port(all) && kith_closed_next(d, now, &test))
		start(all, now, &test);
	if (all->family_files < KITH_FAMILY_FILES)
		due = kith_us_min(due, kith_families_deadline(&d->families));
	if (has_room_for_port(all))
		due = kith_us_min(due, kith_closed_deadline(&d->closed));
	if (d->closed.port_count > 0)
		due = kith_us_min(due, all->look_at);
	return kith_us_min(due, all->ends_at);
}

void kith_path_tests_close(struct kith_path_tests *all)
{
	if (!kith_list_has(&all->running))
		return;
	if (all->is_listing)
		free(end_listing(all));
	for (struct kith_link *l = all->running.next, *next; l != &all->running; l = next) {
		next = l->next;
		release(all, running_of(l));
	}
	if (all->listed_fd >= 0)
		close(all->listed_fd);
	close(all->fd);
	all->running = (struct kith_link){0};
}
