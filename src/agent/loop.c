/* SPDX-License-Identifier: ISC */
/* Passes the agent's input to the node, drives the runtime, and carries out the node's output. */
#include "agent/agent.h"
#include "host/lookup.h"
#include "base/lifetime.h"
#include "base/time.h"
#include "directory/review.h"
#include "host/clock.h"
#include "host/identity.h"
#include <errno.h>
#include <kith/broadcast.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { RESTART_MAX_S = 300, DAY_S = 86400, EXPIRY_WARNING_S = 30 * DAY_S };
static const kith_us wait_max_us = 60 * KITH_SECOND, leave_max_us = 4 * KITH_SECOND;

/* --- inputs ---------------------------------------------------------------------------------- */

static void end_lookup(struct kith_agent *a, uint64_t ticket, const struct kith_addr *addrs,
		       size_t count, const char *why)
{
	const char *seed = kith_seeder_resolved(a->seeder, ticket, addrs, count, why);

	if (seed != NULL && count == 0)
		kith_agent_warn(&a->events, "seed %s has no address: %s", seed, why);
}

static void start_lookup(void *ctx, const char *host, uint16_t port, uint64_t ticket)
{
	const struct kith_lookup_query query = {.host = host, .port = port};
	struct kith_agent *a = ctx;
	int error;

	if (host[0] == '_') {
		end_lookup(a, ticket, NULL, 0, "an agent reads no SRV records; use a host name");
		return;
	}
	error = kith_lookup_start(a->lookup_fds[1], kith_lookup_seed, query, ticket);
	if (error != 0)
		end_lookup(a, ticket, NULL, 0, strerror(error));
}

static void on_lookup(struct kith_poll_source *source, uint32_t)
{
	struct kith_lookup_answer answer;

	if (recv(source->fd, &answer, sizeof answer, MSG_DONTWAIT) == (ssize_t)sizeof answer)
		end_lookup(source->ctx, answer.ticket, answer.addrs, answer.count, answer.why);
}

static void on_netlink(struct kith_poll_source *source, uint32_t)
{
	struct kith_agent *a = source->ctx;

	kith_netwatch_read(a->netwatch);
}

static void on_saver_done(struct kith_poll_source *source, uint32_t)
{
	struct kith_agent *a = source->ctx;

	kith_saver_collect(a->runtime.saver);
}

static void on_clock_set(struct kith_poll_source *source, uint32_t)
{
	struct kith_agent *a = source->ctx;

	kith_runtime_clock_set(&a->runtime);
}

static void on_replies(struct kith_poll_source *source, uint32_t)
{
	struct kith_agent *a = source->ctx;

	kith_path_tests_read(&a->tests, kith_clock_now());
}

/* --- the hooks of the runtime ---------------------------------------------------------------- */

static void on_saved(void *agent, enum kith_save, uint64_t, const char *why)
{
	struct kith_agent *a = agent;

	if (why != NULL)
		kith_agent_warn(&a->events, "%s", why);
}

static void on_renewed(void *agent, const char *why)
{
	struct kith_agent *a = agent;

	if (why != NULL)
		kith_agent_warn(&a->events, "cannot store the renewed certificate in %s: %s",
				a->join_path, why);
}

static void on_rotated(void *agent, const char *why)
{
	struct kith_agent *a = agent;

	if (why != NULL)
		kith_agent_warn(&a->events, "cannot store the new cluster key: %s", why);
}

static void on_hubs(void *agent, enum kith_hubs_news news, const char *text)
{
	struct kith_agent *a = agent;

	if (news == KITH_HUBS_WRITTEN && text != NULL)
		kith_agent_warn(&a->events, "cannot store the new hubs: %s", text);
}

/* A ticket's certificate may last only a week, and is then no concern on its first day. */
static bool ends_soon(const struct kith_member *self, int64_t now_s)
{
	const int64_t left_s = self->certificate_not_after - now_s;
	struct kith_certificate c;

	if (kith_certificate_read(self->certificate.p, self->certificate.len, &c) != 0)
		return left_s < EXPIRY_WARNING_S;
	if (kith_lifetime_is_long(c.serial, c.not_after, now_s))
		return left_s < KITH_LONG_WARN_DAYS * DAY_S;
	return left_s < EXPIRY_WARNING_S &&
	       left_s < kith_lifetime_s(c.serial, c.not_after, now_s) / KITH_LIFETIME_LAST_PART;
}

