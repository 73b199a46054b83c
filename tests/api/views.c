/* SPDX-License-Identifier: ISC */
/* views PID: views, followers and the descriptor, against the lone kithd of KITH_SOCKET. */
#include <ev.h>
#include <fcntl.h>
#include <kith/client.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

enum { MS = 20000, FROZEN_MS = 500, MANY_NAMES = 4200 };

static struct kith_client *c;
static const struct kith_client_answer *answer;

#define CLAIM(what) claim(what, #what, __LINE__)

static void claim(bool holds, const char *what, int line)
{
	if (holds)
		return;
	printf("line %d: %s (%s)\n", line, what, kith_client_why(c));
	exit(1);
}

static void offer(const char *name, const char *id, uint16_t port)
{
	CLAIM(kith_client_register(
		      c, &(struct kith_client_service){.name = name, .id = id, .port = port}, MS) ==
	      0);
}

static void a_view_filters_and_outlives_its_client(void)
{
	const struct kith_client_service *picked[2];
	struct kith_client_view *view, *second;
	struct kith_client_answer a;

	offer("api", "one", 1);
	offer("api", "two", 2);
	CLAIM(kith_client_get_view(c, "api", "colour=red", MS, &view) == KITH_EINVAL);
	CLAIM(strstr(kith_client_why(c), "colour") != NULL);
	CLAIM(kith_client_get_view(c, "api", "port=2", MS, &view) == 0);
	offer("api", "one", 3);
	CLAIM(kith_client_wait_view(c, "api", "port=2", 0) == 0);
	offer("api", "two", 4);
	CLAIM(kith_client_wait_view(c, "api", "port=2", MS) == 1);
	second = kith_client_view_ref(view);
	kith_client_view_unref(&view);
	kith_client_free(&c);
	CLAIM(kith_client_view_read(second, &a) == 0 && a.count == 1 && !a.is_kept);
	CLAIM(kith_client_view_pick(second, "key", 2, picked) == 1 && picked[0]->port == 2);
	CLAIM(kith_client_view_pick(second, "key", 17, picked) == KITH_EINVAL);
	kith_client_view_unref(&second);
}

static void null_is_invalid(void)
{
	CLAIM(kith_client_new(NULL, NULL) == KITH_EINVAL);
	CLAIM(kith_client_services(NULL, "a", 0, &answer) == KITH_EINVAL);
	CLAIM(kith_client_members(c, 0, NULL) == KITH_EINVAL);
	CLAIM(kith_client_pick(c, "a", NULL, 1, 0, &answer) == KITH_EINVAL);
	CLAIM(kith_client_failover(c, NULL, 0, &answer, NULL) == KITH_EINVAL);
	CLAIM(kith_client_next_event(c, 0, 0, NULL) == KITH_EINVAL);
	CLAIM(kith_client_get_view(c, "a", NULL, 0, NULL) == KITH_EINVAL);
	CLAIM(kith_client_wait(NULL, "a", 0) == KITH_EINVAL &&
	      kith_client_fd(NULL, 0) == KITH_EINVAL);
}

/* With a timeout for each call, the alarm of main() would end the second loop. */
static void a_frozen_kithd_costs_one_timeout(pid_t kithd)
{
	CLAIM(kith_client_members(c, MS, &answer) == 0 && kill(kithd, SIGSTOP) == 0);
	while (!answer->is_kept)
		CLAIM(kith_client_members(c, FROZEN_MS, &answer) == 0);
	for (int i = 0; i < 1000; i++)
		CLAIM(kith_client_members(c, FROZEN_MS, &answer) == 0 && answer->is_kept);
	CLAIM(answer->age_ms >= FROZEN_MS - 1 && strstr(kith_client_why(c), "timed out") != NULL);
	CLAIM(kill(kithd, SIGCONT) == 0 && kith_client_wait(c, NULL, MS) == 1);
	CLAIM(kith_client_members(c, MS, &answer) == 0 && !answer->is_kept);
}

