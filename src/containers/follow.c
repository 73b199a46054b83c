/* SPDX-License-Identifier: ISC */
#include "containers/follow.h"
#include "client/exchange.h"
#include "containers/registry.h"
#include "containers/tracked.h"
#include "program/say.h"
#include "codec/calls.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>

/* The filter is {"type":["container","network"]}. */
#define EVENTS "/events?filters=%7B%22type%22%3A%5B%22container%22%2C%22network%22%5D%7D"

enum { RECONNECT_MS = 250, OPEN_MS = 20'000, LIST_MS = 30'000, RELIST_MS = 1000, STATUS_OK = 200 };

/* The stream of events opens before the list is read, so that no change falls between them. */
enum phase { AWAY, PINGING, OPENING, FOLLOWING };

struct follower {
	struct kith_engine engine;
	struct kith_instances instances;
	struct kith_tracker tracker;
	struct kith_registry *registry;
	struct kith_engine_request ping, events, list;
	enum phase phase;
	int64_t due_ms; /* of the next connection, of the end of OPENING, or of the next list */
	bool has_list;
	uint32_t said;
};

static void lose_engine(struct follower *f)
{
	kith_engine_cancel(&f->events);
	kith_engine_cancel(&f->list);
	kith_tracker_interrupt(&f->tracker);
	f->phase = AWAY;
	f->has_list = false;
	f->due_ms = kith_now_ms() + RECONNECT_MS;
}

static void on_ping(void *ctx, long status, struct kith_bytes)
{
	struct follower *f = ctx;

	if (status == STATUS_OK && f->engine.version[0] != '\0') {
		f->phase = OPENING;
		f->due_ms = kith_now_ms() + OPEN_MS;
		kith_engine_get(&f->engine, &f->events, EVENTS);
		return;
	}
	kith_say_once(&f->said,
		      "%s does not answer as Docker or podman does; check the engine, and --engine",
		      f->engine.path);
	lose_engine(f);
}

static void on_event(void *ctx, struct kith_bytes line)
{
	struct follower *f = ctx;
	const struct kith_engine_event e = kith_engine_event_read(line);

	kith_tracker_take_event(&f->tracker, &e, kith_now_ms());
}

static void on_events_end(void *ctx, long status, struct kith_bytes)
{
	struct follower *f = ctx;

	if (status != 0 && status != STATUS_OK)
		kith_say_once(&f->said,
			      "%s refuses its events (HTTP status %ld); allow GET /events there",
			      f->engine.path, status);
	lose_engine(f);
}

static void on_list(void *ctx, long status, struct kith_bytes body)
{
	struct follower *f = ctx;
	const bool is_whole = status == STATUS_OK && kith_tracker_take_list(&f->tracker, body);

	f->has_list |= is_whole;
	f->due_ms = kith_now_ms() + (is_whole ? LIST_MS : RELIST_MS);
	if (is_whole)
		kith_say_once(&f->said, "following %s, API %s", f->engine.path,
			      f->engine.version + 2);
	else
		kith_say_once(&f->said,
			      "%s does not list its containers (HTTP status %ld); see its log",
			      f->engine.path, status);
}

static void connect_engine(struct follower *f, int64_t now_ms)
{
	char why[512];

	if (kith_engine_find(&f->engine, why, sizeof(why))) {
		f->phase = PINGING;
		f->due_ms = INT64_MAX;
		kith_engine_get(&f->engine, &f->ping, "/_ping");
	} else {
		kith_say_once(&f->said, "%s", why);
		f->due_ms = now_ms + RECONNECT_MS;
	}
}

static int64_t tick_engine(struct follower *f, int64_t now_ms)
{
	if (f->phase == OPENING && f->events.is_open) {
		f->phase = FOLLOWING;
		f->due_ms = now_ms;
	}
	if (now_ms >= f->due_ms && f->phase == AWAY) {
		connect_engine(f, now_ms);
	} else if (now_ms >= f->due_ms && f->phase == OPENING) {
		lose_engine(f);
	} else if (now_ms >= f->due_ms) {
		f->due_ms = INT64_MAX;
		kith_engine_get(&f->engine, &f->list, "/containers/json");
	}
	f->instances.is_complete = f->has_list && kith_tracker_knows_all(&f->tracker);
	if (f->phase != FOLLOWING)
		return f->due_ms;
	return kith_earlier_ms(f->due_ms, kith_tracker_inspect(&f->tracker, now_ms));
}

static int64_t tick(struct follower *f)
{
	int64_t due_ms = tick_engine(f, kith_now_ms());

	if (f->instances.is_host_new)
		kith_tracker_redefine(&f->tracker);
	f->instances.is_host_new = false;
	due_ms = kith_earlier_ms(due_ms, kith_instances_judge(&f->instances, kith_now_ms()));
	return kith_earlier_ms(due_ms, kith_registry_tick(f->registry, kith_now_ms()));
}

static void turn(struct follower *f)
{
	const int64_t due_ms = tick(f), now_ms = kith_now_ms();
	const int wait_ms = due_ms > now_ms ? (int)kith_earlier_ms(due_ms - now_ms, LIST_MS) : 0;
	struct curl_waitfd ready[KITH_REGISTRY_FDS + 1];
	int fds[KITH_REGISTRY_FDS + 1] = {f->tracker.exits};
	const size_t count = 1 + kith_registry_fds(f->registry, fds + 1);

	for (size_t i = 0; i < count; i++)
		ready[i] = (struct curl_waitfd){.fd = fds[i], .events = CURL_WAIT_POLLIN};
	if (curl_multi_poll(f->engine.multi, ready, (unsigned)count, wait_ms, NULL) != CURLM_OK)
		kith_exit_without_memory();
	for (size_t i = 1; i < count; i++)
		if (ready[i].revents != 0)
			kith_registry_read(f->registry, fds[i], kith_now_ms());
	if (ready[0].revents != 0)
		kith_tracker_read_exits(&f->tracker);
	kith_engine_run(&f->engine);
}

int kith_containers_main(int argc, char **argv)
{
	static struct follower f;

	if (argc < 3) {
		kith_say("this program is a part of another; run: kith containers");
		return KITH_EXIT_USAGE;
	}
	(void)signal(SIGPIPE, SIG_IGN);
	(void)kith_raise_descriptor_limit(); /* each container has a pidfd */
	json_set_alloc_funcs(kith_new_or_exit, free);
	if (curl_global_init(CURL_GLOBAL_NOTHING) != CURLE_OK)
		kith_exit_without_memory();
	f = (struct follower){
		.engine = {.multi = curl_multi_init(), .given = argv[2]},
		.instances = {.engine = f.engine.path, .patterns = argv + 3},
		.tracker = {.engine = &f.engine,
			    .instances = &f.instances,
			    .images = json_object(),
			    .exits = epoll_create1(EPOLL_CLOEXEC)},
		.registry = kith_registry_new(&f.instances, argv[1]),
		.ping = {.on_done = on_ping, .ctx = &f},
		.events = {.on_done = on_events_end, .on_line = on_event, .ctx = &f},
		.list = {.on_done = on_list, .ctx = &f},
	};
	if (f.engine.multi == NULL || f.tracker.exits < 0)
		kith_exit_without_memory();
	kith_list_init(&f.instances.all);
	kith_list_init(&f.tracker.all);
	for (;;)
		turn(&f);
}