static void on_clock(void *agent)
{
	const int64_t now_s = kith_clock_unix_ms() / 1000;
	const kith_us now = kith_clock_now();
	struct kith_agent *a = agent;
	struct kith_member self;

	kith_node_self(a->node, &self);
	if (now < a->expiry_warning_due || !ends_soon(&self, now_s))
		return;
	a->expiry_warning_due = now + DAY_S * KITH_SECOND;
	if (self.certificate_not_after < now_s)
		kith_agent_warn(&a->events, "the certificate of %s has expired; renew it",
				self.name);
	else
		kith_agent_warn(&a->events, "the certificate of %s ends in %lld hours; renew it",
				self.name, (long long)(self.certificate_not_after - now_s) / 3600);
}

/* A loss precedes the events that it causes. tick() reports a gain, after the events that led to
 * it. */
static void on_readiness(void *agent)
{
	struct kith_agent *a = agent;

	if (a->runtime.unready != NULL)
		kith_agent_events_readiness(&a->events, a->runtime.unready);
}

/* --- the start ------------------------------------------------------------------------------- */

static bool watch(struct kith_agent *a, struct kith_poll_source *source, int fd,
		  void (*on_ready)(struct kith_poll_source *, uint32_t))
{
	*source = (struct kith_poll_source){.fd = fd, .on_ready = on_ready, .ctx = a};
	return kith_poller_watch(&a->poller, source, EPOLLIN);
}

bool kith_agent_loop_start(struct kith_agent *a, const struct kith_idfile *id,
			   const struct kith_advertise_inputs *inputs)
{
	static const struct kith_runtime_hooks hooks = {
		on_saved, on_renewed, on_rotated, on_clock, on_readiness, NULL, on_hubs};
	int pair[2], netlink_fd;

	if (!kith_poller_open(&a->poller) || !kith_path_tests_open(&a->tests) ||
	    socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) != 0)
		return false;
	memcpy(a->lookup_fds, pair, sizeof pair);
	a->seeder = kith_seeder_new(a->node, start_lookup, a);
	a->netwatch = kith_netwatch_new(a->node, inputs, a->seeder, NULL, NULL);
	a->runtime = (struct kith_runtime){.node = a->node,
					   .state = &a->state,
					   .seeder = a->seeder,
					   .netwatch = a->netwatch,
					   .hooks = &hooks,
					   .ctx = a,
					   .is_embedded = true};
	if (a->seeder == NULL || a->netwatch == NULL ||
	    !kith_runtime_start(&a->runtime, id, a->join_path) || !kith_agent_transport_start(a))
		return false;
	kith_poller_wake_at(&a->poller, 0);
	netlink_fd = kith_netwatch_fd(a->netwatch);
	return watch(a, &a->lookups, a->lookup_fds[0], on_lookup) &&
	       watch(a, &a->replies, a->tests.fd, on_replies) &&
	       watch(a, &a->clock_set, a->runtime.clock_fd, on_clock_set) &&
	       watch(a, &a->saver_done, kith_saver_fd(a->runtime.saver), on_saver_done) &&
	       (netlink_fd < 0 || watch(a, &a->netlink, netlink_fd, on_netlink));
}

/* --- outputs --------------------------------------------------------------------------------- */

static void on_event(struct kith_agent *a, const struct kith_event *e)
{
	kith_agent_events_add(&a->events, a->node, e);
	if (e->kind == KITH_EVENT_REVOKED && kith_runtime_is_self(&a->runtime, &e->mid))
		a->end = KITH_EREVOKED;
	else if (e->kind == KITH_EVENT_LEAVE_DONE && a->end == 0)
		a->end = KITH_ESTATE;
}

void kith_agent_output(struct kith_agent *a, const struct kith_out *out)
{
	switch (out->kind) {
	case KITH_OUT_DATAGRAM:
		kith_udp_output(a->udp, out);
		break;
	case KITH_OUT_CONNECT:
	case KITH_OUT_STREAM_DATA:
	case KITH_OUT_STREAM_CLOSE:
		kith_tcp_output(a->tcp, out);
		break;
	case KITH_OUT_EVENT:
		on_event(a, &out->event);
		break;
	default:
		break;
	}
	kith_runtime_output(&a->runtime, out);
}