static void reports_and_heartbeats_share_that_timeout(pid_t kithd)
{
	const struct kith_client_service beating = {.name = "beating"};
	struct kith_client *reporter; /* it makes no lookup */

	CLAIM(kith_client_new(&reporter, NULL) == 0 &&
	      kith_client_register_ttl(c, &beating, 10 * MS, MS) == 0);
	CLAIM(kith_client_services(c, "beating", MS, &answer) == 0 && answer->count == 1);
	for (int freezes = 0; freezes < 2; freezes++) {
		const struct kith_client_service *s = answer->services;

		CLAIM(kill(kithd, SIGSTOP) == 0);
		while (kith_client_report(reporter, s, true, FROZEN_MS) == 0)
			continue;
		for (int i = 0; i < 1000; i++)
			CLAIM(kith_client_heartbeat(c, s->id, s->health, NULL, FROZEN_MS) ==
				      KITH_ETIMEOUT &&
			      kith_client_report(c, s, true, FROZEN_MS) == KITH_ETIMEOUT &&
			      kith_client_report(reporter, s, true, FROZEN_MS) == KITH_ETIMEOUT);
		CLAIM(kill(kithd, SIGCONT) == 0);
		while (kith_client_report(reporter, s, true, FROZEN_MS) != 0 ||
		       kith_client_heartbeat(c, s->id, s->health, NULL, FROZEN_MS) != 0)
			usleep(1000);
	}
	kith_client_free(&reporter);
}

static void count_up(struct ev_loop *loop, ev_io *io, int events)
{
	(void)events;
	if (kith_client_wait(c, "counter", 0) == 1) {
		CLAIM(kith_client_services(c, "counter", MS, &answer) == 0);
		if (answer->count == 1 && answer->services[0].port == 3)
			ev_io_stop(loop, io);
		else
			offer("counter", NULL,
			      answer->count == 1 ? answer->services[0].port + 1 : 1);
	}
	CLAIM(kith_client_members(c, MS, &answer) == 0); /* this reads the change from the socket */
}

static void libev_sees_a_change_that_another_call_has_read(void)
{
	struct ev_loop *loop = ev_loop_new(EVBACKEND_EPOLL);
	ev_io io;

	ev_io_init(&io, count_up, kith_client_descriptor(c), EV_READ);
	ev_io_start(loop, &io);
	ev_run(loop, 0);
	ev_loop_destroy(loop);
}

/* They exceed the client's cache, and the watches of a connection. */
static void any_number_of_names_is_followed(void)
{
	char name[16];

	for (int i = 0; i < 1100; i++) {
		snprintf(name, sizeof(name), "once%d", i);
		CLAIM(kith_client_services(c, name, MS, &answer) == 0 && !answer->is_kept);
	}
	for (int pass = 0; pass < 3; pass++) {
		for (int i = 0; i < MANY_NAMES; i++) {
			snprintf(name, sizeof(name), "n%04d", i);
			CLAIM(kith_client_wait(c, name, 0) == (pass < 2));
			CLAIM(pass != 1 || kith_client_services(c, name, MS, &answer) == 0);
		}
	}
	offer(name, NULL, 1);
	CLAIM(kith_client_wait(c, name, MS) == 1);
	CLAIM(kith_client_services(c, name, MS, &answer) == 0 && answer->count == 1);
}

static bool shows_as_drained(const struct kith_client_view *view)
{
	struct kith_client_detail detail;

	CLAIM(kith_client_view_detail(view, 1, &detail) == KITH_EINVAL);
	CLAIM(kith_client_view_detail(view, 0, &detail) == 0 && detail.rank == 0);
	return strcmp(detail.reason, "drained") == 0;
}