/* --- the loop -------------------------------------------------------------------------------- */

/* Runs the tests of the picked services, and returns their next deadline. */
static kith_us test_ports(struct kith_agent *a, kith_us now)
{
	struct kith_directory *d = kith_pick_cache_directory(a->picks);
	kith_us due;

	if (d == NULL)
		return KITH_NEVER;
	a->tests.directory = d;
	a->tests.node = a->node;
	due = kith_path_tests_turn(&a->tests, now);
	return kith_review_is_due(d) && kith_list_is_empty(&d->routing.queue) ? now : due;
}

/* Runs the timers and the node's outputs. Returns the next deadline. */
static kith_us tick(struct kith_agent *a)
{
	struct kith_out out;
	kith_us at;

	kith_agent_follow_tick(a, kith_clock_now());
	at = kith_agent_services_tick(&a->services, a->node, kith_clock_now());
	kith_runtime_tick(&a->runtime);
	kith_pick_cache_set_move(a->picks, a->runtime.home.moved_at);
	while (kith_node_next(a->node, &out))
		kith_agent_output(a, &out);
	kith_agent_events_paths(&a->events, a->node);
	kith_agent_events_picks(&a->events, kith_pick_cache_follow(a->picks, kith_clock_now()));
	at = kith_us_min(at, test_ports(a, kith_clock_now()));
	kith_agent_events_readiness(&a->events, a->runtime.unready);
	at = kith_us_min(at, kith_us_min(kith_agent_transport_tick(a), a->follow.due));
	kith_agent_events_messages(&a->events, a->node);
	return kith_us_min(at, kith_runtime_end_turn(&a->runtime));
}

/* Waits for input or a timer, at most until the given time. Returns false with errno. */
static bool turn(struct kith_agent *a, kith_us until)
{
	const kith_us wait = kith_us_min(kith_us_elapsed(kith_clock_now(), until), wait_max_us);

	if (!kith_poller_run(&a->poller, (int)((wait + KITH_MS - 1) / KITH_MS)))
		return false;
	kith_poller_wake_at(&a->poller, tick(a));
	return true;
}

int kith_agent_next(struct kith_agent *a, int timeout_ms, const struct kith_agent_event **event)
{
	const kith_us end = timeout_ms < 0 ? KITH_NEVER : kith_clock_now() + timeout_ms * KITH_MS;
	kith_us until = 0; /* the first turn does not wait: a command may have left output */

	*event = NULL;
	if (kith_agent_is_inherited(a))
		return KITH_ESTATE;
	do {
		if (a->end == 0 && !turn(a, until))
			return errno == EINTR ? 0 : KITH_ESYSTEM;
		*event = kith_agent_events_take(&a->events, a->node);
		until = end;
	} while (*event == NULL && a->end == 0 && kith_clock_now() < end);
	if (*event == NULL)
		return a->end;
	kith_poller_wake_at(&a->poller, 0); /* more events may be queued */
	return 1;
}

int kith_agent_leave(struct kith_agent *a, unsigned back_s)
{
	const kith_us now = kith_clock_now(), until = now + leave_max_us;
	int error;

	if (back_s > RESTART_MAX_S)
		return KITH_EINVAL;
	if (a->end != 0 || kith_agent_is_inherited(a))
		return KITH_ESTATE;
	error = back_s > 0 ? kith_node_restart(a->node, now, (uint16_t)back_s)
			   : kith_node_leave(a->node, now);
	if (error != 0)
		return error;
	kith_poller_wake_at(&a->poller, 0);
	while ((a->end == 0 || !kith_tcp_is_flushed(a->tcp)) && kith_clock_now() < until)
		if (!turn(a, until) && errno != EINTR)
			break;
	if (a->end == 0)
		a->end = KITH_ESTATE;
	if (kith_node_user_events_unconfirmed(a->node) > 0)
		kith_agent_warn(&a->events, "no member confirmed the last %u user events",
				kith_node_user_events_unconfirmed(a->node));
	kith_poller_wake_at(&a->poller, 0);
	return 0;
}