static void a_descriptor_wakes_for_an_omitted_instance(void)
{
	const struct kith_client_query all = {
		.scope = KITH_CLIENT_ALL, .name = "resting", .ignores_case = true};
	const struct kith_client_query list = {.scope = KITH_CLIENT_FAILOVER, .name = "none"};
	struct kith_client_follower *f;
	struct kith_client_view *view;
	struct pollfd wake = {.events = POLLIN};
	uint64_t count;

	offer("Resting", "resting", 5);
	CLAIM(kith_client_query_view(c, &list, MS, &view) == KITH_ENOTFOUND);
	CLAIM(kith_client_follower_start_query(&f, NULL, &all) == 0);
	CLAIM((wake.fd = kith_client_follower_descriptor(f)) >= 0);
	CLAIM(kith_client_follower_view(f, MS, &view) == 0 && !shows_as_drained(view));
	CLAIM(kith_client_drain(c, "resting", true, NULL, NULL, MS) == 0);
	while (!shows_as_drained(view)) {
		kith_client_view_unref(&view);
		CLAIM(poll(&wake, 1, MS) == 1 && read(wake.fd, &count, 8) == 8);
		CLAIM(kith_client_follower_view(f, 0, &view) == 0);
	}
	kith_client_view_unref(&view);
	kith_client_follower_stop(&f);
	CLAIM(kith_client_query_view(c, &all, MS, &view) == 0 && shows_as_drained(view));
	kith_client_view_unref(&view);
}

static void a_follower_names_its_errors(void)
{
	struct kith_client_follower *f;
	struct kith_client_view *view;
	char why[512];
	int status;

	CLAIM(kith_client_follower_start(&f, NULL, NULL, "colour=red") == 0);
	CLAIM(kith_client_follower_view(f, MS, &view) == KITH_EINVAL);
	CLAIM(strstr(kith_client_follower_why(f, why, sizeof(why)), "colour") != NULL);
	kith_client_follower_stop(&f);
	CLAIM(kith_client_follower_start(&f, NULL, NULL, NULL) == 0);
	CLAIM(kith_client_follower_view(f, MS, &view) == 0);
	if (fork() == 0)
		_exit(kith_client_follower_view(f, MS, &view) != KITH_EINVAL);
	CLAIM(wait(&status) > 0 && status == 0);
	kith_client_follower_stop(&f);
	kith_client_view_unref(&view);
}

/* Makes 300 calls, of which those to port 1 fail, and returns their number. */
static int failed_calls(struct kith_client_follower *f)
{
	const struct kith_client_service *s;
	struct kith_client_view *view;
	int failed = 0;
	char key[16];

	for (int i = 0; i < 300; i++) {
		snprintf(key, sizeof(key), "user-%d", i);
		CLAIM(kith_client_follower_pick(f, key, 1, MS, &view, &s) == 1);
		failed += s->port == 1;
		CLAIM(kith_client_follower_report(f, view, s, s->port != 1) == 0);
		kith_client_view_unref(&view);
	}
	return failed;
}

static uint64_t await_generation_above(struct kith_client_follower *f, uint64_t last)
{
	for (struct kith_client_view *view;; usleep(1000)) {
		uint64_t generation;

		CLAIM(kith_client_follower_view(f, MS, &view) == 0);
		generation = kith_client_view_generation(view);
		kith_client_view_unref(&view);
		if (generation > last)
			return generation;
	}
}

static void a_follower_ejects_without_kithd(pid_t kithd)
{
	const struct kith_client_service *s;
	struct kith_client_service other;
	struct kith_client_follower *f;
	struct kith_client_view *view;
	uint64_t generation;

	offer("job", "bad", 1);
	offer("job", "good", 2);
	CLAIM(kith_client_follower_start(&f, NULL, "job", NULL) == 0);
	generation = await_generation_above(f, 0);
	CLAIM(kill(kithd, SIGSTOP) == 0 && failed_calls(f) == 5 && kill(kithd, SIGCONT) == 0);
	offer("job", "new", 1);
	await_generation_above(f, generation);
	CLAIM(kith_client_follower_pick(f, "key", 17, 0, &view, &s) == KITH_EINVAL && view == NULL);
	CLAIM(failed_calls(f) > 5); /* the floor holds the second of three */
	CLAIM(kith_client_follower_pick(f, "key", 1, 0, &view, &s) == 1);
	other = *s;
	other.id = "other";
	CLAIM(kith_client_follower_report(f, view, &other, true) == KITH_ENOTFOUND);
	CLAIM(kith_client_follower_report(f, view, NULL, true) == KITH_EINVAL);
	kith_client_view_unref(&view);
	CLAIM(kith_client_get_view(c, "job", NULL, MS, &view) == 0 &&
	      kith_client_view_pick(view, "key", 1, &s) == 1);
	CLAIM(kith_client_follower_report(f, view, s, true) == KITH_EINVAL);
	kith_client_view_unref(&view);
	kith_client_follower_stop(&f);
}

static uint64_t generation_of(const char *name)
{
	struct kith_client_view *view;
	uint64_t generation;

	CLAIM(kith_client_get_view(c, name, NULL, MS, &view) == 0);
	generation = kith_client_view_generation(view);
	kith_client_view_unref(&view);
	return generation;
}

static void only_a_change_raises_the_generation(void)
{
	const uint64_t first = generation_of("job");
	int status;

	offer("unrelated", NULL, 1);
	CLAIM(generation_of("unrelated") > 0 && generation_of("job") == first);
	if (fork() == 0) /* a child reads all rows anew */
		_exit(generation_of("job") != first);
	CLAIM(wait(&status) > 0 && status == 0);
	offer("job", "good", 3);
	CLAIM(generation_of("job") > first);
}

/* kithd's limit of open files leaves it fewer connections than these clients would hold. */
static void clients_beyond_the_limit_download(void)
{
	enum { CLIENTS = 800 };
	static struct kith_client *all[CLIENTS];
	const struct kith_client_service s = {.name = "crowd"};
	struct kith_client *last;

	for (int i = 0; i < CLIENTS; i++)
		CLAIM(kith_client_new(&all[i], NULL) == 0 &&
		      kith_client_services(all[i], "crowd", MS, &answer) == 0);
	last = all[CLIENTS - 1];
	CLAIM(kith_client_register(all[0], &s, MS) == 0 &&
	      kith_client_wait(last, "crowd", MS) == 1);
	CLAIM(kith_client_services(last, "crowd", MS, &answer) == 0 && answer->count == 1);
	for (int i = 0; i < CLIENTS; i++)
		kith_client_free(&all[i]);
}

/* The child's own sets and timers have the same inode as the library's, but another flag. */
static void reopen_and_use(int kind, bool frees)
{
	const int own = kind == 0   ? open("/dev/null", O_WRONLY)
			: kind == 1 ? epoll_create1(0)
				    : timerfd_create(CLOCK_MONOTONIC, 0);

	for (int fd = 3; fd < 32; fd++)
		dup2(own, fd);
	if (frees)
		kith_client_free(&c);
	else
		CLAIM(kith_client_members(c, MS, &answer) == 0 && kith_client_descriptor(c) >= 32);
	for (int fd = 3; fd < 32; fd++)
		CLAIM(fcntl(fd, F_GETFD) == 0);
	_exit(0);
}

static void a_child_keeps_the_descriptors_that_it_reopened(void)
{
	int status;

	CLAIM(kith_client_members(c, MS, &answer) == 0 && kith_client_descriptor(c) >= 0);
	for (int i = 0; i < 6; i++) {
		if (fork() == 0)
			reopen_and_use(i / 2, i % 2);
		CLAIM(wait(&status) > 0 && status == 0);
	}
}

int main(int argc, char **argv)
{
	const pid_t kithd = argc == 2 ? (pid_t)strtol(argv[1], NULL, 10) : 0;

	alarm(200);
	CLAIM(kithd > 0 && kith_client_new(&c, NULL) == 0);
	a_view_filters_and_outlives_its_client();
	CLAIM(kith_client_new(&c, NULL) == 0);
	null_is_invalid();
	a_frozen_kithd_costs_one_timeout(kithd);
	libev_sees_a_change_that_another_call_has_read();
	a_child_keeps_the_descriptors_that_it_reopened();
	reports_and_heartbeats_share_that_timeout(kithd);
	a_descriptor_wakes_for_an_omitted_instance();
	a_follower_names_its_errors();
	a_follower_ejects_without_kithd(kithd);
	only_a_change_raises_the_generation();
	any_number_of_names_is_followed();
	clients_beyond_the_limit_download();
	kith_client_free(&c);
	return 0;
}
